package traces

// A head gets one span, when the batch first reaches it. If L1 takes a block back, the time to make up for that is in the
// span of the next head.

import (
	"slices"
	"time"

	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// stage is the span until a batch reaches one head. It begins when the stages of the step before have ended.
type stage struct {
	name string
	step int
	head func(cursor.Heads) uint64
}

const (
	localStages = 3
	allStages   = 6
)

func stages(anchoring bool) []stage {
	all := [allStages]stage{
		{"sealed", 1, func(h cursor.Heads) uint64 { return h.Sealed }},
		{"executed", 2, func(h cursor.Heads) uint64 { return h.Executed }},
		{"published", 2, func(h cursor.Heads) uint64 { return h.Published }},
		{"committed", 3, func(h cursor.Heads) uint64 { return h.Committed }},
		{"proven", 4, func(h cursor.Heads) uint64 { return h.Proven }},
		{"finalized", 5, func(h cursor.Heads) uint64 { return h.Finalized }},
	}
	if !anchoring {
		return all[:localStages]
	}
	return all[:]
}

// progress is how far the layers had come at one Raft index.
type progress struct {
	index     uint64
	heads     cursor.Heads
	rollbacks []cursor.RollbackRecord
}

// openTrace is a traced submission whose batch has not reached the last head.
type openTrace struct {
	submit       trace.SpanContext
	batch, index uint64
	answered     time.Time
	reached      [allStages]time.Time // zero for a head that is still ahead
}

// advance makes the spans of the heads that j has newly reached, and reports whether its trace is complete. The caller
// holds t.mu.
func (t *Tracer) advance(j *openTrace, now time.Time) (complete bool) {
	p := &t.progress
	if p.index < j.index {
		return false // these heads may count batches that a rollback removed before the submission
	}
	if slices.ContainsFunc(p.rollbacks, func(r cursor.RollbackRecord) bool { return r.Index > j.index && r.To < j.batch }) {
		span := t.begin(j.submit, "reverted", now, trace.WithAttributes(batchAttribute(j.batch)))
		span.SetStatus(codes.Error, "a rollback removed the batch")
		span.End(trace.WithTimestamp(now))
		return true
	}
	complete = true
	for i, s := range t.stages {
		switch {
		case !j.reached[i].IsZero():
		case s.head(p.heads) < j.batch:
			complete = false
		default:
			j.reached[i] = now
			t.begin(j.submit, s.name, t.began(j, s), trace.WithAttributes(batchAttribute(j.batch))).End(trace.WithTimestamp(now))
		}
	}
	return complete
}

// began returns when j entered a stage.
func (t *Tracer) began(j *openTrace, s stage) time.Time {
	at := j.answered
	for i, before := range t.stages {
		if before.step < s.step && j.reached[i].After(at) {
			at = j.reached[i]
		}
	}
	return at
}
