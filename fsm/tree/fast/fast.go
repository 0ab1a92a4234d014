// Package fast has the parts of a tree that need a whole machine: the vectorised hasher, all cores and huge pages. Package tree
// is also built for guests, which have none of these.
package fast

import (
	"fmt"
	"sync"

	"github.com/prysmaticlabs/gohashtree"
)

// Hash is the vectorised two-to-one hasher (tree.Hasher). It panics if the lengths do not fit.
func Hash(digests, blocks []byte) {
	if err := gohashtree.HashByteSlice(digests, blocks); err != nil {
		panic(fmt.Sprintf("hash %d bytes into %d: %v", len(blocks), len(digests), err))
	}
}

// Parallel runs the calls of fn in goroutines (tree.Parallel). The Go runtime bounds how many run at a time.
func Parallel(n int, fn func(i int)) {
	var wg sync.WaitGroup
	for i := 1; i < n; i++ {
		wg.Go(func() { fn(i) })
	}
	if n > 0 {
		fn(0)
	}
	wg.Wait()
}
