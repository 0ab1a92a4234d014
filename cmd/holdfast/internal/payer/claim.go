package payer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/history"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/payplan"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/poll"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// RunAsClaimant refuses the submitter's and the prover's account while the cluster manages their nonces.
func RunAsClaimant(ctx context.Context, a *app.App, f *Flags, fn func(context.Context, *Payer) error) error {
	return f.Run(ctx, a, func(ctx context.Context, p *Payer) error {
		if err := p.CheckOwnAccount(); err != nil && !f.Dry && !p.Frozen {
			return err
		}
		return fn(ctx, p)
	})
}

// ClaimOne has the contract pay the withdrawal with this index. batch is the withdrawal's, or 0 if it is unknown.
func ClaimOne(ctx context.Context, p *Payer, index, batch uint64) error {
	paid, err := p.Contract.IsClaimed(ctx, index, layer1.Latest)
	if err != nil {
		return err
	}
	if paid {
		return fmt.Errorf("withdrawal %d: it is paid already", index)
	}
	p.awaitVerified(ctx, &pb.ListWithdrawalsRequest{First: index, Limit: 1}, index)
	claim, err := history.ProveWithdrawal(ctx, p.app, &p.flags.History, &p.flags.Chain, index, batch)
	if err != nil {
		return err
	}
	x, err := p.claimPayment(&claim)
	if err == nil {
		err = p.send(ctx, &x)
	}
	if err != nil {
		return p.explainClaim(err, claim.Header.Number)
	}
	return p.app.Print(x, func(w io.Writer) {
		asset := p.names().Asset(x.Asset)
		output.Row(w, "withdrawal", index)
		output.Row(w, "batch", x.Batch)
		output.Row(w, "asset", asset)
		output.Row(w, "amount", asset.Format(x.Amount))
		x.rows(w)
	})
}

// awaitVerified waits, if the wallet does, until the batches of the withdrawals that req lists up to the index last are
// verified. It gives up after --wait or any error, and the claim then says what is missing.
func (p *Payer) awaitVerified(ctx context.Context, req *pb.ListWithdrawalsRequest, last uint64) {
	if !p.Waits || p.flags.Dry || p.Frozen {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, p.flags.Chain.Timeout)
	defer cancel()
	status, err := remote.Ask(ctx, p.app.Cluster, pb.NewAdminServiceClient,
		pb.AdminServiceClient.Status, &pb.StatusRequest{})
	if err != nil {
		return
	}
	// The list has only sealed withdrawals, and the user's may be in the newest batch that has a transition.
	newest := status.GetOpenBatch().GetNumber()
	if status.GetOpenBatch().GetTransitions() == 0 {
		newest = max(newest, 1) - 1 // a watcher has no open batch
	}
	announce := sync.OnceFunc(func() { p.app.Progress("waiting until L1 has verified any new withdrawal") })
	// A cluster that was recovered without L1 calls no batch proven, so the contract counts too.
	verified := func(w *pb.Withdrawal) bool { return w.GetHead() >= pb.Head_HEAD_PROVEN || p.Claimable(w) }
	for req.GetFirst() <= last {
		resp, err := remote.Ask(ctx, p.app.Cluster, pb.NewVerifyServiceClient,
			pb.VerifyServiceClient.ListWithdrawals, req)
		listed := resp.GetWithdrawals()
		switch {
		case err != nil, len(listed) == 0 && resp.GetPosition().GetBatch() >= newest:
			return
		case len(listed) > 0 && verified(listed[len(listed)-1]):
			req.First = listed[len(listed)-1].GetIndex() + 1
		default:
			announce()
			poll.Pause(ctx, app.LookupInterval)
		}
	}
}

