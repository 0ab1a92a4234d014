package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/bench"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
)

// These commands start clusters of processes, and put load on them through the API.

func newDuties(p *program) *cobra.Command {
	o := DutiesOptions{Load: bench.LoadOptions{Clients: 256, Connections: 16, Mode: bench.ModeUnary, Warmup: 2 * time.Second}}
	o.Load.Rig.Executor = config.ExecutorRun
	c := &cobra.Command{
		Use: "duties", Short: "Measure how the leader's duties slow down submissions", Args: cobra.NoArgs,
		Long: `Duties starts two new clusters on this machine that differ in one thing. It submits to
them in turn, slice by slice, at the same rate.

on:  everything as in production: the leader publishes to an archive, executes,
     anchors on an L1 in this process, verifies and reports, and every replica
     checks the layers (zkvm.executor: run).
off: the leader seals and does nothing else; nothing is published, executed or
     checked, and there is no L1 (zkvm.executor: none).

Both clusters run the whole time, so that the heartbeats of the idle one burden both
alike. Before each slice the run waits until every sealed batch is final, so that no duty
of one slice falls into the next. Each slice gives the latencies of its requests. The
result is the ratio of the medians of the slices. Compare the rates as well: a cluster
that did not reach --rate was measured under less load.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return Duties(cmd.Context(), p.env(), o, func(r *DutiesReport) error {
				return p.print(r, func(w io.Writer) { dutiesTable(w, r) })
			})
		},
	}
	flags, rig := c.Flags(), &o.Load.Rig
	flags.IntVar(&o.Slices, "slices", 10, "slices of both clusters together, with and without duties in turn; an even number")
	flags.DurationVar(&o.Load.Duration, "slice", 20*time.Second, "duration of a slice")
	flags.IntVar(&o.Load.Rate, "rate", 5000, "transitions per second of all clients together")
	flags.DurationVar(&o.Settle, "settle", 5*time.Minute, "how long to wait before each slice until every sealed batch is final")
	o.Load.AddFlags(flags)
	flags.IntVar(&rig.Replicas, "replicas", 3, "replicas of each cluster: 1, 3 or 5")
	flags.StringVar(&rig.LogStore, "log-store", "wal", "boltdb or wal")
	flags.DurationVar(&rig.BlockTime, "block-time", time.Second, "time between blocks of the L1")
	flags.StringVar(&rig.Dir, "dir", "", "directory for the files of the clusters, in on and off; kept afterwards (default: temporary ones, removed)")
	flags.StringVar(&rig.Profile, "profile", "", "directory for profiles (CPU, mutex, block) of the last slice of each cluster, in on and off")
	return c
}

func dutiesTable(w io.Writer, r *DutiesReport) {
	row(w, "SLICE", "DUTIES", "RATE", "REJECTED", "P50 ms", "P99 ms", "MAX ms")
	for i, s := range r.Slices {
		row(w, i+1, s.Duties, fmt.Sprintf("%.0f/s", s.TransitionsPerSecond), s.Rejected,
			fmt.Sprintf("%.2f", s.Latency.P50), fmt.Sprintf("%.2f", s.Latency.P99), fmt.Sprintf("%.2f", s.Latency.Max))
	}
	row(w, "median", "on", "", "", fmt.Sprintf("%.2f", r.On.P50), fmt.Sprintf("%.2f", r.On.P99))
	row(w, "median", "off", "", "", fmt.Sprintf("%.2f", r.Off.P50), fmt.Sprintf("%.2f", r.Off.P99))
	row(w, "ratio", "on/off", "", "", fmt.Sprintf("%.2f", r.RatioP50), fmt.Sprintf("%.2f", r.RatioP99))
	row(w, "batches", "on", fmt.Sprintf("%d sealed, %d finalized", r.On.Sealed, r.On.Finalized))
	row(w, "batches", "off", fmt.Sprintf("%d sealed, %d executed", r.Off.Sealed, r.Off.Executed))
}

func newBeside(p *program) *cobra.Command {
	o := BesideOptions{Load: SteadyWriter()}
	c := &cobra.Command{
		Use: "beside", Short: "Measure how background load slows down a writer", Args: cobra.NoArgs,
		Long: `Beside starts three replicas on this machine, with an L1 in this process. One writer
submits at a steady rate: first alone, and then with one kind of background load after the
other, all at the leader. The result is the writer's p99 under each load against its
p99 alone, as medians of the rounds. The load uses the same CPUs as the replicas.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return Beside(cmd.Context(), p.env(), o, func(r *BesideReport) error {
				return p.print(r, func(w io.Writer) { besideTable(w, r) })
			})
		},
	}
	flags := c.Flags()
	flags.StringSliceVar(&o.Crowds, "crowds", nil, "some of "+strings.Join(CrowdNames(), ", ")+" (default: all)")
	flags.IntVar(&o.Rounds, "rounds", 3, "how often each background load runs")
	flags.DurationVar(&o.Load.Duration, "slice", 5*time.Second, "how long to measure under a background load")
	flags.DurationVar(&o.Load.Warmup, "warmup", 2*time.Second, "how long a background load runs before the measurement")
	flags.IntVar(&o.Load.Rate, "rate", 500, "transitions per second of the writer")
	flags.StringVar(&o.Load.Rig.Profile, "profile", "", "directory for profiles (CPU, mutex, block) of the last slice")
	return c
}

