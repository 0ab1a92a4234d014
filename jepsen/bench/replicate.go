package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/figures"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/floor"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/latency"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
)

// Each round of each log store has a new cluster with new directories. All its replicas end before the next one begins.

// ReplicateOptions are the options of Replicate.
type ReplicateOptions struct {
	Rounds    int
	Replicas  int
	LogStores []string
	Callers   []int
	Duration  time.Duration // of each load
	Dir       string        // parent of the clusters' directories; empty for the directory for temporary files
	Seed      uint64
}

// DefaultReplicate returns the options of `bench replicate` without flags.
func DefaultReplicate() ReplicateOptions {
	return ReplicateOptions{
		Rounds: 5, Replicas: 3, LogStores: []string{storage.StoreBoltDB, storage.StoreWAL}, Callers: []int{1, 64, 1024},
		Duration: time.Second, Seed: 1,
	}
}

// Validate reports every option that is out of range.
func (o ReplicateOptions) Validate() error {
	errs := []error{figures.Within("rounds", o.Rounds, 1, 1000)}
	if !slices.Contains([]int{1, 3, 5}, o.Replicas) {
		errs = append(errs, &figures.OptionError{Option: "replicas", Value: o.Replicas, Want: "1, 3 or 5"})
	}
	for _, name := range o.LogStores {
		if name != storage.StoreBoltDB && name != storage.StoreWAL {
			errs = append(errs, &figures.OptionError{Option: "log-store", Value: name, Want: "boltdb or wal"})
		}
	}
	for _, n := range o.Callers {
		errs = append(errs, figures.Within("callers", n, 1, 10_000))
	}
	if len(o.LogStores) == 0 || len(o.Callers) == 0 {
		errs = append(errs, errors.New("--log-store and --callers need at least one value each"))
	}
	if o.Duration <= 0 {
		errs = append(errs, &figures.OptionError{Option: "duration", Value: o.Duration, Want: "positive"})
	}
	return errors.Join(errs...)
}

// ReplicateReport has the cost of commits without the API.
type ReplicateReport struct {
	Rounds      int            `json:"rounds"`
	Replicas    int            `json:"replicas"`
	Seconds     float64        `json:"seconds_per_load"`
	FdatasyncMs float64        `json:"fdatasync_ms"`
	RoundTripMs float64        `json:"round_trip_ms"`
	Loads       []CommitReport `json:"loads"`
}

// CommitReport has the figures of one log store with one number of callers. Each caller has one pending transition.
type CommitReport struct {
	LogStore  string  `json:"log_store"`
	Callers   int     `json:"callers"`
	PerSecond float64 `json:"transitions_per_second"`
	P50Ms     float64 `json:"p50_ms"`
	P99Ms     float64 `json:"p99_ms"`
	ByFloor   float64 `json:"p50_by_floor"` // p50 / (2 fdatasync + round trip)

	perSecond, p50, p99 []float64
}

// Replicate measures replicas in this process over TCP on loopback. They run the state machine of production and sync
// every write. They execute no batches in the zkVM, and anchor nothing.
func Replicate(ctx context.Context, o ReplicateOptions, progress figures.Progress) (*ReplicateReport, error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	r := &ReplicateReport{Rounds: o.Rounds, Replicas: o.Replicas, Seconds: o.Duration.Seconds()}
	for _, name := range o.LogStores {
		for _, n := range o.Callers {
			r.Loads = append(r.Loads, CommitReport{LogStore: name, Callers: n})
		}
	}
	var syncs, trips []float64
	err := rounds(ctx, o.Rounds, progress, func(round int) error {
		sync, err := floor.Fdatasync(o.Dir)
		if err != nil {
			return err
		}
		trip, err := floor.RoundTrip()
		if err != nil {
			return err
		}
		syncs, trips = append(syncs, sync), append(trips, trip)
		for i := range o.LogStores {
			at := (i + round) % len(o.LogStores)
			loads := r.Loads[at*len(o.Callers) : (at+1)*len(o.Callers)]
			if err := replicateRound(ctx, o, o.LogStores[at], loads); err != nil {
				return fmt.Errorf("log store %s: %w", o.LogStores[at], err)
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	r.FdatasyncMs, r.RoundTripMs = figures.Median(syncs), figures.Median(trips)
	for i := range r.Loads {
		l := &r.Loads[i]
		l.PerSecond, l.P50Ms, l.P99Ms = figures.Median(l.perSecond), figures.Median(l.p50), figures.Median(l.p99)
		l.ByFloor = l.P50Ms / (2*r.FdatasyncMs + r.RoundTripMs)
	}
	return r, nil
}

// replicateRound runs all loads on one new cluster. A load that an election interrupts begins again.
func replicateRound(ctx context.Context, o ReplicateOptions, logStore string, loads []CommitReport) (err error) {
	dir, err := os.MkdirTemp(o.Dir, "holdfast-bench-")
	if err != nil {
		return fmt.Errorf("make a directory for the replicas: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	g := &group{}
	defer func() { err = errors.Join(err, g.Close()) }()
	if err = g.open(ctx, dir, o.Replicas, logStore); err != nil {
		return err
	}
	most := slices.Max(o.Callers)
	sessions, flows, err := g.setUp(ctx, o.Seed, most, most)
	if err != nil {
		return err
	}
	var attempt uint64
	for i := range loads {
		if err = g.retryAfterElection(ctx, func() (failed error) {
			if sessions == nil {
				attempt++
				sessions, failed = g.Sessions(ctx, most, attempt)
			}
			if failed == nil {
				failed = g.load(ctx, &loads[i], o.Duration, sessions, flows)
			}
			if failed != nil {
				sessions = nil // their last transitions have no known outcome
			}
			return failed
		}); err != nil {
			return fmt.Errorf("%d callers: %w", loads[i].Callers, err)
		}
	}
	return nil
}

// load makes l.Callers callers submit transitions, one at a time.
func (g *group) load(ctx context.Context, l *CommitReport, d time.Duration, callers []*figures.Caller, flows []*workload.Market) error {
	until := time.Now().Add(d)
	all, seconds, err := g.drive(ctx, l.Callers, func(ctx context.Context, i int, took *latency.Histogram) error {
		return trade(ctx, callers[i], g.Leader, flows[i], took, until)
	})
	if err != nil {
		return err
	}
	l.perSecond = append(l.perSecond, float64(all.Count())/seconds)
	l.p50, l.p99 = append(l.p50, all.Percentile(50)), append(l.p99, all.Percentile(99))
	return nil
}

// WriteTable writes the report for people.
func (r *ReplicateReport) WriteTable(w io.Writer) {
	figures.Line(w, "log store", "callers", "transitions/s", "p50 ms", "p99 ms", "p50 / floor")
	for _, l := range r.Loads {
		figures.Line(w, l.LogStore, fmt.Sprint(l.Callers), fmt.Sprintf("%.0f", l.PerSecond), fmt.Sprintf("%.2f", l.P50Ms), fmt.Sprintf("%.2f", l.P99Ms), fmt.Sprintf("%.1f", l.ByFloor))
	}
	figures.Line(w, "floor", fmt.Sprintf("%.3f ms", 2*r.FdatasyncMs+r.RoundTripMs), fmt.Sprintf("2 fdatasync of %.3f ms + a round trip of %.3f ms", r.FdatasyncMs, r.RoundTripMs))
}