// ClaimAll has the contract pay every verified and unpaid withdrawal of the owner.
func ClaimAll(ctx context.Context, p *Payer) error {
	p.awaitVerified(ctx, &pb.ListWithdrawalsRequest{Address: p.Owner[:]}, math.MaxUint64)
	var payments []Payment
	var waiting int
	var unproved error // one withdrawal without a proof must not hold up the others
	err := p.withState(ctx, func(ctx context.Context, c *client.Client) error {
		withdrawals, err := p.Withdrawals(ctx, c, p.Owner)
		for _, w := range withdrawals {
			if !p.Claimable(w) {
				waiting++
				continue
			}
			claim, failed := c.ProveWithdrawal(ctx, w.GetIndex(), w.GetBatch())
			if failed == nil {
				failed = payplan.CheckOwner("the withdrawal", claim.Withdrawal.Address, p.Owner)
			}
			if failed != nil {
				unproved = errors.Join(unproved, fmt.Errorf("withdrawal %d: %w", w.GetIndex(), failed))
				continue
			}
			x, failed := p.claimPayment(&claim)
			if failed != nil {
				return failed
			}
			payments = append(payments, x)
		}
		return err
	})
	if err != nil {
		return err
	}
	p.notePendingRequests(ctx)
	switch {
	case len(payments) == 0 && unproved == nil && waiting == 0:
		return exitcode.NotFoundf("%s has no unclaimed withdrawal in a sealed batch", output.AddressText(p.Owner))
	case len(payments) == 0 && unproved == nil:
		return exitcode.NotFoundf("%s has no withdrawal to claim now; %d wait for their batches to be verified",
			output.AddressText(p.Owner), waiting)
	case waiting > 0:
		p.app.Progress("%d more withdrawals wait for their batches to be verified", waiting)
	}
	return errors.Join(unproved, p.explainClaim(p.SendAll(ctx, payments), 0))
}

// notePendingRequests names the owner's exit requests that no verified batch has served, whose money cannot be claimed
// yet. It is only a hint, so a failed read leaves it out.
func (p *Payer) notePendingRequests(ctx context.Context) {
	if p.Frozen || p.Version == layer1.ContractVersion1 {
		return
	}
	queue, err := p.Queue(ctx)
	if err != nil {
		return
	}
	for _, e := range queue {
		if e.IsExit() && e.Address == p.Owner {
			p.app.Progress("account %d, asset %d: an exit request is still pending on L1; the deadline is %s; "+
				"`holdfast exit status` shows the next step", e.Account, e.Asset, DeadlineText(p.Reading, e.DeadlineMs))
		}
	}
}

func (p *Payer) claimPayment(c *client.Claim) (Payment, error) {
	w := c.Withdrawal
	to, err := p.recipient(w.Address)
	return Payment{
		Index: &w.Index, Batch: c.Header.Number, Asset: w.Asset, Amount: w.Amount, PaidTo: output.AddressText(to),
		order: p.Contract.ClaimOrder(c.Header, w, c.Proof, to),
		what:  fmt.Sprintf("withdrawal %d, %s", w.Index, p.names().Asset(w.Asset).Describe(w.Amount)),
	}, err
}

// explainClaim adds to the contract's refusal of a claim what the user can do. batch is the claim's, or 0.
func (p *Payer) explainClaim(err error, batch uint64) error {
	switch s := p.State; {
	case !errors.As(err, new(*layer1.RevertError)):
		return err
	case batch > s.LastVerified && p.Frozen:
		return fmt.Errorf("%w\n  the contract froze before batch %d was verified, "+
			"so the amount is still in your balance: "+
			"`holdfast exit withdraw` pays it", err, batch)
	case batch > s.LastVerified:
		return fmt.Errorf("%w\n  L1 has verified batch %d: claim again once it has verified batch %d",
			err, s.LastVerified, batch)
	case s.PausedSince != 0 && !p.Frozen:
		end := time.Unix(int64(s.PausedSince), 0).Add(layer1.ClaimsHold).UTC().Format(time.RFC3339)
		return fmt.Errorf("%w\n  the contract is paused, which holds claims until %s at the latest", err, end)
	}
	return err
}
