package embedded_test

import (
	"context"
	"fmt"

	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// A test mines blocks when it wants them, and reorganizes the chain.
func Example() {
	ctx := context.Background()
	check := func(err error) {
		if err != nil {
			panic(err)
		}
	}
	chain, err := embedded.Start(ctx, embedded.Config{})
	check(err)
	defer func() { check(chain.Close()) }()
	old, err := chain.Mine(3)
	check(err)
	head, err := chain.Reorg(2, 3)
	check(err)
	now, err := chain.BlockAt(old.Number)
	check(err)
	fmt.Println("head", head.Number, "block", old.Number, "replaced:", now.Hash != old.Hash)
	// Output:
	// head 4 block 3 replaced: true
}
