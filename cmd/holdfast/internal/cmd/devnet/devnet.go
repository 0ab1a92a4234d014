//go:build !nodevnet

// Package devnetcmd is `holdfast devnet`, which runs a whole cluster and an L1 on this machine.
package devnetcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/devnet"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/bookfile"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/deploy"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/literal"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/localcluster"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/seed"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	"github.com/holdfast-rollup/holdfast/rpc/sidecar"
	"github.com/holdfast-rollup/holdfast/sync/usercache"
)

// The live view goes to standard error. Standard output gets the summary alone.

// defaultSpeed is a rate that two cores carry with everything on: three replicas, the L1, the executor and the flow.
const defaultSpeed = 2000

// New returns `holdfast devnet`.
func New(a *app.App) *cobra.Command {
	var o devnet.Options
	var speed, logLevel, book, program string
	var production bool
	var basePort int
	c := &cobra.Command{
		Use: "devnet", Short: "Run a whole cluster with an L1 and an order flow, and audit it", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.TakesNothing),
		Long: `Devnet starts an L1 in this process, or uses your own development chain (--l1 URL).
It deploys the contract, starts the replicas, and runs an order flow through the
public API until --duration has passed, the flow ends, or you interrupt it. Then it
waits until every sealed batch is final, audits the run against L1 and the archive,
and prints a summary. At the start it prints commands that deposit, trade, withdraw
and claim from another shell, unless you bring your own --l1, on which it funds no user.
With --stay, L1 and replicas run on after the flow until you interrupt them:
--duration 5s --stay gives books in which only you trade.

The devnet takes the default ports, 8545 for L1 included, and free ones if those are in
use. With --processes a replica that you kill stays down until you restart it. If no
majority runs at the end, the devnet restarts enough replicas for its audit.

An independent trading core attests every batch before it is anchored. It takes no
lease, so every client may trade. With --engine that core is your own matching engine.

With --book the history begins with an order book, as with ` + "`holdfast init --book`" + `.
The book must have the markets from 1 to --markets, with asset 1 as quote and asset
N+1 as base of market N, and the accounts from 1 to --accounts. A book that
` + "`holdfast market book export --force`" + ` makes of such a run has them.

With --production-settings batches, commits and ranges of proofs are those of a real
chain, in compressed time: the flow at --speed stands for one at --rate. The summary
then has the proofs and the gas of a day.

The exit status is 5 if an invariant broke. It is 7 if nothing broke but the run is not
final yet: a longer --drain gives it more time. A run that fails keeps its logs and
says where.`,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if o.Speed, err = parseSpeed(speed, o.Flow); err != nil {
				return err
			}
			if o.Program, err = deploy.ParseProgramVersion(program); err != nil {
				return err
			}
			if basePort < 0 {
				return exitcode.Usagef("--base-port is %d; must be a port, or 0 for free ports", basePort)
			} else if cmd.Flags().Changed("base-port") {
				o.BasePort = cmp.Or(basePort, devnet.FreePorts)
			}
			if o.Rollup && !cmd.Flags().Changed("da") {
				o.DA = "calldata"
			}
			if err = setProduction(cmd, &o, production); err != nil {
				return err
			}
			o.PublishIn = devnetContextDirectory(a)
			return runDevnet(cmd.Context(), a, o, book, logLevel)
		},
	}
	addDevnetFlags(c, &o)
	f := c.Flags()
	f.StringVar(&program, "program", "", "program version (default 2)")
	f.BoolVar(&production, "production-settings", false,
		"use the production settings in compressed time, with development proofs")
	f.IntVar(&o.ProductionRate, "rate", 100, "with --production-settings: transitions per second that the run stands for")
	f.IntVar(&basePort, "base-port", devnet.DefaultBasePort,
		"replica N uses this +N (Raft), +100+N (RPC) and +200+N (HTTP); 0 for free ports, which a busy default falls back to")
	f.StringVar(&book, "book", "", "file with the order book to begin with, whose markets and accounts the flow trades on")
	f.StringVar(&speed, "speed", "", "transitions per second, or max (default: "+strconv.Itoa(defaultSpeed)+" for the generator, max for a recording)")
	f.StringVar(&logLevel, "log-level", "", "show the replicas' log lines from this level on: debug, info, warn or error (default: none)")
	c.AddCommand(newConformance(a))
	return cli.EndsOnHangup(c)
}

