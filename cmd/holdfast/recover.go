package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/textfile"
	"github.com/holdfast-rollup/holdfast/fsm/tree/fast"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// A recovery that may lose data needs the operator's consent, after the plan has named the possible loss. No recovery
// overwrites existing files.

const recoverHelp = `First look at the plan: --dry-run prints the sources of the state, how much has to be
read, how long that takes, and which data cannot be recovered. It reads every payload
that the recovery needs. If one is missing, it names the recoveries that remain, and
exits with status 1. If a recovery is interrupted, run it again: it resumes where it
stopped. It makes one new data directory. Give each voter a copy of it, and start
them all.`

func newRecover(a *app) *cobra.Command {
	c := group("recover", "Recover a lost cluster, or remove a divergence from L1",
		newRecoverL1(a), newRecoverCheckpoint(a), newRecoverDA(a), newRecoverQuorum(a), newRecoverRange(a),
		newReconcile(a), newReverted(a))
	c.Long = "Recover restores a lost cluster, or reads a period of time without a cluster.\n\n" + recoverHelp
	return c
}

// recoverFlags are the flags of every recovery.
type recoverFlags struct {
	file, dir, evidence string
	dry, accept         bool
	unfinal             bool
	sign                signerFlags
}

func (f *recoverFlags) add(c *cobra.Command, takesOver bool) {
	c.Flags().StringVar(&f.file, "config", "", "a voter's configuration, whose sections l1, da and raft are used")
	c.Flags().StringVar(&f.dir, "dir", "", "data directory to make; must not hold a replica's state")
	c.Flags().BoolVar(&f.dry, "dry-run", false, "print the plan and do nothing")
	c.Flags().BoolVar(&f.accept, "accept-data-loss", false, "recover although the data that the report calls lost may be lost for good")
	if takesOver {
		f.sign.add(c)
		c.Flags().BoolVar(&f.unfinal, "no-wait-final", false, "do not wait until the contract's take-over is final on L1")
	}
}

// needsDir refuses a recovery without --dir, unless it is a dry run.
func (f *recoverFlags) needsDir() error {
	if f.dir == "" && !f.dry {
		return usage("--dir must name the data directory to make")
	}
	return nil
}

// recoverySources are the sources of a recovery.
type recoverySources struct {
	config   recovery.Config
	daReader *daReader // nil without an L1
	set      *da.Set
}

func (s *recoverySources) close() error {
	if s.daReader != nil {
		return s.daReader.close()
	}
	return s.set.Close()
}

// open opens the L1 and the DA providers of the configuration, or only the archive if l1 is false.
func (f *recoverFlags) open(ctx context.Context, a *app, l1 bool) (*recoverySources, error) {
	if f.file == "" {
		return nil, usage("--config must name a voter's configuration: its sections l1, da and raft name the L1, the DA providers and the members")
	}
	cfg, err := a.loadConfig(f.file, nil)
	if err != nil {
		return nil, err
	}
	s := &recoverySources{}
	if l1 {
		if s.daReader, err = openDAReader(ctx, a, f.file); err != nil {
			return nil, err
		}
		s.set = s.daReader.set
		s.config.Contract, s.config.Client = s.daReader.contract, s.daReader.client
	} else if s.set, err = openArchive(ctx, cfg); err != nil {
		return nil, err
	}
	c := &s.config
	c.Set, c.Machine, c.Directory, c.Evidence, c.Unfinal = s.set, machineConfig(), f.dir, f.evidence, f.unfinal
	c.Genesis, c.Cluster = node.Genesis(cfg), seedConfig(cfg)
	c.Progress = recoveryProgress(a.output)
	c.Logger = slog.New(slog.NewTextHandler(textfile.Escape(a.stderr), &slog.HandlerOptions{Level: slog.LevelWarn}))
	if f.sign.key.Given() {
		if c.TakeOver, err = f.sign.open(config.Key{}); err != nil {
			return nil, errors.Join(err, s.close())
		}
	}
	return s, nil
}

// machineConfig configures a state machine that no replica runs.
func machineConfig() fsm.Config {
	return fsm.Config{Hasher: fast.Hash, Parallel: fast.Parallel, Memory: new(fast.Memory).Take}
}

