package decide_test

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/sync/recovery/internal/decide"
)

func Example() {
	theft := []decide.Batch{{Number: 3, Hash: [32]byte{1}, Root: [32]byte{2}}}
	recovered := decide.Recovered{Newest: 3, Committed: 2, Unverified: theft, Reverted: theft}
	begins := decide.Begin(recovered)
	fmt.Println("batch", begins.HeldBack, "waits:", begins.Hold)
	// Output: batch 3 waits: the guardian reverted it
}
