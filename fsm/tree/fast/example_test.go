package fast_test

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/fsm/tree/fast"
)

// The fast parts change the speed of a tree, and never its root.
func Example() {
	var memory fast.Memory
	quick := tree.New(tree.Options{Hasher: fast.Hash, Parallel: fast.Parallel, Memory: memory.Take})
	plain := tree.New(tree.Options{})
	for _, t := range []*tree.Tree{quick, plain} {
		if err := t.Put([]byte("ann"), []byte("10")); err != nil {
			panic(err)
		}
	}
	fmt.Println("same root:", quick.Root() == plain.Root())
	// Output: same root: true
}
