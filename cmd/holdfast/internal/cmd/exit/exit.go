// Package exitcmd is `holdfast exit`, which gets a user's money out without the operator.
package exitcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/payer"
)

// New returns `holdfast exit`.
func New(a *app.App) *cobra.Command {
	c := cli.Group("exit", "Get your money out without the operator",
		newExitStatus(a), newExitRequest(a), newExitFreeze(a), newExitWithdraw(a), newExitRefund(a), newWatcher(a))
	c.Annotations = cli.Traits(cli.TakesL1)
	c.Long = "Begin with `holdfast exit status ADDRESS`, which shows your money and the next step."
	return c
}

// exitCommand completes a command that sends the transactions that find returns. It needs contract 2, frozen or not.
func exitCommand(
	a *app.App, f *payer.Flags, frozen bool, c *cobra.Command,
	find func(context.Context, *payer.Payer) ([]payer.Payment, error),
) *cobra.Command {
	c.Args, c.RunE = cli.NoArgs, func(cmd *cobra.Command, _ []string) error {
		return f.Run(cmd.Context(), a, func(ctx context.Context, p *payer.Payer) error {
			if err := p.CheckExits(frozen); err != nil {
				return err
			}
			payments, err := find(ctx, p)
			if err != nil {
				return err
			}
			return p.SendAll(ctx, payments)
		})
	}
	f.Add(c.Flags())
	return c
}

func newExitRequest(a *app.App) *cobra.Command {
	var f payer.Flags
	var only payer.BalanceFilter
	c := exitCommand(a, &f, false, &cobra.Command{
		Use: "request", Short: "Demand on L1 that the rollup withdraws your whole balances",
		Long: `Request queues an exit request on L1 for each balance of the signer's address. The rollup must
cancel the account's orders and withdraw the whole balance to that address; ` + "`holdfast claim all`" + `
then pays it. If no verified batch has done so by the deadline, anybody can freeze the contract.

With both --account and --asset the command needs no state, and does not check the account.`,
	}, func(ctx context.Context, p *payer.Payer) ([]payer.Payment, error) {
		return payer.FindRequests(ctx, p, only)
	})
	only.Add(c.Flags())
	f.History.AddFallback(c.Flags())
	return c
}

func newExitFreeze(a *app.App) *cobra.Command {
	return exitCommand(a, new(payer.Flags), false, &cobra.Command{
		Use: "freeze", Short: "Freeze the contract, because an exit request has missed its deadline",
		Long: `Freeze ends the rollup for good, for all its users. The contract then pays everybody from the last
verified batch. It is allowed only if an exit request, anybody's, is past its deadline and no
verified batch has consumed it. Any account may sign. It needs L1 alone.`,
	}, payer.FindFreeze)
}

func newExitWithdraw(a *app.App) *cobra.Command {
	var f payer.Flags
	var only payer.BalanceFilter
	c := exitCommand(a, &f, true, &cobra.Command{
		Use: "withdraw", Short: "After a freeze, have the contract pay your balances",
		Long: `Withdraw proves each balance of an address against the frozen root, and has the contract pay it,
with the part that resting orders lock. The treasury's address also gets the fees.`,
	}, func(ctx context.Context, p *payer.Payer) ([]payer.Payment, error) {
		return payer.FindExits(ctx, p, only)
	})
	only.Add(c.Flags())
	f.AddPayee(c.Flags())
	f.History.AddFallback(c.Flags())
	return c
}

func newExitRefund(a *app.App) *cobra.Command {
	var f payer.Flags
	c := &cobra.Command{
		Use: "refund", Short: "After a freeze, have the contract return your deposits that were not credited",
		Long: "Refund pays back each deposit to an address that no verified batch consumed. The command needs L1 alone.",
	}
	exitCommand(a, &f, true, c, func(ctx context.Context, p *payer.Payer) ([]payer.Payment, error) {
		a.LookUp(ctx, c.Flags(), f.Chain.Config, p.Client.ChainID(), p.Contract.Address())
		return payer.FindRefunds(ctx, p)
	})
	f.AddPayee(c.Flags())
	return c
}
