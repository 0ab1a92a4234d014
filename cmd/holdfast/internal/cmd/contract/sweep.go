package contractcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/sweep"
)

func newContractSweep(a *app.App) *cobra.Command {
	var chain onchain.Flags
	var sign onchain.SignerFlags
	var path string
	c := &cobra.Command{
		Use: "sweep", Short: "Take the tokens of an exported book out of the contract that it leaves", Args: cli.NoArgs,
		Long: `Sweep empties the cluster from which --book was exported, for good. It cancels all orders,
withdraws every balance of a listed asset to the signer's account, and waits until these
withdrawals are proven. Then it claims every unpaid withdrawal for its own address, those of
users too. The signer can then fund the new contract (` + "`holdfast contract fund`" + `).

Use an account that never withdrew before. Deposits must be closed and consumed, and no other
client may submit. Sweep changes nothing unless the balances are those of the book. If it is
interrupted, run it again.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if path == "" {
				return exitcode.Usagef("--book must name the book that was exported from this cluster")
			}
			return chain.WithWallet(cmd.Context(), a, &sign, func(ctx context.Context, x *onchain.Wallet) error {
				return sweep.Run(ctx, a, x, path)
			})
		},
	}
	chain.Add(c.Flags(), true)
	sign.Add(c.Flags())
	c.Flags().StringVar(&path, "book", "", "book that holdfast market book export wrote of this cluster")
	return c
}
