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
	var o sweep.Options
	c := &cobra.Command{
		Use: "sweep", Short: "Take all tokens out of the contract, and write the book for the next one", Args: cli.NoArgs,
		Long: `Sweep empties the cluster, for good. It takes the sequencer's lease if there is one, cancels
all orders, moves every balance of a listed asset into one account, and withdraws that to the
signer. Once L1 has verified this, it writes the book of what it has moved to --out, and claims.
The signer can then fund the new contract (` + "`holdfast contract fund`" + `). A balance that
leaves by a forced exit meanwhile is not in the book. If it is interrupted, run it again.

It refuses an account that has withdrawn before or is the submitter's or the prover's, and
a contract whose deposits are not all closed and consumed.

With --book instead of --out, it sweeps for a book that was exported before. It changes nothing
unless the balances are that book's, ends with status 5 if money has left meanwhile, and also
claims users' unpaid withdrawals for them. Program 1 allows only this form, and takes one L1
transaction for each balance.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if (o.Book == "") == (o.Out == "") {
				return exitcode.Usagef("either --out must name a new file for the book, " +
					"or --book must name the book that was exported from this cluster")
			}
			return chain.WithWallet(cmd.Context(), a, &sign, func(ctx context.Context, x *onchain.Wallet) error {
				return sweep.Run(ctx, a, x, o)
			})
		},
	}
	chain.Add(c.Flags(), true)
	sign.Add(c.Flags())
	c.Flags().StringVar(&o.Out, "out", "", "file for the new book")
	c.Flags().Uint64Var(&o.Heir, "fees-to", 0, "account that gets the collected fees in the new book")
	c.Flags().StringVar(&o.Book, "book", "", "book that holdfast market book export wrote of this cluster")
	return c
}
