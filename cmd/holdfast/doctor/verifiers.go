package doctor

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/production"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

const seeWithdrawn = "see deploy/manual/runbooks/withdrawn-verifier.md"

// verifiers probes the adapters of every program version, and looks for versions that should be retired.
func (x *examination) verifiers(ctx context.Context) (out []Finding) {
	if x.l1 == nil {
		return nil
	}
	c := layer1.NewContract(x.l1, x.cfg.ContractAddress())
	seen, err := c.Inspect(ctx, 0, layer1.Latest)
	if err != nil {
		return nil // the part about L1 reports it
	}
	var earlier uint32 // the last version that is active
	for _, version := range zkvm.Versions() {
		key := fmt.Sprint("program ", version)
		adapters, _, failed := c.Adapters(ctx, version)
		if failed != nil {
			out = append(out, note(key, "not examined: %v", failed))
		}
		if len(adapters) == 0 || adapters[0].Kind == layer1.AdapterExecution {
			continue
		}
		for _, adapter := range adapters {
			out = append(out, probe(ctx, c, key, adapter))
		}
		out = append(out, x.provable(key, adapters[0], seen.State)...)
		if time.Unix(int64(adapters[0].ActiveFrom), 0).After(time.UnixMilli(seen.Block.TimeMs)) {
			continue
		}
		if earlier != 0 {
			out = append(out, note(key, "the contract also accepts proofs of version %d; once its last batch is final, "+
				"retire it: `holdfast contract program retire --version %[1]d`", earlier))
		}
		earlier = version
	}
	return out
}

func probe(ctx context.Context, c *layer1.Contract, key string, adapter layer1.Program) Finding {
	switch err := c.Probe(ctx, adapter); {
	case errors.Is(err, layer1.ErrUnusableVerifier):
		return wrong(key, seeWithdrawn, "%v", err)
	case err != nil:
		return note(key, "not examined: %v", err)
	}
	return good(key, "adapter %#x passes the probe of its verifier", adapter.Adapter)
}

// provable compares an adapter for SP1 with what this build proves. A difference may be meant, for a custom prover. So
// it is a fault only on a real chain that has verified nothing yet.
func (x *examination) provable(key string, adapter layer1.Program, s layer1.State) []Finding {
	if x.cfg.ZKVM.System() != cursor.ProofSP1 {
		return nil
	}
	err := production.CheckSP1(adapter.Version, adapter.Key, adapter.Selector)
	switch {
	case err == nil:
		return nil
	case s.LastVerified > 0 || errors.Is(err, zkvm.ErrNoKey) || layer1.IsDevelopmentChain(x.cfg.L1.ChainID):
		return []Finding{note(key, "only a custom prover can prove this version: %v", err)}
	}
	return []Finding{wrong(key, "unless you have a custom prover, deploy another contract before anybody deposits",
		"no batch is verified yet, and this build cannot prove one: %v", err)}
}
