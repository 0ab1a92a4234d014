package recovery_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// objectOf returns the file of a batch in the archive.
func (w *world) objectOf(b *fsm.SealedBatch) string {
	return batchFile(w.archive, b.Hash)
}

// checked plans a recovery into dir and checks it. It returns the text of the dry run.
func (w *world) checked(dir, from string) (*recovery.Plan, string, error) {
	w.t.Helper()
	plan, err := recovery.PlanL1(w.t.Context(), w.config(dir), recovery.Target{Kind: recovery.ToLatest}, from)
	w.check(err)
	err = plan.Check(w.t.Context())
	var text strings.Builder
	w.check(plan.DryRun().Text(&text))
	return plan, text.String(), err
}

// A dry run names every payload that is lost or damaged, and each way back that it offers works.
func TestDryRunFindsLostPayloads(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	sealed := []*fsm.SealedBatch{nil, w.batch(0), w.batch(5), w.batch(5), w.batch(5), w.batch(5)}
	snapshot := w.snapshot()
	tip := w.batch(5)
	w.anchor(6)
	dir := filepath.Join(t.TempDir(), "data")
	if _, text, err := w.checked(dir, ""); err != nil || !strings.HasPrefix(text, "would recover") {
		t.Fatalf("with all payloads: %v\n%s", err, text)
	}
	w.check(os.Remove(w.objectOf(sealed[2])))
	damage(t, w.objectOf(sealed[3]))
	w.check(os.Remove(w.objectOf(sealed[5])))
	plan, text, err := w.checked(dir, "")
	if !errors.Is(err, da.ErrAbsent) || fmt.Sprint(plan.Report.Missing) != "[batches 2 to 3 batch 5]" ||
		!strings.HasPrefix(text, "cannot recover") || !strings.Contains(text, `--to "batch 1"`) || strings.Contains(text, "recover checkpoint") {
		t.Fatalf("without three payloads: %v\n%s", err, text)
	}
	if left, _ := os.ReadDir(filepath.Dir(dir)); len(left) > 0 {
		t.Errorf("a check wrote %v", left)
	}
	span, err := recovery.PlanSpan(t.Context(), w.config(""),
		spanOf(after(tip.Header.Number-1), after(tip.Header.Number), filepath.Join(t.TempDir(), "span")))
	w.check(err)
	if err = span.Check(t.Context()); !errors.Is(err, da.ErrAbsent) || len(span.DryRun().Missing) != 2 {
		t.Errorf("a span after the gaps: %v", err)
	}
	if _, err = plan.Run(t.Context()); !errors.Is(err, da.ErrAbsent) || !strings.Contains(err.Error(), "3 payloads of batches 2 to 5") {
		t.Fatalf("the run: %v", err)
	}

	// A checkpoint after the gaps is offered, and goes before the state that the failed run saved.
	m, _, err := archive.NewCheckpoints(w.set.Archive()).Create(t.Context(), archive.Source{Snapshot: bytes.NewReader(snapshot), Term: 1, Node: "old", NowMs: w.ms})
	w.check(err)
	if _, text, _ = w.checked(dir, "genesis"); !strings.Contains(text, "`holdfast recover checkpoint "+m.Name()+"`") {
		t.Errorf("the checkpoint is not offered:\n%s", text)
	}
	if plan, text, err = w.checked(dir, ""); err != nil || plan.Report.FromBatch != 5 {
		t.Errorf("with the checkpoint: %v\n%s", err, text)
	}
	alone := w.config(filepath.Join(t.TempDir(), "alone"))
	plan, err = recovery.PlanDA(t.Context(), alone, tip.Header.PostRoot)
	w.check(err)
	_, err = plan.Run(t.Context())
	w.check(err)
	if got := w.recovered(alone.Directory).Position(); got.Root != tip.Header.PostRoot {
		t.Errorf("from the archive alone: %+v", got)
	}

	w.check(os.RemoveAll(filepath.Join(w.archive, "chunks")))
	if _, text, err = w.checked(dir, ""); !errors.Is(err, da.ErrAbsent) || strings.Contains(text, "recover checkpoint") {
		t.Errorf("with a damaged checkpoint: %v\n%s", err, text)
	}
}

// A payload that L1 has in call data is not missing.
func TestDryRunAsksTheOtherProvider(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderCalldata, batch.PayloadTransitions)
	b := w.batch(0)
	w.anchor(1)
	w.check(os.Remove(w.objectOf(b)))
	if _, text, err := w.checked(filepath.Join(t.TempDir(), "data"), ""); err != nil {
		t.Errorf("%v\n%s", err, text)
	}
}

