package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/figures"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/latency"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
)

// Only the disk stalls: a stall happens inside the write that Raft waits for. Every election counts, whichever replica
// begins it.

// StallsOptions are the options of Stalls.
type StallsOptions struct {
	Replicas int
	LogStore string
	Callers  int           // each has one pending transition
	Duration time.Duration // of the load
	Stall    time.Duration // duration of one stall
	Every    time.Duration // average time between two stalls of a replica
	Dir      string
	Seed     uint64
}

// DefaultStalls returns the options of `bench stalls` without flags.
func DefaultStalls() StallsOptions {
	return StallsOptions{
		Replicas: 3, LogStore: storage.StoreWAL, Callers: 1024, Duration: 10 * time.Minute, Stall: 200 * time.Millisecond, Every: 2 * time.Second, Seed: 1,
	}
}

// Validate reports every option that is out of range.
func (o StallsOptions) Validate() error {
	r := ReplicateOptions{Rounds: 1, Replicas: o.Replicas, LogStores: []string{o.LogStore}, Callers: []int{o.Callers}, Duration: o.Duration}
	errs := []error{r.Validate()}
	if o.Stall <= 0 || o.Every <= 0 {
		errs = append(errs, &figures.OptionError{Option: "stall", Value: o.Stall, Want: "positive, as must --every"})
	}
	return errors.Join(errs...)
}

// StallsReport shows whether stalling disks cost the leader its leadership.
type StallsReport struct {
	Seconds   float64 `json:"seconds"`
	Stalls    int64   `json:"stalls"`
	StallMs   float64 `json:"stall_ms"`
	Elections uint64  `json:"unplanned_elections"` // terms that began during the load
	PerSecond float64 `json:"transitions_per_second"`
	Unknown   int64   `json:"outcomes_unknown"` // submissions that ended with an error
	P50Ms     float64 `json:"p50_ms"`
	P99Ms     float64 `json:"p99_ms"`
	MaximumMs float64 `json:"maximum_ms"`
}

// WriteTable writes the report for people.
func (r *StallsReport) WriteTable(w io.Writer) {
	figures.Line(w, "load", fmt.Sprintf("%.0f s", r.Seconds), fmt.Sprintf("%.0f transitions/s", r.PerSecond))
	figures.Line(w, "stalls", fmt.Sprint(r.Stalls), fmt.Sprintf("of %.0f ms", r.StallMs))
	figures.Line(w, "unplanned elections", fmt.Sprint(r.Elections), fmt.Sprintf("%d submissions without an outcome", r.Unknown))
	figures.Line(w, "latency", fmt.Sprintf("p50 %.1f ms, p99 %.1f ms, maximum %.1f ms", r.P50Ms, r.P99Ms, r.MaximumMs))
}

// Stalls puts load on replicas in this process whose logs stall at random times, and counts the elections. The timeouts are
// those of production.
func Stalls(ctx context.Context, o StallsOptions, progress figures.Progress) (report *StallsReport, err error) {
	if err = o.Validate(); err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(o.Dir, "holdfast-bench-")
	if err != nil {
		return nil, fmt.Errorf("make a directory for the replicas: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	s := &stallRun{o: o, g: &group{}}
	s.g.Wrap = func(log raft.LogStore) raft.LogStore {
		return &stallingLog{LogStore: log, run: s}
	}
	defer func() { err = errors.Join(err, s.g.Close()) }()
	progress("starting %d replicas", o.Replicas)
	if err = s.g.open(ctx, dir, o.Replicas, o.LogStore); err != nil {
		return nil, err
	}
	_, flows, err := s.g.setUp(ctx, o.Seed, 1, o.Callers)
	if err != nil {
		return nil, err
	}
	progress("%d callers for %v; each log stalls for %v about every %v", o.Callers, o.Duration, o.Stall, o.Every)
	return s.load(ctx, flows)
}

type stallRun struct {
	o       StallsOptions
	g       *group
	on      atomic.Bool
	stalls  atomic.Int64
	unknown atomic.Int64
}

func (s *stallRun) load(ctx context.Context, flows []*workload.Market) (*StallsReport, error) {
	before := s.term()
	s.on.Store(true)
	defer s.on.Store(false)
	until := time.Now().Add(s.o.Duration)
	all, seconds, err := s.g.drive(ctx, s.o.Callers, func(ctx context.Context, i int, took *latency.Histogram) error {
		return s.call(ctx, i, flows[i], took, until)
	})
	if err != nil {
		return nil, err
	}
	return &StallsReport{
		Seconds: seconds, Stalls: s.stalls.Load(), StallMs: float64(s.o.Stall.Milliseconds()), Elections: s.term() - before,
		PerSecond: float64(all.Count()) / seconds, Unknown: s.unknown.Load(),
		P50Ms: all.Percentile(50), P99Ms: all.Percentile(99), MaximumMs: all.Percentile(100),
	}, nil
}

// call submits one transition after the other until the time is up. After an error it continues with the current leader, in
// a new session.
func (s *stallRun) call(ctx context.Context, i int, flow *workload.Market, took *latency.Histogram, until time.Time) error {
	for attempt := uint64(1); ; attempt++ {
		g := figures.Replicas{Nodes: s.g.Nodes} // each caller finds the leader by itself
		var c *figures.Caller
		err := g.Elect(ctx)
		if err == nil {
			c, err = figures.OpenSession(ctx, g.Leader, uint64(i), attempt)
		}
		if err == nil {
			err = trade(ctx, c, g.Leader, flow, took, until)
		}
		if err == nil || ctx.Err() != nil || !time.Now().Before(until) {
			return context.Cause(ctx)
		}
		s.unknown.Add(1)
	}
}

// term returns the highest term that a replica knows.
func (s *stallRun) term() (term uint64) {
	for _, n := range s.g.Nodes {
		term = max(term, n.Term())
	}
	return term
}

// stallingLog delays a write at random times.
type stallingLog struct {
	raft.LogStore
	run  *stallRun
	next time.Time // Raft writes from one goroutine at a time
}

func (l *stallingLog) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

func (l *stallingLog) StoreLogs(entries []*raft.Log) error {
	if now := time.Now(); l.run.on.Load() && !now.Before(l.next) {
		if !l.next.IsZero() {
			l.run.stalls.Add(1)
			time.Sleep(l.run.o.Stall)
		}
		every := l.run.o.Every
		l.next = now.Add(every/2 + time.Duration(rand.Int64N(int64(every)))) //nolint:gosec // the exact time does not matter
	}
	return l.LogStore.StoreLogs(entries)
}