// seedConfig names the cluster and the members of a data directory that init or a recovery makes.
func seedConfig(cfg *config.Config) storage.SeedConfig {
	c := storage.SeedConfig{Cluster: cfg.Node.Cluster, LogStore: cfg.Raft.LogStore}
	for _, p := range cfg.Raft.Peers {
		c.Peers = append(c.Peers, cluster.Peer{ID: p.ID, Addr: p.Address, RPCAddr: p.RPCAddress})
	}
	if len(c.Peers) == 0 {
		c.Peers = []cluster.Peer{{ID: cfg.Node.ID, Addr: cmp.Or(cfg.Raft.Advertise, cfg.Raft.Bind), RPCAddr: cfg.RPC.Bind}}
	}
	return c
}

// recoveryProgress returns a function that prints the progress of a recovery, at most once a second.
func recoveryProgress(out *output) func(recovery.Progress) {
	var last time.Time
	var stage recovery.Stage
	var began time.Time
	return func(p recovery.Progress) {
		now := time.Now()
		if p.Stage != stage {
			stage, began, last = p.Stage, now, time.Time{}
		}
		if now.Sub(last) < time.Second {
			return
		}
		last = now
		text := stageText(string(p.Stage))
		if p.Total > 0 {
			text += fmt.Sprintf(": %d of %d (%d %%)", p.Done, p.Total, p.Done*100/p.Total)
			if took := now.Sub(began); p.Done > 0 && p.Done < p.Total {
				text += fmt.Sprintf(", %v left", (took * time.Duration(p.Total-p.Done) / time.Duration(p.Done)).Round(time.Second))
			}
		}
		if p.Bytes > 0 {
			text += fmt.Sprintf(", %d bytes", p.Bytes)
		}
		if p.Transitions > 0 {
			text += fmt.Sprintf(", %d transitions", p.Transitions)
		}
		out.progress("%s", text)
	}
}

// requireConsent refuses a recovery that may lose data, unless --accept-data-loss is given. It prints the plan first.
func (f *recoverFlags) requireConsent(out *output, r *recovery.Report) error {
	if f.accept {
		return nil
	}
	_ = r.Text(out.stderr)
	return usage("the data that the plan calls lost may be lost for good: give --accept-data-loss to accept that, or bring back a replica that still has it")
}

// recoveryPlan is a planned recovery or restore.
type recoveryPlan interface {
	Check(ctx context.Context) error
	DryRun() *recovery.Report
	Run(ctx context.Context) (*recovery.Report, error)
}

// runPlan prints a plan or carries it out.
func (f *recoverFlags) runPlan(ctx context.Context, out *output, plan recoveryPlan) error {
	if f.dry || !f.accept {
		failed := plan.Check(ctx)
		dry := plan.DryRun()
		switch {
		case failed != nil && len(dry.Missing) == 0:
			return recoveryError(failed)
		case f.dry || failed != nil:
			return errors.Join(out.printReport(dry, dry.Text), failed)
		}
		return f.requireConsent(out, dry)
	}
	r, err := plan.Run(ctx)
	if err != nil {
		return recoveryError(err)
	}
	if r.TakeOver == "" && !f.sign.key.Given() && r.L1Block > 0 {
		last, hash := r.Batch, r.HeaderHash
		if r.Batch > r.L1Last { // a restore goes beyond L1
			last, hash = r.L1Last, r.L1HeaderHash
		}
		out.progress("the new cluster accepts nothing until the guardian has handed the contract over: `holdfast contract take-over --lineage %s --last %d --header-hash %s`",
			r.Lineage, last, hash)
	}
	return out.printReport(r, r.Text)
}

// recoveryError gives an error of a recovery its exit status.
func recoveryError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, recovery.ErrNotOnL1), errors.Is(err, recovery.ErrNoCheckpoint), errors.Is(err, recovery.ErrNoRoot),
		errors.Is(err, recovery.ErrEmptySpan), errors.Is(err, recovery.ErrNothing), errors.Is(err, recovery.ErrNoBook):
		return &exitError{exitNotFound, err}
	case errors.Is(err, recovery.ErrUnanchored), errors.Is(err, recovery.ErrDamaged),
		errors.Is(err, storage.ErrChecksum), errors.Is(err, storage.ErrDamagedLog),
		errors.Is(err, storage.ErrDamagedSnapshot):
		return &exitError{exitInconsistent, err}
	case errors.Is(err, recovery.ErrTarget), errors.Is(err, storage.ErrNotEmpty):
		return &exitError{exitUsage, err}
	}
	return err
}

const takeOverHelp = `

The new cluster continues under a new lineage. With the guardian's key (--key-file and
the like) the command hands the contract over to it, and waits until that is final.
From then on the old cluster accepts and anchors nothing. Without the key the new
cluster waits for the take-over, and the report names the command for it.`

