package floor_test

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/floor"
)

// The fastest possible commit on this machine, in milliseconds.
func Example() {
	fdatasync, err := floor.FdatasyncOf("", 5)
	if err != nil {
		panic(err)
	}
	roundTrip, err := floor.RoundTrip()
	if err != nil {
		panic(err)
	}
	fastestCommit := 2*fdatasync + roundTrip
	fmt.Println(fastestCommit > 0)
	// Output: true
}
