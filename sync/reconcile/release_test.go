package reconcile_test

import (
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/reconcile"
	"github.com/holdfast-rollup/holdfast/sync/remedy"
)

// The history has four batches, and L1 has had them all.
func TestWhichOrdersNeedAConsent(t *testing.T) {
	type events = []cursor.Event
	type order = reconcile.Order
	revert := cursor.RevertSeen{First: 3, Last: 4}
	differs := cursor.Halting{Scope: cursor.ScopeAnchoring, Kind: cursor.HaltL1Differs}
	byHand := cursor.OperatorHalt(cursor.ScopeAnchoring, "theft", 0)
	foreign := above(5, 5, func(h *reconcile.Held) { h.Verified = false })
	asks, keeps := reconcile.Release{Asks: true}, reconcile.Release{Asks: true, KeepsReverted: true}
	later := reconcile.Release{ForAnotherHalt: true}
	for name, c := range map[string]struct {
		events events
		onL1   uint64
		above  []reconcile.Held
		order  order
		want   reconcile.Release
	}{
		"a rollback while anchoring runs": {nil, 4, nil, order{To: new(uint64(4))}, reconcile.Release{}},
		"one while it is halted":          {events{byHand}, 4, nil, order{To: new(uint64(4))}, asks},
		"one in a closed cluster":         {events{cursor.Closed()}, 4, nil, order{To: new(uint64(4))}, later},
		"one below the revert":            {events{revert, differs}, 2, nil, order{To: new(uint64(2))}, asks},
		"one that keeps its first batch":  {events{revert, differs}, 2, nil, order{To: new(uint64(3))}, keeps},
		"the same, for another halt":      {events{revert, cursor.HeldBack(4)}, 2, nil, order{To: new(uint64(3))}, later},
		"a revert that no halt shows yet": {events{revert}, 2, nil, order{Reanchor: true}, keeps},
		"nor the survey":                  {events{revert}, 4, nil, order{Reanchor: true}, reconcile.Release{}},
		"one that the cursor lacks":       {nil, 2, nil, order{Reanchor: true}, asks},
		"a foreign batch":                 {nil, 5, foreign, order{AcceptForeign: true}, asks},
		"one in a closed cluster too":     {events{cursor.Closed()}, 5, foreign, order{AcceptForeign: true}, asks},
		"a proven batch":                  {events{differs}, 5, above(5, 5, nil), order{}, reconcile.Release{}},
		"nothing to release":              {events{differs}, 4, nil, order{}, reconcile.Release{}},
	} {
		cur := world(t, 4, 1)
		cur.StoreReverts()
		record(t, cur, cursor.Context{Index: 10, TimeMs: 10, MinVersion: cursor.Consents}, c.events...)
		in := unattended(cur, c.onL1, c.above)
		in.Order = &c.order
		if d := reconcile.Decide(in); d.Release != c.want || d.Verb != reconcile.Act && !d.L1Agrees {
			t.Errorf("%s: %+v", name, d)
		}
	}
}

// The guardian has reverted batches 3 and 4, and a reorg has then rolled batch 4 back.
func TestOnlyARollbackDecidesAboutOrphanedRevertedBatches(t *testing.T) {
	for _, version := range []uint32{cursor.Consents - 1, cursor.Consents} {
		c := world(t, 4, 1)
		if version == cursor.Consents {
			c.StoreReverts()
		}
		at := cursor.Context{Index: 10, TimeMs: 10, MinVersion: version}
		record(t, c, at, c.NoteRevert(cursor.RevertSeen{First: 3, Last: 4}),
			cursor.Halting{Scope: cursor.ScopeAnchoring, Kind: cursor.HaltL1Differs})
		if _, err := c.RollbackTo(3, 3, "reorg", cursor.Append(nil, cursor.L1Reorg{}), cursor.Context{Index: 11, TimeMs: 11}); err != nil {
			t.Fatal(err)
		}
		c.Seal(cursor.Batch{Number: 4, HeaderHash: hash(9)})
		record(t, c, cursor.Context{Index: 20, TimeMs: 20, MinVersion: version},
			c.NoteRevert(cursor.RevertSeen{First: 3, Last: 3})) // the reorg has mined the revert again
		in := unattended(c, 3, nil)
		for _, in.Order = range []*reconcile.Order{nil, {}, {Reanchor: true}, {AcceptForeign: true}, {To: new(uint64(4))}} {
			if d := reconcile.Decide(in); d.Verb != reconcile.Stop || d.L1Agrees || !strings.Contains(d.Exit, "--batch 2 ") {
				t.Errorf("version %d, %+v: %+v", version, in.Order, d)
			}
		}
		if _, err := remedy.HaltsToEnd(c, cursor.ScopeAnchoring, []cursor.HaltKind{cursor.HaltL1Differs}); err == nil {
			t.Errorf("version %d: a resume ends the halt", version)
		}
		in.Order = &reconcile.Order{To: new(uint64(3))}
		if d := reconcile.Decide(in); d.Verb != reconcile.Act || !d.Release.KeepsReverted {
			t.Errorf("version %d, a rollback to the reorg's batch: %+v", version, d)
		}
	}
}

// A reorg has rolled batch 4 back, and L1 holds it again.
func TestABatchThatWasRemovedInDoubtIsForeign(t *testing.T) {
	for doubt, want := range map[bool]reconcile.Verb{false: reconcile.Act, true: reconcile.Stop} {
		c := world(t, 4, 1)
		if c.StoreReverts(); doubt {
			record(t, c, cursor.Context{MinVersion: cursor.Consents}, cursor.Closed())
		}
		rollBack(t, c, 3, afterReorg)
		held := above(4, 4, func(h *reconcile.Held) { h.HeaderHash, h.Verified = hash(1004), false })
		if d := reconcile.Decide(unattended(c, 4, held)); d.Verb != want {
			t.Errorf("in doubt: %t, %+v", doubt, d)
		}
	}
}
