// Package recoverplan opens the sources of a recovery or a restore, shows its plan, and runs it with consent.
//
//	err := flags.Recover(ctx, a, recovery.Request{Goal: recovery.AnchoredState, Target: target})
//
// The guards are the planner's. This package only adds what the running replicas say.
package recoverplan

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/offline"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/shell"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/fsm/textfile"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// A recovery that may lose data needs the operator's consent, after the plan has named the possible loss. No recovery
// overwrites existing files.

// Help is the part of the help that the restricted recoveries share.
const Help = "`holdfast recover` uses every source, and so may lose less. " + `This command refuses while
the cluster runs. It also refuses to lose orders that another source has, unless you have
named the state to recover. --force overrides both, but it never hands the contract over
while the cluster runs.

First look at the plan: --dry-run prints the sources of the state, how much has to be
read, how long that takes, and which data cannot be recovered. It reads every payload
that the recovery needs. If one is missing, it names the recoveries that remain, and
exits with status 1. If a recovery is interrupted, run it again: it resumes where it
stopped. It makes one new data directory. Give each voter a copy of it, and start
them all. The cluster begins closed.`

// Flags are the flags of every recovery.
type Flags struct {
	File, dir, Evidence string
	Dry, Accept         bool
	unfinal, force      bool
	withoutArchive      bool // the command must work while the archive does not answer
	sign                onchain.SignerFlags
}

// Add adds the flags. A recovery that can take over the contract also gets those of a signer.
func (f *Flags) Add(flags *pflag.FlagSet, takesOver bool) {
	flags.StringVar(&f.File, "config", "", "a voter's configuration, whose sections l1, da and raft are used")
	flags.StringVar(&f.dir, "dir", "", "data directory to make; must not hold a replica's state")
	flags.BoolVar(&f.Dry, "dry-run", false, "print the plan and do nothing")
	flags.BoolVar(&f.Accept, "accept-data-loss", false,
		"recover although the data that the report calls lost may be lost for good")
	flags.BoolVar(&f.force, "force", false,
		"recover although another source has more, or without the guardian's key although replicas run")
	if takesOver {
		f.sign.Add(flags)
		flags.BoolVar(&f.unfinal, "no-wait-final", false, "do not wait until the contract's take-over is final on L1")
	}
}

// NeedsDir refuses a recovery without --dir, unless it is a dry run.
func (f *Flags) NeedsDir() error {
	if f.dir == "" && !f.Dry {
		return exitcode.Usagef("--dir must name the data directory to make")
	}
	return nil
}

// Sources are the sources of a recovery.
type Sources struct {
	Config   recovery.Config
	daReader *offline.DAReader // nil without an L1
	set      *da.Set
}

// Close closes the DA providers, and the L1 if it was opened.
func (s *Sources) Close() error {
	if s.daReader != nil {
		return s.daReader.Close()
	}
	return s.set.Close()
}

// Open opens the L1 and the DA providers of the configuration, or only the archive if l1 is false.
func (f *Flags) Open(ctx context.Context, a *app.App, l1 bool) (*Sources, error) {
	if f.File == "" {
		return nil, errNoConfig()
	}
	cfg, err := a.LoadConfig(f.File, nil)
	if err != nil {
		return nil, err
	}
	a.WillWrite(f.dir)
	s := &Sources{}
	switch {
	case !l1:
		s.set, err = offline.OpenArchive(ctx, cfg)
	case f.withoutArchive && cfg.Anchoring():
		s.daReader, err = offline.NewLazyDAReader(ctx, cfg)
	default:
		s.daReader, err = offline.OpenDAReader(ctx, a, f.File)
	}
	if err != nil {
		return nil, err
	}
	if l1 {
		s.set, s.Config.Contract, s.Config.Client = s.daReader.Set, s.daReader.Contract, s.daReader.Client
	}
	c := &s.Config
	c.Set, c.Machine, c.Directory, c.Evidence, c.Unfinal = s.set, offline.MachineConfig(), f.dir, f.Evidence, f.unfinal
	c.Genesis, c.Cluster, c.Own, c.Force = node.Genesis(cfg), node.SeedConfig(cfg), cfg.Node.DataDir, f.force
	c.Progress = recoveryProgress(a.Printer)
	c.Logger = slog.New(slog.NewTextHandler(textfile.Escape(a.Stderr), &slog.HandlerOptions{Level: slog.LevelWarn}))
	if f.sign.Key.Given() {
		if c.TakeOver, err = f.sign.Open(config.Key{}); err != nil {
			return nil, errors.Join(err, s.Close())
		}
	}
	return s, nil
}

// recoveryProgress returns a function that prints the progress of a recovery, at most once a second.
func recoveryProgress(out *output.Printer) func(recovery.Progress) {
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
		text := output.StageText(string(p.Stage))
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
		out.Progress("%s", text)
	}
}

