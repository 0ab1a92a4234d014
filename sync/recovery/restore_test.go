package recovery_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// store opens an archive in a directory.
func (w *world) store(dir string) *da.Archive {
	w.t.Helper()
	store, err := da.OpenArchive(w.t.Context(), "file://"+dir, da.ArchiveOptions{})
	w.check(err)
	w.t.Cleanup(func() { w.check(store.Close()) })
	return store
}

func (w *world) backUp(dir string, repair bool) (*archive.Backup, archive.Copied) {
	w.t.Helper()
	m := w.checkpoint()
	_, copied, err := archive.MakeBackup(w.t.Context(), w.set.Archive(), w.store(dir), m, fsm.Config{}, w.contract, repair)
	w.check(err)
	b, err := archive.OpenBackup(w.t.Context(), w.store(dir))
	w.check(err)
	return b, copied
}

// mark writes a high-water mark of the present state, some seconds after its last entry.
func (w *world) mark() {
	w.t.Helper()
	s := w.m.Status()
	w.ms += 10_000
	by := archive.Authority{ChainID: w.chain.ChainID(), Contract: w.contract.Address()}
	w.check(archive.WriteMark(w.t.Context(), w.set.Archive(), w.signer(submitter), by, archive.Mark{
		Lineage: s.Lineage, Term: 1, Index: s.Index, Sequence: s.Heads.Applied, Batch: s.Batch, TimeMs: w.ms,
	}))
}

func (w *world) loseArchive() {
	w.t.Helper()
	w.check(errors.Join(os.RemoveAll(w.archive), os.Mkdir(w.archive, 0o750)))
}

// A restore ends at the newest state that the backup, the archive or L1 has, and counts what came after it.
func TestRestoreEndsAtTheNewestState(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		// after continues a history of two batches, the first on L1, and of an open batch; all are in the backup. It calls
		// here at the state that must come back.
		after func(w *world, here func())
		noL1  bool
		basis string
		lost  bool
		fork  bool // is reported
	}{
		"the open batch, without an archive": {basis: "none", after: func(w *world, here func()) {
			here()
			w.trade(5)
			w.loseArchive()
		}},
		"nothing happened": {basis: "mark", after: func(w *world, here func()) { here(); w.mark() }},
		"batches on L1 and beyond it": {basis: "mark", lost: true, after: func(w *world, here func()) {
			w.batch(9)
			w.batch(9)
			w.anchor(3)
			w.batch(9)
			here()
			w.trade(9)
			w.mark()
		}},
		"without an L1": {noL1: true, basis: "none", after: func(w *world, here func()) { w.batch(9); w.batch(9); here() }},
		"a rollback and its replacement": {basis: "none", fork: true, after: func(w *world, here func()) {
			w.batch(9)
			w.batch(30)
			w.batch(30)
			w.rollBack(3)
			w.anchored = 1
			w.batch(9)
			here()
		}},
		"a rollback of the backup's own batch": {basis: "mark", after: func(w *world, here func()) {
			w.batch(9)
			w.rollBack(1)
			here()
			w.mark()
		}},
		"a replacement that a mark confirms": {basis: "mark", after: func(w *world, here func()) {
			w.batch(9)
			w.batch(9)
			w.rollBack(3)
			w.anchored = 1
			w.batch(30)
			here()
			w.mark()
		}},
		"a rollback and more transitions": {basis: "mark", lost: true, after: func(w *world, here func()) {
			w.batch(9)
			here()
			w.batch(9)
			w.rollBack(3)
			w.anchored = 1
			w.trade(30)
			w.mark()
		}},
		"a damaged payload that the backup has": {basis: "none", after: func(w *world, here func()) {
			here()
			first, err := w.m.SealedHeader(1)
			w.check(err)
			damage(w.t, w.objectOf(first))
		}},
		"a missing batch": {basis: "archive", lost: true, after: func(w *world, here func()) {
			w.batch(9)
			here()
			damage(w.t, batchFile(w.archive, w.batch(9).Hash))
			w.batch(9)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
			first := w.batch(20)
			w.batch(20)
			w.anchor(1)
			w.trade(10)
			b, _ := w.backUp(t.TempDir(), false)
			var want fsm.Status
			c.after(w, func() { want = w.m.Status() })
			config := w.config(filepath.Join(t.TempDir(), "data"))
			if c.noL1 {
				config.Contract, config.Client, config.TakeOver = nil, nil, nil
			}
			plan, err := recovery.NewPlan(t.Context(), config, restoreOf(b))
			w.check(err)
			defer plan.Close()
			w.check(plan.Check(t.Context()))
			dry := plan.DryRun()
			r, err := plan.Run(t.Context())
			w.check(err)
			got := w.recovered(config.Directory).Status()
			if got.Batch != want.Batch || got.Root != want.Root || got.Heads.Applied != want.Heads.Applied ||
				got.Lineage == want.Lineage || !got.IntakeHalted || got.Sessions != 0 {
				t.Errorf("restored %+v\nwant the state of %+v", got, want)
			}
			if !c.noL1 && got.Heads.Committed != w.anchored {
				t.Errorf("the committed head is %d, and L1 holds %d", got.Heads.Committed, w.anchored)
			}
			lost := uint64(0)
			if c.lost {
				lost = w.m.Status().Heads.Applied - want.Heads.Applied
			}
			if r.Sequence != want.Heads.Applied || r.Lost.Basis != c.basis || r.Lost.Transitions != lost ||
				dry.Lost != r.Lost {
				t.Errorf("sequence %d, lost %+v, planned %+v; want %d lost by %s", r.Sequence, r.Lost, dry.Lost, lost, c.basis)
			}
			if strings.Contains(fmt.Sprint(dry.Refused), "the history forks") != c.fork {
				t.Errorf("refused %v; want a fork: %t", dry.Refused, c.fork)
			}
			if _, err = w.set.Archive().Load(t.Context(), first.Hash); err != nil {
				t.Errorf("the archive after the restore: %v", err)
			}
		})
	}
}

