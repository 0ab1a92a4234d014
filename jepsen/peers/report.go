package main

// The report says of each figure how it was made, and names contenders and topics that are missing.

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"
)

// report is a whole run.
type report struct {
	settings    settings
	machine     machine
	took        time.Duration
	replication *replicationResults
	trees       *treeResults
	codecs      *codecResults
	missing     []string
}

// finish collects the names of all that the topics left out.
func (r *report) finish() {
	r.took = time.Since(r.machine.began)
	if r.replication != nil {
		r.missing = append(r.missing, r.replication.missing...)
	}
	if r.codecs != nil {
		r.missing = append(r.missing, r.codecs.missing...)
	}
}

func (r *report) writeFile(path string) (err error) {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	return r.write(f)
}

func (r *report) write(w io.Writer) error {
	var b strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	line("# Holdfast compared with its peers\n")
	line("Written by `go run . %s` in `jepsen/peers`; `doc.go` there says what is compared and how. Absolute figures are this", strings.Join(r.settings.args, " "))
	line("machine's at that moment; the ratios are of one run, contenders taking turns.\n")
	if r.settings.short {
		line("**This is a short run: a look, no measurement.**\n")
	}
	m := r.machine
	line("| machine | |\n| --- | --- |")
	line("| CPU | %s, %d cores |", m.cpu, m.cores)
	line("| memory | %s |", m.memory)
	line("| kernel, filesystem | %s, %s |", m.kernel, m.filesystem)
	line("| Go | %s |", goVersion())
	line("| Holdfast | %s |", m.revision)
	line("| fdatasync of 4 KiB appended; loopback round trip | %.3f ms; %.3f ms (medians) |", m.fdatasync, m.roundTrip)
	line("| load average before the run | %s |", m.load)
	line("| begun, took | %s, %s |", m.began.UTC().Format("2006-01-02 15:04 UTC"), r.took.Round(time.Second))
	if r.replication != nil {
		r.replication.write(line)
	}
	if r.trees != nil {
		r.trees.write(line)
	}
	if r.codecs != nil {
		r.codecs.write(line)
	}
	r.writeAlone(line)
	if len(r.missing) > 0 {
		line("\n## Left out\n")
		for _, what := range r.missing {
			line("- %s", what)
		}
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// named returns the contender whose name begins with prefix; an empty one if there is none.
func (r *replicationResults) named(prefix string) *result {
	for _, x := range r.unary {
		if strings.HasPrefix(x.name, prefix) {
			return x
		}
	}
	return &result{}
}

// ratio is a times b, or a dash where there is nothing to compare with.
func ratio(a, b float64) string {
	if a <= 0 || b <= 0 {
		return "-"
	}
	return fmt.Sprintf("%.2f", a/b)
}

func (r *replicationResults) write(line func(string, ...any)) {
	line("\n## Replication\n")
	line("Three members on this machine, fsync on, one put or transition outstanding for each client, all clients over")
	line("min(clients, 16) connections to the leader; medians of %d rounds of %v after %v. Holdfast's executor is **paused** in this", r.rounds, r.span.measured, r.span.warmup)
	line("table and the next.\n")
	line("| | clients | per second | x etcd | p50 ms | p99 ms | p99 / etcd's |\n| --- | --: | --: | --: | --: | --: | --: |")
	beside := r.named("etcd").at
	for _, clients := range levels() {
		for _, x := range r.unary {
			got, other := x.at(clients), beside(clients)
			line("| %s | %d | %.0f | %s | %.2f | %.2f | %s |", x.name, clients, got.perSecond,
				ratio(got.perSecond, other.perSecond), got.p50, got.p99, ratio(got.p99, other.p99))
		}
	}
	line("")
	for _, x := range r.unary {
		line("- %s: %s.", x.name, x.what)
	}
	most := beside(levels()[len(levels())-1]).perSecond
	if len(r.stream) > 0 {
		per := median(r.stream, func(l holdfastLoad) float64 { return l.PerSecond })
		line("\n**Stream**: %d clients with pipelined gRPC streams, 256 transitions in a request, log store wal, executor **paused**:", streamClients)
		line("%.0f transitions/s acknowledged, %s x etcd's puts at %d clients; p50 %.2f ms, p99 %.2f ms of a request.", per, ratio(per, most), levels()[len(levels())-1],
			median(r.stream, func(l holdfastLoad) float64 { return l.Latency.P50 }), median(r.stream, func(l holdfastLoad) float64 { return l.Latency.P99 }))
	}
	line("\n**Sustained**: `devnet --processes --speed max`, everything on (L1, archive, executor), and then until all is final:\n")
	line("| flow | seconds | transitions/s | x etcd at %d clients | p50 ms | p99 ms | batches not executed, at half time / at the end | final | lost |", levels()[len(levels())-1])
	line("| --- | --: | --: | --: | --: | --: | --: | --: | --: |")
	for _, s := range r.sustained {
		line("| %s | %.0f | %.0f | %s | %.1f | %.1f | %d / %d | %d of %d | %d |", s.flow, s.Seconds, s.PerSecond, ratio(s.PerSecond, most), s.Latency.P50, s.Latency.P99,
			s.LagHalfway, s.Lag, s.Finalized, s.Sealed, s.AcknowledgedLost)
	}
	line("\n**Commit latency at one client**, against the floor 2 x fdatasync + round trip that the same run measured:\n")
	line("| log store | p50 ms | floor ms | p50 / floor |\n| --- | --: | --: | --: |")
	for _, name := range logStores() {
		all := *r.floors[name]
		p50 := median(all, func(l holdfastLoad) float64 { return l.Latency.P50 })
		floor := median(all, holdfastLoad.floor)
		line("| %s | %.2f | %.2f | %s |", name, p50, floor, ratio(p50, floor))
	}
}

func (r *treeResults) write(line func(string, ...any)) {
	line("\n## Root updates\n")
	line("%d records shaped like a state's (keys of 13 and 22 bytes, values of 16 and 25); %d random changes and the root after", r.leaves, r.changes)
	line("them, the same for all; medians of %d rounds.\n", r.rounds)
	line("| | changes per second | Holdfast is | bytes per key |\n| --- | --: | --: | --: |")
	for _, t := range r.trees {
		line("| %s | %.0f | %s x | %.0f |", t.name, t.perSecond, ratio(r.trees[0].perSecond, t.perSecond), t.bytesPerKey)
	}
	line("")
	for _, t := range r.trees {
		line("- %s: %s.", t.name, t.what)
	}
	line("\nHoldfast's bytes are its tables with eight versions; the others' are the heap after building, before any version is kept.")
}

func (r *codecResults) write(line func(string, ...any)) {
	line("\n## Bytes in DA\n")
	line("Accepted transitions as batches record them; time includes the encoding of rows or columns, on one core.")
	for _, f := range r.flows {
		line("\n%s, one batch of %d, medians of %d rounds:\n", f.flow, f.size, f.rounds)
		line("| | bytes per transition | smaller than rows | ns per transition |\n| --- | --: | --: | --: |")
		for _, row := range f.rows {
			line("| %s | %.2f | %s x | %.0f |", row.name, row.bytes, ratio(f.rows[0].bytes, row.bytes), row.nanos)
		}
	}
}
