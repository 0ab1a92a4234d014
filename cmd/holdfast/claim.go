package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/payout"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

func newClaim(a *app) *cobra.Command {
	var f payerFlags
	var batch uint64
	c := &cobra.Command{
		Use: "claim WITHDRAWAL|all", Short: "Have the contract pay a withdrawal; list or prove withdrawals",
		Args:        exactArgs("WITHDRAWAL|all"),
		Annotations: traits(takesL1),
		Long: `Claim gets the proof of the withdrawal with this index, checks it, and sends it to the contract.
"all" claims every unpaid withdrawal to the signer's address, or to --address.
With a devnet's context, claim first waits until the batch is verified.

The proof comes from the watcher or replica at --endpoints. If none answers, claim reads the
one batch that --batch names from L1 and its data, or without --batch rebuilds the state.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if args[0] == "all" {
				if batch != 0 {
					return usage("--batch names the batch of one withdrawal: give its index instead of \"all\"")
				}
				return runAsClaimant(cmd.Context(), a, &f, claimAll)
			}
			index, err := withdrawalIndex(args[0])
			if err != nil {
				return err
			}
			if f.address != "" {
				return usage("--address is only for `holdfast claim all`: a withdrawal names its own address")
			}
			return runAsClaimant(cmd.Context(), a, &f, func(ctx context.Context, p *payer) error {
				return claimOne(ctx, p, index, batch)
			})
		},
	}
	f.add(c)
	c.AddCommand(newWithdrawalsList(a), newWithdrawalsProve(a))
	f.addPayee(c)
	f.history.addFallback(c)
	c.Flags().Uint64Var(&batch, "batch", 0, batchOfWithdrawalHelp)
	return c
}

// runAsClaimant refuses the submitter's and the prover's account while the cluster manages their nonces.
func runAsClaimant(ctx context.Context, a *app, f *payerFlags, fn func(context.Context, *payer) error) error {
	return f.run(ctx, a, func(ctx context.Context, p *payer) error {
		if role := p.role(); role != "" && !f.dry && !p.Frozen {
			return usage("this is the %s's key, whose nonces are the cluster's: use an account of your own", role)
		}
		return fn(ctx, p)
	})
}

func claimOne(ctx context.Context, p *payer, index, batch uint64) error {
	paid, err := p.contract.IsClaimed(ctx, index, layer1.Latest)
	if err != nil {
		return err
	}
	if paid {
		return fmt.Errorf("withdrawal %d: it is paid already", index)
	}
	p.awaitVerified(ctx, &pb.ListWithdrawalsRequest{First: index, Limit: 1}, index)
	claim, err := proveWithdrawal(ctx, p.app, &p.flags.history, &p.flags.chain, index, batch)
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
	return p.app.print(x, func(w io.Writer) {
		asset := p.names().Asset(x.Asset)
		row(w, "withdrawal", index)
		row(w, "batch", x.Batch)
		row(w, "asset", asset)
		row(w, "amount", asset.Format(x.Amount))
		x.rows(w)
	})
}

// awaitVerified waits, if the wallet does, until the batches of the withdrawals that req lists up to the index last are
// verified. It gives up after --wait or any error, and the claim then says what is missing.
func (p *payer) awaitVerified(ctx context.Context, req *pb.ListWithdrawalsRequest, last uint64) {
	if !p.waits || p.flags.dry || p.Frozen {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, p.flags.chain.timeout)
	defer cancel()
	status, err := ask(ctx, p.app.remote, pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
	if err != nil {
		return
	}
	// The list has only sealed withdrawals, and the user's may be in the newest batch that has a transition.
	newest := status.GetOpenBatch().GetNumber()
	if status.GetOpenBatch().GetTransitions() == 0 {
		newest = max(newest, 1) - 1 // a watcher has no open batch
	}
	announce := sync.OnceFunc(func() { p.app.progress("waiting until L1 has verified any new withdrawal") })
	for req.GetFirst() <= last {
		resp, err := ask(ctx, p.app.remote, pb.NewVerifyServiceClient, pb.VerifyServiceClient.ListWithdrawals, req)
		listed := resp.GetWithdrawals()
		switch {
		case err != nil, len(listed) == 0 && resp.GetPosition().GetBatch() >= newest:
			return
		case len(listed) > 0 && listed[len(listed)-1].GetHead() >= pb.Head_HEAD_PROVEN:
			req.First = listed[len(listed)-1].GetIndex() + 1
		default:
			announce()
			pause(ctx, lookupInterval)
		}
	}
}

func claimAll(ctx context.Context, p *payer) error {
	p.awaitVerified(ctx, &pb.ListWithdrawalsRequest{Address: p.owner[:]}, math.MaxUint64)
	var payments []payment
	var waiting int
	var unproved error // one withdrawal without a proof must not hold up the others
	err := p.withState(ctx, func(ctx context.Context, c *client.Client) error {
		withdrawals, err := p.Withdrawals(ctx, c, p.owner)
		for _, w := range withdrawals {
			if !p.Claimable(w) {
				waiting++
				continue
			}
			claim, failed := c.ProveWithdrawal(ctx, w.GetIndex(), w.GetBatch())
			if failed == nil && claim.Withdrawal.Address != p.owner {
				failed = fmt.Errorf("%w: it is for %s", payout.ErrOtherState, addressText(claim.Withdrawal.Address))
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
	switch {
	case err != nil:
		return err
	case len(payments) == 0 && unproved == nil && waiting == 0:
		return notFound("%s has no unclaimed withdrawal in a sealed batch", addressText(p.owner))
	case len(payments) == 0 && unproved == nil:
		return notFound("%s has no withdrawal to claim now; %d wait for their batches to be verified",
			addressText(p.owner), waiting)
	case waiting > 0:
		p.app.progress("%d more withdrawals wait for their batches to be verified", waiting)
	}
	return errors.Join(unproved, p.explainClaim(p.sendAll(ctx, payments), 0))
}

func (p *payer) claimPayment(c *client.Claim) (payment, error) {
	w := c.Withdrawal
	to, err := p.recipient(w.Address)
	return payment{
		Index: &w.Index, Batch: c.Header.Number, Asset: w.Asset, Amount: w.Amount, PaidTo: addressText(to),
		order: p.contract.ClaimOrder(c.Header, w, c.Proof, to),
		what:  fmt.Sprintf("withdrawal %d, %s", w.Index, p.names().Asset(w.Asset).Describe(w.Amount)),
	}, err
}

// explainClaim adds to the contract's refusal of a claim what the user can do. batch is the claim's, or 0.
func (p *payer) explainClaim(err error, batch uint64) error {
	switch s := p.State; {
	case !is[*layer1.RevertError](err):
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
