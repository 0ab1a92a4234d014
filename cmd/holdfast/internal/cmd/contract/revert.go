package contractcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// revertPlans is how often a revert is planned, if other transactions keep changing the contract's batches.
const revertPlans = 4

func newContractRevert(a *app.App) *cobra.Command {
	var f onchain.OrderFlags
	var from uint64
	c := &cobra.Command{
		Use: "revert", Short: "Revert unverified batches (the guardian)", Args: cli.NoArgs,
		Long: `Revert removes every committed batch from --from on. None of them may be verified.
The guardian signs. The cluster then finds its batches reverted, and stops anchoring
until an operator says how to continue. The command needs L1 alone: no replica has to run.

Many batches take several transactions, newest batches first, and --wait then applies
to each. After an interruption, run the same command again. --dry-run prints every
transaction, in the order in which they must be sent. With -o json, the last one is
the document itself, and the others are its "earlier_steps".`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if from == 0 {
				return exitcode.Usagef("--from must name the first batch to revert")
			}
			return f.Start(cmd.Context(), a, func(_ context.Context, x *onchain.Wallet) error { //nolint:contextcheck // see wait
				r := revert{out: a.Printer, wallet: x, from: from, wait: f.Chain.Timeout}
				if f.Dry {
					return r.show(cmd.Context())
				}
				return r.run(cmd.Context())
			})
		},
	}
	f.Add(c.Flags())
	c.Flags().Uint64Var(&from, "from", 0, "first batch to revert")
	return c
}

// revert is one run of the command.
type revert struct {
	out    *output.Printer
	wallet *onchain.Wallet
	from   uint64
	// wait bounds each transaction. The whole run, which may have any size, is bounded only by its requests' timeouts.
	wait time.Duration

	sent []onchain.SentOrder
}

// show prints the calls of a dry run.
func (r *revert) show(ctx context.Context) error {
	x := r.wallet
	steps, err := x.Contract.PlanRevert(ctx, x.Signer.Address(), r.from)
	if err != nil {
		for _, s := range steps {
			onchain.ShowRefused(r.out, x.Contract, s.Order, err)
		}
		return err
	}
	r.announce(steps)
	var calls []onchain.DryOrder
	for i, s := range steps {
		to := output.AddressText(x.Contract.Address())
		calls = append(calls, onchain.DescribeDry(named(steps, i), to, x.Signer.Address(), s.Estimate, s.Prices))
	}
	last := len(calls) - 1
	return r.out.Print(struct {
		Earlier []onchain.DryOrder `json:"earlier_steps,omitempty"`
		onchain.DryOrder
	}{calls[:last], calls[last]}, func(w io.Writer) {
		for _, call := range calls {
			call.Write(w)
		}
	})
}

// named returns a step's order. Where there are several, its name says which batches it removes.
func named(steps []layer1.RevertStep, i int) layer1.Order {
	s := steps[i]
	if len(steps) > 1 {
		s.Name = fmt.Sprintf("revert batches %d to %d, step %d of %d", s.First, s.Last, i+1, len(steps))
	}
	return s.Order
}

// run sends the steps. One fails if somebody has committed many batches since its estimate, or if an earlier run's
// transaction has removed its batches first. The rest is then planned anew.
func (r *revert) run(ctx context.Context) error {
	x := r.wallet
	for plans := 1; ; plans++ {
		expected, err := r.sendPlan(ctx)
		if err == nil {
			return r.print()
		}
		if _, unknown := errors.AsType[*layer1.SentError](err); unknown {
			return fmt.Errorf("%w; run the command again to continue", err)
		}
		now, unread := x.Contract.Inspect(ctx, 0, layer1.Latest)
		switch {
		case unread != nil || now.State.LastCommitted == expected:
			return err
		case plans == revertPlans:
			return fmt.Errorf("%w; batches are still being committed: run `holdfast contract pause` first", err)
		}
		x.Now = now
		r.out.Progress("L1's last batch is now %d, so the rest is planned anew: %v", now.State.LastCommitted, err)
	}
}

// sendPlan plans the revert and sends it. With an error it returns the last batch that it expected L1 to hold.
func (r *revert) sendPlan(ctx context.Context) (expected uint64, _ error) {
	x := r.wallet
	steps, err := r.plan(ctx)
	if err != nil {
		return x.Now.State.LastCommitted, err
	}
	r.announce(steps)
	for i, s := range steps {
		o := named(steps, i)
		receipt, err := r.send(ctx, o)
		if err == nil && receipt.Block <= x.Now.Block.Number { // an interrupted run's, and the batches have returned since
			receipt, err = r.send(ctx, o)
		}
		if err != nil {
			return s.Last, err
		}
		r.sent = append(r.sent, onchain.DescribeSent(o, receipt))
	}
	return 0, nil
}

func (r *revert) send(ctx context.Context, o layer1.Order) (layer1.Receipt, error) {
	ctx, cancel := context.WithTimeout(ctx, r.wait)
	defer cancel()
	return onchain.SendOrder(ctx, r.out, r.wallet, o)
}

// announce tells of a revert in steps, between which the cluster offers the remedies for a finished one.
func (r *revert) announce(steps []layer1.RevertStep) {
	if len(steps) > 1 {
		r.out.Progress("this takes %d transactions; reconcile the cluster only after the last one", len(steps))
	}
}

// plan returns the steps that remain. There are none if the last transaction of an interrupted run has been mined.
func (r *revert) plan(ctx context.Context) ([]layer1.RevertStep, error) {
	x := r.wallet
	receipt, err := x.Contract.RecentRevert(ctx, x.Now, r.from)
	if err != nil {
		return x.Contract.PlanRevert(ctx, x.Signer.Address(), r.from)
	}
	r.out.Progress("nothing is left to send: a transaction in block %d has reverted batch %d", receipt.Block, r.from)
	r.sent = append(r.sent, onchain.DescribeSent(x.Contract.RevertOrder(r.from, nil), receipt))
	return nil, nil
}

func (r *revert) print() error {
	last := len(r.sent) - 1
	return r.out.Print(struct {
		Earlier []onchain.SentOrder `json:"earlier_steps,omitempty"`
		onchain.SentOrder
	}{r.sent[:last], r.sent[last]}, func(w io.Writer) {
		for _, sent := range r.sent {
			sent.Write(w)
		}
	})
}
