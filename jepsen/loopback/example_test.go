package loopback_test

import (
	"fmt"
	"net"

	"github.com/holdfast-rollup/holdfast/jepsen/loopback"
)

// A server comes back on the address that it had.
func Example() {
	first, err := loopback.Listen()
	if err != nil {
		panic(err)
	}
	_ = first.Close() // the server is down, and its port stays reserved
	second, err := net.Listen("tcp", first.Addr().String())
	if err != nil {
		panic(err)
	}
	defer second.Close() //nolint:errcheck // it has no connections
	fmt.Println("the same address:", second.Addr().String() == first.Addr().String())
	// Output: the same address: true
}