// devnetContextDirectory returns where a devnet publishes its context. It returns "" if the environment selects a
// cluster, because the commands that the devnet prints would then reach that one unless they begin with an export.
func devnetContextDirectory(a *app.App) string {
	if a.Getenv("HOLDFAST_CONTEXT")+a.Getenv("HOLDFAST_ENDPOINTS")+a.Getenv("HOLDFAST_CREDENTIALS") != "" {
		return ""
	}
	return usercache.Dir(a.Getenv)
}

// productionSpeed fills three ranges in a minute at the default --rate.
const productionSpeed = 4000

// maxCompression keeps a batch of a minute open for a second, so that the delays of this machine count for little.
const maxCompression = 60

// setProduction applies --production-settings, which changes the defaults of other flags.
func setProduction(cmd *cobra.Command, o *devnet.Options, on bool) error {
	changed := cmd.Flags().Changed
	switch {
	case !on && changed("rate"):
		return exitcode.Usagef("--rate is only for --production-settings; --speed sets the flow's rate")
	case !on:
		o.ProductionRate = 0
		return nil
	case o.ProductionRate < 1:
		return exitcode.Usagef("--rate is %d; must be at least 1", o.ProductionRate)
	}
	if !changed("speed") {
		o.Speed = min(max(productionSpeed, o.ProductionRate), maxCompression*o.ProductionRate)
	}
	if !changed("proofs") {
		o.Proofs = config.ProofsDevelopment
	}
	return nil
}

// addDevnetFlags adds the flags that are options as they stand.
func addDevnetFlags(c *cobra.Command, o *devnet.Options) {
	deploy.AddRollupFlags(c.Flags(), &o.Rollup, &o.ExitDeadline)
	f := c.Flags()
	f.IntVar(&o.Replicas, "replicas", 3, "number of replicas: 1, 3 or 5")
	f.StringVar(&o.Dir, "dir", "", "empty directory for all files of the run; kept afterwards (default: a temporary one, removed unless the run fails)")
	f.StringVar(&o.LogStore, "log-store", "wal", "Raft log of the replicas: boltdb or wal")
	f.StringVar(&o.L1, "l1", "", "JSON-RPC URL of a development chain (default: a chain in this process)")
	f.Uint64Var(&o.ChainID, "chain-id", 1337, "chain id of --l1")
	f.StringVar(&o.SubmitterKey, "submitter-key", "", "with --l1: file with a funded development key that deploys and commits")
	f.StringVar(&o.ProverKey, "prover-key", "", "with --l1: file with another funded development key, which verifies")
	f.StringVar(&o.DA, "da", "archive", "DA provider in addition to the archive: blob, calldata or altda; archive for none; calldata by default with --rollup")
	f.StringVar(&o.Proofs, "proofs", config.ProofsExecution, "proofs that finality needs: execution for none, or development for development proofs, which prove nothing, by a prover in this process")
	f.StringVar(&o.Beacon, "beacon", "", "with --l1 and --da blob: URL of the Beacon API (default: the URL of --l1)")
	f.StringVar(&o.AltDA, "altda", "", "with --da altda: URL of an alt-DA server (default: a server in this process)")
	f.DurationVar(&o.BlockTime, "block-time", time.Second, "time between blocks of the chain in this process")
	f.StringVar(&o.Flow, "flow", workload.FlowMarket, "order flow: market (seeded generator) or bitstamp:FILE (recorded events, CSV or CSV.xz)")
	f.Uint64Var(&o.Seed, "seed", 1, "seed of the generator")
	f.IntVar(&o.Accounts, "accounts", 1000, "accounts of the generator")
	f.IntVar(&o.Markets, "markets", 4, "markets of the generator")
	f.DurationVar(&o.Duration, "duration", 0, "how long the flow runs (default: until it ends or is interrupted)")
	f.BoolVar(&o.Stay, "stay", false, "after the flow, keep L1 and replicas running until interrupted")
	f.StringSliceVar(&o.Origins, "allow-origin", nil, "origins of your own web pages that may call the replicas, such as http://127.0.0.1:8000")
	f.DurationVar(&o.Drain, "drain", time.Minute, "how long to wait afterwards until everything is final")
	f.StringVar(&o.BookOut, "book-out", "", "with a recorded flow: CSV file for the final book, proved against L1's root")
	f.BoolVar(&o.Processes, "processes", false, "run the replicas as processes, which you can kill and restart")
	f.DurationVar(&o.KillLeaderEvery, "kill-leader-every", 0, "with --processes: kill the leader (SIGKILL) at this interval")
	f.StringVar(&o.Engine, "engine", "", sidecar.Usage)
}

