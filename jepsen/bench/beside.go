package main

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/bench"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/devnet"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/figures"
)

// One writer submits in slices: alone, and then beside each crowd. Rounds repeat that, so that a slow moment of the machine
// does not decide a ratio.

// BesideOptions are the options of Beside.
type BesideOptions struct {
	Load   bench.LoadOptions // of one slice
	Rounds int
	Crowds []string // some of CrowdNames; empty for all
}

// SteadyWriter returns the load of one client that waits for each answer, on three replicas with an L1.
func SteadyWriter() bench.LoadOptions {
	return bench.LoadOptions{
		Clients: 1, Connections: 1, Mode: bench.ModeUnary, Group: 1, Window: 1, Seed: 1, Accounts: provedRecords, Markets: 4,
		Rig: bench.RigOptions{Replicas: 3, LogStore: "wal", Executor: config.ExecutorRun, BlockTime: 2 * time.Second},
	}
}

// BesideReport has a row for each crowd. Its first row is the writer alone.
type BesideReport struct {
	Rows []CrowdReport `json:"crowds"`
}

// CrowdReport has the writer's latency beside one crowd.
type CrowdReport struct {
	Crowd    string    `json:"crowd"`
	Rounds   []float64 `json:"p99_ms_of_rounds"`
	P99      float64   `json:"p99_ms"`
	Ratio    float64   `json:"p99_by_alone"`
	Served   int64     `json:"served"`      // answers that the crowd got, and connections that it lost
	Resident float64   `json:"resident_mb"` // of the leader, the most at the end of a slice
}

// chosen returns an empty crowd, and those that the options name.
func (o *BesideOptions) chosen() ([]crowd, error) {
	if o.Rounds < 1 || o.Load.Duration <= 0 {
		return nil, fmt.Errorf("--rounds and --slice must be positive")
	}
	for _, name := range o.Crowds {
		if !slices.Contains(CrowdNames(), name) {
			return nil, fmt.Errorf("--crowds has %q; must be some of %s", name, strings.Join(CrowdNames(), ", "))
		}
	}
	named := slices.DeleteFunc(crowds(), func(c crowd) bool { return len(o.Crowds) > 0 && !slices.Contains(o.Crowds, c.name) })
	return append([]crowd{{name: "alone"}}, named...), o.Load.Validate()
}

// Beside measures how crowds of other clients slow down a writer.
func Beside(ctx context.Context, env bench.Env, o BesideOptions, show func(*BesideReport) error) (err error) {
	chosen, err := o.chosen()
	if err != nil {
		return err
	}
	// The writer shares its process with the crowds, so keep their goroutines and their garbage out of its latency.
	defer debug.SetGCPercent(debug.SetGCPercent(bench.ClientGCPercent))
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2 * runtime.GOMAXPROCS(0)))
	writer, err := startGenerator(ctx, env, o.Load)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, writer.Close()) }()
	if err = settle(ctx, writer, 5*time.Minute); err != nil {
		return err
	}
	r := &BesideReport{Rows: make([]CrowdReport, len(chosen))}
	for round := range o.Rounds {
		for i, c := range chosen {
			env.Progress("round %d of %d: %s", round+1, o.Rounds, c.name)
			if err = r.Rows[i].add(ctx, writer, c); err != nil {
				return errors.Join(fmt.Errorf("measure with %s: %w", c.name, err), writer.Rig.Failure())
			}
		}
	}
	for i := range r.Rows {
		c := &r.Rows[i]
		c.Crowd, c.P99 = chosen[i].name, figures.Median(slices.Clone(c.Rounds))
		c.Ratio = c.P99 / r.Rows[0].P99
	}
	return show(r)
}

// add measures one slice beside a crowd.
func (r *CrowdReport) add(ctx context.Context, writer *bench.Generator, c crowd) error {
	id, _, err := writer.Conns[0].FindLeader(ctx)
	if err != nil {
		return err
	}
	replicas := writer.Rig.Cluster.Replicas()
	leader := replicas[slices.IndexFunc(replicas, func(e devnet.Endpoint) bool { return e.ID == id })]
	var served atomic.Int64
	var g errgroup.Group
	present, leave := context.WithCancel(ctx)
	for range c.clients {
		g.Go(func() error { return c.runClient(present, leader, &served) })
	}
	slice, err := writer.Run(ctx)
	resident, scrapeErr := bench.Scrape(leader.HTTP, "process_resident_memory_bytes")
	leave()
	if err = errors.Join(err, scrapeErr, g.Wait(), ctx.Err()); err != nil {
		return err
	}
	r.Rounds, r.Served, r.Resident = append(r.Rounds, slice.Latency.P99), r.Served+served.Load(), max(r.Resident, resident/(1<<20))
	return nil
}
