package doctor

import (
	"context"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/production"
)

// production lists what a cluster on a real chain, or one that rehearses for it, lacks.
func (x *examination) production(ctx context.Context) (out []Finding) {
	const key = "production"
	switch {
	case !x.cfg.Anchoring() && x.strict:
		return []Finding{wrong(key, "see deploy/manual/operate/production.md", "no L1 is configured")}
	case x.l1 == nil, !x.strict:
		return nil
	}
	d, err := production.Read(ctx, x.l1, x.cfg)
	if err != nil {
		return []Finding{wrong(key, "correct the endpoints and the contract first", "not examined: %v", err)}
	}
	for _, lack := range d.Lacks() {
		if lack.Advice {
			out = append(out, note(lack.Key, "%s", lack))
		} else {
			out = append(out, wrong(lack.Key, lack.Remedy, "%s", lack.Found))
		}
	}
	if len(out) == 0 {
		return []Finding{good(key, "nothing is lacking for a real chain")}
	}
	return out
}
