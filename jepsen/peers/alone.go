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
	paced, stream, halfStream, keyed holdfastLoad
	syncs, keyedSyncs                float64   // in a row, for one order
	duties                           sustained // at pacedRate
	small, large                     struct {
		PerSecond float64 `json:"changes_per_second"`
		Bytes     float64 `json:"bytes_per_leaf"`
	}
	restore struct {
		Disk    float64 `json:"disk_bytes_per_second"`
		Write   float64 `json:"write_bytes_per_second"`
		Restore float64 `json:"restore_bytes_per_second"`
	}
	scale struct {
		Cut     float64 `json:"cut_ms"`
		Seal    float64 `json:"seal_ms"`
		Restart float64 `json:"restart_seconds"`
	}
}

const (
	pacedRate     = "2000"
	streamClients = 16
)

func (r *report) measureAlone(ctx context.Context, say progress) {
	r.alone = &alone{}
	a, s, program := r.alone, r.settings, r.settings.holdfast()
	long, large := span{s.span().warmup, 3 * s.span().measured}, "10000000"
	if s.short {
		large = "1000000"
	}
	command := func(into any, program, line string) func() error {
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
		{"keyed orders over HTTP", func() (err error) {
			a.keyed, err = submit(ctx, program, 64, long, "--mode", "http")
			return err
		}},
		{"syncs in a row", func() (err error) {
			if a.syncs, err = syncsInARow(ctx, s, "unary"); err == nil {
				a.keyedSyncs, err = syncsInARow(ctx, s, "http")
			}
			return err
		}},
		{"streams", func() (err error) {
			if a.stream, err = submit(ctx, program, streamClients, s.span(), "--mode", "stream"); err != nil {
				return err
			}
			half := int(a.stream.PerSecond / 2)
			a.halfStream, err = submit(ctx, program, streamClients, long, "--mode", "stream", "--rate", strconv.Itoa(half))
			return err
		}},
		{"all duties", command(&a.duties, program,
			"devnet --processes --block-time 500ms --speed "+pacedRate+" --duration "+(2*long.measured).String())},
		{"the benchmarks' program", func() error { return build(ctx, s.root, "./jepsen/bench", s.bench()) }},
		{"a tree", command(&a.small, s.bench(), "tree")},
		{"a large tree", command(&a.large, s.bench(), "tree --leaves "+large)},
		{"snapshots", command(&a.restore, s.bench(), "restore --rounds 3")},
		{"a large state", command(&a.scale, program, "debug bench scale --records "+large)},
	} {
		say("Holdfast alone: %s", m.what)
		if err := m.measure(); err != nil {
			r.missing = append(r.missing, fmt.Sprintf("%s: %v", m.what, err))
		}
	}
}

// writeAlone reports the figures that have no peer.
func (r *report) writeAlone(line func(string, ...any)) {
	a := r.alone
	if a == nil {
		return
	}
	line("\n## Holdfast alone\n")
	line("With its defaults, one run each. [The profile](PROFILE.md#bottlenecks)")
	line("says what limits these figures, and has")
	line("the state of 60 million records.\n")
	line("| what | figure |\n| --- | --: |")
	line("| syncs in a row for one order, Go client / keyed over HTTP: slope of p50 from %v to %v a sync | %.2f / %.2f |",
		cloudSync, slowSync, a.syncs, a.keyedSyncs)
	line("| keyed orders over HTTP, 64 clients | %.0f/s, p99 %.1f ms |", a.keyed.PerSecond, a.keyed.Latency.P99)
	line("| CPU time an order at 2,000/s, leader / follower | %.0f / %.0f us |",
		a.paced.CPU.Leader, a.paced.CPU.Followers/(members-1))
	line("| p99 at 2,000/s with all duties / p99 of one client alone | %s |",
		ratio(a.duties.Latency.P99, r.replication.named("Holdfast, wal").at(1).p99))
	line("| %d pipelined streams, 256 transitions a request, executor paused | %.0f/s, %s x etcd at 1024 clients |",
		streamClients, a.stream.PerSecond, r.timesEtcd(a.stream.PerSecond))
	line("| p99 of streams at half their highest rate, %.0f/s | %.0f ms |",
		a.halfStream.PerSecond, a.halfStream.Latency.P99)
	line("| root updates at 10 M records / at 1 M | %s |", ratio(a.large.PerSecond, a.small.PerSecond))
	line("| bytes a record with 8 versions, at 1 M / at 10 M | %.0f / %.0f |", a.small.Bytes, a.large.Bytes)
	line("| snapshot written / restored and verified, of the disk's %.0f MB/s | %s / %s |",
		a.restore.Disk/1e6, ratio(a.restore.Write, a.restore.Disk), ratio(a.restore.Restore, a.restore.Disk))
	line("| intake's pause for a seal of 20,000 changes in 10 M records: cut + seal | %.1f + %.1f ms |",
		a.scale.Cut, a.scale.Seal)
	line("| restart with 10 M records, to the first read | %.1f s |", a.scale.Restart)
}
