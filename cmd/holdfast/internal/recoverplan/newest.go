package recoverplan

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/pflag"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/backupstore"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/sync/archive"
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
	flags.Lookup("force").Usage = "recover although no recovery seems needed, " +
		"or without the guardian's key although replicas run"
	flags.StringArrayVar(&n.survivors, "survivor", nil, "a stopped replica's data directory to read too (repeatable)")
	flags.StringArrayVar(&n.backups, "backup", nil, "a backup to read too: a file, a directory or a bucket (repeatable)")
}

// Run shows the plan, and carries it out with the operator's consent.
func (n *Newest) Run(ctx context.Context, a *app.App) error {
	for _, dir := range n.survivors {
		if _, err := os.Stat(dir); err != nil || storage.Vacant(dir) == nil {
			return exitcode.Usagef("--survivor: %s is no replica's data directory", dir)
		}
	}
	err := withBackups(ctx, n.backups, nil, func(backups []*archive.Backup) error {
		return n.Recover(ctx, a, recovery.Request{Directories: n.survivors, Backups: backups})
	})
	if _, down := errors.AsType[*layer1.TransportError](err); down {
		return fmt.Errorf("%w\nA recovery needs L1. Until that answers, `holdfast recover da` gives a state to read", err)
	}
	return err
}

func withBackups(ctx context.Context, places []string, open []*archive.Backup, fn func([]*archive.Backup) error) error {
	if len(places) == 0 {
		return fn(open)
	}
	return backupstore.Read(ctx, places[0], func(b *archive.Backup) error {
		return withBackups(ctx, places[1:], append(open, b), fn)
	})
}

// prepareOffer completes the configuration of a recovery that offers its state through the archive.
func (f *Flags) prepareOffer(a *app.App, cfg *config.Config, c *recovery.Config) (err error) {
	if c.Work = workDirectory(a, cfg); f.Dry || c.TakeOver != nil {
		return nil
	}
	if c.Submitter, err = node.Signer(cfg.L1.SubmitterKey); err != nil {
		return exitcode.Usagef("give the guardian's key, --dir or --dry-run: l1.submitter_key cannot sign: %v", err)
	}
	return nil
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
func (f *Flags) notNeeded(a *app.App, why string) error {
	if f.Accept && !f.Dry {
		return exitcode.WrapRecovery(&recovery.RefusedError{Why: why, Needless: true})
	}
	return a.PrintReport(map[string]string{"not_needed": why}, func(w io.Writer) error {
		_, err := fmt.Fprintln(w, "no recovery needed:", why)
		return err
	})
}
