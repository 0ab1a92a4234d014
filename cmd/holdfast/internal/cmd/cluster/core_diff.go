package clustercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/statediff"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/fsm/book"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// coreDiffDocument is the result of `core diff`.
type coreDiffDocument struct {
	Batch       uint64                 `json:"batch"`
	Sequence    uint64                 `json:"sequence"`
	Differences []statediff.Difference `json:"differences"`
	Skipped     []string               `json:"skipped"`
}

func newCoreDiff(a *app.App) *cobra.Command {
	var batch uint64
	c := &cobra.Command{
		Use: "diff FILE", Short: "Show the records in which a trading core's state differs from Holdfast's",
		Args:        cli.ExactArgs("FILE"),
		Annotations: cli.Traits(cli.OnlyReads),
		Long: `Diff compares the core's state with Holdfast's at the end of a sealed batch, and exits with status 5 if they differ.
FILE is in the text form of a book, with the orders of each price in the order in which they trade; balances may include
account 0. Orders are always compared. Assets, markets, accounts and balances are each compared if FILE has any.`,
		Example: "  holdfast cluster core diff core-41.book --batch 41",
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("batch") && batch == 0 {
				return exitcode.Usagef("--batch is 0; the first batch is 1")
			}
			var states statediff.Comparison
			if err := addCoreBook(&states, args[0]); err != nil {
				return err
			}
			at, err := addSnapshot(cmd.Context(), a, &states, batch)
			if err != nil {
				return err
			}
			d := coreDiffDocument{Batch: at.GetBatch(), Sequence: at.GetSequence()}
			var names units.Catalog // JSON has ids and base units
			if a.Format != "json" {
				names = a.Shown(cmd.Context())
			}
			d.Differences, d.Skipped = states.Result(names)
			if err = a.Print(d, d.rows); err != nil || len(d.Differences) == 0 {
				return err
			}
			return exitcode.Inconsistentf("the states differ; if the core wrote FILE at the end of another batch than %d, name it with --batch",
				d.Batch)
		},
	}
	c.Flags().Uint64Var(&batch, "batch", 0, "the batch at whose end the core wrote FILE (default: the newest sealed one)")
	return c
}

func (d *coreDiffDocument) rows(w io.Writer) {
	if len(d.Differences) > 0 {
		output.Row(w, "KIND", "RECORD", "CORE", "HOLDFAST")
	}
	for _, x := range d.Differences {
		output.Row(w, x.Kind, x.Record, cmp.Or(x.Core, "-"), cmp.Or(x.Holdfast, "-"))
	}
	output.Row(w, fmt.Sprintf("differences at batch %d, sequence %d: %d", d.Batch, d.Sequence, len(d.Differences)))
	if len(d.Skipped) > 0 {
		output.Row(w, "not compared, because the file has none: "+strings.Join(d.Skipped, ", "))
	}
}

func addCoreBook(states *statediff.Comparison, path string) error {
	f, err := os.Open(path)
	if err != nil {
		return fmt.Errorf("open the core's state: %w", err)
	}
	defer f.Close() //nolint:errcheck // read only
	for in := book.NewReader(f); ; {
		r, err := in.Next()
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case errors.Is(err, book.ErrMalformed):
			return exitcode.Usagef("%s: %w", path, err)
		case err != nil:
			return fmt.Errorf("read %s: %w", path, err)
		}
		states.Add(statediff.Core, r)
	}
}

// addSnapshot adds Holdfast's state at a batch, or at the newest one for 0, and returns its place in the stream.
func addSnapshot(
	ctx context.Context, a *app.App, states *statediff.Comparison, batch uint64,
) (at *pb.StreamMark, err error) {
	var pages []*pb.Records
	err = followUntil(ctx, a.Cluster, &pb.FollowRequest{SnapshotBatch: batch},
		func(m *pb.FollowResponse) (bool, error) {
			if m.GetRecords().GetFirst() { // the snapshot begins again if its replica fails
				pages = nil
			}
			pages, at = append(pages, m.GetRecords()), m.GetMark()
			return at != nil, nil
		})
	for _, page := range pages {
		states.AddPage(page)
	}
	return at, err
}
