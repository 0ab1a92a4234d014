package main

// The figures that have no peer are measured by Holdfast's own commands, once each.

import (
	"context"
	"fmt"
	"strconv"
	"strings"
)

// alone has the figures of Holdfast by itself. One that is missing is zero.
type alone struct {
	paced, halfStream holdfastLoad
	duties            sustained // at pacedRate
	small, large      struct {
		PerSecond float64 `json:"changes_per_second"`
		Bytes     float64 `json:"bytes_per_leaf"`
	}
	restore struct {
		Disk    float64 `json:"disk_bytes_per_second"`
		Write   float64 `json:"write_bytes_per_second"`
		Restore float64 `json:"restore_bytes_per_second"`
	}
	scale struct {
		Cut  float64 `json:"cut_ms"`
		Seal float64 `json:"seal_ms"`
	}
}

const pacedRate = "2000"

func (r *replicationResults) measureAlone(ctx context.Context, s settings, program string, say progress) {
	a, long, large := &r.alone, span{r.span.warmup, 3 * r.span.measured}, "10000000"
	if s.short {
		large = "1000000"
	}
	command := func(into any, line string) func() error {
		return func() error { return runJSON(ctx, into, program, strings.Fields(line+" -o json")...) }
	}
	for _, m := range []struct {
		what    string
		measure func() error
	}{
		{"2,000 orders a second", func() (err error) {
			a.paced, err = submit(ctx, program, 64, long, "--mode", "unary", "--rate", pacedRate)
			return err
		}},
		{"streams at half their rate", func() (err error) {
			half := int(median(r.stream, func(l holdfastLoad) float64 { return l.PerSecond }) / 2)
			a.halfStream, err = submit(ctx, program, streamClients, long, "--mode", "stream", "--rate", strconv.Itoa(half))
			return err
		}},
		{"all duties", command(&a.duties, "devnet --processes --block-time 500ms --speed "+pacedRate+" --duration "+(2*long.measured).String())},
		{"a tree", command(&a.small, "bench tree")},
		{"a large tree", command(&a.large, "bench tree --leaves "+large)},
		{"snapshots", command(&a.restore, "bench restore --rounds 3")},
		{"a large state", command(&a.scale, "bench scale --records "+large)},
	} {
		say("Holdfast alone: %s", m.what)
		if err := m.measure(); err != nil {
			r.missing = append(r.missing, fmt.Sprintf("%s: %v", m.what, err))
		}
	}
}

// writeAlone reports the figures that have no peer.
func (r *report) writeAlone(line func(string, ...any)) {
	x := r.replication
	if x == nil {
		return
	}
	a := &x.alone
	line("\n## Holdfast alone\n")
	line("With its defaults, one run each. [FIGURES.md](../FIGURES.md#bottlenecks) says what limits these figures, and has")
	line("the state of 60 million records.\n")
	line("| what | figure |\n| --- | --: |")
	line("| CPU time an order at 2,000/s, leader / follower | %.0f / %.0f us |",
		a.paced.CPU.Leader, a.paced.CPU.Followers/(members-1))
	line("| p99 at 2,000/s with all duties / p99 of one client alone | %s |",
		ratio(a.duties.Latency.P99, x.named("Holdfast, wal").at(1).p99))
	line("| p99 of streams at half their highest rate, %.0f/s | %.0f ms |",
		a.halfStream.PerSecond, a.halfStream.Latency.P99)
	line("| root updates at 10 M records / at 1 M | %s |", ratio(a.large.PerSecond, a.small.PerSecond))
	line("| bytes a record with 8 versions, at 1 M / at 10 M | %.0f / %.0f |", a.small.Bytes, a.large.Bytes)
	line("| snapshot written / restored and verified, of the disk's %.0f MB/s | %s / %s |",
		a.restore.Disk/1e6, ratio(a.restore.Write, a.restore.Disk), ratio(a.restore.Restore, a.restore.Disk))
	line("| intake's pause for a seal of 20,000 changes in 10 M records: cut + seal | %.1f + %.1f ms |",
		a.scale.Cut, a.scale.Seal)
}
