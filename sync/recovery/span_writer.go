package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/annex"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/replay"
	"github.com/holdfast-rollup/holdfast/sync/tables"
)

// anchoringsAhead is for how many batches the L1 transactions are read at a time.
const anchoringsAhead = 1024

// spanWriter turns the batches of a span into rows. It observes the replay that proves them. If that fails, the rows
// are in a part that has not ended, which the next run removes.
type spanWriter struct {
	*SpanPlan
	rebuilt *fsm.Replayer

	part       *tables.Writer      // nil between two parts
	began      time.Time           // of the part
	opened     bool                // the opening state is written
	diffs      bool                // a payload was a net difference
	anchorings []layer1.Anchorings // from the last batch that was written on
}

func newSpanWriter(s *SpanPlan, rebuilt *fsm.Replayer) *spanWriter {
	written := &s.Report.Written
	s.Report.SpanCounts = written.SpanCounts
	return &spanWriter{SpanPlan: s, rebuilt: rebuilt, opened: written.Ends != nil, diffs: written.Diffs}
}

func (w *spanWriter) run(ctx context.Context) (err error) {
	after := w.Report.Written.Batch
	defer func() {
		if w.part != nil {
			_, unclosed := w.part.Close()
			err = cmp.Or(err, unclosed)
		}
	}()
	err = w.openPart() // also without a batch, so that every table exists
	if err == nil && w.from.TimeMs == 0 {
		err = withView(w.rebuilt, w.writeOpening)
	}
	if err == nil {
		err = w.plan.eachPayload(ctx, w.rebuilt, after, func(got replay.Fetched, add func() error) error {
			return w.batch(ctx, &got.Header, add)
		})
	}
	if err == nil && len(w.plan.chain.Wanted) > 0 {
		_, err = w.plan.chain.CheckEnd(w.rebuilt)
	}
	if err == nil && w.to.TimeMs == 0 {
		err = withView(w.rebuilt, w.writeClosing)
	}
	if r := &w.Report; w.diffs {
		r.Complete, r.Final = false, false
		r.Lacks = "the payloads are net differences, which have no transitions: only the states and the batches are written"
	}
	return err
}

func (w *spanWriter) writeOpening(s tables.State) error {
	if w.opened {
		return nil
	}
	w.opened = true
	return w.span.Export.WriteState(tables.Opening, s)
}

func (w *spanWriter) writeClosing(s tables.State) error {
	return w.span.Export.WriteState(tables.Closing, s)
}

func (w *spanWriter) openPart() (err error) {
	if w.part == nil {
		written := &w.Report.Written
		w.part, err = tables.Open(&w.span.Export, written.Batch+1, written.Ends)
		w.began = time.Now()
	}
	return err
}

// batch writes the span's part of a batch, which add executes.
func (w *spanWriter) batch(ctx context.Context, h *batch.Header, add func() error) error {
	notes, err := w.annex(ctx, h)
	if err = cmp.Or(err, w.checkTime(h)); err == nil {
		err = w.openPart()
	}
	if err != nil {
		return err
	}
	row := tables.Batch{Header: h, Final: h.Number <= w.plan.Report.Finalized, HasAnnex: notes != nil}
	if h.PayloadKind == batch.PayloadTransitions {
		row.Omitted, err = w.transitions(h, notes, add)
	} else {
		w.diffs, err = true, add()
	}
	if err != nil || h.Number > w.to.Batch { // a batch's row belongs to the span that has its end
		return cmp.Or(err, w.part.Err())
	}
	if w.count(&w.Report.Omitted, row.Omitted); notes == nil {
		w.Report.WithoutAnnex++
	}
	if err = w.addAnchorings(ctx, &row); err != nil {
		return err
	}
	w.part.Batch(&row)
	lastFinal := h.Number == min(w.to.Batch, w.plan.Report.Finalized)
	if err = w.part.Err(); err == nil && row.Final && (lastFinal || time.Since(w.began) >= w.plan.config.SaveEvery) {
		err = w.endPart(h)
	}
	return err
}

