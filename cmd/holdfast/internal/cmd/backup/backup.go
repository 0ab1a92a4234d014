// Package backupcmd is `holdfast backup`, which writes, verifies and restores backups and checkpoints.
package backupcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/backupstore"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/offline"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// checkpointTimeout is how long a backup waits at least for the leader's checkpoint.
const checkpointTimeout = time.Hour

// New returns `holdfast backup`.
func New(a *app.App) *cobra.Command {
	var file, to string
	var repair bool
	c := &cobra.Command{
		Use: "backup", Short: "Back a running cluster up, restore it, or manage checkpoints", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.TakesL1),
		Long: `Backup has the leader make a checkpoint, which holds every transition that was acknowledged
before the command began. It copies that and the archive's payloads to --out, reads them
back, and builds the state from the copy. The cluster keeps trading meanwhile.

--out is a new tar file, a directory that exists, or a bucket's URL as in da.archive. A
directory or a bucket gets only what it lacks, so use the same one each time. Its last
backup stays valid until the next is complete. The payloads that it holds already are
read only with --repair, which copies the damaged ones again.

If the archive has a damaged payload, the backup is made without it, and the command
exits with status 5. So it does if the batch of an unclaimed withdrawal is missing.
If L1 cannot say whether such a withdrawal is claimed, the status is 1.
deploy/manual/operate/backups.md has more.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if file == "" || to == "" {
				return exitcode.Usagef(
					"--config must name a replica's configuration, and --out a file, a directory or a bucket")
			}
			return backupstore.WithStatus(runBackup(cmd.Context(), a, file, to, repair))
		},
	}
	c.Flags().StringVar(&file, "config", "", "a replica's configuration, whose archive is read")
	c.Flags().StringVar(&to, "out", "", "new file, directory, or URL of a bucket")
	c.Flags().BoolVar(&repair, "repair", false, "also verify the payloads that --out holds, and replace damaged ones")
	c.AddCommand(newBackupVerify(a), newRestore(a), newCheckpoint(a))
	return c
}

func runBackup(ctx context.Context, a *app.App, file, to string, repair bool) (err error) {
	cfg, err := a.LoadConfig(file, nil)
	if err != nil {
		return err
	}
	set, err := offline.OpenArchive(ctx, cfg)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, set.Close()) }()
	var contract *layer1.Contract // a backup is also made while L1 is down
	if cfg.Anchoring() {
		l1, c, failed := onchain.Open(ctx, cfg)
		if contract = c; failed == nil {
			defer l1.Close()
		} else {
			a.Progress("it is unknown which withdrawals are paid: %v", failed)
		}
	}
	if _, failed := os.Stat(to); failed != nil { // a new tar file
		a.WillWrite(to)
	}
	var made *archive.Backup
	var copied archive.Copied
	var claims archive.BackupClaims
	err = backupstore.Write(ctx, to, func(store *da.Archive) error {
		m, failed := leaderCheckpoint(ctx, a, set.Archive())
		if failed != nil {
			return failed
		}
		a.Progress("checkpoint %s is made; copying it and the payloads", m.Name())
		made, copied, failed = archive.MakeBackup(ctx, set.Archive(), store, m, offline.MachineConfig(), contract, repair)
		if failed == nil {
			claims, failed = checkClaims(ctx, a, contract, made)
		}
		return failed
	})
	if err != nil {
		return err
	}
	for _, d := range copied.Damaged {
		a.Progress("not copied: %s: %s", d.What, d.Why)
	}
	if len(copied.Damaged) == 0 && claims.Unprovable == 0 {
		if err = made.Announce(ctx, set.Archive()); err != nil {
			a.Progress("the cluster does not learn of this backup, so HoldfastBackupOld will fire: %v", err)
		}
	}
	if err = printBackup(a, made, &copied, claims); err != nil || len(copied.Damaged) == 0 {
		return cmp.Or(err, claimsError(claims))
	}
	return exitcode.Inconsistentf("the backup lacks %d payloads of which the archive has no intact copy: "+
		"see deploy/manual/runbooks/HoldfastDataMissing.md", len(copied.Damaged))
}

// checkClaims looks for the batches of a new backup's withdrawals. Without L1, it looks for those of the paid ones
// too.
func checkClaims(
	ctx context.Context, a *app.App, contract *layer1.Contract, b *archive.Backup,
) (archive.BackupClaims, error) {
	if contract != nil {
		claims, err := b.CheckClaims(ctx, offline.MachineConfig(), contract)
		if err == nil {
			return claims, nil
		}
		a.Progress("it is unknown which withdrawals are paid: %v", err)
	}
	return b.CheckClaims(ctx, offline.MachineConfig(), nil)
}

func claimsError(claims archive.BackupClaims) error {
	if claims.Unprovable == 0 {
		return nil
	}
	if !claims.Unpaid {
		return fmt.Errorf("the backup lacks the batches of %d withdrawals, and L1 did not say whether those are paid: "+
			"make another backup when L1 answers", claims.Unprovable)
	}
	return exitcode.Inconsistentf("the backup lacks the batches of %d unclaimed withdrawals: "+
		"see deploy/manual/runbooks/HoldfastDataMissing.md", claims.Unprovable)
}

// leaderCheckpoint has the leader make a checkpoint. A follower's could lack transitions that were acknowledged.
func leaderCheckpoint(ctx context.Context, a *app.App, store *da.Archive) (*archive.Manifest, error) {
	address, err := remote.Obtain(ctx, a.Cluster, func(ctx context.Context, c *client.Client) (string, error) {
		_, at, failed := c.FindLeader(ctx)
		return at, failed
	})
	if err != nil {
		return nil, err
	}
	leader := a.Allowing(checkpointTimeout)
	leader.Endpoints = []string{address}
	var name string
	err = leader.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
		return c.CreateCheckpoint(ctx, func(next *pb.CreateCheckpointResponse) error {
			name = next.GetCheckpoint().GetName()
			return nil
		})
	})
	if err != nil {
		return nil, err
	}
	m, err := archive.NewCheckpoints(store).Load(ctx, name)
	if errors.Is(err, archive.ErrNoCheckpoint) {
		return nil, exitcode.Usagef("the leader at %s made checkpoint %s, which is not in the archive of --config: "+
			"name the configuration of the cluster of --endpoints, on a host that reaches its archive", address, name)
	}
	return m, err
}

func newBackupVerify(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "verify BACKUP", Short: "Read a backup whole, and build its state", Args: cli.ExactArgs("BACKUP"),
		Annotations: cli.Traits(cli.OnlyReads),
		Long: `Verify reads a backup from a file, a directory or a bucket. It builds the state, recomputes
every root, and compares each payload with its header. It needs no cluster, no
configuration and no L1, and exits with status 5 if the backup is damaged, or lacks the
batch of a withdrawal that was unclaimed when it was made. If that was unknown then, the
status is 1.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			return backupstore.Read(cmd.Context(), args[0], func(b *archive.Backup) error {
				if err := b.Verify(cmd.Context(), offline.MachineConfig()); err != nil {
					return err
				}
				claims, err := b.CheckClaims(cmd.Context(), offline.MachineConfig(), nil)
				if err != nil {
					return err
				}
				return cmp.Or(printBackup(a, b, nil, claims), claimsError(claims))
			})
		},
	}
}

