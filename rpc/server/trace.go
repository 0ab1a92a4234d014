package server

import (
	"context"
	"strings"

	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"
	"google.golang.org/grpc/metadata"
)

// CallerSpan returns the span that a call names in its metadata, by W3C Trace Context, or else the span of ctx. The span is
// not valid if the caller names none, or a malformed one.
func CallerSpan(ctx context.Context) trace.SpanContext {
	if parent := metadata.ValueFromIncomingContext(ctx, "traceparent"); len(parent) == 1 {
		state := strings.Join(metadata.ValueFromIncomingContext(ctx, "tracestate"), ",")
		ctx = propagation.TraceContext{}.Extract(ctx, propagation.MapCarrier{"traceparent": parent[0], "tracestate": state})
	}
	return trace.SpanContextFromContext(ctx)
}

// appendCallerSpan appends the metadata that name the caller's span to the leader.
func appendCallerSpan(ctx context.Context, pairs []string) []string {
	span := CallerSpan(ctx)
	if !span.IsValid() {
		return pairs
	}
	headers := propagation.MapCarrier{}
	propagation.TraceContext{}.Inject(trace.ContextWithSpanContext(ctx, span), headers)
	for key, value := range headers {
		pairs = append(pairs, key, value)
	}
	return pairs
}
