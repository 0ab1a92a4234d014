package backupcmd

import (
	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/backupstore"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/recoverplan"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

func newRestore(a *app.App) *cobra.Command {
	var f recoverplan.Flags
	c := &cobra.Command{
		Use: "restore BACKUP", Short: "Bring a cluster back from a backup, and catch up from the archive and L1",
		Args:        cli.ExactArgs("BACKUP"),
		Annotations: cli.Traits(cli.TakesCluster),
		Long: `Restore reads a backup that ` + "`holdfast backup`" + ` made: a file, a directory or a bucket. It
executes every later batch that L1 or the archive has, also those that had not reached
L1, and writes the state to a new data directory. It puts the backup's payloads back
into the archive if they are missing there. The report says which transitions are lost.
Stop the replicas first. Their sessions end.

` + recoverplan.Help + recoverplan.TakeOverHelp,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.NeedsDir(); err != nil {
				return err
			}
			ctx := cmd.Context()
			return backupstore.Read(ctx, args[0], func(b *archive.Backup) error {
				return f.Recover(ctx, a, recovery.Request{Backups: []*archive.Backup{b}, Restore: true})
			})
		},
	}
	f.Add(c.Flags(), true)
	c.Flags().StringVar(&f.Evidence, "evidence", "", "data directory of an old replica, to count what is lost")
	return c
}
