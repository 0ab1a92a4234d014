package archive

// A backup leaves two notes: in itself, which withdrawals it cannot prove, and in the cluster's archive, its time.

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

const (
	claimsName    = "claims.json"
	backupsPrefix = "backups/"
)

// BackupClaims says whether every withdrawal could be claimed after a restore from a backup alone.
type BackupClaims struct {
	Checkpoint string `json:"checkpoint"`
	Unprovable int    `json:"unprovable"` // withdrawals whose batches the backup lacks
	Unpaid     bool   `json:"unpaid"`     // L1 had paid none of those; otherwise it was not asked
}

// CheckClaims looks for the batches of the backup's withdrawals. With a contract it leaves out those that are paid, and
// writes the result into the backup. Without one it returns that result, if the backup has it.
func (b *Backup) CheckClaims(ctx context.Context, config fsm.Config, contract *layer1.Contract) (BackupClaims, error) {
	var noted BackupClaims
	out := BackupClaims{Checkpoint: b.Manifest.Name(), Unpaid: contract != nil}
	if contract == nil && readNote(ctx, b.Store, claimsName, &noted) == nil && noted.Checkpoint == out.Checkpoint {
		return noted, nil
	}
	machine, err := NewCheckpoints(b.Store).Machine(ctx, b.Manifest, config)
	if err != nil {
		return out, err
	}
	defer machine.Close()
	if machine.Status().Genesis.Contract == (command.Address{}) {
		return out, nil // there is nothing to claim from
	}
	indices, err := NewClaims(contract, b.Store).Unprovable(ctx, machine)
	if err != nil {
		return out, fmt.Errorf("archive: look for the batches of withdrawals: %w", err)
	}
	if out.Unprovable = len(indices); contract == nil {
		return out, nil
	}
	return out, writeNote(ctx, b.Store, claimsName, out)
}

type backupNote struct {
	MadeMs int64 `json:"made_ms"`
}

// Announce notes in the cluster's archive that the backup is complete.
func (b *Backup) Announce(ctx context.Context, archive *da.Archive) error {
	return writeNote(ctx, archive, backupsPrefix+b.Manifest.Lineage, backupNote{b.Manifest.MadeMs})
}

// LastBackup returns the time of the last backup of a lineage that was announced; 0 if there is none.
func LastBackup(ctx context.Context, archive *da.Archive, lineage [16]byte) (ms int64, _ error) {
	var note backupNote
	if err := readNote(ctx, archive, backupsPrefix+hex.EncodeToString(lineage[:]), &note); !errors.Is(err, da.ErrAbsent) {
		return note.MadeMs, err
	}
	return 0, nil
}

func readNote(ctx context.Context, store *da.Archive, name string, note any) error {
	raw, err := store.Get(ctx, name, maxManifest)
	if err == nil {
		err = json.Unmarshal(raw, note)
	}
	return err
}

func writeNote(ctx context.Context, store *da.Archive, name string, note any) error {
	raw, err := json.Marshal(note)
	if err == nil {
		err = store.Put(ctx, name, append(raw, '\n'))
	}
	return err
}
