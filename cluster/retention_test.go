package cluster

import (
	"context"
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// slowLedger takes its time to restore a snapshot.
type slowLedger struct {
	*ledger
	restore  time.Duration
	restores atomic.Int64
}

func (l *slowLedger) Restore(content io.ReadCloser) error {
	l.restores.Add(1)
	time.Sleep(l.restore)
	return l.ledger.Restore(content)
}

// Under load, a follower catches up although its restore of a snapshot outlasts the leader's trailing entries.
func TestAFollowerThatRestoresSlowlyCatchesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newMeshGroup(t, 3, func(c *Config) {
			c.TrailingLogs, c.SnapshotThreshold, c.SnapshotInterval = 16, 8, 100*time.Millisecond
		})
		leader := g.leader()
		slow := g.followers(leader)[0]
		ctx, cancel := context.WithCancel(t.Context())
		var load sync.WaitGroup
		load.Go(func() {
			c := &client{g: &group{replicas: g.replicas}, session: 1}
			for ctx.Err() == nil {
				if _, err := c.next(ctx); err != nil && ctx.Err() == nil {
					t.Errorf("the load: %v", err)
				}
				time.Sleep(5 * time.Millisecond)
			}
		})
		g.crash(slow)
		time.Sleep(5 * time.Second)
		machine := &slowLedger{restore: 3 * time.Second}
		slow.wrap = func(l *ledger) Machine { machine.ledger = l; return machine }
		g.open(slow)
		before := leader.ledger.Position().Index
		time.Sleep(30 * time.Second)
		if machine.restores.Load() == 0 {
			t.Error("the follower restored no snapshot")
		}
		// At that rate the log grows by several times the trailing entries during one restore.
		if grown := leader.ledger.Position().Index - before; grown < 1000 {
			t.Errorf("the load wrote only %d entries in 30 s", grown)
		}
		if behind := leader.ledger.Position().Index - slow.ledger.Position().Index; behind > 64 {
			t.Errorf("after 30 s it is %d entries behind, and has restored %d snapshots", behind, machine.restores.Load())
		}
		if first, err := leader.node.stores.Log.FirstIndex(); err != nil || leader.node.raft.LastIndex()-first > 200 {
			t.Errorf("the leader still keeps entries from %d to %d (%v)", first, leader.node.raft.LastIndex(), err)
		}
		cancel()
		load.Wait()
	})
}

// heldLedger restores a snapshot only after release is closed.
type heldLedger struct {
	*ledger
	begun, release chan struct{}
}

func (l *heldLedger) Restore(content io.ReadCloser) error {
	l.begun <- struct{}{}
	<-l.release
	return l.ledger.Restore(content)
}

// A leader closes though a follower still restores the snapshot that it was sent.
func TestALeaderClosesWhileAFollowerRestores(t *testing.T) {
	t.Parallel()
	g := newTCP(t, 3, func(c *Config) { steady(c); c.LogStore, c.TrailingLogs = storage.StoreBoltDB, 8 })
	leader := g.leader()
	follower := g.followers(leader)[0]
	c := &client{g: g, session: 1}
	c.commit(t)
	g.awaitEqual()
	g.crash(follower)
	many := make([]command.Submission, 4000) // Raft waits for the answer for a time that grows with the snapshot
	for i := range many {
		many[i] = submission(2, uint64(i+1))
	}
	if _, _, err := leader.node.Submit(oneMinute(t), many, nil); err != nil {
		t.Fatal(err)
	}
	g.snapshotAlone(t, c, leader, 20)
	g.snapshotAlone(t, c, leader, 20) // a request that is held for the follower may have all entries of the first one
	held := &heldLedger{begun: make(chan struct{}, 8), release: make(chan struct{})}
	follower.wrap = func(l *ledger) Machine { held.ledger = l; return held }
	release := sync.OnceFunc(func() { close(held.release) })
	t.Cleanup(release)
	g.open(follower)
	select {
	case <-held.begun:
	case <-oneMinute(t).Done():
		t.Fatalf("no restore; the follower is at %d of %d", follower.ledger.Position().Index, leader.ledger.Position().Index)
	}
	g.crash(leader) // fails unless everything of the leader ends within a minute
	release()
	g.restartBusy(leader)
	c.commit(t)
	g.awaitEqual()
}
