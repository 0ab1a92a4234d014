// Devchain serves a development chain on the L1 that HOLDFAST_L1 names, until it is interrupted: JSON-RPC and the Beacon API on
// one loopback port, a block every second, safe and finalized blocks, and funded accounts, whose keys it prints.
//
//	go run ./sync/layer1/counterpart/devchain -port 8545
package main

import (
	"context"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/holdfast-rollup/holdfast/sync/layer1/counterpart"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

func main() {
	port := flag.Int("port", 0, "port on 127.0.0.1; 0 takes a free one")
	flag.Parse()
	if err := run(*port); err != nil {
		fmt.Fprintln(os.Stderr, "devchain:", err)
		os.Exit(1)
	}
}

func run(port int) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	kind, err := counterpart.Chosen()
	if err != nil {
		return err
	}
	chain, err := counterpart.Start(ctx, kind, embedded.Config{
		Port: port, Interval: time.Second, SafeDepth: 4, FinalizedDepth: 8, Logger: slog.Default(),
	})
	if err != nil {
		return err
	}
	fmt.Printf("%s serves chain %d at %s\n", kind, chain.ChainID(), chain.URL())
	for i := range embedded.DevKeys {
		fmt.Printf("account 0x%x key %x\n", embedded.DevAddress(i), embedded.DevKey(i))
	}
	<-ctx.Done()
	return chain.Close()
}
