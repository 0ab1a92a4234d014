package recovery

// A span of history is read and proved without touching a cluster. Beside the span's batches, only those between the
// nearest checkpoint and the span are read, because they give the state at its beginning.

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/tables"
)

// Errors about spans.
var (
	// ErrEmptySpan means that the span ends before L1's first batch.
	ErrEmptySpan = errors.New("recovery: no anchored batch lies in this span")
	// ErrSpan means that the span cannot be exported as it is asked for.
	ErrSpan = errors.New("recovery: not a span for this export")
	// ErrIncomplete comes with the report of an export that lacks a part of its span.
	ErrIncomplete = errors.New("recovery: the export is incomplete")
)

// Span is the history between two bounds, and the form in which it is exported.
type Span struct {
	From, To Bound
	Export   tables.Export // without Symbols, which the plan finds
}

// SpanPlan is a span whose batches are known. Run exports them.
type SpanPlan struct {
	Report SpanReport

	plan     *Plan
	span     Span
	catalog  *archive.Catalog
	from, to point
	block    uint64      // of L1, at which the span ends; 0 if its end is a time or a batch
	earlier  *SpanReport // of the last run into the same directory; nil for none
}

// PlanSpan finds the batches of a span. The export's directory must be new or empty, or hold an export of the same
// accounts and formats from the same bound, which is then continued.
func PlanSpan(ctx context.Context, c Config, span Span) (*SpanPlan, error) {
	c.Directory = span.Export.Directory
	span.Export.Formats = slices.Compact(slices.Sorted(slices.Values(span.Export.Formats)))
	span.Export.Accounts = slices.Compact(slices.Sorted(slices.Values(span.Export.Accounts)))
	p := newPlan(c, Request{Goal: AnchoredState})
	p.span, p.Report.Way = true, "range"
	s := &SpanPlan{plan: p, span: span, catalog: archive.NewCatalog(c.Contract, c.Set), Report: newSpanReport(span)}
	var err error
	if s.earlier, err = s.readEarlier(); err != nil {
		return nil, err
	}
	p.config.Progress(Progress{Stage: StageAnchors})
	if _, err = p.readAnchors(ctx); err != nil {
		return nil, err
	}
	if err = s.locate(ctx); err != nil {
		return nil, err
	}
	return s, s.start(ctx)
}

// locate finds the points of both bounds, and that from which this run writes.
func (s *SpanPlan) locate(ctx context.Context) (err error) {
	r := &s.Report
	if s.to, s.block, err = s.pointOf(ctx, s.span.To); err != nil {
		return err
	}
	if s.earlier != nil && s.earlier.Written.Ends != nil {
		r.Written, s.from = s.earlier.Written, s.earlier.Written.From
		err = s.checkWritten(ctx)
	} else {
		s.from, _, err = s.pointOf(ctx, s.span.From)
		r.Written = Written{From: s.from, Batch: s.from.Batch}
	}
	switch {
	case err != nil:
		return err
	case s.to.before(s.from), s.span.From.isTime() && s.span.To.isTime() && s.span.To.TimeMs < s.span.From.TimeMs:
		return fmt.Errorf("%w: its end, %s, is before its beginning, %s", ErrSpan, s.span.To, s.span.From)
	case s.to == point{}:
		return fmt.Errorf("%w, which ends at %s", ErrEmptySpan, s.span.To)
	}
	r.First, r.Last = s.from.Batch+1, s.to.touched()
	r.Final = r.Last <= s.plan.Report.Finalized
	return s.judgeEnd(ctx)
}

// checkWritten returns an error unless this run can continue after what is written.
func (s *SpanPlan) checkWritten(ctx context.Context) error {
	w := &s.Report.Written
	if s.to.Batch < w.Batch {
		return fmt.Errorf("%w: %s has the batches up to %d, and %s is earlier: name a new directory",
			ErrSpan, s.span.Export.Directory, w.Batch, s.span.To)
	}
	h, err := s.header(ctx, w.Batch)
	if err == nil && archive.Digest(h.Hash()) != w.HeaderHash {
		return fmt.Errorf("%w: %s has another history than L1: name a new directory", ErrSpan, s.span.Export.Directory)
	}
	return err
}

// start finds the nearest checkpoint at or below the batch after which this run writes.
func (s *SpanPlan) start(ctx context.Context) error {
	p, after := s.plan, s.Report.Written.Batch
	if err := p.reach(ctx, after); err != nil {
		return err
	}
	p.want(s.Report.Last)
	p.Report.Target = fmt.Sprintf("batches %d to %d", s.Report.First, s.Report.Last)
	if s.Report.First > s.Report.Last {
		p.Report.Target = "a period without batches"
	}
	p.Report.Lost = Loss{Basis: "evidence", Text: "nothing: L1 anchors all that is exported"}
	if err := s.upTo(after, func() error { return p.chooseStarts(ctx, "") }); err != nil {
		return err
	}
	p.measure(p.starts[0])
	s.Report.Report = p.Report
	return nil
}

// upTo calls fn with batch n as the plan's target.
func (s *SpanPlan) upTo(n uint64, fn func() error) error {
	chain := &s.plan.chain
	later := slices.Clone(chain.After(n))
	chain.Wanted = slices.Clip(chain.Wanted[:n-chain.Unknown])
	err := fn() // it may add earlier batches
	chain.Wanted = append(chain.Wanted, later...)
	return err
}

// header returns that of a batch on L1.
func (s *SpanPlan) header(ctx context.Context, n uint64) (batch.Header, error) {
	s.Report.HeaderRead += batch.HeaderSize
	if p := s.plan; n > p.history.After {
		return p.reader().Header(ctx, p.history.Commit(n))
	}
	return s.catalog.Header(ctx, n)
}

// Check is [Plan.Check] for a span.
func (s *SpanPlan) Check(ctx context.Context) error {
	err := s.plan.Check(ctx)
	s.Report.Report = s.plan.Report
	if err == nil {
		err = s.Report.lacking()
	}
	return err
}

// DryRun returns the plan's report.
func (s *SpanPlan) DryRun() *SpanReport {
	r := s.Report
	r.DryRun = true
	return &r
}