// transitions writes those of a batch that lie in the span, the rejections between them, and the state at a bound that
// lies in the batch. It returns the number of rejections that the annex only counts.
func (w *spanWriter) transitions(h *batch.Header, notes []byte, add func() error) (omitted uint64, err error) {
	fromMs, toMs := int64(math.MinInt64), int64(math.MaxInt64)
	first, end := 0, int(h.Transitions)
	if h.Number == w.from.Batch+1 && w.from.TimeMs != 0 {
		fromMs = w.from.TimeMs
		first, err = countBefore(notes, int(h.Transitions), fromMs)
	}
	if h.Number > w.to.Batch && err == nil {
		toMs = w.to.TimeMs
		end, err = countBefore(notes, int(h.Transitions), toMs)
	}
	reached := func(executed int, s tables.State) (failed error) {
		if executed == first {
			failed = w.writeOpening(s)
		}
		if failed == nil && executed == end && h.Number > w.to.Batch {
			failed = w.writeClosing(s)
		}
		return failed
	}
	if err == nil && (!w.opened || end == 0) {
		err = withView(w.rebuilt, func(s tables.State) error { return reached(0, s) })
	}
	var details annex.Reader
	rejected := func(x *annex.Rejection) {
		if fromMs <= x.TimeMs && x.TimeMs < toMs {
			w.count(&w.Report.Rejections, 1)
			w.part.Rejection(h, x)
		}
	}
	var whole command.Transition
	w.rebuilt.Observe(func(i int, t *command.Transition, r *state.Receipt, after *state.Native) {
		if err == nil && first <= i && i < end {
			var d annex.Detail
			d, err = details.At(notes, i, rejected)
			d.Restore(r)
			whole = *t
			whole.ClientID = cmp.Or(t.ClientID, d.ClientID)
			w.part.Transition(h, d.TimeMs, &whole, r, after)
		}
		if err == nil {
			err = reached(i+1, after)
		}
	})
	if unproved := add(); unproved != nil {
		return 0, unproved
	}
	if err == nil {
		_, err = details.At(notes, end, rejected)
	}
	if err != nil {
		return 0, fmt.Errorf("batch %d: %w", h.Number, err)
	}
	w.count(&w.Report.Receipts, uint64(end-first))
	return details.Omitted(), nil
}

// count adds to a count of all accounts' events. A statement has none, because a customer gets it.
func (w *spanWriter) count(of *uint64, n uint64) {
	if len(w.span.Export.Accounts) == 0 {
		*of += n
	}
}

// countBefore returns how many of a batch's transitions are earlier than a time.
func countBefore(notes []byte, transitions int, ms int64) (n int, _ error) {
	if notes == nil {
		return 0, errors.New("its annex has left the archive, so a bound cannot divide it: run this again")
	}
	var r annex.Reader
	for ; n < transitions; n++ {
		if d, err := r.At(notes, n, nil); err != nil || d.TimeMs >= ms {
			return n, err
		}
	}
	return n, nil
}

// addAnchorings gives a batch its L1 transactions. It follows that of the last call.
func (w *spanWriter) addAnchorings(ctx context.Context, row *tables.Batch) (err error) {
	if n := row.Header.Number; len(w.anchorings) < 2 {
		first := max(n-1, 1)
		hashes := make([][32]byte, min(w.to.Batch+1-first, anchoringsAhead))
		for i := range hashes {
			hashes[i] = w.plan.chain.HashOf(first + uint64(i))
		}
		if w.anchorings, err = w.catalog.Anchorings(ctx, first, hashes); err == nil {
			err = w.plan.config.Contract.Price(ctx, w.anchorings)
		}
		if err != nil {
			return err
		}
		if n == 1 {
			w.anchorings = slices.Insert(w.anchorings, 0, layer1.Anchorings{})
		}
	}
	row.Previous, row.Anchorings, w.anchorings = w.anchorings[0], w.anchorings[1], w.anchorings[1:]
	if row.Commit == nil || row.Final && row.Verify == nil {
		w.Report.WithoutTransactions++
	}
	return nil
}

// endPart makes all up to a final batch permanent.
func (w *spanWriter) endPart(last *batch.Header) error {
	ends, err := w.part.Close()
	if w.part = nil; err != nil {
		return err
	}
	w.Report.Written = Written{
		From: w.from, Batch: last.Number, HeaderHash: archive.Digest(last.Hash()), Ends: ends, Diffs: w.diffs,
		SpanCounts: w.Report.SpanCounts,
	}
	if err = w.saveProgress(); err != nil || last.Number == min(w.to.Batch, w.plan.Report.Finalized) {
		return err
	}
	return w.plan.work.save(w.rebuilt, &w.plan.chain)
}
