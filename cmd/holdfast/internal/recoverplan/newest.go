package recoverplan

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/pflag"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/backupstore"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
	"github.com/holdfast-rollup/holdfast/sync/usercache"
)

// Newest is `holdfast recover`, which uses every source.
type Newest struct {
	Flags
	survivors, backups []string
}

// Add adds the flags.
func (n *Newest) Add(flags *pflag.FlagSet) {
	n.Flags.Add(flags, true)
	flags.Lookup("dir").Usage = "write a data directory to copy to each voter, instead of using the archive"
	flags.Lookup("force").Usage = "recover although replicas still run, or no recovery seems needed"
	flags.StringArrayVar(&n.survivors, "survivor", nil, "a stopped replica's data directory to read too (repeatable)")
	flags.StringArrayVar(&n.backups, "backup", nil, "a backup to read too: a file, a directory or a bucket (repeatable)")
}

// Run shows the plan, and carries it out with the operator's consent.
func (n *Newest) Run(ctx context.Context, a *app.App) error {
	cfg, _, err := a.ReadConfig(n.File, nil) // Open prints the warnings
	if err != nil {
		return err
	}
	voters := askReplicas(ctx, a, cfg)
	if why := voters.needless(); why != "" && !n.force {
		return n.notNeeded(a, why)
	}
	if !cfg.Anchoring() {
		if err = n.NeedsDir(); err != nil {
			return fmt.Errorf("this cluster has no L1, so %w", err)
		}
	}
	dirs, err := n.directories(a, cfg, voters)
	if err != nil {
		return err
	}
	err = withBackups(ctx, n.backups, nil, func(backups []*recovery.Backup) error {
		return n.WithSources(ctx, a, func(s *Sources) error {
			return n.plan(ctx, a, s, recovery.Sources{Directories: dirs, Backups: backups}, voters)
		})
	})
	if _, down := errors.AsType[*layer1.TransportError](err); down {
		return fmt.Errorf("%w\nA recovery needs L1. Until that answers, `holdfast recover da` gives a state to read", err)
	}
	return exitcode.WrapRecovery(err)
}

func withBackups(ctx context.Context, places []string, open []*recovery.Backup, fn func([]*recovery.Backup) error) error {
	if len(places) == 0 {
		return fn(open)
	}
	return backupstore.Read(ctx, places[0], func(b *recovery.Backup) error {
		return withBackups(ctx, places[1:], append(open, b), fn)
	})
}

// directories returns the named data directories, and the configuration's own if it has a history that can be trusted.
func (n *Newest) directories(a *app.App, cfg *config.Config, voters replicas) ([]string, error) {
	for _, dir := range n.survivors {
		if _, err := os.Stat(dir); err != nil || storage.Vacant(dir) == nil {
			return nil, exitcode.Usagef("--survivor: %s is no replica's data directory", dir)
		}
		if quarantined(dir) {
			return nil, exitcode.Usagef("--survivor: %s: %s", dir, otherRoot)
		}
	}
	return withOwnDirectory(a, cfg, voters, n.survivors), nil
}

// withOwnDirectory adds the configuration's data directory to the named ones, if it has a history that can be trusted.
func withOwnDirectory(a *app.App, cfg *config.Config, voters replicas, dirs []string) []string {
	own, _ := os.Stat(cfg.Node.DataDir)
	named := slices.ContainsFunc(dirs, func(dir string) bool {
		info, err := os.Stat(dir)
		return err == nil && os.SameFile(own, info)
	})
	x, _ := storage.Examine(storage.Config{NodeID: cfg.Node.ID, Cluster: cfg.Node.Cluster, DataDir: cfg.Node.DataDir})
	switch {
	case named, x.Empty, x.Running && slices.Contains(voters.running(), cfg.Node.ID):
	case quarantined(cfg.Node.DataDir):
		a.PrintWarnings([]string{cfg.Node.DataDir + " is not read: " + otherRoot})
	default:
		return append(slices.Clip(dirs), cfg.Node.DataDir)
	}
	return dirs
}

