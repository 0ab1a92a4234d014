package cost_test

import (
	"fmt"
	"math/big"

	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
)

// Blobs cost more than in recent blocks, so a commit waits until committing lags too far behind.
func Example() {
	estimate := cost.Model{}.Estimate(cost.CommitWork(make([]byte, 640), 1, 1)) // call data, batches, blobs
	next := cost.Prices{BaseFee: big.NewInt(1e9), Tip: big.NewInt(1e9), BlobFee: big.NewInt(9e9)}
	fmt.Println(cost.Ether(estimate.Wei(next)), "ether")

	recent := []*big.Int{big.NewInt(1e9), big.NewInt(2e9), big.NewInt(3e9)}
	limits := cost.Limits{Batches: 10, Patience: 250}
	for _, lag := range []cost.Lag{{Batches: 1}, {Batches: 10}} {
		fmt.Println("lag", lag.Batches, "send", cost.Decide(estimate, next, recent, lag, limits).Send)
	}
	// Output:
	// 0.001527208 ether
	// lag 1 send false
	// lag 10 send true
}
