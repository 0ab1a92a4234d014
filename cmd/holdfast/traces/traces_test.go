package traces

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.opentelemetry.io/otel/codes"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"go.opentelemetry.io/otel/trace"
	"go.opentelemetry.io/otel/trace/noop"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// accepted is the outcome of a transition in batch 1, at Raft index 10.
func accepted() cluster.Outcome {
	return cluster.Outcome{Receipts: []session.Receipt{{Receipt: state.Receipt{Sequence: 1}, Status: session.Executed, Batch: 1, Index: 10}}}
}

// at returns a progress whose first n heads have reached batch 1.
func at(index uint64, n int, rollbacks ...cursor.RollbackRecord) progress {
	p := progress{index: index, rollbacks: rollbacks}
	h := &p.heads
	for _, head := range []*uint64{&h.Sealed, &h.Published, &h.Executed, &h.Committed, &h.Proven, &h.Finalized}[:n] {
		*head = 1
	}
	return p
}

func TestSpans(t *testing.T) {
	for name, c := range map[string]struct {
		outcome   cluster.Outcome
		anchoring bool
		before    progress
		after     []progress // one each second
		want      string     // spans with their seconds; ! marks an error
	}{
		"to finalized, through a reorganization": {
			outcome: accepted(), anchoring: true, after: []progress{at(11, 1), at(12, 2), at(13, 3), at(14, 4), at(15, 3), at(16, 5), at(17, 6)},
			want: "submit -1..0, sealed 0..1, published 1..2, executed 1..3, committed 3..4, proven 4..6, finalized 6..7",
		},
		"a late retry without an L1": {outcome: accepted(), before: at(20, 3), want: "sealed 0..0, executed 0..0, published 0..0, submit -1..0"},
		"rolled back": {
			outcome: accepted(), after: []progress{at(11, 1), at(20, 3, cursor.RollbackRecord{Index: 12})},
			want: "submit -1..0, sealed 0..1, reverted! 2..2",
		},
		"after a rollback": {
			outcome: accepted(), before: at(8, 3), after: []progress{at(20, 3, cursor.RollbackRecord{Index: 9})},
			want: "submit -1..0, sealed 0..1, executed 1..1, published 1..1",
		},
		"rejected": {outcome: cluster.Outcome{Receipts: []session.Receipt{{Status: session.Executed, Batch: 1}}}, want: "submit -1..0"},
		"failed":   {outcome: cluster.Outcome{Err: errors.New("no leader")}, want: "submit! -1..0"},
	} {
		synctest.Test(t, func(t *testing.T) {
			spans, zero := tracetest.NewSpanRecorder(), time.Now()
			tracer := New(sdk.NewTracerProvider(sdk.WithSpanProcessor(spans)), 1, c.anchoring)
			tracer.moved(c.before)
			tracer.Submitted(trace.SpanContext{}, 1, c.outcome, time.Second)
			for _, p := range c.after {
				time.Sleep(time.Second)
				tracer.moved(p)
			}
			var all []string
			for _, s := range spans.Ended() {
				mark := map[codes.Code]string{codes.Error: "!"}[s.Status().Code]
				all = append(all, fmt.Sprintf("%s%s %v..%v", s.Name(), mark, s.StartTime().Sub(zero).Seconds(), s.EndTime().Sub(zero).Seconds()))
			}
			if got := strings.Join(all, ", "); got != c.want || len(tracer.open) > 0 {
				t.Errorf("%s: %s, and %d traces under way\nwant %s", name, got, len(tracer.open), c.want)
			}
		})
	}
}

func TestTracesAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tracer := New(noop.NewTracerProvider(), 1000, true)
		flood := func(caller trace.SpanContext) (traced int) {
			before := len(tracer.open)
			for range 1100 {
				tracer.Submitted(caller, 1, accepted(), 0)
			}
			return len(tracer.open) - before
		}
		caller := trace.NewSpanContext(trace.SpanContextConfig{TraceID: trace.TraceID{1}, SpanID: trace.SpanID{1}})
		own, unwanted, joined := flood(trace.SpanContext{}), flood(caller), flood(caller.WithTraceFlags(trace.FlagsSampled))
		if own != 1000 || unwanted != 0 || joined != 1000 {
			t.Errorf("in one second: %d own traces, %d that the caller does not want, %d that it wants", own, unwanted, joined)
		}
		for range 70 {
			time.Sleep(time.Second)
			flood(trace.SpanContext{})
		}
		if len(tracer.open) != maxOpenTraces {
			t.Errorf("%d traces wait for a head", len(tracer.open))
		}
	})
}

func TestFailingCollectorIsLoggedOnce(t *testing.T) {
	collector := httptest.NewServer(http.NotFoundHandler())
	defer collector.Close()
	var log bytes.Buffer
	cfg := config.Default()
	cfg.Traces.Endpoint = collector.URL
	provider, err := Export(t.Context(), &cfg, "test", slog.New(slog.NewTextHandler(&log, nil)))
	if err != nil {
		t.Fatal(err)
	}
	for range 3 {
		New(provider, 1, false).Submitted(trace.SpanContext{}, 1, accepted(), 0)
		err = errors.Join(err, provider.ForceFlush(t.Context()))
	}
	err = errors.Join(err, provider.Shutdown(t.Context()))
	if err != nil || strings.Count(log.String(), "/v1/traces: 404") != 1 {
		t.Errorf("%v, and the log:\n%s", err, &log)
	}
}
