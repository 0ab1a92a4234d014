package server

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/solvency"
)

// Money is a server's own view of the contract. Whoever makes the server runs the monitor and the watch.
type Money struct {
	Contract *layer1.Contract
	Solvency *solvency.Monitor
	Changes  *solvency.ChangeWatch
	// Reviewed is the block up to which changes count as reviewed without the setting, which a watcher lacks.
	Reviewed uint64
}

// solvencyProto converts a report, and says whether it leaves the layers consistent.
func solvencyProto(r *solvency.Report) (_ *pb.Solvency, consistent bool) {
	finding, detail := r.Verdict()
	m := &pb.Solvency{
		Kind: pb.SolvencyKind(finding), Detail: detail, L1Block: r.Block, VerifiedBatch: r.Verified, Batch: r.Batch,
		AgeMs: time.Since(r.Time).Milliseconds(), ChainId: r.ChainID, Contract: r.Contract[:],
	}
	if r.Err != nil {
		m.Error = r.Err.Error()
	}
	for i := range r.Assets {
		a := &r.Assets[i]
		m.Assets = append(m.Assets, &pb.AssetSolvency{
			Asset: a.ID, Kind: pb.SolvencyKind(a.Finding), Detail: a.Detail, Listed: a.Listed,
			Supply: a.Supply, Unclaimed: a.Unclaimed, Queued: a.Queued, Released: a.Released,
			Owed: a.Owed, OwedVerified: a.OwedVerified, Held: a.Held, Payable: a.Payable, Missing: a.Missing(),
			Imported: a.Imported, Token: a.Token[:],
		})
	}
	return m, !finding.Inconsistent()
}

// Unreviewed returns the recent changes of roles and programs that no operator has marked as reviewed.
func (m *Money) Unreviewed(c *cursor.Cursor) ([]layer1.Change, error) {
	reviewed, _ := c.Setting(cursor.SettingReviewedBlock, 0)
	return m.Changes.Recent(max(reviewed, m.Reviewed))
}

// checkReviewed refuses to mark a block as reviewed that this replica has not seen, because that would hide the changes
// that are yet to come.
func (s *Server) checkReviewed(block uint64) error {
	newest := s.cfg.Machine.Cursor().Follow().Latest.Number
	if s.cfg.Money != nil {
		changes, _ := s.cfg.Money.Changes.Recent(newest) // the watch may be ahead of the cursor
		for i := range changes {
			newest = max(newest, changes[i].Block)
		}
	}
	if block > newest {
		return &wire.FieldError{Field: "value", Problem: fmt.Sprintf("is %d; L1 is at block %d", block, newest)}
	}
	return nil
}

func changesProto(changes []layer1.Change, err error) *pb.ContractChanges {
	m := &pb.ContractChanges{}
	if err != nil {
		m.Error = err.Error()
	}
	for i := range changes {
		c := &changes[i]
		m.Changes = append(m.Changes, &pb.ContractChange{
			Block: c.Block, TimeMs: c.TimeMs, TxHash: c.TxHash[:], Text: c.Text,
		})
	}
	return m
}

func (v *verifyService) CheckAsset(ctx context.Context, req *pb.CheckAssetRequest) (*pb.CheckAssetResponse, error) {
	if n := len(req.GetToken()); n != len(command.Address{}) {
		return nil, &wire.FieldError{Field: "token", Problem: fmt.Sprintf("has %d bytes; must have 20", n)}
	}
	if n := req.GetDecimals(); n > state.MaxDecimals {
		return nil, &wire.FieldError{Field: "decimals", Problem: fmt.Sprintf("is %d; at most %d", n, state.MaxDecimals)}
	}
	asset := state.Asset{Token: command.Address(req.GetToken()), Decimals: uint8(req.GetDecimals())}
	resp := &pb.CheckAssetResponse{}
	err := v.cfg.Machine.Read(func(r *fsm.Reader) error {
		return state.AscendAssets(r.Records(), func(id uint32, other state.Asset) bool {
			if other.Token == asset.Token && id != req.GetAsset() {
				resp.Problems = append(resp.Problems, solvency.Twin(id))
			}
			return len(resp.GetProblems()) == 0
		})
	})
	if err != nil || v.cfg.Money == nil {
		return resp, err
	}
	problems, err := v.cfg.Money.Solvency.CheckAsset(ctx, req.GetAsset(), asset)
	if err == nil {
		resp.TokenDecimals, err = v.tokenDecimals(ctx, asset.Token)
	}
	if err != nil {
		return nil, fail(wire.ReasonUnavailableL1, "L1 could not be asked about the token: %v", err)
	}
	resp.Problems = append(resp.Problems, problems...)
	return resp, nil
}

// paidTimeout is how long a list of withdrawals waits for L1.
const paidTimeout = 3 * time.Second

// markPaid asks L1 which withdrawals of a list are paid. The list is of use without that, so a failure is only noted.
func (v *verifyService) markPaid(ctx context.Context, list *pb.ListWithdrawalsResponse) {
	if v.cfg.Money == nil {
		return
	}
	indices := make([]uint64, len(list.GetWithdrawals()))
	for i, w := range list.GetWithdrawals() {
		indices[i] = w.GetIndex()
	}
	ctx, cancel := context.WithTimeout(ctx, beforeDeadline(ctx, paidTimeout))
	defer cancel()
	var paid []bool
	slots := v.externalReads[pb.VerifyService_ProveWithdrawal_FullMethodName] // a plain list needs none of its own
	err := slots.Do(ctx, turnKey(ctx), func() (failed error) {
		paid, failed = v.cfg.Money.Contract.Claimed(ctx, indices, layer1.Latest)
		return failed
	})
	if err != nil {
		list.L1Error = new(err.Error())
	}
	for i := range paid {
		list.Withdrawals[i].Paid = &paid[i]
	}
}

// tokenDecimals returns nil for a token that states none.
func (v *verifyService) tokenDecimals(ctx context.Context, token [20]byte) (stated *uint32, err error) {
	decimals, known, err := v.cfg.Money.Contract.Client().TokenDecimals(ctx, token, layer1.Latest)
	if known {
		stated = new(uint32(decimals))
	}
	return stated, err
}
