package recovery_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// abandonTakeOver leaves the contract as a recovery does that fails after its take-over.
func (w *world) abandonTakeOver(lineage [16]byte) {
	w.t.Helper()
	now, err := w.contract.Inspect(w.t.Context(), 0, layer1.Latest)
	w.check(err)
	order := w.contract.TakeOverOrder(lineage, now.State.LastCommitted, now.State.LastHash)
	_, err = w.contract.Send(w.t.Context(), w.signer(guardian), order)
	w.check(err)
}

// replaceCluster continues the world with a cluster that is recovered from L1.
func (w *world) replaceCluster(guardian layer1.Signer) {
	w.t.Helper()
	_, dir, err := w.run("latest", "", func(c *recovery.Config) { c.TakeOver = guardian })
	w.check(err)
	w.m = w.recovered(dir)
	w.index, w.ms, w.sequence = w.m.AppliedIndex(), w.m.Status().ClockMs, 0
	w.resumed().openSession()
}

func TestLossIsOfTheLastClusterThatRan(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		basis               string
		committed, replaced bool
	}{
		"by its mark":                       {basis: "mark", committed: true},
		"by its evidence":                   {basis: "evidence", committed: true},
		"a recovered one, by its mark":      {basis: "mark", committed: true, replaced: true},
		"a recovered one that left no mark": {basis: "evidence", committed: true, replaced: true},
		"before the first commit":           {basis: "evidence"},
		"recovered before the first commit": {basis: "mark", replaced: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w, _ := newBookWorld(t, da.ProviderArchive, batch.PayloadTransitions)
			if c.committed {
				w.batch(10)
				w.anchor(1)
			}
			if c.replaced {
				w.trade(30)
				w.mark()
				w.replaceCluster(w.signer(guardian))
			}
			w.trade(9)
			evidence := ""
			if c.basis == "mark" {
				w.mark()
			} else {
				evidence = w.survivor(0)
			}
			w.abandonTakeOver([16]byte{0xe1})
			w.abandonTakeOver([16]byte{0xe2})
			r, _, err := w.run("latest", "", func(c *recovery.Config) { c.TakeOver, c.Evidence = nil, evidence })
			w.check(err)
			lost := w.m.Status()
			if r.Lost.Basis != c.basis || r.Lost.LastSequence != lost.Heads.Applied ||
				r.OldLineage != fmt.Sprintf("%x", lost.Lineage) {
				t.Errorf("lost %+v of %s; want up to %d of %x", r.Lost, r.OldLineage, lost.Heads.Applied, lost.Lineage)
			}
			if said := fmt.Sprint(r.Refused); len(r.Refused) != 2 || strings.Count(said, "lineage e") != 2 {
				t.Errorf("not used: %s; want the two lineages that left no mark", said)
			}
		})
	}
}

// The first cluster was replaced, its successor is lost too, and a restore has failed after its take-over.
func TestRestoreContinuesTheLastClusterThatRan(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ committed, marked, ownBackup, noContract bool }{
		{},
		{marked: true},
		{marked: true, committed: true},
		{ownBackup: true},
		{marked: true, ownBackup: true, noContract: true},
	} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
			w.batch(20)
			w.anchor(1)
			w.batch(20)
			b, _ := w.backUp(t.TempDir(), false)
			w.mark()
			if c.noContract {
				w.replaceCluster(nil)
			} else {
				w.replaceCluster(w.signer(guardian))
			}
			if w.batch(9); c.committed {
				w.anchor(2)
			}
			if w.batch(9); c.ownBackup {
				b, _ = w.backUp(t.TempDir(), false)
			}
			if c.marked {
				w.mark()
			}
			w.abandonTakeOver([16]byte{0xe1})
			plan, err := recovery.NewPlan(t.Context(), w.config(filepath.Join(t.TempDir(), "data")), restoreOf(b))
			w.check(err)
			defer plan.Close()
			r, err := plan.Run(t.Context())
			w.check(err)
			if r.Batch != 3 || r.Root != rootOf(w, 3) || r.Lost.Transitions != 0 || c.marked == (r.Lost.Basis == "none") {
				t.Errorf("restored batch %d, and lost %+v; want the successor's batch 3", r.Batch, r.Lost)
			}
		})
	}
}

func namesBackup(r *recovery.Report) bool {
	return strings.Contains(fmt.Sprint(r.Refused), "the backup's newest transitions")
}

// A replaced cluster runs on, so its backup can be newer than everything that its successor has left.
func TestRestoreOfAClusterThatOutlivedItsSuccessor(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ marked, abandoned, allOnL1, evidence, busy bool }{
		{},
		{marked: true, busy: true},
		{marked: true, abandoned: true},
		{allOnL1: true},
		{allOnL1: true, evidence: true},
	} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
			w.batch(20)
			w.anchor(1)
			old := *w
			w.replaceCluster(w.signer(guardian))
			w.batch(9)
			w.anchor(2)
			if w.batch(9); c.allOnL1 {
				w.anchor(3)
			}
			w.trade(4)
			config, want := w.config(filepath.Join(t.TempDir(), "data")), recovery.Loss{Basis: "none"}
			if c.marked {
				w.mark()
				want = recovery.Loss{Basis: "mark", Transitions: 4}
			}
			if c.evidence {
				config.Evidence, want = w.survivor(0), recovery.Loss{Basis: "evidence", Transitions: 4}
			}
			if c.abandoned {
				w.abandonTakeOver([16]byte{0xe1})
			}
			old.ms = w.ms + 60_000
			if old.batch(3); c.busy { // its sequence passes the successor's
				old.batch(40)
			}
			old.mark()
			b, _ := old.backUp(t.TempDir(), false)
			plan, err := recovery.NewPlan(t.Context(), config, restoreOf(b))
			w.check(err)
			defer plan.Close()
			r, err := plan.Run(t.Context())
			w.check(err)
			if r.Root != rootOf(w, 3) || r.Lost.Basis != want.Basis || r.Lost.Transitions != want.Transitions {
				t.Errorf("restored batch %d, lost %+v; want the successor's batch 3, and %+v", r.Batch, r.Lost, want)
			}
			if want.Basis == "none" && !strings.HasPrefix(r.Lost.Text, "unknown") {
				t.Errorf("the backup's own transitions are gone, but the loss is: %s", r.Lost.Text)
			}
			if want.Basis != "none" && !namesBackup(r) {
				t.Errorf("the count hides the backup's own transitions; not used: %v", r.Refused)
			}
		})
	}
}

// A restored cluster publishes the batches that it inherits again, under its own lineage. If it is lost halfway,
// nothing shows whether it kept the others.
func TestRestoreNamesWhatASuccessorHasNotPublished(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batch(20)
	w.anchor(1)
	w.batch(9)
	w.batch(9)
	b, _ := w.backUp(t.TempDir(), false)
	for _, want := range []uint64{3, 2} {
		dir := filepath.Join(t.TempDir(), "data")
		plan, err := recovery.NewPlan(t.Context(), w.config(dir), restoreOf(b))
		w.check(err)
		t.Cleanup(plan.Close)
		r, err := plan.Run(t.Context())
		w.check(err)
		whole := want == 3
		if r.Batch != want || namesBackup(r) == whole || strings.Contains(r.Lost.Text, "another lineage") == whole {
			t.Fatalf("restored batch %d, want %d; lost: %s; not used: %v", r.Batch, want, r.Lost.Text, r.Refused)
		}
		inherited, err := w.recovered(dir).Sealed(2)
		w.check(err)
		_, err = w.set.Archive().Publish(t.Context(), inherited.Header, inherited.Content())
		w.check(err)
	}
}
