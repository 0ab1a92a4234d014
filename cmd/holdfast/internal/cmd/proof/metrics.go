package proofcmd

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/prover"
)

// serveMetrics serves a worker's metrics at an address until stop is called. count takes each of its events.
func serveMetrics(ctx context.Context, address string) (count func(prover.Event), stop func() error, _ error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return nil, nil, fmt.Errorf("--http: %w", err)
	}
	events := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "holdfast_prover_events_total", Help: "Events of this worker's jobs, by kind.",
	}, []string{"event"})
	took := prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "holdfast_prover_last_proof_seconds", Help: "Time from the lease to the recorded proof, of the last one.",
	})
	for _, kind := range []string{
		prover.Leased, prover.Proved, prover.Refused, prover.Lost, prover.Failed, prover.Gave, prover.Trouble,
	} {
		events.WithLabelValues(kind) // so that the first event is an increase
	}
	registry, mux := prometheus.NewRegistry(), http.NewServeMux()
	registry.MustRegister(events, took)
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	server := &http.Server{Handler: mux, ReadHeaderTimeout: 10 * time.Second}
	go func() { _ = server.Serve(listener) }() // Serve returns only after Close
	return func(e prover.Event) {
		if events.WithLabelValues(e.Event).Inc(); e.Event == prover.Proved {
			took.Set(float64(e.TookMs) / 1000)
		}
	}, server.Close, nil
}
