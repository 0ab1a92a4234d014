package clustercmd

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/localcluster"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/sidecar"
)

// deadMansSwitch has the names that `holdfast cluster core status` prints.
type deadMansSwitch pb.DeadMansSwitch

func (s deadMansSwitch) String() string {
	if s == 0 {
		return "none"
	}
	return output.NameOf(pb.DeadMansSwitch(s))
}

func newCoreRun(a *app.App) *cobra.Command {
	var engine string
	var cfg client.CoreConfig
	var dms deadMansSwitch
	var refuseUsed time.Duration
	mode := sidecar.Following
	c := &cobra.Command{
		Use: "run NAME", Short: "Connect a matching engine in any language, until interrupted",
		Args: cli.ExactArgs("NAME"),
		Long: `Run is the sidecar of a matching engine. It loads a snapshot into the engine, gives it every
accepted transition, and attests its checksums under NAME. Give each instance its own name.
With --mode attested or checked it also takes the lease when it may, submits the orders that
the engine sends, and returns their receipts. The manual's page "Connecting an engine" has
the protocol.

An interrupt hands over: run waits for the receipts, and gives up the lease. If the engine
exits, sends anything but its messages, or does not answer within --timeout, run gives up the
lease, says why, and exits with status 1. Have a supervisor start it again.`,
		Example: "  holdfast cluster core run a --engine ./engine\n" +
			"  holdfast cluster core run b --engine unix:/run/engine.sock --mode checked --standby",
		RunE: func(cmd *cobra.Command, args []string) error {
			cfg.Name, cfg.DeadMansSwitch, a.RefuseUsed = args[0], pb.DeadMansSwitch(dms), refuseUsed
			if err := arg.CheckCoreName(cfg.Name); err != nil {
				return err
			}
			if err := sidecar.Check(engine); err != nil {
				return exitcode.Usagef("--engine: %v", err)
			}
			for _, flag := range []string{"standby", "take-over", "lease", "dead-mans-switch", "grace", "refuse-used"} {
				if mode == sidecar.Following && cmd.Flags().Changed(flag) {
					return exitcode.Usagef("--%s is for the lease, so it needs --mode attested or checked", flag)
				}
			}
			if cfg.LeaseDuration < 100*time.Millisecond || cfg.LeaseDuration > 10*time.Minute {
				return exitcode.Usagef("--lease is %v; must be from 100ms to 10m", cfg.LeaseDuration)
			}
			if min(cfg.Grace, a.RefuseUsed) < 0 || max(cfg.Grace, a.RefuseUsed) > 24*time.Hour {
				return exitcode.Usagef("--grace and --refuse-used must be from 0 to 24h")
			}
			return runCore(cmd.Context(), a, engine, cfg, mode)
		},
	}
	f := c.Flags()
	f.StringVar(&engine, "engine", "", sidecar.Usage)
	f.Var(arg.Choice[sidecar.Mode]{Value: &mode, All: sidecar.Modes()}, "mode", "following, attested or checked")
	f.BoolVar(&cfg.Standby, "standby", false, "take the lease only after another core has held it")
	f.BoolVar(&cfg.TakeOver, "take-over", false,
		"take the first lease even from a live holder; never set it in a service")
	f.DurationVar(&cfg.LeaseDuration, "lease", 2*time.Second, "how long the lease lasts without a renewal")
	f.Var(arg.Choice[deadMansSwitch]{Value: &dms, All: []deadMansSwitch{0, 1, 2}}, "dead-mans-switch",
		"what happens to the markets if no successor takes the lease: none, cancel-only or cancel-all")
	f.DurationVar(&cfg.Grace, "grace", 10*time.Second, "how long the dead man's switch waits for a successor")
	f.DurationVar(&refuseUsed, "refuse-used", session.RecentIDsMs*time.Millisecond,
		"reject a client id that its account has used within this time; with 0, a repeated order may trade twice")
	return c
}

func runCore(ctx context.Context, a *app.App, engine string, cfg client.CoreConfig, mode sidecar.Mode) (err error) {
	if a.Logger, err = localcluster.OptionalLogger(a.Printer, "info"); err != nil {
		return err
	}
	c, err := a.NewClient()
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, c.Close()) }()
	// The loop retries for ever, which is right for a cluster that fails later, and silent about a mistyped address.
	first, cancel := context.WithTimeout(ctx, a.Timeout)
	defer cancel()
	if _, err = c.GetLease(first); err != nil {
		return err
	}
	e, err := sidecar.Start(ctx, engine, sidecar.Options{Timeout: a.Timeout, Stderr: output.Raw(a.Stderr)})
	if err != nil {
		return err
	}
	defer e.Close()
	a.Progress("connected the engine as %s, in mode %s", cfg.Name, mode)
	if err = e.Run(ctx, c, cfg, mode); ctx.Err() != nil && errors.Is(err, context.Cause(ctx)) {
		return nil
	}
	return err
}
