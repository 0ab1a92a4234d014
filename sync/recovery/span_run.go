package recovery

// An export is written in place, in parts. After each part of final batches the report records where the files end, and
// the state is saved. A later run removes what came after that record, and continues from it. Until a run has ended,
// the report says that the export is incomplete.

import (
	"context"
	"errors"
	"fmt"
	"os"
	"reflect"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/sync/solvency"
	"github.com/holdfast-rollup/holdfast/sync/tables"
)

// Run reads and proves the span, and writes its tables and the report. If the export lacks a part of the span, Run
// returns the report together with ErrIncomplete.
func (s *SpanPlan) Run(ctx context.Context) (*SpanReport, error) {
	p, dir, began := s.plan, s.span.Export.Directory, time.Now()
	unlock, err := p.work.open()
	if err != nil {
		return nil, err
	}
	defer unlock()
	switch earlier, failed := s.readEarlier(); {
	case failed != nil:
		return nil, failed
	case !reflect.DeepEqual(earlier, s.earlier):
		return nil, fmt.Errorf("%w: it has written to %s since the plan was made, so run this again", ErrBusy, dir)
	case earlier != nil && earlier.Final && earlier.ToBound == s.Report.ToBound && earlier.Last == s.Report.Last &&
		len(earlier.Refused) == 0:
		return earlier, p.work.remove()
	}
	var rebuilt *fsm.Replayer
	p.Report.Bytes = 0
	err = s.upTo(s.Report.Written.Batch, func() (failed error) { rebuilt, failed = p.rebuild(ctx); return failed })
	if err == nil {
		err = s.export(ctx, rebuilt)
	}
	if err != nil {
		return nil, err
	}
	for _, st := range p.starts {
		if st.manifest != nil && st.name == p.Report.From {
			p.Report.Bytes += st.manifest.Bytes
		}
	}
	p.Report.Batches = p.chain.Last() - p.Report.FromBatch
	p.Report.Took = time.Since(began).Round(time.Millisecond).String()
	s.Report.Report = p.Report
	if err = s.Report.save(dir); err != nil {
		return nil, err
	}
	return &s.Report, errors.Join(p.work.remove(), s.Report.lacking())
}

// export writes all that comes after a state.
func (s *SpanPlan) export(ctx context.Context, rebuilt *fsm.Replayer) (err error) {
	p, export := s.plan, &s.span.Export
	if export.Symbols, err = s.symbols(ctx, rebuilt); err != nil {
		return err
	}
	if err = os.MkdirAll(export.Directory, 0o750); err == nil {
		_, err = durable.Sweep(export.Directory)
	}
	if err != nil {
		return fmt.Errorf("recovery: %w", err)
	}
	if err = s.saveProgress(); err != nil {
		return err
	}
	rebuilt.KeepNewest()
	read, report := p.Report.Bytes, p.config.Progress
	p.config.Progress = func(now Progress) { now.Stage = StageTables; report(now) }
	p.Report.Bytes = 0
	if err = newSpanWriter(s, rebuilt).run(ctx); err != nil {
		return fmt.Errorf("recovery: export the span: %w", err)
	}
	p.Report.Bytes += read
	if s.block == 0 || len(export.Accounts) > 0 {
		return nil
	}
	return s.writeLiabilities(ctx, rebuilt)
}

// saveProgress writes the report of a run that has not ended.
func (s *SpanPlan) saveProgress() error {
	r := s.Report
	r.Complete, r.Final, r.Lacks, r.SpanCounts = false, false, "", r.Written.SpanCounts
	r.Why = "its last run has not ended: run the same command again"
	return r.save(s.span.Export.Directory)
}

// symbols returns the newest symbols, so that the exports of all periods have the same. No batch holds them.
func (s *SpanPlan) symbols(ctx context.Context, rebuilt *fsm.Replayer) (*cursor.Cursor, error) {
	records, err := s.plan.readRecords(ctx, s.plan.history.State.Lineage, &learned{})
	switch d := rebuilt.Remains().Decisions; {
	case err != nil:
		return nil, fmt.Errorf("recovery: read the symbols: %w", err)
	case len(records) > 0:
		return records[len(records)-1].Decisions.Cursor, nil
	case d != nil:
		return d.Cursor, nil
	}
	return cursor.New(), nil
}

// writeLiabilities compares the closing state with the contract's money at the span's last block. Only an archive node
// has the state of an old block, so a failure leaves out this table alone.
func (s *SpanPlan) writeLiabilities(ctx context.Context, rebuilt *fsm.Replayer) error {
	c, export := s.plan.config, &s.span.Export
	report := solvency.NewMonitor(solvency.Config{
		Rollup: closingState{rebuilt, func(n uint64) (*fsm.SealedBatch, error) {
			h, err := s.header(ctx, n)
			return &fsm.SealedBatch{Header: h, Hash: h.Hash()}, err
		}},
		Client: c.Client, Contract: c.Contract.Address(), At: s.endBlock,
		Symbol: func(asset uint32) string { return export.Symbols.Symbol(cursor.Listing{ID: asset}) },
	}).Recount(ctx)
	if report.Err != nil {
		s.plan.Report.refuse(fmt.Sprintf("L1's state at block %d, for the table of liabilities", s.block), report.Err)
		return context.Cause(ctx)
	}
	return withView(rebuilt, func(view tables.State) error { return export.WriteLiabilities(report, view) })
}

// closingState is the solvency.Rollup of a replay that has ended.
type closingState struct {
	replay *fsm.Replayer
	header func(n uint64) (*fsm.SealedBatch, error)
}

func (c closingState) Position() (at fsm.Position) {
	at.Batch, at.Root = c.replay.Newest()
	return at
}

func (c closingState) SealedHeader(n uint64) (*fsm.SealedBatch, error) {
	if n == 0 || n > c.Position().Batch {
		return nil, fmt.Errorf("batch %d: %w", n, fsm.ErrUnknownBatch)
	}
	return c.header(n)
}

func (c closingState) View(n uint64) (*tree.View, error) {
	if n != c.Position().Batch {
		return nil, fmt.Errorf("state of batch %d: %w", n, fsm.ErrVersionReleased)
	}
	return c.replay.View()
}

// withView calls fn with the newest state of a replay.
func withView(replay *fsm.Replayer, fn func(tables.State) error) error {
	view, err := replay.View()
	if err != nil {
		return err
	}
	defer view.Close()
	return fn(view)
}
