package manager

import (
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// Only deposits that were credited early can be gone without a reorg below finality.
func TestInheritedEarly(t *testing.T) {
	for _, c := range []struct {
		inherited uint64
		depth     uint32
		want      bool
	}{{1, 1, true}, {1, 0, false}, {0, 1, false}} {
		var cur cursor.Cursor
		recovered := cursor.Standing{Lineage: [16]byte{1}, InboxNext: c.inherited}
		if err := cur.Renew(recovered, cursor.Context{}); err != nil {
			t.Fatal(err)
		}
		if got := inheritedEarly(&cur, c.depth); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}

// A recovery without L1 records all its batches as final, but L1 may not have finalized their deposits.
func TestInheritedEarlyWithoutL1(t *testing.T) {
	var cur cursor.Cursor
	recovered := cursor.Standing{
		Lineage: [16]byte{1}, Batches: []cursor.Batch{{Number: 1, InboxTo: 1}},
		Committed: 1, Proven: 1, Finalized: 1, InboxNext: 1,
	}
	if err := cur.Renew(recovered, cursor.Context{}); err != nil {
		t.Fatal(err)
	}
	if inheritedEarly(&cur, 1) {
		t.Error("a deposit of a final batch may be gone")
	}
	halt := halting(bothScopes, cursor.HaltRecoveredWithoutL1, "test")
	if err := cur.Apply(halt, cursor.Context{MinVersion: cursor.TypedHalts}); err != nil {
		t.Fatal(err)
	}
	if !inheritedEarly(&cur, 1) {
		t.Error("the deposit counts as final, although L1 was not asked")
	}
}