var errDeclined = errors.New("nothing was recovered")

func errNoConfig() error {
	return exitcode.Usagef("--config must name a voter's configuration: its sections l1, da and raft name the L1, " +
		"the DA providers and the members")
}

func errNoConsent() error {
	return exitcode.Usagef("the data that the plan calls lost may be lost for good: " +
		"give --accept-data-loss to accept that, or bring back a replica that still has it")
}

// Recover plans a request, and shows the plan or carries it out with the operator's consent.
func (f *Flags) Recover(ctx context.Context, a *app.App, r recovery.Request) (err error) {
	if f.File == "" {
		return errNoConfig()
	}
	cfg, _, err := a.ReadConfig(f.File, nil) // Open prints the warnings
	if err != nil {
		return err
	}
	voters := askReplicas(ctx, a, cfg)
	if why := voters.needless(); why != "" && r.UsesEverySource() && !f.force { // this answer needs no L1
		return f.notNeeded(a, why)
	}
	if err = f.NeedsDir(); err != nil && !cfg.Anchoring() {
		return fmt.Errorf("this cluster has no L1, so %w", err)
	}
	f.withoutArchive = r.Goal == recovery.AnchoredState
	s, err := f.Open(ctx, a, f.withoutArchive || r.Goal != recovery.ArchivedState && cfg.Anchoring())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	if s.Config.Running = voters.running(); f.dir == "" && r.UsesEverySource() && cfg.Anchoring() {
		if err = f.prepareOffer(a, cfg, &s.Config); err != nil {
			return err
		}
	}
	plan, err := recovery.NewPlan(ctx, s.Config, r)
	if err != nil {
		return exitcode.WrapRecovery(err)
	}
	defer plan.Close()
	plan.Report.Found = append(voters.findings(), plan.Report.Found...)
	return f.carryOut(ctx, a, plan, r.UsesEverySource())
}

// carryOut runs a plan if nothing refuses it and the operator consents. asks allows a prompt for that.
func (f *Flags) carryOut(ctx context.Context, a *app.App, plan *recovery.Plan, asks bool) error {
	refused := plan.Refusal()
	if refused != nil && refused.Needless {
		return f.notNeeded(a, refused.Why)
	}
	if f.Dry || !f.Accept || refused != nil {
		if err := f.show(ctx, a.Printer, plan); err != nil || f.Dry {
			return err
		}
	}
	switch {
	case refused != nil:
		return exitcode.WrapRecovery(refused)
	case f.Accept: // before the take-over, so that the operator can still interrupt
		for _, x := range plan.Report.Refused {
			a.Progress("not used: %s: %s", x.What, x.Why)
		}
		for _, w := range plan.Report.Warnings {
			a.Progress("%s", w)
		}
	case !asks || !a.Interactive(os.Stdin):
		return errNoConsent()
	case !a.Confirm(ctx, os.Stdin, "The old cluster can never continue after this. Recover?"):
		return errDeclined
	}
	return f.run(ctx, a.Printer, plan)
}

// show checks a plan and prints it: as the result of a dry run or a failed check, and otherwise on standard error.
func (f *Flags) show(ctx context.Context, out *output.Printer, plan *recovery.Plan) error {
	failed := plan.Check(ctx)
	dry := plan.DryRun()
	switch {
	case failed != nil && len(dry.Missing) == 0:
		return exitcode.WrapRecovery(failed)
	case f.Dry || failed != nil:
		return errors.Join(out.PrintReport(dry, dry.Text), failed)
	}
	return dry.Text(out.Stderr)
}

// run carries out a plan, and prints its report.
func (f *Flags) run(ctx context.Context, out *output.Printer, plan *recovery.Plan) error {
	r, err := plan.Run(ctx)
	if err != nil {
		return exitcode.WrapRecovery(err)
	}
	if r.TakeOver == "" && !f.sign.Key.Given() && r.L1Block > 0 {
		last, hash := r.Batch, r.HeaderHash
		if r.Batch >= r.L1Last {
			last, hash = r.L1Last, r.L1HeaderHash
		}
		line := fmt.Sprintf("`holdfast contract take-over --lineage %s --last %d --header-hash %s --config %s`",
			r.Lineage, last, hash, shell.Word(f.File))
		out.Progress("the new cluster accepts nothing until the guardian has handed the contract over: %s", line)
		if f.dir == "" {
			r.Next = slices.Insert(r.Next, 0, "first have the guardian run "+line)
		}
	}
	return out.PrintReport(r, r.Text)
}

// TakeOverHelp ends the help of a recovery that can take over the contract.
const TakeOverHelp = `

The new cluster continues under a new lineage. With the guardian's key (--key-file and
the like) the command hands the contract over to it, and waits until that is final.
From then on the old cluster accepts and anchors nothing. Without the key the new
cluster waits for the take-over, and the report names the command for it.`
