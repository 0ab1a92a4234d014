package main

// The goals that have no peer are measured by Holdfast's own commands, once each.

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

// goals compares this run with the goals.
func (r *report) goals(line func(string, ...any)) {
	line("\n## Goals\n")
	line("Holdfast with its defaults, against etcd with its defaults. [FIGURES.md](../FIGURES.md#goals-that-are-not-reached) says what binds")
	line("each figure that falls short, and has the state of 60 million records.\n")
	line("| figure | goal | this run |\n| --- | --: | --: |")
	if x := r.replication; x != nil {
		etcd, ours, a := x.named("etcd"), x.named("Holdfast, wal"), &x.alone
		for i, goal := range []string{"1.5", "3", "3.2"} {
			n := levels()[i]
			line("| clients with one order each: %d; x etcd | ≥ %s | %s |", n, goal, ratio(ours.at(n).perSecond, etcd.at(n).perSecond))
		}
		line("| latency of one client / (2 fdatasync + round trip) | ≤ 1.6 | %s |", ratio(ours.at(1).p50, median(*x.floors["wal"], holdfastLoad.floor)))
		line("| processor time an order at 2,000/s, leader / follower | ≤ 90 / 60 us | %.0f / %.0f us |", a.paced.CPU.Leader, a.paced.CPU.Followers/(members-1))
		line("| p99 at 2,000/s with all duties / p99 of one client alone | ≤ 4 | %s |", ratio(a.duties.Latency.P99, ours.at(1).p99))
		line("| p99 of streams at half their highest rate, %.0f/s | ≤ 20 ms | %.0f ms |", a.halfStream.PerSecond, a.halfStream.Latency.P99)
		line("| root updates at 10 M records / at 1 M | ≥ 0.8 | %s |", ratio(a.large.PerSecond, a.small.PerSecond))
		line("| bytes a record with 8 versions, at 1 M / at 10 M | ≤ 150 | %.0f / %.0f |", a.small.Bytes, a.large.Bytes)
		line("| snapshot written / restored and verified, of the disk's %.0f MB/s | ≥ 0.5 / 0.4 | %s / %s |", a.restore.Disk/1e6, ratio(a.restore.Write, a.restore.Disk), ratio(a.restore.Restore, a.restore.Disk))
		line("| intake stands still for a seal of 20,000 changes in 10 M records: cut + seal | ≤ 2 ms | %.1f + %.1f ms |", a.scale.Cut, a.scale.Seal)
	}
	if r.trees != nil {
		t := r.trees.trees // in the order of candidates
		line("| root updates, x geth's trie on hashed / the same keys | ≥ 12 / 20 | %s / %s |", ratio(t[0].perSecond, t[2].perSecond), ratio(t[0].perSecond, t[1].perSecond))
	}
}
