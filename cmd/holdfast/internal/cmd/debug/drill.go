//go:build !nodevnet

package debugcmd

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/devnet"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/localcluster"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
)

func newDrill(a *app.App) *cobra.Command {
	var o devnet.DrillOptions
	var named bool
	var logLevel string
	var about strings.Builder
	for _, d := range devnet.DrillText() {
		fmt.Fprintf(&about, "  %-16s %s\n", d[0], d[1])
	}
	c := &cobra.Command{
		Use: "drill NAME", Short: "Cause a fault in a cluster under load, and measure the recovery",
		Args:      cli.ExactArgs("NAME"),
		ValidArgs: devnet.Drills(),
		Long: `Drill starts a devnet whose replicas are processes, submits an order flow, and causes one
fault --rounds times. Each round begins and ends with a cluster whose layers agree. Then
drill drains and audits the run like devnet. Drills:

` + about.String() + `
With --named it drills the running cluster of --endpoints instead. Only leader-transfer
is safe there, under submissions that change nothing, and only on a development chain.

The exit status is 5 if an invariant broke.`,
		PreRunE: func(cmd *cobra.Command, _ []string) error {
			if !named {
				return nil
			}
			return cli.UseContext(a, cmd, cli.TakesCluster)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			o.Name = args[0]
			if named {
				return runNamedDrill(cmd.Context(), a, o)
			}
			o.Version = a.Version
			return runDrill(cmd.Context(), a.Printer, o, logLevel)
		},
	}
	f := c.Flags()
	f.IntVar(&o.Rounds, "rounds", 3, "how often to cause the fault")
	f.IntVar(&o.Replicas, "replicas", 3, "number of replicas of the devnet: 3 or 5")
	f.StringVar(&o.LogStore, "log-store", "wal", "Raft log of the replicas: boltdb or wal")
	f.StringVar(&o.Dir, "dir", "", "empty directory for all files of the drill; kept afterwards (default: a temporary one, removed unless the drill fails)")
	f.DurationVar(&o.BlockTime, "block-time", time.Second, "time between blocks of the L1")
	f.IntVar(&o.Speed, "speed", 500, "transitions per second during the drill")
	f.DurationVar(&o.Settle, "settle", 2*time.Minute, "how long to wait after a fault until the layers agree again")
	f.StringVar(&o.Engine, "engine", "",
		"your matching engine's program and its arguments, to run as the trading cores")
	f.StringVar(&o.Flow, "flow", "", "order flow of the drill theft: market (seeded generator) or bitstamp:FILE (default: market)")
	f.BoolVar(&named, "named", false, "drill the running cluster of --endpoints")
	f.StringVar(&logLevel, "log-level", "", "show log lines from this level on: debug, info, warn or error (default: none)")
	return c
}

func runDrill(ctx context.Context, out *output.Printer, o devnet.DrillOptions, logLevel string) error {
	if err := o.Validate(); err != nil {
		return exitcode.Usagef("%v; see `holdfast debug drill --help`", err)
	}
	log, err := localcluster.OptionalLogger(out, logLevel)
	if err != nil {
		return err
	}
	if o.Executable, err = localcluster.ReplicaProgram(); err != nil {
		return err
	}
	o.Logger, o.Event = log, drillEvents(out)
	out.Progress("starting %d replicas and an L1", o.Replicas)
	report, err := devnet.Drill(ctx, o)
	if err != nil {
		return err
	}
	return printDrill(out, report)
}

// runNamedDrill drills a running cluster, which this command did not start.
func runNamedDrill(ctx context.Context, a *app.App, o devnet.DrillOptions) error {
	if o.Rounds < 1 {
		return exitcode.Usagef("%d rounds: want 1 or more", o.Rounds)
	}
	if !devnet.Safe(o.Name) {
		return exitcode.Usagef("drill %s is refused for a named cluster: only %s is safe there; without --named it runs on a devnet of its own", o.Name, devnet.SafeDrill)
	}
	dial, err := a.DialOptions()
	if err != nil {
		return err
	}
	report, err := devnet.DrillNamed(ctx, devnet.NamedOptions{
		Endpoints: a.Endpoints, Dial: dial, Rounds: o.Rounds, Settle: o.Settle, Event: drillEvents(a.Printer),
	})
	if err != nil {
		return err
	}
	return printDrill(a.Printer, report)
}

// drillEvents returns a function that prints the events of a drill.
func drillEvents(out *output.Printer) func(devnet.DrillEvent) {
	return func(e devnet.DrillEvent) {
		out.Progress("%8.3f s  round %d: %s", float64(e.AtMs)/1000, e.Round, e.Event)
	}
}

// printDrill prints the report, and returns an error if an invariant broke.
func printDrill(out *output.Printer, report *devnet.DrillReport) error {
	if err := out.Print(report, report.WriteTable); err != nil {
		return err
	}
	if len(report.Broken) > 0 {
		return exitcode.Inconsistentf("drill %s: %s%s",
			report.Drill, strings.Join(report.Broken, "; "), localcluster.KeptLogs(report.Logs))
	}
	return nil
}