// Pruning removes old payloads as far as two checkpoints of final batches stand in for them. Young payloads and those with
// withdrawals stay. The two checkpoints stay too, even when all newer ones are ahead of L1.
func TestPrunedPayloadsAreNotMissed(t *testing.T) {
	t.Parallel()
	w := beginWorld(t, da.ProviderArchive, batch.PayloadTransitions, fsm.Annexes)
	w.submit(setup()...)
	sealed := []*fsm.SealedBatch{nil, w.batch(0)}
	seal := func(kind command.Kind) {
		one := command.Transition{Kind: command.Place, Market: 1, Account: 1, TIF: command.GTC, Price: 1000, Size: 10}
		if kind == command.Withdraw {
			one = command.Transition{Kind: kind, Account: 1, Asset: 2, Amount: 1, Address: command.Address{9}}
		}
		w.submit(one)
		sealed = append(sealed, w.batch(0))
	}
	there := func() (numbers []int) {
		for n := 1; n < len(sealed); n++ {
			_, err := os.Stat(w.objectOf(sealed[n]))
			if err == nil {
				numbers = append(numbers, n)
			}
			if notes, _ := archive.ReadAnnex(t.Context(), w.set.Archive(), &sealed[n].Header); (notes != nil) != (err == nil) {
				t.Errorf("batch %d has the annex %x, and its payload: %v", n, notes, err)
			}
		}
		return numbers
	}
	prune := func(before time.Time, dry bool) (recovery.PrunedPayloads, error) {
		return recovery.PrunePayloads(t.Context(), w.config(filepath.Join(t.TempDir(), "none")), before, dry)
	}
	seal(command.Withdraw)
	seal(command.Place)
	seal(command.Place)
	w.checkpoint()
	seal(command.Place)
	w.checkpoint()
	w.anchor(5)
	w.verify(1, 4)
	w.awaitFinalized(4)
	future := time.UnixMilli(w.now())
	if _, err := prune(future, false); !errors.Is(err, recovery.ErrFewCheckpoints) {
		t.Fatalf("with one checkpoint of a final batch: %v", err)
	}
	w.verify(5, 5)
	w.awaitFinalized(5)
	if p, err := prune(future, true); err != nil || p.Batches != 2 || p.Withdrawing != 1 || len(there()) != 5 {
		t.Fatalf("a dry run: %+v, %v, left %v", p, err, there())
	}
	if _, err := prune(time.UnixMilli(sealed[3].Header.SealTimeMs), false); err != nil || fmt.Sprint(there()) != "[2 3 4 5]" {
		t.Fatalf("before batch 3: %v, left %v", err, there())
	}
	other := newWorld(t, da.ProviderArchive, batch.PayloadTransitions) // a history that shares the archive
	other.batch(5)
	other.set = w.set
	pin := "pins/" + other.checkpoint().Name()
	w.check(w.set.Archive().Put(t.Context(), pin, nil))
	if _, err := prune(future, false); err != nil || fmt.Sprint(there()) != "[2 4 5]" {
		t.Fatalf("all that may go: %v, left %v", err, there())
	}
	w.check(os.Remove(filepath.Join(w.archive, pin))) // it must still be there
	marks, err := archive.PruneMarks(t.Context(), w.set.Archive())
	if err != nil || len(marks) != 1 || marks[0] != (archive.PruneMark{Number: 3, HeaderHash: sealed[3].Hash}) {
		t.Errorf("marks after batches 1 and 3 were pruned: %+v, %v", marks, err)
	}
	seal(command.Place)
	w.checkpoint()
	_, err = archive.NewCheckpoints(w.set.Archive()).Prune(t.Context(), archive.Retention{Keep: 1}, time.Now().Add(time.Hour), false)
	w.check(err)
	if plan, text, failed := w.checked(filepath.Join(t.TempDir(), "data"), ""); failed != nil || plan.Report.FromBatch != 5 {
		t.Errorf("a recovery afterwards: %v\n%s", failed, text)
	}

	old := time.Now().Add(-25 * time.Hour)
	w.check(os.Chtimes(w.objectOf(sealed[2]), old, old))
	s, err := archive.MeasureSpace(t.Context(), w.set.Archive(), 4096, time.Now())
	if err != nil || s.Payloads != (archive.Usage{Objects: 4, Bytes: 4 * 4096}) || s.LastDay.Objects != 3 || !s.WholeDay || s.Checkpoints.Objects < 6 {
		t.Errorf("space: %+v, %v", s, err)
	}
}

// awaitFinalized mines until L1 has finalized the verification of a batch.
func (w *world) awaitFinalized(n uint64) {
	w.t.Helper()
	for range 100 {
		if seen, err := w.contract.Inspect(w.t.Context(), 0, layer1.Finalized); err == nil && seen.State.LastVerified >= n {
			return
		}
		_, err := w.chain.Mine(1)
		w.check(err)
	}
	w.t.Fatalf("batch %d is not finalized", n)
}

// batchFile returns the path of a batch in an archive's directory.
func batchFile(dir string, hash [32]byte) string {
	name := da.ObjectName(hash)
	return filepath.Join(dir, name[:3], name)
}
