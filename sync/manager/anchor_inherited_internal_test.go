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
