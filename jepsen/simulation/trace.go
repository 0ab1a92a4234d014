package simulation

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// trace records a run, with simulated times. Two runs with the same hash took the same steps.
type trace struct {
	began time.Time

	mu       sync.Mutex     // guards the fields below
	steps    bytes.Buffer   // every message, disk write, applied entry and answer of L1, and the timeline
	timeline bytes.Buffer   // the faults, and what the cluster decided
	reached  map[string]int // how often the run met each halt, path of recovery and duty
}

// reach counts that the run has met one thing of a kind.
func (t *trace) reach(kind, name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.reached[kind+": "+name]++
}

// reachCalls counts the calls of each RPC by a replica's metric.
func (t *trace) reachCalls(calls prometheus.Collector) error {
	registry := prometheus.NewRegistry()
	registry.MustRegister(calls)
	families, err := registry.Gather()
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, family := range families {
		for _, m := range family.GetMetric() {
			method := m.GetLabel()[1].GetValue() // after the code
			t.reached["rpc: "+filepath.Base(method)] += int(m.GetHistogram().GetSampleCount())
		}
	}
	return err
}

// step records something that is too frequent for the timeline.
func (t *trace) step(what ...any) {
	t.mu.Lock()
	defer t.mu.Unlock()
	fmt.Fprint(&t.steps, time.Since(t.began), " ")
	fmt.Fprintln(&t.steps, what...)
}

// note adds a line to the timeline.
func (t *trace) note(kind, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	t.step(kind, text)
	t.mu.Lock()
	defer t.mu.Unlock()
	fmt.Fprintf(&t.timeline, "%8.3f s  %-8s %s\n", time.Since(t.began).Seconds(), kind, text)
}

// noteDecisions adds to the timeline what the cluster decided between two cursors.
func (t *trace) noteDecisions(before, after *cursor.Cursor) {
	_, known, _ := before.Audit()
	entries, _, _ := after.Audit()
	for _, e := range entries {
		if e.Number > known {
			t.note("decision", "%v %s (entry %d, batch %d): %s", e.Kind, e.Subject, e.Index, e.Batch, e.Detail)
		}
	}
	if was, h := before.Heads(), after.Heads(); h.Committed != was.Committed || h.Finalized != was.Finalized {
		t.note("heads", "sealed %d, committed %d, proven %d, finalized %d", h.Sealed, h.Committed, h.Proven, h.Finalized)
	}
}

// hash identifies a run that has ended.
func (t *trace) hash() string { return fmt.Sprintf("%.8x", sha256.Sum256(t.steps.Bytes())) }
