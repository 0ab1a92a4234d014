package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/book"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// A book is the text form of a whole order book (fsm/book). Its root identifies it on L1, in the archive and in a file.

func newBook(a *app) *cobra.Command {
	return addBookView(a, group("book MARKET", "Show a market's book; export all books, check them for a new cluster, or archive them",
		newBookExport(a), newBookCheck(a), newBookArchive(a)))
}

// bookDocument summarizes a book.
type bookDocument struct {
	Root     string          `json:"root"`
	Records  uint64          `json:"records"`
	Accounts uint64          `json:"accounts"`
	Markets  uint64          `json:"markets"`
	Orders   uint64          `json:"orders"`
	Assets   []assetDocument `json:"assets"`
}

type assetDocument struct {
	ID       uint32 `json:"id"`
	Token    string `json:"token"`
	Supply   uint64 `json:"supply"`
	Decimals uint8  `json:"decimals"`
	Symbol   string `json:"symbol"`
}

func bookDocumentOf(imported fsm.Imported) bookDocument {
	doc := bookDocument{
		hex.EncodeToString(imported.Root[:]),
		imported.Records, imported.Accounts, imported.Markets, imported.Orders,
		[]assetDocument{},
	}
	for _, x := range imported.Assets {
		doc.Assets = append(doc.Assets, assetDocument{x.ID, tokenText(x.Token), x.Supply, x.Decimals, x.Symbol})
	}
	return doc
}

func (d *bookDocument) rows(w io.Writer) {
	row(w, "root", d.Root)
	row(w, "records", d.Records)
	row(w, "accounts", d.Accounts)
	row(w, "markets", d.Markets)
	row(w, "orders", d.Orders)
	for _, x := range d.Assets {
		whole := units.Asset{Decimals: x.Decimals}.Whole(x.Supply) + cmp.Or(x.Symbol, " whole units")
		row(w, fmt.Sprintf("asset %d", x.ID),
			fmt.Sprintf("supply %d of token %s, which is %s", x.Supply, x.Token, whole))
	}
}

// readBook imports a book file into a state of its own, which no replica runs.
func readBook(out *output, path string) (*fsm.Replayer, fsm.Imported, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fsm.Imported{}, fmt.Errorf("open the book: %w", err)
	}
	defer f.Close() //nolint:errcheck // read only
	out.progress("importing %s", path)
	state, imported, err := fsm.ImportBook(machineConfig(), f)
	if _, wrong := errors.AsType[*book.LineError](err); wrong {
		err = usage("%s: %w; nothing was imported: correct that line and begin again", path, err)
	}
	for _, warning := range imported.Warnings {
		out.progress("warning: %s: %s", path, warning)
	}
	return state, imported, err
}

func newBookCheck(a *app) *cobra.Command {
	return &cobra.Command{
		Use: "check FILE", Short: "Read a book file, and show its root and its content", Args: exactArgs("FILE"),
		Annotations: traits(takesNothing),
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
as 1,234, is an error that names its place.

Each asset, market and account stands before the records that name it. A balance
includes the amount that its account's orders lock. A SUPPLY is the sum of its asset's
balances. Among orders at the same price the first has priority. The number of an
order's record becomes the order's id.`,
		RunE: func(_ *cobra.Command, args []string) error {
			_, imported, err := readBook(a.output, args[0])
			if err != nil {
				return err
			}
			doc := bookDocumentOf(imported)
			return a.print(doc, doc.rows)
		},
	}
}

func newBookArchive(a *app) *cobra.Command {
	var file string
	c := &cobra.Command{
		Use: "archive FILE", Short: "Put the book that the cluster began with into its archive again", Args: exactArgs("FILE"),
		Annotations: traits(takesL1),
		Long: `Archive puts a book into the archive as the checkpoint of batch 0, like ` + "`holdfast init`" + ` does.
Use it when the archive has lost the book. The contract of --config must have been
created with this book's root.`,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			h, err := openDAReader(cmd.Context(), a, file)
			if err != nil {
				return err
			}
			defer func() { err = errors.Join(err, h.close()) }()
			cfg, err := a.loadConfig(file, nil)
			if err != nil {
				return err
			}
			state, imported, err := readBook(a.output, args[0])
			if err != nil {
				return err
			}
			root, _, err := genesisOnL1(cmd.Context(), h.contract)
			if err != nil {
				return err
			}
			if root != imported.Root {
				return inconsistent("the contract was created with root %x, the book has %x: it is another book", root, imported.Root)
			}
			if cfg.ZKVM.GenesisVersion == 0 {
				if cfg.ZKVM.GenesisVersion, err = node.FirstProgram(cmd.Context(), h.contract, cfg); err != nil {
					return err
				}
			}
			m, err := archiveBook(cmd.Context(), recovery.NewCheckpoints(h.set.Archive()), state, newGenesis(cfg))
			if err != nil {
				return err
			}
			return a.print(map[string]any{"checkpoint": m.Name(), "root": m.Root, "bytes": m.Bytes}, func(w io.Writer) {
				row(w, "checkpoint", m.Name())
				row(w, "bytes", m.Bytes)
			})
		},
	}
	c.Flags().StringVar(&file, "config", "", "a replica's configuration: its sections l1 and da")
	return c
}

// genesisOnL1 returns the root that the contract was created with, and whether the contract holds batches.
func genesisOnL1(ctx context.Context, c *layer1.Contract) (root [32]byte, begun bool, err error) {
	seen, err := c.Inspect(ctx, 0, layer1.Latest)
	if err != nil {
		return root, false, err
	}
	root, err = c.GenesisRoot(ctx, seen.Block)
	return root, seen.State.LastCommitted > 0, err
}

// newGenesis returns the genesis of a configuration, with a new random lineage.
func newGenesis(cfg *config.Config) command.Genesis {
	g := node.Genesis(cfg)
	rand.Read(g.Lineage[:])
	g.TimeMs = time.Now().UnixMilli()
	return g
}

// archiveBook makes the checkpoint of batch 0.
func archiveBook(ctx context.Context, to *recovery.Checkpoints, state *fsm.Replayer, genesis command.Genesis) (*recovery.Manifest, error) {
	r, w := io.Pipe()
	go func() { _ = w.CloseWithError(state.WriteGenesis(w, genesis)) }() // the reader gets the error
	m, _, err := to.Create(ctx, recovery.Source{Snapshot: r, Term: 1, Node: "init", NowMs: genesis.TimeMs})
	return m, errors.Join(err, r.Close())
}
