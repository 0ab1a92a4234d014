package admission

import (
	"slices"
	"testing"

	"github.com/hashicorp/raft"
	"pgregory.net/rapid"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// Term histories of one log never diverge, even if the log holds other entries below its snapshot. Term histories of
// two whole logs diverge at the first entry whose terms differ.
func TestHistoriesDifferExactlyWhenLogsDo(t *testing.T) {
	terms := rapid.Map(rapid.SliceOfN(rapid.Uint64Range(1, 6), 1, 30), func(s []uint64) []uint64 {
		return slices.Sorted(slices.Values(s))
	})
	rapid.Check(t, func(t *rapid.T) {
		seen := func(log []uint64, snapshots bool) (h termHistory) {
			for committed := 0; committed < len(log); {
				committed = rapid.IntRange(committed+1, len(log)).Draw(t, "committed")
				store, snapshot := raft.NewInmemStore(), storage.LogPoint{}
				if at := rapid.IntRange(0, len(log)).Draw(t, "snapshot"); snapshots && at > 0 {
					snapshot = storage.LogPoint{Index: uint64(at), Term: log[at-1]}
				}
				for i, term := range log {
					if uint64(i) < snapshot.Index {
						term = 9 // of a leader that committed nothing
					}
					_ = store.StoreLog(&raft.Log{Index: uint64(i + 1), Term: term})
				}
				h = h.extendTo(uint64(committed), snapshot, store)
			}
			return h
		}
		a, b := terms.Draw(t, "a"), terms.Draw(t, "b")
		if at := seen(a, true).divergesAt(seen(a, false)); at != 0 {
			t.Fatalf("one log differs from itself at %d", at)
		}
		var want uint64
		for i := min(len(a), len(b)); i > 0; i-- {
			if a[i-1] != b[i-1] {
				want = uint64(i)
			}
		}
		if got := seen(a, false).divergesAt(seen(b, false)); got != want {
			t.Fatalf("the logs differ from %d on, the histories from %d on", want, got)
		}
	})
}
