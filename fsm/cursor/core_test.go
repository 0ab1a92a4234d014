package cursor_test

import (
	"strconv"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// disputedWorld has two batches. The required core "a" has agreed with the first, and disputes the second.
func disputedWorld(t *testing.T) *world {
	t.Helper()
	w := newWorld(t, 2)
	w.c.SetCoreDefaults(true, "a")
	w.must(cursor.Attested{Core: "a", Batch: 1, Sealed: hash(1001)},
		cursor.Attested{Core: "a", Batch: 2, Sealed: hash(1002), Stated: state.Checksums{Funds: 1}})
	return w
}

func TestStandbysAreBounded(t *testing.T) {
	w := disputedWorld(t)
	for i := range 2 * cursor.MaxCores {
		w.must(cursor.Attested{Core: strconv.Itoa(100 + i), Batch: 2, Sealed: hash(1002)})
	}
	kept := w.c.Attestations()
	if len(kept) != cursor.MaxCores || kept[0].Core != strconv.Itoa(100+cursor.MaxCores) {
		t.Errorf("kept: %+v", kept)
	}
	if _, disputed := w.c.Dispute(); !disputed || w.c.Heads().Attested != 1 {
		t.Errorf("standbys displaced the dispute, or moved the head: %+v", w.c.Heads())
	}
}

// A check may have begun before an attestation or a resume that is earlier in the log than its verdict.
func TestOutdatedVerdictsAboutTheCoreChangeNothing(t *testing.T) {
	w := disputedWorld(t)
	dispute, _ := w.c.Dispute()
	w.must(verdict(cursor.LocalCore, 1, cursor.Consistent, ""))
	if now, _ := w.c.Dispute(); now != dispute {
		t.Errorf("a verdict ended the dispute: %+v", now)
	}
	if err := w.c.Resume(cursor.ScopeAnchoring, "looked", w.at); err != nil {
		t.Fatal(err)
	}
	if w.must(dispute); w.c.HaltsOn(dispute) || w.c.Halted(cursor.ScopeAnchoring) {
		t.Error("a dispute that has ended halts again")
	}
}

func TestDisputeOutlivesALineage(t *testing.T) {
	w := disputedWorld(t)
	first, _ := w.c.Batch(1)
	second, _ := w.c.Batch(2)
	err := w.c.Renew(cursor.Standing{Lineage: [16]byte{2}, Batches: []cursor.Batch{first, second}, Applied: 2}, w.at)
	if err != nil {
		t.Fatal(err)
	}
	w.must(cursor.Attested{Core: "a", Batch: 2, Sealed: hash(1002)})
	if _, disputed := w.c.Dispute(); !disputed || !w.c.Halted(cursor.ScopeAnchoring) || w.c.Anchorable() != 1 {
		t.Errorf("disputed %t, halts %+v, heads %+v", disputed, w.c.Halts(), w.c.Heads())
	}
}
