package doctor_test

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/doctor"
	"github.com/holdfast-rollup/holdfast/jepsen/loopback"
)

// Before a replica's first start, the doctor finds that its HTTP port is taken.
func Example() {
	dir, err := os.MkdirTemp("", "holdfast-example-")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir) //nolint:errcheck // a temporary directory
	base, release, err := loopback.Block()
	if err != nil {
		panic(err)
	}
	defer release() //nolint:errcheck // only a reservation
	port := func(offset int) string { return fmt.Sprintf("127.0.0.1:%d", base+offset) }
	cfg := config.Default()
	cfg.Node.DataDir, cfg.Raft.Bind, cfg.RPC.Bind, cfg.HTTP.Bind = dir, port(1), port(101), port(0) // Block listens on port(0)

	for _, f := range doctor.Run(context.Background(), doctor.Options{Config: &cfg, Limit: time.Minute}) {
		if f.State == doctor.Wrong && f.Part == "ports" { // the disk's findings depend on the machine
			fmt.Printf("%s: %s\n", f.Check, f.Next)
		}
	}
	// Output: http.bind: stop that process, or set http.bind to a free address
}