func newRecoverL1(a *app) *cobra.Command {
	return addRecoveryFromL1(a, &cobra.Command{
		Use: "l1", Short: "Recover a lost cluster from L1 and DA", Args: noArgs,
		Long: `L1 reads the anchors from the contract, and fetches the payloads from the archive or
from the places that L1 names. It executes every batch, compares each root, and writes
the state to a new data directory. It begins at the newest checkpoint that L1 anchors,
if there is one.

` + recoverHelp + takeOverHelp,
	})
}

func newRecoverCheckpoint(a *app) *cobra.Command {
	return addRecoveryFromL1(a, &cobra.Command{
		Use: "checkpoint NAME", Short: "Recover a lost cluster from one checkpoint, completed from DA", Args: exactArgs("NAME"),
		Long: `Checkpoint works like recover l1, but always begins at the named checkpoint.
` + "`holdfast backup checkpoint list`" + ` shows the names.

` + recoverHelp + takeOverHelp,
	})
}

// addRecoveryFromL1 gives a command the flags and the work of a recovery from L1. Its argument, if it takes one, names the
// checkpoint to begin at.
func addRecoveryFromL1(a *app, c *cobra.Command) *cobra.Command {
	var f recoverFlags
	var to string
	c.RunE = func(cmd *cobra.Command, _ []string) error { return f.fromL1(cmd.Context(), a, to, cmd.Flags().Arg(0)) }
	f.add(c, true)
	c.Flags().StringVar(&to, "to", "latest", `state to recover: latest, finalized, "batch N", "block N" (of L1) or "root 0x..."`)
	c.Flags().StringVar(&f.evidence, "evidence", "", "data directory of an old replica, to report exactly what is lost")
	return c
}

func (f *recoverFlags) fromL1(ctx context.Context, a *app, to, from string) (err error) {
	target, err := recovery.ParseTarget(to)
	if err != nil {
		return usage("--to: %v", err)
	}
	if err = f.needsDir(); err != nil {
		return err
	}
	s, err := f.open(ctx, a, true)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.close()) }()
	plan, err := recovery.PlanL1(ctx, s.config, target, from)
	if err != nil {
		return recoveryError(err)
	}
	return f.runPlan(ctx, a.output, plan)
}

func newRecoverDA(a *app) *cobra.Command {
	var f recoverFlags
	var root string
	c := &cobra.Command{
		Use: "da", Short: "Recover a state from the archive alone, while L1 is down", Args: noArgs,
		Long: `DA recovers the state under --root without asking L1. From the batch that ends at this
root it follows the archive's headers from parent to parent. Nothing then confirms that
L1 anchors this state. So the cluster begins with intake and anchoring halted, for
reading only. When L1 answers, recover from L1 into a new directory.

` + recoverHelp,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			b, ok := hexOf(root, 32)
			if !ok {
				return usage("--root must be 64 hexadecimal digits: the root of the state to recover")
			}
			if err = f.needsDir(); err != nil {
				return err
			}
			s, err := f.open(cmd.Context(), a, false)
			if err != nil {
				return err
			}
			defer func() { err = errors.Join(err, s.close()) }()
			plan, err := recovery.PlanDA(cmd.Context(), s.config, [32]byte(b))
			if err != nil {
				return recoveryError(err)
			}
			return f.runPlan(cmd.Context(), a.output, plan)
		},
	}
	f.add(c, false)
	c.Flags().StringVar(&root, "root", "", "root of the state to recover")
	c.Flags().StringVar(&f.evidence, "evidence", "", "data directory of an old replica, to report exactly what is lost")
	return c
}

func newRecoverQuorum(a *app) *cobra.Command {
	var f recoverFlags
	var survivor string
	c := &cobra.Command{
		Use: "quorum", Short: "Continue with one surviving replica after the majority is lost for good", Args: noArgs,
		Long: `Quorum begins a new lineage with every entry in a survivor's log, including entries that
perhaps were never committed. Entries that only the lost replicas had are lost, and the
survivor cannot know whether there were any. So use the survivor with the newest log:
with --dry-run the command shows how far a log goes. Stop the survivor first. The
command reads its directory and does not change it.

` + recoverHelp + takeOverHelp,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if survivor == "" {
				return usage("--survivor must name the data directory of the replica with the newest log")
			}
			if err = f.needsDir(); err != nil {
				return err
			}
			ctx := cmd.Context()
			return withPlan(ctx, a, &f,
				func(c recovery.Config) (*recovery.QuorumPlan, error) { return recovery.PlanQuorum(ctx, c, survivor) },
				func(plan *recovery.QuorumPlan) error { return f.runQuorum(ctx, a, plan) })
		},
	}
	f.add(c, true)
	c.Flags().StringVar(&survivor, "survivor", "", "data directory of the stopped survivor with the newest log")
	return c
}

