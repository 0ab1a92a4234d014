package traces

// A collector that is slow or away never holds up a submission: spans wait in a bounded queue, and are dropped beyond it.

import (
	"context"
	"fmt"
	"log/slog"
	"net/url"
	"sync/atomic"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	"go.opentelemetry.io/otel/sdk/resource"
	sdk "go.opentelemetry.io/otel/sdk/trace"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
)

// Export returns a provider whose spans go to the collector at traces.endpoint. The caller shuts it down.
func Export(ctx context.Context, cfg *config.Config, version string, log *slog.Logger) (*sdk.TracerProvider, error) {
	u, err := url.Parse(cfg.Traces.Endpoint)
	if err != nil {
		return nil, fmt.Errorf("read traces.endpoint: %w", err)
	}
	if u.Path == "" || u.Path == "/" {
		u.Path = "/v1/traces"
	}
	otlp, err := otlptracehttp.New(ctx, otlptracehttp.WithEndpointURL(u.String()))
	if err != nil {
		return nil, fmt.Errorf("open traces.endpoint: %w", err)
	}
	return sdk.NewTracerProvider(
		sdk.WithSampler(sdk.AlwaysSample()), // the Tracer has chosen already
		// The queue is large, because L1 finalizes many batches at once.
		sdk.WithBatcher(&loggingExporter{SpanExporter: otlp, log: log}, sdk.WithMaxQueueSize(maxOpenTraces)),
		sdk.WithResource(resource.NewSchemaless(
			attribute.String("service.name", "holdfast"), attribute.String("service.version", version),
			attribute.String("service.namespace", cfg.Node.Cluster), attribute.String("service.instance.id", cfg.Node.ID))),
	), nil
}

// loggingExporter logs when exports begin to fail and when they work again. The SDK itself would print every failure, and
// not through the replica's logger.
type loggingExporter struct {
	sdk.SpanExporter
	log     *slog.Logger
	failing atomic.Bool
}

func (r *loggingExporter) ExportSpans(ctx context.Context, spans []sdk.ReadOnlySpan) error {
	err := r.SpanExporter.ExportSpans(ctx, spans)
	switch failed := r.failing.Swap(err != nil); {
	case err != nil && !failed:
		r.log.WarnContext(ctx, "the collector takes no traces", "error", err)
	case err == nil && failed:
		r.log.InfoContext(ctx, "the collector takes traces again")
	}
	return nil
}