func besideTable(w io.Writer, r *BesideReport) {
	row(w, "LOAD", "P99 ms", "AGAINST ALONE", "ROUNDS", "SERVED", "LEADER MB")
	for _, c := range r.Rows {
		row(w, c.Crowd, fmt.Sprintf("%.2f", c.P99), fmt.Sprintf("%.2f", c.Ratio),
			fmt.Sprintf("%.1f", c.Rounds), c.Served, fmt.Sprintf("%.0f", c.Resident))
	}
}

func newCareless(p *program) *cobra.Command {
	o := CarelessOptions{Load: SteadyWriter()}
	c := &cobra.Command{
		Use: "careless", Short: "Watch the memory of replicas whose clients misbehave", Args: cobra.NoArgs,
		Long: `Careless starts three replicas on this machine, with an L1 in this process, and a
writer that submits steadily. Next to it run clients that leave requests half
sent and answers unread, watch and do not read, send lists that are too long,
connect and leave, open sessions for nothing, ask for many large proofs at once,
and use one session in two programs; each kind about once a second.

Samples of each replica's memory, goroutines and open files go to --samples, a
CSV file, and --chart draws them. The run fails if a replica needs more in
the last quarter of the run than in the second.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return Careless(cmd.Context(), p.env(), o, func(r *CarelessReport) error {
				err := p.print(r, func(w io.Writer) { carelessTable(w, r) })
				if err == nil && slices.ContainsFunc(r.Needs, func(n ResourceUse) bool { return !n.Flat }) {
					err = fmt.Errorf("a replica needs more than before: see which above, and when in %s",
						o.Samples)
				}
				return err
			})
		},
	}
	flags := c.Flags()
	flags.DurationVar(&o.Load.Duration, "duration", time.Hour, "how long the clients come")
	flags.IntVar(&o.Load.Rate, "rate", 100, "transitions per second of the writer")
	flags.DurationVar(&o.Every, "every", 10*time.Second, "time between two samples")
	flags.StringVar(&o.Samples, "samples", "careless.csv", "file for the samples")
	flags.StringVar(&o.Chart, "chart", "", "file for a chart of them, an SVG picture")
	flags.StringVar(&o.Load.Rig.Profile, "profile", "", "directory for profiles (CPU, mutex, block) of the clients and all replicas")
	flags.StringVar(&o.Load.Rig.Dir, "dir", "", "empty directory for what the cluster writes; kept afterwards (default: a temporary one, removed)")
	return c
}

func carelessTable(w io.Writer, r *CarelessReport) {
	row(w, "writer", fmt.Sprintf("%.0f/s", r.Writer.TransitionsPerSecond),
		fmt.Sprintf("p50 %.2f ms, p99 %.2f ms", r.Writer.Latency.P50, r.Writer.Latency.P99))
	for _, kind := range CarelessKinds() {
		row(w, kind, fmt.Sprint(r.Clients[kind]))
	}
	row(w, "REPLICA", "NEED", "SECOND QUARTER", "LAST QUARTER", "FLAT")
	for _, n := range r.Needs {
		row(w, n.Replica, n.Of, fmt.Sprintf("%.0f", n.Second), fmt.Sprintf("%.0f", n.Last), n.Flat)
	}
}
