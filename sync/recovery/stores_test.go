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
	"github.com/holdfast-rollup/holdfast/sync/archive"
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
	by, store := archive.Authority{ChainID: w.chain.ChainID(), Contract: w.contract.Address()}, w.set.Archive()
	var mark archive.Mark
	for term, sequence := range []uint64{10, 99, 20, 30, 40} {
		mark = archive.Mark{Lineage: firstLineage, Term: uint64(term), Sequence: sequence}
		w.check(archive.WriteMark(t.Context(), store, w.signer(submitter), by, mark))
	}
	w.check(archive.RemoveOldMarks(t.Context(), store, by, w.signer(submitter).Address(), mark))
	var terms []string
	w.check(store.Entries(t.Context(), "marks/", func(e da.Entry) error {
		terms = append(terms, e.Name[len(e.Name)-1:])
		return nil
	}))
	if !slices.Equal(terms, []string{"1", "3", "4"}) {
		t.Errorf("the marks of terms %v are left", terms)
	}
}

// A mark that the store refuses to read may say anything.
func TestUnreadableMarkIsAnError(t *testing.T) {
	w := &world{t: t, archive: t.TempDir()}
	path := filepath.Join(w.archive, fmt.Sprintf("marks/%x/%016x", firstLineage, 1))
	w.check(errors.Join(os.MkdirAll(filepath.Dir(path), 0o750), os.Symlink(path, path)))
	_, err := archive.ReadMarks(t.Context(), w.store(w.archive), firstLineage, archive.Authority{}, [20]byte{})
	if !errors.Is(err, syscall.ELOOP) {
		t.Errorf("%v", err)
	}
}

func TestTrialPrunesOnlyItsOwnCheckpoints(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	twice := func(of *world) *archive.Manifest {
		older := of.checkpoint()
		of.halt(cursor.ScopeIntake)
		of.checkpoint()
		return older
	}
	twice(w)
	trial, _ := w.recoverBy("l1", copies{})
	first := twice(trial)
	retention := archive.Retention{Keep: 1, Lineage: first.Lineage}
	pruned, err := archive.NewCheckpoints(w.set.Archive()).Prune(t.Context(), retention, time.Now(), true)
	if !slices.Equal(pruned.Checkpoints, []string{first.Name()}) {
		t.Errorf("pruned %v, %v", pruned.Checkpoints, err)
	}
}
