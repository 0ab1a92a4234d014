package share_test

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-rollup/holdfast/rpc/internal/share"
)

// One identity's flood costs another nothing.
func Example() {
	ctx := context.Background()
	proofs := share.NewSlots(2, 1024)
	fmt.Println(proofs.Do(ctx, "alice", func() error { return nil }))
	reads := share.NewPacer(share.NewSlots(1, 1024), 0.25)
	fmt.Println(reads.Turn(ctx, "alice", time.Microsecond))

	rates := share.NewRates(1000, 1, 1<<20)
	for _, who := range []string{"alice", "alice", "bob"} {
		fmt.Println(who, "may send:", rates.Of(who).Take(ctx, who, 1<<20) == nil)
	}
	// Output:
	// <nil>
	// <nil>
	// alice may send: true
	// alice may send: false
	// bob may send: true
}