// parseSpeed reads --speed. It returns 0 for max.
func parseSpeed(speed, flow string) (int, error) {
	switch {
	case speed == "" && flow == workload.FlowMarket:
		return defaultSpeed, nil
	case speed == "" || speed == "max":
		return 0, nil
	}
	n, err := literal.Int(speed, strconv.IntSize)
	if err != nil || n < 1 {
		return 0, exitcode.Usagef("--speed is %q; must be max or a number of transitions per second", speed)
	}
	return int(n), nil
}

func runDevnet(ctx context.Context, a *app.App, o devnet.Options, book, logLevel string) error {
	if err := errors.Join(arg.CheckNotAKey("--submitter-key", o.SubmitterKey),
		arg.CheckNotAKey("--prover-key", o.ProverKey)); err != nil {
		return err
	}
	if err := o.Validate(); err != nil {
		return exitcode.Usagef("%v; see `holdfast devnet --help`", err)
	}
	if book != "" {
		state, imported, err := bookfile.Read(a.Printer, book)
		if err != nil {
			return err
		}
		o.Beginning = &devnet.Beginning{Root: imported.Root, Write: seed.Book{State: state}.Write}
	}
	log, err := localcluster.OptionalLogger(a.Printer, logLevel)
	if err != nil {
		return err
	}
	o.Logger, o.Version = log, a.Version
	if o.Processes {
		if o.Executable, err = localcluster.ReplicaProgram(); err != nil {
			return err
		}
	}
	view := &liveView{W: a.Stderr, live: output.IsTerminal(a.Stderr)}
	o.View = view.show
	o.Ready = func(opening *devnet.Opening) { _ = opening.Write(a.Stderr) } // an error is ignored here as for all progress output
	a.Progress("starting %d replicas and an L1", o.Replicas)
	stop := context.AfterFunc(ctx, func() {
		text := fmt.Sprintf("interrupted: ending the flow and draining, at most %v (interrupt again to stop at once)", o.Drain)
		if view.note.Store(&text); !view.live {
			a.Progress("%s", text)
		}
		signal.Reset(os.Interrupt, syscall.SIGTERM)
	})
	defer stop()
	summary, err := devnet.Run(ctx, o)
	if errors.Is(err, devnet.ErrSlow) {
		return &exitcode.Error{
			Code: exitcode.NotFinal,
			Err:  fmt.Errorf("devnet: not final yet; a longer --drain gives it more time: %w", err),
		}
	}
	if err != nil {
		return err
	}
	return printSummary(a.Printer, summary, o.Drain)
}

// printSummary prints the summary of a run, and returns the error that it stands for.
func printSummary(out *output.Printer, summary *devnet.Summary, drain time.Duration) error {
	var err error
	if out.Format == "json" {
		err = out.PrintCompact(summary)
	} else {
		err = output.Tabulate(out.Stdout, summary.WriteTable)
	}
	if err != nil {
		return err
	}
	if len(summary.Broken) > 0 {
		return exitcode.Inconsistentf("devnet: %s%s",
			strings.Join(summary.Broken, "; "), localcluster.KeptLogs(summary.Logs))
	}
	if !summary.Drained {
		return &exitcode.Error{
			Code: exitcode.NotFinal, Err: fmt.Errorf(
				"devnet: not final yet after %v, and nothing is lost; a longer --drain gives it more time%s",
				drain, localcluster.KeptLogs(summary.Logs)),
		}
	}
	return nil
}
