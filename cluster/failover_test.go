package cluster

import (
	"context"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/loopback"
)

// When the leader's process dies, the liveness connections bring a new leader long before an election timer runs out.
func TestVigilSucceedsADeadLeader(t *testing.T) {
	t.Parallel()
	for _, n := range []int{3, 5} {
		t.Run(strconv.Itoa(n), func(t *testing.T) {
			g := newTCP(t, n, func(c *Config) { c.HeartbeatTimeout = 4 * time.Minute })
			first := g.leader()
			for _, r := range g.followers(first) {
				eventually(t, r.id+" to follow", func() bool { return r.node.raft.LeaderID() == first.id })
			}
			g.awaitEqual()
			g.crash(first)
			eventually(t, "a new leader", func() bool {
				return slices.ContainsFunc(g.followers(first), func(r *replica) bool { return r.node.IsLeader() })
			})
			g.submitIn(t, 1)
		})
	}
}

// A single node with a broken path to the leader starts no election.
func TestVigilOfOneDeposesNobody(t *testing.T) {
	t.Parallel()
	g := newTCP(t, 3, steady)
	closed, err := loopback.Listen()
	if err != nil {
		t.Fatal(err)
	}
	addr := closed.Addr().String()
	if err = closed.Close(); err != nil {
		t.Fatal(err)
	}
	eventually(t, "a closed port to refuse", func() bool { return peers.RefusesConnections(t.Context(), addr) })
	l := g.leader()
	f, term := g.followers(l)[0], l.node.Term()
	eventually(t, f.id+" to follow", func() bool { return f.node.raft.LeaderID() == l.id })
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	dials := 0
	f.node.failover.Watch(ctx, Peer{ID: l.id, Addr: addr}, func(context.Context, Peer) error {
		if dials++; dials > 1 { // it has consulted the other follower
			cancel()
		}
		return nil
	})
	if state := f.node.raft.State(); state != raft.Follower {
		t.Errorf("%s is a %v", f.id, state)
	}
	if _, _, err = l.node.Submit(t.Context(), []command.Submission{submission(1, 1)}, nil); err != nil || l.node.Term() != term {
		t.Errorf("term %d became %d: %v", term, l.node.Term(), err)
	}
}

// stallingStore stalls one write now and then.
type stallingStore struct {
	raft.LogStore
	stall  time.Duration
	next   atomic.Int64 // Unix nanoseconds
	stalls *atomic.Int64
}

func (s *stallingStore) StoreLogs(l []*raft.Log) error {
	now, at := time.Now().UnixNano(), s.next.Load()
	if now >= at && s.next.CompareAndSwap(at, now+int64(700*time.Millisecond)) {
		s.stalls.Add(1)
		time.Sleep(s.stall)
	}
	return s.LogStore.StoreLogs(l)
}

// With the default timeouts, disk stalls of 200 ms under load start no election. Time is simulated, so that nothing else
// stalls. The mesh is harsher than TCP: it has no fast path, and a follower's stall delays its heartbeats too.
func TestStallsStartNoElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stalls atomic.Int64
		g := newMeshGroup(t, 3, func(c *Config) {
			c.Seams.WrapLogStore = func(s raft.LogStore) raft.LogStore {
				return &stallingStore{LogStore: s, stall: 200 * time.Millisecond, stalls: &stalls}
			}
		})
		l := g.leader()
		term, end := l.node.Term(), time.Now().Add(5*time.Second)
		var load sync.WaitGroup
		for session := range uint64(32) {
			load.Go(func() {
				for seq := uint64(1); time.Now().Before(end); seq++ {
					if _, _, err := l.node.Submit(t.Context(), []command.Submission{submission(session+1, seq)}, nil); err != nil {
						t.Errorf("session %d: %v", session+1, err)
						return
					}
					time.Sleep(10 * time.Millisecond)
				}
			})
		}
		load.Wait()
		if n := stalls.Load(); n < 3*5 {
			t.Errorf("three disks stalled only %d times in five seconds", n)
		}
		if now := g.leader().node.Term(); now != term {
			t.Errorf("term %d became %d", term, now)
		}
	})
}