// addReplaced adds the history that the last recovery has replaced. Until the recovered cluster has committed a batch,
// that history may still have more.
func (s *Sources) addReplaced(ctx context.Context, from *recovery.Sources) error {
	seen, err := s.Config.Contract.Inspect(ctx, 0, layer1.Latest)
	if err != nil {
		return err
	}
	before := filepath.Join(s.node.Node.DataDir, recovery.SetAsideFor(seen.State.Lineage))
	if seen.State.Epoch == 0 && storage.Vacant(before) != nil && !quarantined(before) {
		from.Directories = slices.Insert(from.Directories, 0, before)
	}
	return nil
}

const otherRoot = "its replica computed another root than the majority"

func quarantined(dir string) bool {
	_, err := storage.Examine(storage.Config{DataDir: dir})
	return errors.As(err, new(*storage.QuarantinedError))
}

// prepare completes the sources of a cluster with an L1, and makes sure that it does not trade out of sight.
func (n *Newest) prepare(ctx context.Context, a *app.App, s *Sources, from *recovery.Sources) error {
	err := s.addReplaced(ctx, from)
	if err != nil {
		return err
	}
	if n.dir == "" {
		s.Config.Work = workDirectory(a, s.node)
	}
	if n.dir == "" && !n.Dry && s.Config.TakeOver == nil {
		s.Config.Submitter, err = node.Signer(s.node.L1.SubmitterKey)
		if err != nil {
			return exitcode.Usagef("give the guardian's key, --dir or --dry-run: l1.submitter_key cannot sign: %v", err)
		}
	}
	if n.Dry || n.force {
		return nil
	}
	return refuseUnseenLeader(ctx, a, s.Config)
}

func (n *Newest) plan(ctx context.Context, a *app.App, s *Sources, from recovery.Sources, voters replicas) error {
	if s.Config.Contract != nil {
		if err := n.prepare(ctx, a, s, &from); err != nil {
			return err
		}
	}
	plan, err := recovery.PlanNewest(ctx, s.Config, from)
	if err != nil {
		return err
	}
	defer plan.Close()
	if !n.force {
		if why, failed := plan.Needless(ctx); failed != nil {
			return failed
		} else if why != "" {
			return n.notNeeded(a, why)
		}
	}
	r := &plan.Report
	r.Found = append(voters.findings(), r.Found...)
	r.Warnings = append(r.Warnings, voters.warnings(plan.DryRun().Sequence)...)
	refused := len(voters.running()) > 0 && !n.force
	if n.Dry || !n.Accept || refused {
		if err = n.show(ctx, a.Printer, plan, nil); err != nil || n.Dry {
			return err
		}
	}
	switch {
	case refused:
		return refusal("%s", voters.mustStop())
	case n.Accept: // before the take-over, so that the operator can still interrupt
		for _, x := range r.Refused {
			a.Progress("not used: %s: %s", x.What, x.Why)
		}
	case !a.Interactive(os.Stdin):
		return errNoConsent()
	case !a.Confirm(ctx, os.Stdin, "The old cluster can never continue after this. Recover?"):
		return errDeclined
	}
	return n.run(ctx, a.Printer, plan)
}

// workDirectory is where a run keeps its progress. On a voter's host that is the data directory, which has room for a
// state, and may be the only one that can be written to.
func workDirectory(a *app.App, cfg *config.Config) string {
	parent := usercache.Dir(a.Getenv)
	if _, err := os.Stat(cfg.Node.DataDir); err == nil || parent == "" {
		parent = cfg.Node.DataDir
	}
	return filepath.Join(parent, fmt.Sprintf("recovery-%d-%x", cfg.L1.ChainID, cfg.ContractAddress()))
}

// notNeeded says that no recovery is needed. That is an error for a script that has asked for one.
func (n *Newest) notNeeded(a *app.App, why string) error {
	if n.Accept && !n.Dry {
		return exitcode.Usagef("no recovery needed: %s. Nothing was changed; --force recovers all the same", why)
	}
	return a.PrintReport(map[string]string{"not_needed": why}, func(w io.Writer) error {
		_, err := fmt.Fprintln(w, "no recovery needed:", why)
		return err
	})
}
