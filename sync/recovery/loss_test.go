package recovery_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// A recovered cluster can trade although L1 does not have its lineage, for example if a reorg removes the take-over.
// The next recovery cannot count those transitions, and must not pass over them.
func TestLossNamesLaterLineages(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batch(0)
	w.batch(10)
	w.anchor(2)
	by := archive.Authority{ChainID: w.chain.ChainID(), Contract: w.contract.Address()}
	s, store := w.m.Status(), w.set.Archive()
	earlier, later, rekeyed := [16]byte{0xe1}, [16]byte{0xe2}, [16]byte{0xe3}
	for _, m := range []archive.Mark{
		{Lineage: earlier, Term: 1, Sequence: 9000, TimeMs: w.ms - 1},
		{Lineage: s.Lineage, Term: 2, Sequence: s.Heads.Applied, Batch: s.Batch, TimeMs: w.ms},
		{Lineage: later, Term: 3, Sequence: 3, TimeMs: w.ms + 1},
		{Lineage: later, Term: 4, Sequence: 7, TimeMs: w.ms + 2}, // it began below L1's last batch
	} {
		w.check(archive.WriteMark(t.Context(), store, w.signer(submitter), by, m))
	}
	w.check(archive.WriteMark(t.Context(), store, w.signer(prover), by,
		archive.Mark{Lineage: rekeyed, Term: 5, Sequence: 9000, TimeMs: w.ms + 3}))
	for _, stray := range []string{"marks/notes", "marks/00/00"} {
		w.check(store.Put(t.Context(), stray, []byte{1}))
	}
	r, _, err := w.run("latest", "", func(c *recovery.Config) { c.TakeOver = nil })
	w.check(err)
	if r.Lost.Basis != "mark" || r.Lost.Transitions != 0 {
		t.Errorf("lost %+v; want nothing of L1's lineage", r.Lost)
	}
	if len(r.Refused) != 2 || r.Refused[0].What != fmt.Sprintf("lineage %x", later) ||
		!strings.Contains(r.Refused[0].Why, "up to sequence 7 ") ||
		!strings.Contains(r.Refused[1].Why, fmt.Sprintf("signed by %x", w.signer(prover).Address())) {
		t.Errorf("not used: %+v; want lineages %x and %x", r.Refused, later, rekeyed)
	}
}

// Before the first commit the contract names no lineage, so the evidence says whose marks count.
func TestLossBeforeTheFirstCommit(t *testing.T) {
	t.Parallel()
	w, _ := newBookWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.trade(5)
	dir := w.survivor(0)
	by := archive.Authority{ChainID: w.chain.ChainID(), Contract: w.contract.Address()}
	mark := archive.Mark{Lineage: firstLineage, Term: 3, Sequence: w.m.Status().Heads.Applied + 8, TimeMs: w.now()}
	w.check(archive.WriteMark(t.Context(), w.set.Archive(), w.signer(submitter), by, mark))
	r, _, err := w.run("latest", "", func(c *recovery.Config) { c.TakeOver, c.Evidence = nil, dir })
	w.check(err)
	if r.Lost.Basis != "mark" || r.Lost.LastSequence != mark.Sequence || len(r.Refused) != 0 {
		t.Errorf("lost %+v, not used %+v; want all up to sequence %d by the mark", r.Lost, r.Refused, mark.Sequence)
	}
}

// No mark counts the loss, but the batches after a gap in the archive do.
func TestLossWithoutAMarkNamesLaterLineages(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batches(3)
	w.anchor(1)
	gap, err := w.m.Sealed(2)
	w.check(err)
	w.check(os.Remove(batchFile(w.archive, gap.Header.Hash())))
	by := archive.Authority{ChainID: w.chain.ChainID(), Contract: w.contract.Address()}
	later := archive.Mark{Lineage: [16]byte{0xe2}, Term: 3, Sequence: 3, TimeMs: w.now() + 1}
	w.check(archive.WriteMark(t.Context(), w.set.Archive(), w.signer(submitter), by, later))
	plan, err := recovery.PlanNewest(t.Context(), w.config(filepath.Join(t.TempDir(), "data")), recovery.Sources{})
	w.check(err)
	defer plan.Close()
	names := func(r recovery.Refusal) bool { return r.What == fmt.Sprintf("lineage %x", later.Lineage) }
	if r := plan.DryRun(); r.Lost.Basis != "archive" || !slices.ContainsFunc(r.Refused, names) {
		t.Errorf("lost %+v, not used %+v; want lineage %x among those", r.Lost, r.Refused, later.Lineage)
	}
}

// Nothing counts the loss, but the state that continues shows when its cluster last ran.
func TestAnUncountedLossNamesLaterLineages(t *testing.T) {
	t.Parallel()
	w, _ := newBookWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batches(2)
	w.anchor(2)
	dir := w.survivor(0)
	by := archive.Authority{ChainID: w.chain.ChainID(), Contract: w.contract.Address()}
	earlier := archive.Mark{Lineage: [16]byte{0xe1}, Term: 1, Sequence: 3, TimeMs: 1}
	later := archive.Mark{Lineage: [16]byte{0xe2}, Term: 3, Sequence: 3, TimeMs: w.now() + 1}
	for _, m := range []archive.Mark{earlier, later} {
		w.check(archive.WriteMark(t.Context(), w.set.Archive(), w.signer(submitter), by, m))
	}
	plan, err := recovery.PlanNewest(t.Context(), w.config(filepath.Join(t.TempDir(), "data")), recovery.Sources{Directories: []string{dir}})
	w.check(err)
	defer plan.Close()
	if r := plan.DryRun(); r.Lost.Basis != "none" || len(r.Refused) != 1 || r.Refused[0].What != fmt.Sprintf("lineage %x", later.Lineage) {
		t.Errorf("lost %+v, not used %+v; want only lineage %x", r.Lost, r.Refused, later.Lineage)
	}
}
