package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/devnet"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/figures"
)

// One writer submits in slices: alone, and then beside each crowd. Rounds repeat that, so that a slow moment of the machine
// does not decide a ratio.

type besideFlags struct {
	load   benchFlags // of one slice
	rounds int
	crowds []string
}

// steadyWriter is the load of one client that waits for each answer, on three replicas with an L1.
func steadyWriter() benchFlags {
	return benchFlags{
		clients: 1, conns: 1, mode: modeUnary, group: 1, window: 1, seed: 1, accounts: provedRecords, markets: 4,
		start: startFlags{replicas: 3, logStore: "wal", executor: config.ExecutorRun, blockTime: 2 * time.Second},
	}
}

func newBenchBeside(a *app) *cobra.Command {
	f := besideFlags{load: steadyWriter()}
	c := &cobra.Command{
		Use: "beside", Short: "Measure how crowds of other clients slow down a writer", Args: noArgs,
		Long: `Beside starts three replicas on this machine, with an L1 in this process. One writer
submits at a steady rate: first alone, and then beside one crowd of clients after the
other, all at the leader. The result is the writer's p99 beside each crowd against its
p99 alone, as medians of the rounds. The crowds use the same processors as the replicas.`,
		RunE: func(cmd *cobra.Command, _ []string) error { return a.benchBeside(cmd.Context(), f) },
	}
	flags := c.Flags()
	flags.StringSliceVar(&f.crowds, "crowds", nil, "some of "+strings.Join(crowdNames(), ", ")+" (default: all)")
	flags.IntVar(&f.rounds, "rounds", 3, "how often each crowd comes")
	flags.DurationVar(&f.load.duration, "slice", 5*time.Second, "how long to measure beside a crowd")
	flags.DurationVar(&f.load.warmup, "warmup", 2*time.Second, "how long a crowd is there before the measurement")
	flags.IntVar(&f.load.rate, "rate", 500, "transitions per second of the writer")
	flags.StringVar(&f.load.start.profile, "profile", "", "directory for profiles (CPU, mutex, block) of the last slice")
	return c
}

// besideReport is the JSON of bench beside. Its first row is the writer alone.
type besideReport struct {
	Rows []besideRow `json:"crowds"`
}

type besideRow struct {
	Crowd    string    `json:"crowd"`
	Rounds   []float64 `json:"p99_ms_of_rounds"`
	P99      float64   `json:"p99_ms"`
	Ratio    float64   `json:"p99_by_alone"`
	Served   int64     `json:"served"`      // answers that the crowd got, and connections that it lost
	Resident float64   `json:"resident_mb"` // of the leader, the most at the end of a slice
}

func (r *besideReport) table(w io.Writer) {
	row(w, "CROWD", "P99 ms", "AGAINST ALONE", "ROUNDS", "SERVED", "LEADER MB")
	for _, c := range r.Rows {
		row(w, c.Crowd, fmt.Sprintf("%.2f", c.P99), fmt.Sprintf("%.2f", c.Ratio), fmt.Sprintf("%.1f", c.Rounds), c.Served, fmt.Sprintf("%.0f", c.Resident))
	}
}

// chosen returns an empty crowd, and those that the flags name.
func (f *besideFlags) chosen() ([]crowd, error) {
	if f.rounds < 1 || f.load.duration <= 0 {
		return nil, usage("--rounds and --slice must be positive")
	}
	for _, name := range f.crowds {
		if !slices.Contains(crowdNames(), name) {
			return nil, usage("--crowds has %q; must be some of %s", name, strings.Join(crowdNames(), ", "))
		}
	}
	named := slices.DeleteFunc(crowds(), func(c crowd) bool { return len(f.crowds) > 0 && !slices.Contains(f.crowds, c.name) })
	return append([]crowd{{name: "alone"}}, named...), f.load.validate()
}

func (a *app) benchBeside(ctx context.Context, f besideFlags) (err error) {
	chosen, err := f.chosen()
	if err != nil {
		return err
	}
	// The writer shares its process with the crowds, and should wait neither for their goroutines nor for their garbage.
	defer debug.SetGCPercent(debug.SetGCPercent(benchGCPercent))
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2 * runtime.GOMAXPROCS(0)))
	writer, err := a.contend(ctx, "", f.load)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, writer.close()) }()
	if err = writer.settle(ctx, 5*time.Minute); err != nil {
		return err
	}
	r := &besideReport{Rows: make([]besideRow, len(chosen))}
	for round := range f.rounds {
		for i, c := range chosen {
			a.progress("round %d of %d: %s", round+1, f.rounds, c.name)
			if err = r.Rows[i].add(ctx, writer, c); err != nil {
				return errors.Join(fmt.Errorf("measure beside %s: %w", c.name, err), writer.rig.failure())
			}
		}
	}
	for i := range r.Rows {
		c := &r.Rows[i]
		c.Crowd, c.P99 = chosen[i].name, figures.Median(slices.Clone(c.Rounds))
		c.Ratio = c.P99 / r.Rows[0].P99
	}
	return a.print(r, r.table)
}

// add measures one slice beside a crowd.
func (r *besideRow) add(ctx context.Context, writer *contender, c crowd) error {
	id, _, err := writer.conns[0].FindLeader(ctx)
	if err != nil {
		return err
	}
	replicas := writer.rig.cluster.Replicas()
	leader := replicas[slices.IndexFunc(replicas, func(e devnet.Endpoint) bool { return e.ID == id })]
	var served atomic.Int64
	var g errgroup.Group
	staying, leave := context.WithCancel(ctx)
	for range c.clients {
		g.Go(func() error { return c.stay(staying, leader, &served) })
	}
	slice, err := writer.run(ctx, writer.flows)
	resident, unread := scrape(leader.HTTP, "process_resident_memory_bytes")
	leave()
	if err = errors.Join(err, unread, g.Wait(), ctx.Err()); err != nil {
		return err
	}
	r.Rounds, r.Served, r.Resident = append(r.Rounds, slice.Latency.P99), r.Served+served.Load(), max(r.Resident, resident/(1<<20))
	return nil
}
