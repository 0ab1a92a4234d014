//go:build !nodevnet

package debugcmd

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/bench"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
)

func newBenchBeside(a *app.App) *cobra.Command {
	o := bench.BesideOptions{Load: bench.SteadyWriter()}
	c := &cobra.Command{
		Use: "beside", Short: "Measure how background load slows down a writer", Args: cli.NoArgs,
		Long: `Beside starts three replicas on this machine, with an L1 in this process. One writer
submits at a steady rate: first alone, and then with one kind of background load after the
other, all at the leader. The result is the writer's p99 under each load against its
p99 alone, as medians of the rounds. The load uses the same CPUs as the replicas.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return bench.Beside(cmd.Context(), benchEnv(a), o, func(r *bench.BesideReport) error {
				return a.Print(r, func(w io.Writer) { besideTable(w, r) })
			})
		},
	}
	flags := c.Flags()
	flags.StringSliceVar(&o.Crowds, "crowds", nil, "some of "+strings.Join(bench.CrowdNames(), ", ")+" (default: all)")
	flags.IntVar(&o.Rounds, "rounds", 3, "how often each background load runs")
	flags.DurationVar(&o.Load.Duration, "slice", 5*time.Second, "how long to measure under a background load")
	flags.DurationVar(&o.Load.Warmup, "warmup", 2*time.Second, "how long a background load runs before the measurement")
	flags.IntVar(&o.Load.Rate, "rate", 500, "transitions per second of the writer")
	flags.StringVar(&o.Load.Rig.Profile, "profile", "", "directory for profiles (CPU, mutex, block) of the last slice")
	return c
}

func besideTable(w io.Writer, r *bench.BesideReport) {
	output.Row(w, "LOAD", "P99 ms", "AGAINST ALONE", "ROUNDS", "SERVED", "LEADER MB")
	for _, c := range r.Rows {
		output.Row(w, c.Crowd, fmt.Sprintf("%.2f", c.P99), fmt.Sprintf("%.2f", c.Ratio),
			fmt.Sprintf("%.1f", c.Rounds), c.Served, fmt.Sprintf("%.0f", c.Resident))
	}
}
