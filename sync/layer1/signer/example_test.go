package signer_test

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
)

// Printing a signer shows its address, and never its key.
func Example() {
	key, err := signer.NewKey([32]byte{31: 1})
	fmt.Println(key, err)
	// Output: signer(7e5f4552091a69125d5dfcb7b8c2659029395bdf) <nil>
}
