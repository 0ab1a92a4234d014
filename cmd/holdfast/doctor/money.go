package doctor

import (
	"context"
	"fmt"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/solvency"
)

const (
	solvencyKey = "solvency"
	assetsPage  = 1000
)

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
		out := append(solvencyFindings(resp.GetSolvency()), x.capacities(ctx, m)...)
		for _, c := range resp.GetContractChanges().GetChanges() {
			out = append(out, note(contractKey, "changed in L1 block %d: %s", c.GetBlock(), c.GetText()))
		}
		return out
	}
	return []Finding{note(solvencyKey, "not examined: this needs a replica that runs")}
}

// capacities notes the assets of which the contract can hold little, or holds over half of what it can.
func (x *examination) capacities(ctx context.Context, m *member) (out []Finding) {
	local := &pb.ReadOptions{Consistency: pb.Consistency_CONSISTENCY_LOCAL}
	req := &pb.ListAssetsRequest{Limit: assetsPage, Read: local}
	for more := true; more; {
		page, err := client.AskAt(ctx, x.view.api, m.rpc,
			pb.NewStateServiceClient, pb.StateServiceClient.ListAssets, req)
		if err != nil {
			return append(out, note(solvencyKey, "the assets' units are not examined: %v", err))
		}
		names := units.NewCatalog(page.GetAssets(), nil)
		for _, a := range page.GetAssets() {
			asset, key := names.Asset(a.GetId()), fmt.Sprint("asset ", a.GetId())
			if req.After = asset.ID; asset.Cramped() != "" {
				out = append(out, note(key, "%s in a new contract", asset.Cramped()))
			} else if a.GetSupply() > solvency.MaxHeld/2 {
				out = append(out, note(key, "the exchange has %s of at most %s",
					asset.Worth(a.GetSupply()), asset.Capacity()))
			}
		}
		more = page.GetMore()
	}
	return out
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
