//go:build !nodevnet

package debugcmd

import (
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/bench"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
)

func newBenchDuties(a *app.App) *cobra.Command {
	o := bench.DutiesOptions{Load: bench.LoadOptions{Clients: 256, Connections: 16, Mode: bench.ModeUnary, Warmup: 2 * time.Second}}
	o.Load.Rig.Executor = config.ExecutorRun
	c := &cobra.Command{
		Use: "duties", Short: "Measure how the leader's duties slow down submissions", Args: cli.NoArgs,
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
			return bench.Duties(cmd.Context(), benchEnv(a), o, func(r *bench.DutiesReport) error {
				return a.Print(r, func(w io.Writer) { dutiesTable(w, r) })
			})
		},
	}
	flags, rig := c.Flags(), &o.Load.Rig
	flags.IntVar(&o.Slices, "slices", 10, "slices of both clusters together, with and without duties in turn; an even number")
	flags.DurationVar(&o.Load.Duration, "slice", 20*time.Second, "duration of a slice")
	flags.IntVar(&o.Load.Rate, "rate", 5000, "transitions per second of all clients together")
	flags.DurationVar(&o.Settle, "settle", 5*time.Minute, "how long to wait before each slice until every sealed batch is final")
	loadFlags(c, &o.Load)
	flags.IntVar(&rig.Replicas, "replicas", 3, "replicas of each cluster: 1, 3 or 5")
	flags.StringVar(&rig.LogStore, "log-store", "wal", "boltdb or wal")
	flags.DurationVar(&rig.BlockTime, "block-time", time.Second, "time between blocks of the L1")
	flags.StringVar(&rig.Dir, "dir", "", "directory for the files of the clusters, in on and off; kept afterwards (default: temporary ones, removed)")
	flags.StringVar(&rig.Profile, "profile", "", "directory for profiles (CPU, mutex, block) of the last slice of each cluster, in on and off")
	return c
}

func dutiesTable(w io.Writer, r *bench.DutiesReport) {
	output.Row(w, "SLICE", "DUTIES", "RATE", "REJECTED", "P50 ms", "P99 ms", "MAX ms")
	for i, s := range r.Slices {
		output.Row(w, i+1, s.Duties, fmt.Sprintf("%.0f/s", s.TransitionsPerSecond), s.Rejected,
			fmt.Sprintf("%.2f", s.Latency.P50), fmt.Sprintf("%.2f", s.Latency.P99), fmt.Sprintf("%.2f", s.Latency.Max))
	}
	output.Row(w, "median", "on", "", "", fmt.Sprintf("%.2f", r.On.P50), fmt.Sprintf("%.2f", r.On.P99))
	output.Row(w, "median", "off", "", "", fmt.Sprintf("%.2f", r.Off.P50), fmt.Sprintf("%.2f", r.Off.P99))
	output.Row(w, "ratio", "on/off", "", "", fmt.Sprintf("%.2f", r.RatioP50), fmt.Sprintf("%.2f", r.RatioP99))
	output.Row(w, "batches", "on", fmt.Sprintf("%d sealed, %d finalized", r.On.Sealed, r.On.Finalized))
	output.Row(w, "batches", "off", fmt.Sprintf("%d sealed, %d executed", r.Off.Sealed, r.Off.Executed))
}
