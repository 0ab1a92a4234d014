package main

// The sustained rate is the devnet's, with the L1, the archive and the executor on.

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-rollup/holdfast/jepsen/dataset"
)

// sustained is the output of `holdfast devnet -o json`.
type sustained struct {
	flow             string
	Seconds          float64 `json:"seconds"`
	PerSecond        float64 `json:"transitions_per_second"`
	Lag              uint64  `json:"executed_lag"`
	LagHalfway       uint64  `json:"executed_lag_halfway"`
	Sealed           uint64  `json:"batches_sealed"`
	Finalized        uint64  `json:"batches_finalized"`
	AcknowledgedLost uint64  `json:"acknowledged_lost"`
	Drained          bool    `json:"drained"`
	Latency          struct {
		P50 float64 `json:"p50"`
		P99 float64 `json:"p99"`
	} `json:"commit_latency_ms"`
}

// measureSustained runs the devnet with everything on, with the generated flow and the recorded one.
func (r *report) measureSustained(ctx context.Context, say progress) {
	length := 20 * time.Second
	if r.settings.short {
		length = 5 * time.Second
	}
	flows := [][2]string{{"generated", "market"}, {"recorded (Bitstamp)", "bitstamp:" + dataset.OrderFlow.Path()}}
	for _, flow := range flows {
		say("sustained: devnet at full speed, flow %s", flow[0])
		got := sustained{flow: flow[0]}
		err := runJSON(ctx, &got, r.settings.holdfast(), "devnet", "--base-port", "0",
			"--processes", "--flow", flow[1], "--speed", "max",
			"--duration", length.String(), "--drain", "3m", "--block-time", "500ms", "-o", "json")
		if err != nil {
			r.missing = append(r.missing, fmt.Sprintf("sustained, %s: %v", flow[0], err))
			continue
		}
		r.sustained = append(r.sustained, got)
	}
}

func (r *report) writeSustained(line func(string, ...any)) {
	if len(r.sustained) == 0 {
		return
	}
	line("\n## Sustained\n")
	line("`devnet --processes --speed max`, everything on (L1, archive, executor), and then until all is final:\n")
	line("| flow | seconds | transitions/s | x etcd at 1024 clients | p50 ms | p99 ms | " +
		"batches not executed, at half time / at the end | final | lost |")
	line("| --- | --: | --: | --: | --: | --: | --: | --: | --: |")
	for _, s := range r.sustained {
		line("| %s | %.0f | %.0f | %s | %.1f | %.1f | %d / %d | %d of %d | %d |", s.flow, s.Seconds, s.PerSecond,
			r.timesEtcd(s.PerSecond), s.Latency.P50, s.Latency.P99, s.LagHalfway, s.Lag, s.Finalized, s.Sealed,
			s.AcknowledgedLost)
	}
}
