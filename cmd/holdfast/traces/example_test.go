package traces_test

import (
	"fmt"
	"time"

	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"go.opentelemetry.io/otel/trace"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/traces"
)

// A span is made after the fact, from the time that a group of three submissions took.
func Example() {
	spans := tracetest.NewSpanRecorder()
	provider := sdk.NewTracerProvider(sdk.WithSampler(sdk.AlwaysSample()), sdk.WithSpanProcessor(spans))
	tracer := traces.New(provider, 10, true) // ten traces a second, with an L1
	tracer.Submitted(trace.SpanContext{}, 3, cluster.Outcome{}, 2*time.Millisecond)
	for _, s := range spans.Ended() {
		fmt.Println(s.Name(), s.EndTime().Sub(s.StartTime()))
	}
	// Output: submit 2ms
}
