package recovery_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// An object that cannot be read stops a recovery only if the recovery needs it. The error then has the store's cause.
func TestUnreadableObjectMattersOnlyIfNeeded(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batch(0)
	w.batch(3)
	w.batch(3)
	first, err := w.m.Sealed(1)
	w.check(err)
	path := batchFile(w.archive, first.Hash)
	w.check(errors.Join(os.Remove(path), os.Symlink(path, path)))
	c, root := w.config(filepath.Join(t.TempDir(), "data")), w.m.Position().Root
	for _, needed := range [][32]byte{root, first.Header.PostRoot} {
		_, err = recovery.PlanDA(t.Context(), c, needed)
		if !errors.Is(err, syscall.ELOOP) || errors.Is(err, da.ErrAbsent) || errors.Is(err, recovery.ErrNoRoot) {
			t.Errorf("without a checkpoint: %v", err)
		}
	}
	w.checkpoint()
	plan, err := recovery.PlanDA(t.Context(), c, root)
	w.check(err)
	_, err = plan.Run(t.Context())
	w.check(err)
	if got := w.recovered(c.Directory).Position().Root; got != root {
		t.Errorf("recovered root %x", got)
	}
}

// Marks of earlier terms go, except for the last one, and those that show a loss.
func TestOldMarksAreRemoved(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	by, archive := recovery.Authority{ChainID: w.chain.ChainID(), Contract: w.contract.Address()}, w.set.Archive()
	var mark recovery.Mark
	for term, sequence := range []uint64{10, 99, 20, 30, 40} {
		mark = recovery.Mark{Lineage: firstLineage, Term: uint64(term), Sequence: sequence}
		w.check(recovery.WriteMark(t.Context(), archive, w.signer(submitter), by, mark))
	}
	w.check(recovery.RemoveOldMarks(t.Context(), archive, by, w.signer(submitter).Address(), mark))
	var terms []string
	w.check(archive.Entries(t.Context(), "marks/", func(e da.Entry) error {
		terms = append(terms, e.Name[len(e.Name)-1:])
		return nil
	}))
	if !slices.Equal(terms, []string{"1", "3", "4"}) {
		t.Errorf("the marks of terms %v are left", terms)
	}
}

// A checkpoint reads only a sample of the chunks that it shares with the last one. Damage that leaves a chunk's size
// and time as they were shows which: only chunks of the sample are written again.
func TestSharedChunksAreOnlySampled(t *testing.T) {
	dir := t.TempDir()
	archive, err := da.OpenArchive(t.Context(), "file://"+dir, da.ArchiveOptions{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = archive.Close() })
	c := recovery.NewCheckpoints(archive)
	snapshot := imported(t, 120_000, func(i int) uint64 { return uint64(i) + 1 })
	m, _ := create(t, c, snapshot, 1)
	sample := 0
	for _, chunk := range m.Chunks {
		path := filepath.Join(dir, fmt.Sprintf("chunks/%x/%x", chunk.SHA256[:1], chunk.SHA256[:]))
		err = errors.Join(err, os.WriteFile(path, make([]byte, chunk.Bytes), 0o600),
			os.Chtimes(path, time.Time{}, time.Unix(1, 0)))
		if chunk.SHA256[0]%8 == m.SHA256[0]%8 {
			sample++
		}
	}
	if _, moved := create(t, c, snapshot, 2); err != nil || moved.Fresh != sample || sample == moved.Chunks {
		t.Errorf("%d of %d chunks were read, the sample has %d: %v", moved.Fresh, moved.Chunks, sample, err)
	}
}

// A mark that the store refuses to read may say anything.
func TestUnreadableMarkIsAnError(t *testing.T) {
	w := &world{t: t, archive: t.TempDir()}
	path := filepath.Join(w.archive, fmt.Sprintf("marks/%x/%016x", firstLineage, 1))
	w.check(errors.Join(os.MkdirAll(filepath.Dir(path), 0o750), os.Symlink(path, path)))
	_, err := recovery.ReadMarks(t.Context(), w.store(w.archive), firstLineage, recovery.Authority{}, [20]byte{})
	if !errors.Is(err, syscall.ELOOP) {
		t.Errorf("%v", err)
	}
}

func TestTrialPrunesOnlyItsOwnCheckpoints(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	twice := func(of *world) *recovery.Manifest {
		older := of.checkpoint()
		of.halt(cursor.ScopeIntake)
		of.checkpoint()
		return older
	}
	twice(w)
	trial, _ := w.recoverBy("l1", copies{})
	first := twice(trial)
	retention := recovery.Retention{Keep: 1, Lineage: first.Lineage}
	pruned, err := recovery.NewCheckpoints(w.set.Archive()).Prune(t.Context(), retention, time.Now(), true)
	if !slices.Equal(pruned.Checkpoints, []string{first.Name()}) {
		t.Errorf("pruned %v, %v", pruned.Checkpoints, err)
	}
}
