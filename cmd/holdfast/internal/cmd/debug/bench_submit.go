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

func newBenchSubmit(a *app.App) *cobra.Command {
	o := bench.LoadOptions{Clients: 1, Connections: 1, Mode: bench.ModeStream}
	c := &cobra.Command{
		Use: "submit", Short: "Submit a generated order flow and measure throughput and latency", Args: cli.NoArgs,
		Long: `Submit runs the seeded order flow against the cluster at --endpoints, or against one that it
starts itself (--replicas). It splits the flow among the clients. Each client has a session
and accounts of its own, and all trade on the same markets. In mode stream a client sends
groups, with up to --window of them unanswered. In mode unary it sends one transition per
call, and waits for the answer. Mode http does so over HTTP, with idempotency keys.

Submit first imports assets, markets and accounts, with ids from 1 on. So the cluster must
have had no order or deposit, which would end its import, and those ids must be free. For a
cluster that an earlier run set up, use --setup=false. Submit checks this before it writes,
and refuses a cluster that is not on a development chain. If intake stays halted, it exits
with the reason for the halt and the remedy.`,
		PreRunE: func(cmd *cobra.Command, _ []string) error {
			if o.Rig.Replicas != 0 {
				return nil
			}
			return cli.UseContext(a, cmd, cli.TakesCluster)
		},
		RunE: func(cmd *cobra.Command, _ []string) error {
			return bench.Submit(cmd.Context(), benchEnv(a), o, func(r *bench.LoadReport) error {
				err := a.Print(r, func(w io.Writer) { loadTable(w, r) })
				if err == nil && r.Acknowledged == 0 {
					err = fmt.Errorf("the cluster acknowledged no transition within %s; see `holdfast status`", o.Duration)
				}
				return err
			})
		},
	}
	c.Flags().DurationVar(&o.Duration, "duration", 10*time.Second, "how long to measure")
	c.Flags().IntVar(&o.Rate, "rate", 0, "most transitions per second of all clients together; 0 for no limit")
	o.AddFlags(c.Flags())
	c.Flags().BoolVar(&o.Setup, "setup", true, "import assets, markets and accounts first")
	c.Flags().IntVar(&o.Watchers, "watchers", 0, "clients that watch the book of market 1, at all replicas in turn; measures a change's way from acknowledgement to watcher")
	c.Flags().BoolVar(&o.SeparateCalls, "separate-calls", false, "mode unary: one gRPC call for each transition, as clients in other languages make")
	rigFlags(c, &o.Rig)
	return c
}

// rigFlags defines the flags that describe a cluster to start.
func rigFlags(c *cobra.Command, o *bench.RigOptions) {
	flags := c.Flags()
	flags.IntVar(&o.Replicas, "replicas", 0, "start a new cluster of this many replicas on this machine and use it: 1, 3 or 5")
	flags.StringVar(&o.LogStore, "log-store", "wal", "with --replicas: boltdb or wal")
	flags.StringVar(&o.Executor, "executor", config.ExecutorPaused, "with --replicas: run, paused to measure the trading path alone, or none for a leader that only seals")
	flags.BoolVar(&o.TLS, "tls", false, "with --replicas: use mutual TLS")
	flags.StringVar(&o.Dir, "dir", "", "with --replicas: empty directory for the files of the cluster; kept afterwards (default: a temporary one, removed)")
	flags.StringVar(&o.Profile, "profile", "", "with --replicas: directory for profiles (CPU, mutex, block) of the clients and all replicas")
}

func loadTable(w io.Writer, r *bench.LoadReport) {
	output.Row(w, "mode", r.Mode, fmt.Sprintf("%d clients, %d connections", r.Clients, r.Connections))
	output.Row(w, "acknowledged", r.Acknowledged, fmt.Sprintf("%.0f/s", r.TransitionsPerSecond))
	output.Row(w, "accepted", r.Accepted)
	output.Row(w, "rejected", r.Rejected)
	output.Row(w, "latency p50/p90/p99/max", r.Latency)
	output.Row(w, "reconnects", r.Reconnects)
	if x := r.Watch; x != nil {
		output.Row(w, "watchers", x.Watchers, fmt.Sprintf("%d updates, %d times too slow", x.Updates, x.TooSlow))
		output.Row(w, "acknowledgement to watcher", x.Delay)
	}
	if s := r.Started; s != nil {
		output.Row(w, "cluster",
			fmt.Sprintf("%d replicas as processes, log store %s, executor %s", s.Replicas, s.LogStore, s.Executor))
		output.Row(w, "fdatasync, round trip", fmt.Sprintf("%.3f, %.3f ms", s.FdatasyncMs, s.RoundTripMs),
			fmt.Sprintf("p50 = %.1f x (2 fdatasync + round trip)", r.Latency.P50/(2*s.FdatasyncMs+s.RoundTripMs)))
	}
	if c := r.CPU; c != nil {
		output.Row(w, "CPU per transition",
			fmt.Sprintf("client %.1f us, leader %.1f us, followers %.1f us", c.Client, c.Leader, c.Followers))
	}
}
