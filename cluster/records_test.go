package cluster

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// recordSyncs counts the writes of a log that have a record: with an entry of orders, and without.
type recordSyncs struct {
	raft.LogStore
	shared, alone atomic.Int64
}

func (s *recordSyncs) StoreLogs(entries []*raft.Log) error {
	has := map[command.Type]bool{}
	for _, e := range entries {
		if t, _, err := command.DecodeFrame(e.Data); err == nil {
			has[t] = true
		}
	}
	if has[command.TypeCursor] && has[command.TypeEntry] {
		s.shared.Add(1)
	} else if has[command.TypeCursor] {
		s.alone.Add(1)
	}
	time.Sleep(2 * time.Millisecond)
	return s.LogStore.StoreLogs(entries)
}

// While a client trades, the records of three duties share its syncs on every replica. The scheduler may part a record
// from its entry, and under the race detector it does so at random unless there is one processor. The bound leaves room
// for the rest.
func TestRecordsShareSyncsWithOrders(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	synctest.Test(t, func(t *testing.T) {
		logs := map[string]*recordSyncs{}
		g := newMeshGroup(t, 3, func(c *Config) {
			log := &recordSyncs{}
			logs[c.NodeID] = log
			c.Seams.WrapLogStore = func(s raft.LogStore) raft.LogStore { log.LogStore = s; return log }
		})
		leader, cl := g.leader(), &client{g: g, session: 1}
		trading, stop := context.WithCancel(t.Context())
		var trader, duties sync.WaitGroup
		trader.Go(func() {
			for trading.Err() == nil {
				_, _ = cl.next(trading)          // it fails only when it is stopped
				time.Sleep(3 * time.Millisecond) // the client's round trip
			}
		})
		const each = 50
		for range 3 {
			duties.Go(func() {
				for i := range each {
					time.Sleep(41*time.Millisecond + time.Duration(i)*377*time.Microsecond)
					if _, err := leader.node.Propose(t.Context(), command.TypeCursor, nil); err != nil {
						t.Error(err)
					}
				}
			})
		}
		duties.Wait()
		stop()
		trader.Wait()
		for id, log := range logs {
			if shared, alone := log.shared.Load(), log.alone.Load(); shared < 3*each/2 {
				t.Errorf("%s: records shared %d syncs with orders, and took %d of their own", id, shared, alone)
			}
		}
	})
}

// A record waits only while orders flow, and not for long. A halt never waits. The time is simulated.
func TestRecordsWaitOnlyForOrdersThatFlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newMeshGroup(t, 3, nil)
		leader, cl := g.leader(), &client{g: g, session: 1}
		for _, c := range []struct {
			kind        command.Type
			after       time.Duration // the last order
			least, most time.Duration
		}{
			{command.TypeCursor, 0, time.Millisecond, maxRecordWait},
			{command.TypeCursor, maxRecordWait + time.Millisecond, 0, 0},
			{command.TypeHalt, 0, 0, 0},
		} {
			if _, err := cl.next(t.Context()); err != nil {
				t.Fatal(err)
			}
			time.Sleep(c.after)
			began := time.Now()
			if _, err := leader.node.Propose(t.Context(), c.kind, nil); err != nil {
				t.Fatal(err)
			}
			if took := time.Since(began); took < c.least || took > c.most {
				t.Errorf("%s, %v after an order, takes %v; want %v to %v", c.kind, c.after, took, c.least, c.most)
			}
		}
	})
}
