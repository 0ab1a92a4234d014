package node_test

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
)

// A single replica starts on free ports, and stops as soon as it serves.
func Example() {
	dir, err := os.MkdirTemp("", "holdfast-example-")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir) //nolint:errcheck // a temporary directory
	raft, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		panic(err)
	}
	cfg := config.Default() // one replica, no L1
	cfg.Node.DataDir, cfg.RPC.Bind, cfg.HTTP.Bind = dir, "127.0.0.1:0", "127.0.0.1:0"
	cfg.ZKVM.Executor = config.ExecutorPaused                               // compiling the zkVM program takes seconds
	cfg.Disk.HangLimit, cfg.Node.ShutdownTimeout = time.Minute, time.Minute // for a busy machine

	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	err = node.Run(ctx, node.Options{Config: &cfg, Logger: slog.New(slog.DiscardHandler), Raft: raft, Ready: func(r *node.Replica) {
		fmt.Println(r.Cluster.Status().NodeID, "serves")
		stop()
	}})
	fmt.Println("stopped:", err)
	// Output:
	// node1 serves
	// stopped: <nil>
}
