package traces

import (
	"context"
	"slices"
	"sync"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"
	"golang.org/x/time/rate"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/session"
)

const (
	// maxOpenTraces bounds the traces that wait for a head. A submission beyond it gets the span "submit" alone.
	maxOpenTraces = 1 << 16
	eventBuffer   = 4096
)

// Tracer makes the traces of one replica. Its methods may be called concurrently.
type Tracer struct {
	spans       trace.Tracer
	stages      []stage
	own, joined *rate.Limiter // apart, so that a flow without traces does not crowd out the callers that ask for one

	mu       sync.Mutex // guards the fields below
	progress progress
	open     []*openTrace
}

// New makes a Tracer that begins perSecond traces a second at most, and joins as many. Without anchoring, a trace ends
// when its batch is executed and published.
func New(provider trace.TracerProvider, perSecond int, anchoring bool) *Tracer {
	return &Tracer{
		spans: provider.Tracer("holdfast"), stages: stages(anchoring),
		own: rate.NewLimiter(rate.Limit(perSecond), perSecond), joined: rate.NewLimiter(rate.Limit(perSecond), perSecond),
	}
}

// Submitted traces a group of transitions that has its outcome, below the caller's span if that is valid. The returned
// span is not valid if the group is left out.
func (t *Tracer) Submitted(caller trace.SpanContext, transitions int, o cluster.Outcome, took time.Duration) trace.SpanContext {
	if !t.samples(caller) {
		return trace.SpanContext{}
	}
	now := time.Now()
	span := t.begin(caller, "submit", now.Add(-took), trace.WithSpanKind(trace.SpanKindServer))
	defer span.End(trace.WithTimestamp(now))
	span.SetAttributes(attribute.Int("holdfast.transitions", transitions))
	if o.Err != nil {
		span.SetStatus(codes.Error, o.Err.Error())
	}
	for _, r := range slices.Backward(o.Receipts) { // the last accepted transition is the last to be final
		if (r.Status == session.Executed || r.Status == session.Duplicate) && r.Receipt.Sequence > 0 {
			followed := t.add(&openTrace{submit: span.SpanContext(), batch: r.Batch, index: r.Index, answered: now})
			span.SetAttributes(batchAttribute(r.Batch), attribute.Int64("holdfast.sequence", int64(r.Receipt.Sequence)),
				attribute.Bool("holdfast.followed", followed))
			break
		}
	}
	return span.SpanContext()
}

func (t *Tracer) samples(caller trace.SpanContext) bool {
	if caller.IsValid() {
		return caller.IsSampled() && t.joined.Allow()
	}
	return t.own.Allow()
}

func (t *Tracer) begin(parent trace.SpanContext, name string, at time.Time, option trace.SpanStartOption) trace.Span {
	_, span := t.spans.Start(trace.ContextWithSpanContext(context.Background(), parent), name, trace.WithTimestamp(at), option)
	return span
}

func batchAttribute(n uint64) attribute.KeyValue { return attribute.Int64("holdfast.batch", int64(n)) }

// add follows j, and reports whether there was room for it. The batch of a retry may have reached heads already.
func (t *Tracer) add(j *openTrace) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.open) == maxOpenTraces {
		return false
	}
	if !t.advance(j, j.answered) {
		t.open = append(t.open, j)
	}
	return true
}

// Follow adds spans to the traces as the machine's heads move, until ctx or the machine ends.
func (t *Tracer) Follow(ctx context.Context, m *fsm.Machine) {
	look := func() {
		var p progress
		if m.Read(func(r *fsm.Reader) error {
			p = progress{index: r.Position().Index, heads: r.Status().Heads, rollbacks: slices.Clone(r.Cursor().Rollbacks())}
			return nil
		}) == nil {
			t.moved(p)
		}
	}
	_ = fsm.Follow(ctx, m.Subscribe, eventBuffer, look, func(e fsm.Event) { // a machine that ends says why itself
		switch e.(type) {
		case fsm.HeadsMoved, fsm.Restored:
			look()
		}
	})
}

func (t *Tracer) moved(p progress) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.progress = p
	now := time.Now()
	t.open = slices.DeleteFunc(t.open, func(j *openTrace) bool { return t.advance(j, now) })
}
