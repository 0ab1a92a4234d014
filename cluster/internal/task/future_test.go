package task

import (
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// slowMachine takes a second for each entry.
type slowMachine struct{ raft.FSM }

func (slowMachine) Apply(*raft.Log) any {
	time.Sleep(time.Second)
	return nil
}

// Raft never answers most of the entries that wait for the state machine at shutdown. The bubble fails the test if a
// goroutine still waits for one.
func TestAwaitLeavesNothingBehindAtShutdown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg, store := raft.DefaultConfig(), raft.NewInmemStore()
		cfg.LocalID, cfg.LogOutput = "a", io.Discard
		address, transport := raft.NewInmemTransport("a")
		r, err := raft.NewRaft(cfg, slowMachine{}, store, store, raft.NewDiscardSnapshotStore(), transport)
		if err != nil {
			t.Fatal(err)
		}
		g := NewGroup(t.Context())
		voters := raft.Configuration{Servers: []raft.Server{{ID: "a", Address: address}}}
		if answered, failed := g.Await(t.Context(), r.BootstrapCluster(voters)); !answered || failed != nil {
			t.Fatalf("bootstrap: answered %t, %v", answered, failed)
		}
		<-r.LeaderCh()
		const entries = 100
		outcomes := make(chan error, entries)
		for i := range entries {
			future, ctx := r.Apply(nil, 0), t.Context()
			if i%2 == 0 {
				ctx = context.WithoutCancel(ctx)
			}
			g.Go(func() { _, failed := g.Await(ctx, future); outcomes <- failed })
			synctest.Wait()
		}
		if err = r.Shutdown().Error(); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		g.Cancel()
		<-g.Wait()
		dropped := 0
		for range entries {
			if failed := <-outcomes; errors.Is(failed, context.Canceled) {
				dropped++
			} else if failed != nil {
				t.Errorf("an entry ends with %v", failed)
			}
		}
		if dropped == 0 {
			t.Error("Raft has answered every future; Await may no longer need to release them")
		}
	})
}
