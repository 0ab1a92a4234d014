package cursor_test

import (
	"fmt"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// activate raises the minimum version to Consents.
func (w *world) activate() {
	w.at.MinVersion = cursor.Consents
	w.c.StoreReverts()
}

// consent names the batches up to n, and the present doubts.
func (w *world) consent(n uint64, kinds ...cursor.HaltKind) cursor.Released {
	return cursor.Released{Doubts: w.c.Doubts(), Batch: n, HeaderHash: hash(1000 + n), Kinds: kinds, Reverted: kinds == nil}
}

// wantOpenRevert checks the first batch of the open revert, also after a restart and in the record of the decisions.
func (w *world) wantOpenRevert(want uint64) {
	w.t.Helper()
	for _, c := range []*cursor.Cursor{w.c, w.c.Decisions()} {
		stored, err := cursor.Decode(c.Append(nil))
		if err != nil {
			w.t.Fatal(err)
		}
		if r, _ := stored.OpenRevert(); r.First != want || stored.AnchoringStopped() != (want != 0) {
			w.t.Fatalf("the open revert is %+v, want one from batch %d on", r, want)
		}
	}
}

func TestARevertOutlastsTheAuditTrail(t *testing.T) {
	for _, notedFirst := range []bool{false, true} {
		t.Run(fmt.Sprint("noted before the activation: ", notedFirst), func(t *testing.T) {
			w := newWorld(t, 5)
			seen := w.c.NoteRevert(cursor.RevertSeen{First: 3, Last: 4, Block: 9})
			if notedFirst {
				w.must(seen)
				w.activate()
			} else {
				w.activate()
				w.refused(seen, cursor.ErrMalformed) // it would open nothing
				w.must(w.c.NoteRevert(cursor.RevertSeen{First: 3, Last: 4, Block: 9}))
			}
			for range cursor.MaxAudit {
				w.must(cursor.OperatorAction{Who: "monitor", Method: "AdminService/Status"})
			}
			w.wantOpenRevert(3)
			w.must(w.consent(3))
			w.wantOpenRevert(4)
			w.must(w.consent(4))
			w.wantOpenRevert(0)
		})
	}
}

func TestOnlyAPlansRollbackDecidesARevert(t *testing.T) {
	w := newWorld(t, 5)
	w.activate()
	w.must(cursor.RevertSeen{First: 3, Last: 5})
	rollBack := func(n uint64) {
		if _, err := w.c.RollbackTo(n, n, "test", nil, w.at); err != nil {
			t.Fatal(err)
		}
	}
	rollBack(2)
	w.wantOpenRevert(3)
	w.must(cursor.Planned{Plan: cursor.Plan{Action: cursor.ActionRollBack, To: 2, Who: "operator"}})
	rollBack(2)
	w.wantOpenRevert(0)
}

func TestOnlyAConsentEndsADoubt(t *testing.T) {
	closed := []cursor.HaltKind{cursor.HaltRecovered}
	for name, change := range map[string]func(*world, *cursor.Released){
		"nothing":        nil,
		"another header": func(_ *world, e *cursor.Released) { e.HeaderHash[0]++ },
		"a revert":       func(w *world, _ *cursor.Released) { w.must(cursor.RevertSeen{First: 1, Last: 1}) },
		"a dispute":      func(w *world, _ *cursor.Released) { w.must(cursor.HeldBack(2)) },
		"a rollback": func(w *world, _ *cursor.Released) {
			_, _ = w.c.RollbackTo(3, 3, "of the open batch", nil, w.at)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 3)
			w.activate()
			w.ready(2)
			w.must(cursor.Closed())
			w.refused(cursor.Resuming{Scope: cursor.ScopeAnchoring, Kinds: closed}, cursor.ErrNoConsent)
			w.must(cursor.Resuming{Scope: cursor.ScopeIntake, Kinds: closed})
			consent, want := w.consent(3, closed...), uint64(0)
			if change != nil {
				change(w, &consent)
				w.refused(consent, cursor.ErrOutdatedConsent)
			} else {
				w.must(consent)
				want = 2
			}
			if got := w.c.Cleared(cursor.Commit); got != want || w.c.Cleared(cursor.Verify) != 0 {
				t.Errorf("batch %d is cleared, want %d", got, want)
			}
		})
	}
}

func TestAnOpenRevertRefusesAnIntent(t *testing.T) {
	w := newWorld(t, 1)
	w.activate()
	w.ready(1)
	w.must(cursor.RevertSeen{First: 1, Last: 1})
	w.refused(intent(cursor.Commit, 1, 1, 0), cursor.ErrAnchoringHalted)
	w.must(w.consent(1), intent(cursor.Commit, 1, 1, 0))
}