// withPlan makes a plan from the configuration's sources, which need no L1, and passes it to use.
func withPlan[P interface{ Close() }](
	ctx context.Context, a *app, f *recoverFlags, makePlan func(recovery.Config) (P, error), use func(P) error,
) (err error) {
	cfg, _, err := a.readConfig(f.file, nil) // open prints the warnings
	if err != nil {
		return err
	}
	s, err := f.open(ctx, a, cfg.Anchoring())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.close()) }()
	plan, err := makePlan(s.config)
	if err != nil {
		return recoveryError(err)
	}
	defer plan.Close()
	return use(plan)
}

func (f *recoverFlags) runQuorum(ctx context.Context, a *app, plan *recovery.QuorumPlan) error {
	if f.dry {
		plan.Report.DryRun = true
		return a.printReport(plan.Report, plan.Report.Text)
	}
	if err := f.requireConsent(a.output, &plan.Report); err != nil {
		return err
	}
	r, err := plan.Run(ctx)
	if err != nil {
		return recoveryError(err)
	}
	return a.printReport(r, r.Text)
}

func newRecoverRange(a *app) *cobra.Command {
	var f recoverFlags
	var from, to, out string
	c := &cobra.Command{
		Use: "range", Short: "Read a period of time with its proofs, without the cluster", Args: noArgs,
		Annotations: traits(takesL1, onlyReads),
		Long: `Range writes a period of time to --out: its batches, transitions and receipts, the
states at both ends, and the evidence that binds each batch to L1. It asks no cluster.
From DA it reads only the period, and the batches between the nearest checkpoint and the
period. Times are RFC 3339 or milliseconds since the Unix epoch, by the log's clock. If
the payloads are net differences, it writes the states alone.

history.jsonl has a line for each transition with its receipt, named as in the API. Payloads
have no time for each transition, so a line has the first time and the seal time of its
batch. transitions.jsonl has the same transitions as raw Go values.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			fromMs, err := parseTime("--from", from)
			if err != nil {
				return err
			}
			toMs, err := parseTime("--to", to)
			if err != nil {
				return err
			}
			if out == "" && !f.dry {
				return usage("--out must name a new directory")
			}
			return f.span(cmd.Context(), a, fromMs, toMs, out)
		},
	}
	c.Flags().StringVar(&f.file, "config", "", "a voter's configuration, whose sections l1 and da are used")
	c.Flags().BoolVar(&f.dry, "dry-run", false, "print the plan and do nothing")
	c.Flags().StringVar(&from, "from", "", "first time")
	c.Flags().StringVar(&to, "to", "", "last time")
	c.Flags().StringVar(&out, "out", "", "directory to write into")
	return c
}

func (f *recoverFlags) span(ctx context.Context, a *app, fromMs, toMs int64, out string) (err error) {
	s, err := f.open(ctx, a, true)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.close()) }()
	plan, err := recovery.PlanSpan(ctx, s.config, fromMs, toMs, out)
	if err != nil {
		return recoveryError(err)
	}
	if f.dry {
		failed := plan.Check(ctx)
		dry := plan.DryRun()
		if failed != nil && len(dry.Missing) == 0 {
			return recoveryError(failed)
		}
		return errors.Join(a.printReport(dry, dry.Text), failed)
	}
	plan.Describe = describeExecuted
	r, err := plan.Run(ctx)
	if err != nil {
		return recoveryError(err)
	}
	return a.printReport(r, r.Text)
}

// describeExecuted gives a transition and its receipt the form of the other commands' JSON.
func describeExecuted(h *batch.Header, t *command.Transition, r *state.Receipt) (any, error) {
	m, err := wire.TransitionProto(t)
	if err != nil {
		return nil, err
	}
	return map[string]any{
		"batch": h.Number, "first_time_ms": h.FirstTimeMs, "seal_time_ms": h.SealTimeMs, "sequence": r.Sequence,
		"transition": document(m), "receipt": document(wire.ReceiptProto(r, h.Number, 0)),
	}, nil
}

func parseTime(flag, text string) (int64, error) {
	if ms, err := strconv.ParseInt(text, 10, 64); err == nil {
		return ms, nil
	}
	at, err := time.Parse(time.RFC3339Nano, text)
	if err != nil {
		return 0, usage("%s is %q; must be a time as 2026-01-02T15:04:05Z or milliseconds since the Unix epoch", flag, text)
	}
	return at.UnixMilli(), nil
}
