package sidecar_test

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/rpc/sidecar"
)

// An engine is either a program that the sidecar starts, or a socket at which one listens.
func ExampleIsSocket() {
	fmt.Println(sidecar.IsSocket("./engine --verbose"), sidecar.IsSocket("unix:/run/engine.sock"))
	// Output: false true
}
