package marketcmd

import (
	"bufio"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/bookfile"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/offline"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// exportDocument names the exported state, and summarizes the book that its import gives.
type exportDocument struct {
	Batch  uint64            `json:"batch"`
	AtRoot string            `json:"at_root"` // of the batch
	Book   bookfile.Document `json:"book"`
}

func newBookExport(a *app.App) *cobra.Command {
	var from, to string
	var heir uint64
	var chain onchain.Flags
	c := &cobra.Command{
		Use: "export", Short: "Write the order book of a snapshot as a file that a new cluster can begin with",
		Args:        cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		Long: `Export writes the order book of a snapshot's newest batch to a file, with all balances
and open orders. (` + "`holdfast backup checkpoint export`" + ` writes a snapshot to a file.) It verifies the
snapshot first, and then imports the book again to show its root. It refuses a snapshot
with transitions that are not sealed: halt intake and synchronize before you make the
checkpoint. Orders get new ids in the same priority. Sessions, withdrawals and the L1
queue stay behind with the old history. Collected fees go to the account of --fees-to.

Export asks the history's L1, by --config or --l1, and says how much the contract holds beyond
the book: withdrawals that nobody has claimed. It refuses a frozen contract, which pays its
book out itself. So would a contract 2 that is frozen later: while that holds money, use
` + "`holdfast contract sweep --out`" + `, which empties it and writes the book. Give --force for
a book that gets no funds, as for a test, or if the chain is gone for good.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if from == "" || to == "" {
				return exitcode.Usagef("--file must name a snapshot and --out a new file")
			}
			held, err := checkContract(cmd.Context(), a, &chain, from)
			if err != nil {
				return err
			}
			at, err := exportBook(from, to, heir)
			if errors.Is(err, fsm.ErrUnsealed) {
				return fmt.Errorf("%w: run `holdfast cluster halt --drain finalized --reason WHY`, "+
					"then make another checkpoint", err)
			}
			if errors.Is(err, fsm.ErrFees) {
				return exitcode.Usagef("%v: name one with --fees-to", err)
			}
			if err != nil {
				return exitcode.WrapRecovery(err)
			}
			_, imported, err := bookfile.ReadExisting(a.Printer, to)
			if err != nil {
				return err
			}
			warnOfUnclaimed(a, held, imported)
			doc := exportDocument{at.Batch, hex.EncodeToString(at.Root[:]), bookfile.DocumentOf(imported)}
			return a.Print(doc, func(w io.Writer) {
				output.Row(w, "exported", fmt.Sprintf("batch %d with root %s", doc.Batch, doc.AtRoot))
				output.Row(w, "as a book of its own")
				doc.Book.Rows(w)
			})
		},
	}
	c.Flags().StringVar(&from, "file", "", "snapshot to export, from holdfast backup checkpoint export")
	c.Flags().StringVar(&to, "out", "", "book to write; must not exist")
	c.Flags().Uint64Var(&heir, "fees-to", 0, "account that gets the collected fees")
	chain.Add(c.Flags(), true)
	a.AddForce(c.Flags(), "export although the old contract may still pay these balances")
	return c
}

// checkContract refuses a snapshot whose contract may pay the book out too. It returns what that contract holds.
func checkContract(
	ctx context.Context, a *app.App, chain *onchain.Flags, snapshot string,
) (held []layer1.Listing, err error) {
	in, err := os.Open(snapshot)
	if err != nil {
		return nil, fmt.Errorf("open the snapshot: %w", err)
	}
	defer in.Close() //nolint:errcheck // read only
	s, damaged := fsm.InspectSnapshot(bufio.NewReaderSize(in, 1<<20))
	if damaged != nil || s.Contract == [20]byte{} {
		return nil, nil // the export reports a damaged snapshot
	}
	refuse := func(problem string) error {
		return a.Pass(app.Guard{Refusal: "nothing was exported", Problems: []string{problem}})
	}
	if !chain.Named() {
		return nil, refuse("the contract may be frozen, or owe withdrawals that are not in the book; " +
			"to ask L1, give --config, or --l1 and --contract")
	}
	var terms layer1.Terms
	err = chain.WithChain(ctx, a, true, func(ctx context.Context, l1 *layer1.Client, c *layer1.Contract) (err error) {
		if c.Address() != s.Contract {
			return exitcode.Usagef("the snapshot belongs to contract 0x%x, not to 0x%x", s.Contract, c.Address())
		}
		terms, held, err = readUnfrozen(ctx, l1, c)
		return err
	})
	switch {
	case errors.Is(err, layer1.ErrNoContract) && layer1.IsDevelopmentChain(s.ChainID):
		return nil, nil // the chain was reset
	case err != nil:
		return nil, err
	case terms.Version >= layer1.ContractVersion2 && slices.ContainsFunc(held, holdsMoney):
		return held, refuse("once its cluster has stopped, anybody can freeze the contract, which then pays these " +
			"balances out: `holdfast contract sweep --out` empties it, and writes the book")
	}
	return held, nil
}

func holdsMoney(l layer1.Listing) bool { return l.Held > 0 }

func readUnfrozen(
	ctx context.Context, l1 *layer1.Client, c *layer1.Contract,
) (terms layer1.Terms, held []layer1.Listing, err error) {
	if err = c.CheckNotFrozen(ctx); err != nil {
		return terms, nil, err
	}
	if terms, err = c.Terms(ctx, layer1.Latest); err != nil {
		return terms, nil, err
	}
	head, err := l1.Block(ctx, layer1.Latest)
	if err == nil {
		held, err = c.Listings(ctx, head)
	}
	return terms, held, err
}

// warnOfUnclaimed says what stays behind in the old contract.
func warnOfUnclaimed(a *app.App, held []layer1.Listing, imported fsm.Imported) {
	names := bookfile.Catalog(imported.Assets)
	for _, l := range held {
		beyond := l.Held
		if i := slices.IndexFunc(imported.Assets, func(x fsm.ImportedAsset) bool { return x.ID == l.Asset }); i >= 0 {
			beyond -= min(beyond, imported.Assets[i].Supply)
		}
		if beyond > 0 {
			a.Progress("warning: %s are unclaimed withdrawals or queued deposits, which are not in the book; "+
				"only the old contract pays them: run `holdfast contract sweep`, or keep the old archive for their proofs",
				names.Asset(l.Asset).Describe(beyond))
		}
	}
}

// exportBook removes the file again if it cannot write the whole book.
func exportBook(from, to string, heir uint64) (at fsm.Position, err error) {
	in, err := os.Open(from)
	if err != nil {
		return at, fmt.Errorf("open the snapshot: %w", err)
	}
	defer in.Close() //nolint:errcheck // read only
	out, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return at, exitcode.Usagef("--out: %v", err)
	}
	defer func() {
		if err = errors.Join(err, out.Close()); err != nil {
			err = errors.Join(err, os.Remove(to))
		}
	}()
	buffered := bufio.NewWriterSize(out, 1<<20)
	if at, err = fsm.ExportBook(offline.MachineConfig(), bufio.NewReaderSize(in, 1<<20), heir, buffered); err != nil {
		return at, err
	}
	return at, errors.Join(buffered.Flush(), out.Sync())
}
