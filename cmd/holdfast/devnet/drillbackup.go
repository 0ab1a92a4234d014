package devnet

// A backup is taken under load, trading goes on, and then every replica is lost. The drill restores the cluster with
// the operator's own commands.

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
)

func (d *drill) backupFile() string {
	return filepath.Join(filepath.Dir(filepath.Dir(d.replicas.members[0].path)), "backup"+strconv.Itoa(d.round)+".tar")
}

// backUp takes and verifies a backup, and waits until L1 is ahead of it.
func backUp(ctx context.Context, d *drill, leader *member) (err error) {
	if d.backedUp, err = filepath.Glob(filepath.Join(leader.config.ArchiveDirectory(), "*", "*.batch")); err != nil {
		return fmt.Errorf("list the archive: %w", err)
	}
	out, err := d.command(ctx, "backup", "--config", leader.path, "--out", d.backupFile(),
		"--endpoints", leader.config.RPC.Bind, "-o", "json")
	if err != nil {
		return err
	}
	var made struct{ Batch, Sequence, Payloads uint64 }
	if err = json.Unmarshal(out, &made); err != nil {
		return fmt.Errorf("read the backup's report: %w", err)
	}
	if _, err = d.command(ctx, "backup", "verify", d.backupFile()); err != nil {
		return err
	}
	d.event("backup of batch %d and sequence %d, with %d payloads, made and verified",
		made.Batch, made.Sequence, made.Payloads)
	return until(ctx, d.o.Settle, func(ctx context.Context) error {
		heads, failed := d.heads(ctx)
		if failed == nil && heads.GetCommitted() <= made.Batch {
			failed = fmt.Errorf("L1 has no batch after %d yet", made.Batch)
		}
		return failed
	})
}

// loseAllButBackup loses the cluster. The archive loses its checkpoints and the payloads from before the backup, so
// that only the backup and the archive together are enough.
func loseAllButBackup(ctx context.Context, d *drill, leader *member) (heal func() error, what string, err error) {
	if heal, err = d.loseReplicas(ctx, "backup", "restore", d.backupFile()); err != nil {
		return nil, "", err
	}
	archive := leader.config.ArchiveDirectory()
	for _, path := range append(d.backedUp, filepath.Join(archive, "checkpoints"), filepath.Join(archive, "chunks")) {
		if err = os.RemoveAll(path); err != nil {
			return heal, "", fmt.Errorf("damage the archive: %w", err)
		}
	}
	return heal, fmt.Sprintf("all replicas killed; all disks, checkpoints and %d payloads lost", len(d.backedUp)), nil
}
