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

A frozen contract pays its book out itself, and a snapshot may be older than the freeze.
So a history on contract 2 needs its L1, by --config or --l1. If that chain is gone for
good, give --force instead. With an L1, export also says how much the contract holds beyond
the book: withdrawals that nobody has claimed.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if from == "" || to == "" {
				return exitcode.Usagef("--file must name a snapshot and --out a new file")
			}
			if err := checkNotFrozen(cmd.Context(), a, &chain, from); err != nil {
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
			warnOfUnclaimed(cmd.Context(), a, &chain, imported)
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
	a.AddForce(c.Flags(), "export without an L1, although the contract may be frozen")
	return c
}

// checkNotFrozen asks L1 whether the contract of a snapshot is frozen, if that contract can be.
func checkNotFrozen(ctx context.Context, a *app.App, chain *onchain.Flags, snapshot string) error {
	in, err := os.Open(snapshot)
	if err != nil {
		return fmt.Errorf("open the snapshot: %w", err)
	}
	defer in.Close() //nolint:errcheck // read only
	s, damaged := fsm.InspectSnapshot(bufio.NewReaderSize(in, 1<<20))
	if damaged != nil || s.ContractVersion < layer1.ContractVersion2 {
		return nil // the export reports a damaged snapshot
	}
	if !chain.Named() {
		return a.Pass(app.Guard{Refusal: "nothing was exported", Problems: []string{
			"the contract may be frozen, and pay this book out itself; to ask L1, give --config, or --l1 and --contract",
		}})
	}
	a.Progress("warning: anybody can still freeze the old contract, which then pays these balances out; " +
		"run `holdfast contract sweep` before a new contract gets funds for them")
	return chain.WithChain(ctx, a, true, func(ctx context.Context, _ *layer1.Client, c *layer1.Contract) error {
		if c.Address() != s.Contract {
			return exitcode.Usagef("the snapshot belongs to contract 0x%x, not to 0x%x", s.Contract, c.Address())
		}
		err = c.CheckNotFrozen(ctx)
		if errors.Is(err, layer1.ErrNoContract) && layer1.IsDevelopmentChain(s.ChainID) {
			return nil // the chain was reset
		}
		return err
	})
}

// warnOfUnclaimed says what stays behind in the old contract. The book is written, so a failure is a warning too.
func warnOfUnclaimed(ctx context.Context, a *app.App, chain *onchain.Flags, imported fsm.Imported) {
	const advice = "only the old contract pays them: run `holdfast contract sweep`, or keep the old archive for their proofs"
	if !chain.Named() {
		a.Progress("warning: unclaimed withdrawals are not in the book, and %s; with --config, L1 is asked for them",
			advice)
		return
	}
	err := chain.WithChain(ctx, a, true, func(ctx context.Context, l1 *layer1.Client, c *layer1.Contract) error {
		head, err := l1.Block(ctx, layer1.Latest)
		if err != nil {
			return err
		}
		names := bookfile.Catalog(imported.Assets)
		listings, err := c.Listings(ctx, head)
		for _, l := range listings {
			beyond := l.Held
			if i := slices.IndexFunc(imported.Assets, func(x fsm.ImportedAsset) bool { return x.ID == l.Asset }); i >= 0 {
				beyond -= min(beyond, imported.Assets[i].Supply)
			}
			if beyond > 0 {
				a.Progress("warning: %s are unclaimed withdrawals or queued deposits, which are not in the book; %s",
					names.Asset(l.Asset).Describe(beyond), advice)
			}
		}
		return err
	})
	if err != nil {
		a.Progress("warning: L1 does not say whether withdrawals are unclaimed: %v", err)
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
