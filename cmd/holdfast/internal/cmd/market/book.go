package marketcmd

import (
	"errors"
	"io"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/bookfile"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/offline"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/seed"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
)

// A book is the text form of a whole order book (fsm/book). Its root identifies it on L1, in the archive and in a file.

func newBook(a *app.App) *cobra.Command {
	return addBookView(a, cli.Group("book MARKET",
		"Show a market's book; export all books, check them for a new cluster, or archive them",
		newBookExport(a), newBookCheck(a), newBookArchive(a)))
}

func newBookCheck(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "check FILE", Short: "Read a book file, and show its root and its content", Args: cli.ExactArgs("FILE"),
		Annotations: cli.Traits(cli.TakesNothing),
		Long: `Check reads a book as ` + "`holdfast init --book`" + ` would, and writes nothing. Create the
contract with the root that it prints (` + "`holdfast contract deploy --genesis-root`" + `).

A book is text, one record a line, fields separated by commas, numbers in decimal:

  holdfast book 1
  asset,ID,DECIMALS,TOKEN,SUPPLY[,SYMBOL]
  market,ID,BASE,QUOTE,TICK,LOT,MAKER FEE,TAKER FEE,STATUS[,SYMBOL]
  account,ID,ADDRESS
  balance,ACCOUNT,ASSET,AMOUNT
  order,MARKET,ACCOUNT,SIDE,PRICE,SIZE,CLIENT ID
  end,RECORDS

Amounts, sizes and prices are in base units. A TOKEN may be eth, and a SIDE is bid or
buy, ask or sell.

Files that a database or a spreadsheet saved are fine: UTF-8 or "Unicode text",
with semicolons, tabs or pipes, cells in quotes, blank rows, a title above, and
numbers such as "1,234,567.00". A line of column names (order,PRICE,SIZE,SIDE,…)
gives that kind's columns another order. A value that could mean two things, such
as 1,234, is an error that names its place. So is any other column, an account with
the zero address, and an asset whose decimals leave the contract too little capacity.

Each asset, market and account stands before the records that name it. A balance
includes the amount that its account's orders lock. A SUPPLY is the sum of its asset's
balances. Among orders at the same price the first has priority. The number of an
order's record becomes the order's id.`,
		RunE: func(_ *cobra.Command, args []string) error {
			_, imported, err := bookfile.Read(a.Printer, args[0])
			if err != nil {
				return err
			}
			doc := bookfile.DocumentOf(imported)
			return a.Print(doc, doc.Rows)
		},
	}
}

func newBookArchive(a *app.App) *cobra.Command {
	var file string
	c := &cobra.Command{
		Use: "archive FILE", Short: "Put the book that the cluster began with into its archive again",
		Args:        cli.ExactArgs("FILE"),
		Annotations: cli.Traits(cli.TakesL1),
		Long: `Archive puts a book into the archive as the checkpoint of batch 0, like ` + "`holdfast init`" + ` does.
Use it when the archive has lost the book. The contract of --config must have been
created with this book's root.`,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			h, err := offline.OpenDAReader(cmd.Context(), a, file)
			if err != nil {
				return err
			}
			defer func() { err = errors.Join(err, h.Close()) }()
			cfg, err := a.LoadConfig(file, nil)
			if err != nil {
				return err
			}
			state, imported, err := bookfile.ReadExisting(a.Printer, args[0])
			if err != nil {
				return err
			}
			root, _, err := bookfile.GenesisOnL1(cmd.Context(), h.Contract)
			if err != nil {
				return err
			}
			if root != imported.Root {
				return exitcode.Inconsistentf(
					"the contract was created with root %x, the book has %x: it is another book", root, imported.Root)
			}
			if cfg.ZKVM.GenesisVersion == 0 {
				if cfg.ZKVM.GenesisVersion, err = node.FirstProgram(cmd.Context(), h.Contract, cfg); err != nil {
					return err
				}
			}
			m, err := seed.Book{State: state}.Archive(cmd.Context(), h.Set.Archive(), seed.NewGenesis(cfg))
			if err != nil {
				return err
			}
			return a.Print(map[string]any{"checkpoint": m.Name(), "root": m.Root, "bytes": m.Bytes}, func(w io.Writer) {
				output.Row(w, "checkpoint", m.Name())
				output.Row(w, "bytes", m.Bytes)
			})
		},
	}
	c.Flags().StringVar(&file, "config", "", "a replica's configuration: its sections l1 and da")
	return c
}
