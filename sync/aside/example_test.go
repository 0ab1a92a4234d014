package aside_test

import (
	"crypto/sha256"
	"fmt"

	"github.com/holdfast-rollup/holdfast/sync/aside"
)

// The hash is computed in a thread of low priority, and the caller waits for it.
func Example() {
	var sum [32]byte
	err := aside.Do(func() error {
		sum = sha256.Sum256([]byte("a large snapshot"))
		return nil
	})
	fmt.Printf("%x %v\n", sum[:4], err)
	// Output: 5006756a <nil>
}
