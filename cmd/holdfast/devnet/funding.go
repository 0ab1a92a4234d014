package devnet

// A flow imports its balances, so nobody has deposited them, and its tokens are made up. The run gives each asset a
// real token and funds the contract with it, so that the exchange is solvent and its withdrawals can be claimed.

import (
	"context"
	"math"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
)

// heldTokens is how many whole units of each token a holder gets.
const heldTokens = 1_000_000

// fund lists and funds the assets of a flow's setup, puts their tokens into it, and gives the holders some of each. It
// sends from the submitter's account, which owns the contract, so it must end before the replicas start.
func (x *l1) fund(ctx context.Context, setup []command.Transition, holders []Funded) error {
	var assets []layer1.DevelopmentAsset
	supply := map[uint32]uint64{}
	for i := range setup {
		if t := &setup[i]; t.Kind == command.RegisterAsset {
			assets = append(assets, layer1.DevelopmentAsset{Asset: t.Asset, Decimals: t.Decimals})
		} else if t.Kind == command.ImportBalance {
			supply[t.Asset] += t.Amount
		}
	}
	for i := range assets {
		a := &assets[i]
		a.Supply, a.Held = supply[a.Asset], heldTokens*uint64(math.Pow10(int(a.Decimals)))
		for _, h := range holders {
			a.Holders = append(a.Holders, h.Address)
		}
	}
	owner, err := signer.LoadRawKey(x.submitter)
	if err != nil {
		return err
	}
	defer x.mineEagerly(ctx, owner.Address())()
	tokens, err := layer1.NewContract(x.client, x.contract).StockDevelopmentAssets(ctx, owner, assets)
	if err != nil {
		return err
	}
	for i := range setup {
		if t := &setup[i]; t.Kind == command.RegisterAsset {
			t.Address = tokens[t.Asset]
		}
	}
	return nil
}

// recordSolvency records a replica's verdict. A shortfall breaks the run even if it has ended, unless the run began
// with a book, which is its user's to fund.
func (r *run) recordSolvency(s *pb.Solvency) {
	if s == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.solvency = s.GetKind()
	grave := []pb.SolvencyKind{pb.SolvencyKind_SOLVENCY_KIND_MISMATCH, pb.SolvencyKind_SOLVENCY_KIND_SHORTFALL}
	if r.o.Beginning == nil && slices.Contains(grave, r.solvency) {
		r.diverged[divergence{layers: "solvency"}] = "solvency: " + s.GetDetail()
	}
}
