package doctor

import (
	"context"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/production"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// production lists what a cluster on a real chain lacks. The lacks are notes unless Options.Production is set, so that
// a cluster that passed in an earlier release still does.
func (x *examination) production(ctx context.Context) (out []Finding) {
	const key = "production"
	switch {
	case !x.cfg.Anchoring() && x.strict:
		return []Finding{wrong(key, "see deploy/manual/operate/production.md", "no L1 is configured")}
	case x.l1 == nil, layer1.IsDevelopmentChain(x.cfg.L1.ChainID) && !x.strict:
		return nil
	}
	d, err := production.Read(ctx, x.l1, x.cfg)
	if err != nil && x.strict {
		return []Finding{wrong(key, "correct the endpoints and the contract first", "not examined: %v", err)}
	}
	if err != nil {
		return []Finding{note(key, "not examined: %v", err)}
	}
	if d.ImportsOpen {
		ended, known := x.importEnded(ctx)
		if d.ImportsOpen = known && !ended; !known {
			out = append(out, note("imports", "not examined: this needs a replica that runs"))
		}
	}
	for _, lack := range d.Lacks() {
		if x.strict && !lack.Advice {
			out = append(out, wrong(lack.Key, lack.Remedy, "%s", lack.Found))
		} else {
			out = append(out, note(lack.Key, "%s", lack))
		}
	}
	if len(out) == 0 {
		return []Finding{good(key, "nothing is lacking for a real chain")}
	}
	return out
}

// importEnded asks the first running replica whether the import had ended by its newest sealed batch.
func (x *examination) importEnded(ctx context.Context) (ended, known bool) {
	request := &pb.ProveRequest{
		Head: pb.Head_HEAD_SEALED, Keys: []*pb.RecordKey{{Record: &pb.RecordKey_Raw{Raw: state.AppendCountersKey(nil)}}},
	}
	for _, m := range append([]*member{x.view.own}, x.view.others...) {
		if m.status == nil {
			continue
		}
		if m.status.GetHeads().GetSealed() == 0 {
			return false, true
		}
		resp, err := client.AskAt(ctx, x.view.api, m.rpc, pb.NewVerifyServiceClient, pb.VerifyServiceClient.Prove, request)
		if err != nil || len(resp.GetProof().GetRoot()) != 32 {
			continue
		}
		records, err := wire.CheckProof([32]byte(resp.GetProof().GetRoot()), resp.GetProof())
		if err != nil || len(records) != 1 {
			continue
		}
		if counters, failed := state.DecodeCounters(records[0].Value); failed == nil {
			return counters.ImportEnded, true
		}
	}
	return false, false
}
