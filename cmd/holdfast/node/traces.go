package node

import (
	"context"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/traces"
	"github.com/holdfast-rollup/holdfast/fsm"
)

// flushLimit is how long a replica that stops waits for the collector to take its last spans.
const flushLimit = 2 * time.Second

// startTraces traces the submissions that m observes, until the caller calls stop. Without traces.endpoint it does nothing.
func (m *metrics) startTraces(ctx context.Context, o Options, machine *fsm.Machine, log *slog.Logger) (stop func(), err error) {
	if o.Config.Traces.Endpoint == "" {
		return func() {}, nil
	}
	ctx = context.WithoutCancel(ctx) // heads move during the drain too
	provider, err := traces.Export(ctx, o.Config, o.Version, log)
	if err != nil {
		return nil, err
	}
	m.tracer = traces.New(provider, o.Config.Traces.PerSecond, o.Config.Anchoring())
	following, end := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { m.tracer.Follow(following, machine) })
	return func() {
		end()
		running.Wait()
		flushing, cancel := context.WithTimeout(ctx, flushLimit)
		defer cancel()
		_ = provider.Shutdown(flushing) // lost spans do not make a stop unclean
	}, nil
}

// measure adds a time to a histogram, with the trace of a sampled span as its exemplar.
func measure(histogram prometheus.Observer, took time.Duration, span trace.SpanContext) {
	if !span.IsSampled() {
		histogram.Observe(took.Seconds())
		return
	}
	histogram.(prometheus.ExemplarObserver).ObserveWithExemplar(took.Seconds(), prometheus.Labels{"trace_id": span.TraceID().String()})
}

// withCallerSpan puts the span that a request's headers name into its context.
func withCallerSpan(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		next.ServeHTTP(w, r.WithContext(propagation.TraceContext{}.Extract(r.Context(), propagation.HeaderCarrier(r.Header))))
	})
}
