package replay_test

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// A reader tries its own checkpoints first, then those on L1, and only then the empty state.
func Example() {
	facts := replay.StartFacts{Stored: []uint64{3, 7}, Empty: true, Published: true, Finalized: 5}
	kinds := map[replay.StartKind]string{replay.Stored: "stored", replay.OnL1: "on L1", replay.Empty: "empty"}
	for _, s := range replay.Order(facts)[:4] {
		fmt.Println(kinds[s.Kind], s.First, "to", s.Last)
	}
	// Output:
	// stored 7 to 7
	// stored 3 to 3
	// on L1 1 to 5
	// empty 0 to 0
}