// Invariant 9: no cluster continues from a backup if L1 holds a later batch that no source has, or on another contract.
func TestRestoreRefuses(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batch(20)
	b, _ := w.backUp(t.TempDir(), false)
	w.batch(20)
	w.anchor(2)
	w.loseArchive()
	config := w.config(filepath.Join(t.TempDir(), "data"))
	plan, err := recovery.NewPlan(t.Context(), config, restoreOf(b))
	w.check(err)
	defer plan.Close()
	if _, err = plan.Run(t.Context()); err == nil || !strings.Contains(err.Error(), "the payload of batch 2 is missing") {
		t.Errorf("with a batch of L1 lost: %v", err)
	}
	config.Genesis.Contract[0]++
	if _, err = recovery.NewPlan(t.Context(), config, restoreOf(b)); !errors.Is(err, replay.ErrUnanchored) {
		t.Errorf("on another contract: %v", err)
	}
}

// A second backup copies only what is new, and a verification finds any damaged or missing file.
func TestBackup(t *testing.T) {
	t.Parallel()
	w, dir := newWorld(t, da.ProviderArchive, batch.PayloadTransitions), t.TempDir()
	w.batch(20)
	w.backUp(dir, false)
	w.batch(20)
	damage(t, batchFile(w.archive, w.batch(20).Hash))
	b, copied := w.backUp(dir, false)
	if copied.Payloads != 1 || len(copied.Damaged) != 1 || b.Payloads != 2 || b.Manifest.Batch != 3 {
		t.Fatalf("copied %+v into %+v", copied, b)
	}
	w.check(b.Verify(t.Context(), fsm.Config{}))
	payloads, _ := filepath.Glob(filepath.Join(dir, "*/*.batch"))
	sum, _ := b.Manifest.Chunks[0].SHA256.MarshalText()
	for _, path := range append(payloads, filepath.Join(dir, "chunks", string(sum[:2]), string(sum))) {
		intact, err := os.ReadFile(path)
		w.check(err)
		damage(t, path)
		flipped := b.Verify(t.Context(), fsm.Config{})
		w.check(os.Remove(path))
		if gone := b.Verify(t.Context(), fsm.Config{}); !errors.Is(flipped, archive.ErrDamaged) ||
			!errors.Is(gone, archive.ErrDamaged) {
			t.Errorf("%s: with a flipped bit: %v; removed: %v", path, flipped, gone)
		}
		w.check(os.WriteFile(path, intact, 0o600))
	}
	m := w.checkpoint()
	_, _, err := archive.MakeBackup(t.Context(), w.set.Archive(), w.store(w.archive), m, fsm.Config{}, nil, false)
	if !errors.Is(err, archive.ErrOwnArchive) {
		t.Errorf("a backup into the archive: %v", err)
	}
}

// A backup counts the payloads that it did not read, and replaces the damaged ones if it is asked to.
func TestBackupRepairs(t *testing.T) {
	t.Parallel()
	w, dir := newWorld(t, da.ProviderArchive, batch.PayloadTransitions), t.TempDir()
	first := w.batch(20)
	w.batch(20)
	w.backUp(dir, false)
	damage(t, batchFile(dir, first.Hash))
	if _, copied := w.backUp(dir, false); copied.Unread != 2 || copied.Payloads != 0 {
		t.Errorf("an incremental backup: %+v", copied)
	}
	b, copied := w.backUp(dir, true)
	if copied.Unread != 0 || copied.Payloads != 1 || b.Payloads != 2 {
		t.Errorf("a repair: %+v into %+v", copied, b)
	}
	w.check(b.Verify(t.Context(), fsm.Config{}))
}
