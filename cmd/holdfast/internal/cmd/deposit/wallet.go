package depositcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
)

// walletFlags name an account on L1 and the contract.
type walletFlags struct {
	chain onchain.Flags
	key   string
}

func (f *walletFlags) add(c *cobra.Command) {
	f.chain.Add(c.Flags(), true)
	c.Flags().StringVar(&f.key, "key-file", "", "file with the key of the account that pays, 64 hexadecimal digits; not a submitter's or prover's key")
}

// run opens the account. It refuses the submitter's and the prover's account, because the cluster manages their
// nonces.
func (f *walletFlags) run(
	ctx context.Context, a *app.App, fn func(ctx context.Context, x *onchain.Wallet) error,
) error {
	if f.key == "" && !a.SigningKey.Given() {
		return exitcode.Usagef("--key-file must name the file with the key of the account that pays")
	}
	return f.chain.WithWallet(ctx, a, &onchain.SignerFlags{Key: config.Key{File: f.key}},
		func(ctx context.Context, x *onchain.Wallet) error {
			if err := x.CheckOwnAccount(); err != nil {
				return err
			}
			return fn(ctx, x)
		})
}
