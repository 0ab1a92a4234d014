// Package claimcmd is `holdfast claim`, which has the contract pay withdrawals, and lists and proves them.
package claimcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/payer"
)

// New returns `holdfast claim`.
func New(a *app.App) *cobra.Command {
	var f payer.Flags
	var batch uint64
	c := &cobra.Command{
		Use: "claim WITHDRAWAL|all", Short: "Have the contract pay a withdrawal; list or prove withdrawals",
		Args:        cli.ExactArgs("WITHDRAWAL|all"),
		Annotations: cli.Traits(cli.TakesL1),
		Long: `Claim gets the proof of the withdrawal with this index, checks it, and sends it to the contract.
"all" claims every unpaid withdrawal to the signer's address, or to --address.
With a devnet's context, claim first waits until the batch is verified.

The proof comes from the watcher or replica at --endpoints. If none answers, claim reads the
one batch that --batch names from L1 and its data, or without --batch rebuilds the state.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if args[0] == "all" {
				if batch != 0 {
					return exitcode.Usagef(
						"--batch names the batch of one withdrawal: give its index instead of \"all\"")
				}
				return payer.RunAsClaimant(cmd.Context(), a, &f, payer.ClaimAll)
			}
			index, err := withdrawalIndex(args[0])
			if err != nil {
				return err
			}
			if f.Address != "" {
				return exitcode.Usagef("--address is only for `holdfast claim all`: a withdrawal names its own address")
			}
			return payer.RunAsClaimant(cmd.Context(), a, &f, func(ctx context.Context, p *payer.Payer) error {
				return payer.ClaimOne(ctx, p, index, batch)
			})
		},
	}
	f.Add(c.Flags())
	c.AddCommand(newWithdrawalsList(a), newWithdrawalsProve(a))
	f.AddPayee(c.Flags())
	f.History.AddFallback(c.Flags())
	c.Flags().Uint64Var(&batch, "batch", 0, batchOfWithdrawalHelp)
	return c
}

const batchOfWithdrawalHelp = "batch of the withdrawal, from its receipt; with it no watcher or replica is needed"
