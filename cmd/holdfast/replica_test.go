package main

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// runNode runs a replica of a configuration in this process until stop is called, or the test ends.
func runNode(t *testing.T, file, dataDir string, set ...string) (stop func()) {
	t.Helper()
	cfg, err := config.Load(config.Sources{File: file, Set: append([]string{
		"batches.max_age=300ms", "l1.poll_interval=100ms", "node.data_dir=" + dataDir, "zkvm.cache_dir=" + zkvm.SharedCache(t.Context()),
	}, set...)})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ready, done := make(chan struct{}), make(chan error, 1)
	go func() {
		done <- node.Run(ctx, node.Options{
			Config: cfg, Version: "test", Logger: slog.New(slog.DiscardHandler), Ready: func(*node.Replica) { close(ready) },
		})
	}()
	select {
	case <-ready:
	case err := <-done:
		t.Fatal(err)
	}
	stopped := false
	stop = func() {
		if stopped {
			return
		}
		stopped = true
		cancel()
		if err := <-done; err != nil {
			t.Errorf("replica: %v", err)
		}
	}
	t.Cleanup(stop)
	return stop
}

// replicaState is a replica's heads and the root of its newest sealed batch, at one moment.
type replicaState struct {
	sealed, finalized float64
	root              string
}

// reachFinalized waits for a finalized head. It reads only the replica's part of the report: "layers" is a second answer,
// from a later moment.
func reachFinalized(t *testing.T, endpoint string, atLeast float64) replicaState {
	t.Helper()
	var report map[string]any
	for deadline := time.Now().Add(2 * time.Minute); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) { // real blocks
		var code int
		if report, code, _ = runJSON(t, "status", "--endpoints", endpoint); code != exitOK {
			continue
		}
		status := report["replicas"].([]any)[0].(map[string]any)["status"].(map[string]any)
		heads, position := status["heads"].(map[string]any), status["position"].(map[string]any)
		now := replicaState{sealed: heads["sealed"].(float64), finalized: heads["finalized"].(float64), root: position["root"].(string)}
		if now.finalized >= atLeast {
			return now
		}
	}
	t.Fatalf("batch %v does not become final: %v", atLeast, report)
	return replicaState{}
}

// openSession opens a session for a test.
func openSession(t *testing.T, endpoint string) *client.Session {
	t.Helper()
	c, err := client.New(client.Config{Endpoints: []string{endpoint}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	s, err := c.OpenSession(t.Context(), "test")
	if err != nil {
		t.Fatal(err)
	}
	return s
}
