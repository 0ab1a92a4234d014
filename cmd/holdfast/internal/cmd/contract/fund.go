package contractcmd

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/bookfile"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/funding"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
)

func newContractFund(a *app.App) *cobra.Command {
	var f funding.Flags
	var asset arg.Reference
	var amount arg.AmountFlag
	c := &cobra.Command{
		Use: "fund", Short: "Pay imported balances into the contract", Args: cli.NoArgs,
		Long: `Fund pays into the contract the balances of the book that the history began with, which
nobody deposited. For each asset it pays the supply in --book less the units that are
funded already. Nobody is credited. Money leaves the contract again only by withdrawals.
Any account may pay, except the submitter and the prover. If the command is
interrupted, run it again: it pays only the missing rest.

List-token keeps an asset's deposits closed until it is funded. Fund opens them if the
contract's owner pays. Otherwise the owner runs ` + "`holdfast contract deposits open`" + ` afterwards.

With --asset it funds one asset, and with --amount a part of it, again at each run.
Without --book, --asset is needed, and a replica (of --endpoints, or of --config) says how
much was imported. Nobody gets an excess back, so fund refuses an --amount that is not known
to be missing. Money that a token has lost or blocked is not counted as missing here.` + arg.AmountHelp,
		RunE: func(cmd *cobra.Command, _ []string) error { return runFund(cmd, a, &f, asset, amount.Amount) },
	}
	f.Add(c.Flags())
	c.Flags().StringVar(&f.Book, "book", "", "book that the history began with, the file of holdfast init --book")
	c.Flags().Var(&asset, "asset", "fund this asset alone, by id or symbol")
	c.Flags().Var(&amount, "amount", "with --asset or a symbol: the amount to pay (default: the missing one)")
	a.AddForce(c.Flags(), "without --book: pay an --amount that no replica reports as missing")
	return c
}

func runFund(cmd *cobra.Command, a *app.App, f *funding.Flags, asset arg.Reference, amount units.Amount) error {
	if amount.Symbol() != "" && amount.IsZero() {
		return exitcode.Usagef("--amount is %s; leave it out to pay all that is missing", amount)
	}
	book, err := funding.ReadImports(a.Printer, f.Book)
	if err != nil {
		return err
	}
	inBook := bookfile.Catalog(book.Assets) // a book is often funded before its cluster starts
	if _, found := inBook.Find(cmp.Or(amount.Symbol(), string(asset))); found {
		a.Listed = &inBook
	}
	if f.Asset, f.Units, err = a.AssetAmount(cmd.Context(), asset, amount); err != nil {
		return err
	}
	if f.Asset == 0 && (f.Units != 0 || f.Book == "") {
		return exitcode.Usagef("name the book that the history began with (--book FILE), or an asset (--asset ID)")
	}
	return f.Start(cmd.Context(), a, func(ctx context.Context, x *onchain.Wallet) error {
		if failed := x.CheckOwnAccount(); failed != nil && !f.Dry {
			return failed
		}
		if failed := onchain.CheckAsset(ctx, a, x, f.Asset); failed != nil {
			return failed
		}
		switch chain, contract := x.Client.ChainID(), x.Contract.Address(); {
		case f.Book == "":
			report, failed := app.AskSolvency(ctx, cmd.Flags(), a, f.Chain.Config, chain, contract)
			if failed == nil {
				book.Learn(report)
			} else if f.Units == 0 { // with an amount, Pay has a guard
				return exitcode.Usagef("no replica says how much is missing: %v; name one, or give --book FILE", failed)
			}
		case inBook.HasSymbols():
			a.Listed = cmp.Or(a.Listed, &inBook)
		default:
			a.LookUp(ctx, cmd.Flags(), f.Chain.Config, chain, contract)
		}
		return payAndOpen(ctx, a, f, x, book)
	})
}

// payAndOpen funds the assets, and opens the deposits of those that are then fully funded.
func payAndOpen(ctx context.Context, a *app.App, f *funding.Flags, x *onchain.Wallet, book *funding.Imports) error {
	before, err := x.Contract.Listings(ctx, x.Now.Block)
	if err == nil {
		err = funding.Pay(ctx, a, f, x, book)
	}
	if err != nil || f.Dry {
		return err
	}
	imported := map[uint32]uint64{}
	for _, asset := range book.Assets {
		if f.Asset == 0 || asset.ID == f.Asset {
			imported[asset.ID] = asset.Supply
		}
	}
	if err = openFunded(ctx, a, x, before, imported); err != nil && f.Units != 0 {
		a.Progress("%v", err) // after a failure a script would run the command again, and pay the amount twice
		return nil
	}
	return err
}