// printBackup describes a backup. copied is nil unless it was just made.
func printBackup(a *app.App, b *archive.Backup, copied *archive.Copied, claims archive.BackupClaims) error {
	m := b.Manifest
	doc := map[string]any{
		"checkpoint": m.Name(), "lineage": m.Lineage, "made_ms": m.MadeMs, "sequence": m.Sequence, "batch": m.Batch,
		"root": m.Root, "state_bytes": m.Bytes, "payloads": b.Payloads, "unprovable_withdrawals": claims.Unprovable,
	}
	payloads, verified := fmt.Sprint(b.Payloads), "verified"
	if copied != nil {
		doc["copied_payloads"], doc["damaged_payloads"] = copied.Payloads, len(copied.Damaged)
		payloads += fmt.Sprintf(", of which %d are new", copied.Payloads)
		if doc["unread_payloads"] = copied.Unread; copied.Unread > 0 {
			verified = fmt.Sprintf("read back except for %d earlier payloads, which --repair reads", copied.Unread)
		}
	}
	if claims.Unprovable > 0 {
		verified = fmt.Sprintf("incomplete: it lacks the batches of %d withdrawals", claims.Unprovable)
	}
	return a.Print(doc, func(w io.Writer) {
		output.Row(w, "backup", "of "+time.UnixMilli(m.MadeMs).UTC().Format(time.RFC3339)+", "+verified)
		output.Row(w, "lineage", m.Lineage)
		output.Row(w, "sequence", m.Sequence)
		output.Row(w, "batch", fmt.Sprintf("%d, root %x", m.Batch, m.Root[:]))
		output.Row(w, "state", fmt.Sprintf("%d bytes", m.Bytes))
		output.Row(w, "payloads", payloads)
	})
}
