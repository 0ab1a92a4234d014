package recovery

// A bound is one point of the history, whichever end of a span it is. So two spans that share a bound neither overlap
// nor leave a gap.

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/annex"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// Bound is an end of a span: the state that a target names, or else the beginning of a millisecond of the log's time.
// ToFinalized here means the last batch whose verification is final.
type Bound struct {
	Target Target
	TimeMs int64
}

func (b Bound) isTime() bool { return b.Target.Kind == 0 }

func (b Bound) String() string {
	if b.isTime() {
		return time.UnixMilli(b.TimeMs).UTC().Format(time.RFC3339Nano)
	}
	return b.Target.String()
}

// point is the end of a batch, or a place within the next one.
type point struct {
	Batch uint64 `json:"batch"`
	// TimeMs is 0 at the end of the batch. Otherwise the point is after what the next batch has of earlier times.
	TimeMs int64 `json:"time_ms,omitzero"`
}

func (p point) before(q point) bool {
	return cmp.Or(cmp.Compare(p.Batch, q.Batch), cmp.Compare(p.TimeMs, q.TimeMs)) < 0
}

// touched returns the last batch of which something comes before the point.
func (p point) touched() uint64 {
	if p.TimeMs != 0 {
		return p.Batch + 1
	}
	return p.Batch
}

// pointOf returns the point of a bound, and the L1 block at which that was the contract's state, if the bound has one.
func (s *SpanPlan) pointOf(ctx context.Context, b Bound) (at point, block uint64, err error) {
	p := s.plan
	switch b.Target.Kind {
	case 0:
		at, err = s.pointAt(ctx, b.TimeMs)
		return at, 0, err
	case ToFinalized:
		return point{Batch: p.Report.Finalized}, p.finalBlock, nil
	case ToLatest:
		block = p.history.Block.Number
	case ToBlock:
		block = b.Target.Number
		for back := uint64(1024); err == nil && p.history.After > 0 && p.history.Commits[0].Block > block; back *= 4 {
			err = p.reach(ctx, p.history.After-min(back, p.history.After))
		}
	case ToRoot:
		err = p.reach(ctx, 0)
	case ToBatch:
	}
	if err == nil {
		at.Batch, err = b.Target.choose(p.history, 0)
	}
	return at, block, err
}

// pointAt returns the point before all that happened at a time or later. A batch was sealed after all that it holds,
// and before all that the next one holds. So only one batch can lie on both sides. If its annex is unknown, all of it
// counts as of the time of its seal.
func (s *SpanPlan) pointAt(ctx context.Context, ms int64) (at point, err error) {
	header := func(n uint64) (batch.Header, error) { return s.header(ctx, n) }
	last := s.plan.history.State.LastCommitted
	at.Batch, err = archive.LastWith(last, header, func(h *batch.Header) bool { return h.SealTimeMs < ms })
	if err != nil || at.Batch == last {
		return at, err
	}
	h, err := header(at.Batch + 1)
	if err != nil || h.PayloadKind != batch.PayloadTransitions {
		return at, err
	}
	notes, err := s.annex(ctx, &h)
	if err == nil && notes == nil && h.FirstTimeMs < ms && !slices.Contains(s.Report.Undivided, h.Number) {
		s.Report.Undivided = append(s.Report.Undivided, h.Number)
	}
	if err != nil || notes == nil {
		return at, err
	}
	var r annex.Reader
	earliest := ms
	first, err := r.At(notes, 0, func(x *annex.Rejection) { earliest = min(earliest, x.TimeMs) })
	if min(earliest, first.TimeMs) < ms {
		at.TimeMs = ms
	}
	return at, err
}

// annex reads a batch's annex; nil if the archive has none.
func (s *SpanPlan) annex(ctx context.Context, h *batch.Header) ([]byte, error) {
	notes, err := archive.ReadAnnex(ctx, s.plan.config.Set.Archive(), h)
	switch {
	case err == nil:
		return notes, nil
	case archive.MayPass(err):
		return nil, fmt.Errorf("recovery: read the annex of batch %d: %w", h.Number, err)
	}
	return nil, fmt.Errorf("%w: put it back from a backup, or remove it to export batch %d without exact times and "+
		"rejections", err, h.Number)
}

// judgeEnd finds out whether L1 has all that comes before the span's end.
func (s *SpanPlan) judgeEnd(ctx context.Context) error {
	p, r, to := s.plan, &s.Report, s.span.To
	r.Complete, r.Final = true, r.Final && s.block <= p.finalBlock
	last := p.history.State.LastCommitted
	if !to.isTime() || s.to.Batch < last {
		return nil
	}
	h, err := s.header(ctx, last)
	if err != nil {
		return err
	}
	r.Complete, r.Final = false, false
	r.Why = fmt.Sprintf("L1's last batch was sealed at %s, before the period ends", Bound{TimeMs: h.SealTimeMs})
	marks, err := p.readMarks(ctx, p.history.State.Lineage)
	if err != nil {
		return fmt.Errorf("recovery: read the high-water mark: %w", err)
	}
	if accepted := marks.Latest.Sequence; accepted > h.LastSequence {
		r.Lacks = fmt.Sprintf("transitions %d to %d are not on L1 yet: run this again after `holdfast batch "+
			"synchronize --until committed`, or end the period at \"latest\"", h.LastSequence+1, accepted)
	}
	return nil
}

// checkTime refuses a whole batch whose seal is outside a span of time. Only a foreign commit can have such a time.
func (s *SpanPlan) checkTime(h *batch.Header) error {
	from, to := s.span.From, s.span.To
	if from.isTime() && h.SealTimeMs < from.TimeMs || to.isTime() && h.Number <= s.to.Batch && h.SealTimeMs >= to.TimeMs {
		return fmt.Errorf("%w: batch %d states the time %s, which is out of order: give batches as bounds",
			ErrSpan, h.Number, Bound{TimeMs: h.SealTimeMs})
	}
	return nil
}

func (s *SpanPlan) endBlock() layer1.Tag { return layer1.AtNumber(s.block) }
