package archive

// This file decides whether a store may take a backup.

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// checkDistinct refuses a store that is the archive under any name. Only a store that has the checkpoint already can be
// the archive; an object that is then written to it shows whether it is.
func checkDistinct(ctx context.Context, archive, store *da.Archive, m *Manifest) (err error) {
	if _, err = NewCheckpoints(store).Load(ctx, m.Name()); err != nil {
		return nil // the copy reports a store that fails
	}
	name := "backup-probe-" + rand.Text()
	if err = store.Put(ctx, name, []byte("probe\n")); err != nil {
		return err
	}
	defer func() { _ = store.Remove(ctx, name) }() // a bucket for backups may forbid it
	if _, err = archive.Head(ctx, name, 1); errors.Is(err, da.ErrAbsent) {
		return nil
	}
	return cmp.Or(err, ErrOwnArchive)
}

// checkSameHistory refuses a store whose backup is of another history than m, because a recovery finds only a store's
// last backup. A recovery changes the lineage, but keeps the contract. So does the test of a restore, and the cluster
// that a recovery has replaced may still run: only the lineage that has the contract replaces another one's backup.
// Without a contract, a recovery keeps the batches. A damaged backup serves no recovery, so any history may replace it.
func checkSameHistory(ctx context.Context, archive, store *da.Archive, m *Manifest, contract *layer1.Contract) error {
	last, err := OpenBackup(ctx, store)
	switch {
	case errors.Is(err, ErrNoBackup), errors.Is(err, ErrDamaged), errors.Is(err, ErrManifest):
		return nil
	case err != nil || last.Manifest.Lineage == m.Lineage:
		return err
	}
	theirs, err := inspect(ctx, store, last.Manifest)
	if errors.Is(err, ErrDamaged) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read the last backup, to see whether it is of this history: %w", err)
	}
	ours, err := inspect(ctx, archive, m)
	switch {
	case err != nil:
		return err
	case theirs.ChainID != ours.ChainID || theirs.Contract != ours.Contract:
		return fmt.Errorf("%w: they are of the contract %#x on chain %d", ErrOtherHistory, theirs.Contract, theirs.ChainID)
	case ours.Contract != [20]byte{}:
		return checkHolder(ctx, contract, m.Lineage, last.Manifest.Lineage)
	case last.Manifest.Batch == 0:
		return nil
	}
	if _, err = archive.Header(ctx, theirs.HeaderHash); errors.Is(err, da.ErrAbsent) {
		return fmt.Errorf("%w: this cluster's archive lacks their batch %d", ErrOtherHistory, last.Manifest.Batch)
	}
	return err
}

// checkHolder refuses a lineage that does not have the contract. Before the first commit, no lineage has it.
func checkHolder(ctx context.Context, contract *layer1.Contract, ours, theirs string) error {
	const unknown = "%w: they are of lineage %s, and L1 does not say whether this cluster has replaced that one"
	if contract == nil {
		return fmt.Errorf(unknown, ErrOtherHistory, theirs)
	}
	now, err := contract.Inspect(ctx, 0, layer1.Latest)
	switch holder := now.State.Lineage; {
	case err != nil:
		return fmt.Errorf(unknown+": %w", ErrOtherHistory, theirs, err)
	case holder != [16]byte{} && hex.EncodeToString(holder[:]) != ours:
		return fmt.Errorf("%w: they are of lineage %s, and the contract belongs to %x, not to this cluster's %s",
			ErrOtherHistory, theirs, holder, ours)
	}
	return nil
}

// inspect reads a checkpoint without building its state.
func inspect(ctx context.Context, archive *da.Archive, m *Manifest) (fsm.SnapshotSummary, error) {
	content, err := NewCheckpoints(archive).Open(ctx, m)
	if err != nil {
		return fsm.SnapshotSummary{}, err
	}
	summary, err := fsm.InspectSnapshot(content)
	return summary, errors.Join(err, content.Close())
}
