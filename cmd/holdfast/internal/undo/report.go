// Package undo makes the report on what a rollback undoes: a summary for the screen, and all of it as tables.
package undo

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/tables"
	"github.com/holdfast-rollup/holdfast/sync/undone"
)

// Report is what a rollback undoes.
type Report struct {
	rollback *pb.Rollback
	summary  undone.Summary
	listings *listings
	writer   *tables.Writer // nil without a directory
}

// CheckDirectory refuses a directory for the tables that has any file, because they would mix with those of an export.
func CheckDirectory(dir string) error {
	entries, err := os.ReadDir(dir)
	switch {
	case dir == "", errors.Is(err, os.ErrNotExist):
		return nil
	case err != nil:
		return exitcode.Usagef("--out: %v", err)
	case len(entries) > 0:
		return exitcode.Usagef("--out is %q, which has files; must be a new or an empty directory", dir)
	}
	return nil
}

// Read asks the cluster for the report. Unless dir is empty, it writes the tables there.
func Read(ctx context.Context, c *client.Client, req *pb.DescribeRollbackRequest, dir string) (_ *Report, err error) {
	r := &Report{}
	if r.listings, err = readListings(ctx, c); err != nil {
		return nil, err
	}
	if dir == "" {
		return r, c.DescribeRollback(ctx, req, r.add)
	}
	export := &tables.Export{Directory: dir, Formats: []tables.Format{tables.Parquet, tables.CSV}, Symbols: r.listings.symbols}
	if r.writer, err = tables.Open(export, 0, nil); err != nil {
		return nil, err
	}
	err = c.DescribeRollback(ctx, req, r.add)
	if _, unclosed := r.writer.Close(); err != nil || unclosed != nil {
		return nil, errors.Join(err, unclosed)
	}
	return r, export.WriteChanges(r.summary.Changes(), r.listings.store)
}

func (r *Report) add(page *pb.DescribeRollbackResponse) error {
	if r.rollback == nil {
		r.rollback = page.GetRollback()
	}
	for _, m := range page.GetTransitions() {
		t, err := wire.AcceptedTransition(m.GetTransition())
		if err != nil {
			return fmt.Errorf("read removed transition %d: %w", m.GetAcceptedSequence(), err)
		}
		x := fsm.Removed{
			Sequence: m.GetAcceptedSequence(), TimeMs: m.GetReceipt().GetTimeMs(), Transition: t,
			Receipt: new(wire.AcceptedReceipt(m.GetReceipt())),
		}
		r.listings.add(&t)
		if r.summary.Add(&x, r.listings.store); r.writer != nil {
			r.writer.Transition(&batch.Header{Number: m.GetBatch()}, x.TimeMs, &t, x.Receipt, r.listings.store)
		}
	}
	return nil
}

// unknown returns how many of the removed transitions the report lacks.
func (r *Report) unknown() uint64 {
	return r.rollback.GetFromSequence() - r.rollback.GetToSequence() - r.summary.Transitions
}
