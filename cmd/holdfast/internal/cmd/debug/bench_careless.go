//go:build !nodevnet

package debugcmd

import (
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/bench"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
)

func newBenchCareless(a *app.App) *cobra.Command {
	o := bench.CarelessOptions{Load: bench.SteadyWriter()}
	c := &cobra.Command{
		Use: "careless", Short: "Watch the memory of replicas whose clients misbehave", Args: cli.NoArgs,
		Long: `Careless starts three replicas on this machine, with an L1 in this process, and a
writer that submits steadily. Next to it run clients that leave requests half
sent and answers unread, watch and do not read, send lists that are too long,
connect and leave, open sessions for nothing, ask for many large proofs at once,
and use one session in two programs; each kind about once a second.

Samples of each replica's memory, goroutines and open files go to --samples, a
CSV file, and --chart draws them. The exit status is 5 if a replica needs more in
the last quarter of the run than in the second.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return bench.Careless(cmd.Context(), benchEnv(a), o, func(r *bench.CarelessReport) error {
				err := a.Print(r, func(w io.Writer) { carelessTable(w, r) })
				if err == nil && slices.ContainsFunc(r.Needs, func(n bench.ResourceUse) bool { return !n.Flat }) {
					err = exitcode.Inconsistentf("a replica needs more than before: see which above, and when in %s",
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

func carelessTable(w io.Writer, r *bench.CarelessReport) {
	output.Row(w, "writer", fmt.Sprintf("%.0f/s", r.Writer.TransitionsPerSecond),
		fmt.Sprintf("p50 %.2f ms, p99 %.2f ms", r.Writer.Latency.P50, r.Writer.Latency.P99))
	for _, kind := range bench.CarelessKinds() {
		output.Row(w, kind, fmt.Sprint(r.Clients[kind]))
	}
	output.Row(w, "REPLICA", "NEED", "SECOND QUARTER", "LAST QUARTER", "FLAT")
	for _, n := range r.Needs {
		output.Row(w, n.Replica, n.Of, fmt.Sprintf("%.0f", n.Second), fmt.Sprintf("%.0f", n.Last), n.Flat)
	}
}
