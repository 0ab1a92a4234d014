package doctor

import (
	"context"
	"fmt"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

const solvencyKey = "solvency"

// money reports what the first running replica, this one if possible, finds about the contract's money and roles. Only
// a replica has the state that says what is owed.
func (x *examination) money(ctx context.Context) []Finding {
	if !x.cfg.Anchoring() {
		return nil
	}
	for _, m := range append([]*member{x.view.own}, x.view.others...) {
		if m.status == nil {
			continue
		}
		resp, err := client.AskAt(ctx, x.view.api, m.rpc, pb.NewVerifyServiceClient, pb.VerifyServiceClient.Consistency,
			&pb.ConsistencyRequest{})
		if err != nil || resp.GetSolvency() == nil {
			continue
		}
		out := solvencyFindings(resp.GetSolvency())
		for _, c := range resp.GetContractChanges().GetChanges() {
			out = append(out, note(contractKey, "changed in L1 block %d: %s", c.GetBlock(), c.GetText()))
		}
		return out
	}
	return []Finding{note(solvencyKey, "not examined: this needs a replica that runs")}
}

func solvencyFindings(s *pb.Solvency) (out []Finding) {
	see := func(runbook string) string { return "see deploy/manual/runbooks/" + runbook + ".md" }
	for _, a := range s.GetAssets() {
		key := fmt.Sprint("asset ", a.GetAsset())
		switch kind := a.GetKind(); {
		case a.GetDetail() == "":
		case kind == pb.SolvencyKind_SOLVENCY_KIND_SHORTFALL:
			out = append(out, wrong(key, see("HoldfastShortfall"), "%s", a.GetDetail()))
		case kind == pb.SolvencyKind_SOLVENCY_KIND_UNKNOWN:
			out = append(out, wrong(key, see("HoldfastSolvencyUnknown"), "%s", a.GetDetail()))
		case a.GetListed():
			out = append(out, wrong(key, see("HoldfastAssetMismatch"), "%s", a.GetDetail()))
		default: // the contract does not list the asset
			out = append(out, note(key, "%s", a.GetDetail()))
		}
	}
	if s.GetError() != "" { // the parts about L1 and the members name the fault, if there is one
		return append(out, note(solvencyKey, "unknown: %s", s.GetError()))
	}
	if len(out) == 0 {
		return []Finding{good(solvencyKey, "%s", s.GetDetail())}
	}
	return out
}
