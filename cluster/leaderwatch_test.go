package cluster

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/loopback"
)

// When the leader's process dies, the liveness connections bring a new leader long before an election timer runs out.
func TestVigilSucceedsADeadLeader(t *testing.T) {
	t.Parallel()
	for _, n := range []int{3, 5} {
		succeeded := false
		// On a loaded machine two followers may miss each other and split the votes. Then a timer decides.
		for tries := 0; !succeeded && tries < 3; tries++ {
			succeeded = succeedsADeadLeader(t, n)
		}
		if !succeeded {
			t.Fatalf("%d replicas: no leader each time", n)
		}
	}
}

func succeedsADeadLeader(t *testing.T, n int) bool {
	t.Helper()
	g := newTCP(t, n, func(c *Config) { c.HeartbeatTimeout = 2 * time.Minute })
	first := g.leader()
	for _, r := range g.followers(first) {
		eventually(t, r.id+" to follow", func() bool { return r.node.leaderWatch.leads(first.id) })
	}
	g.awaitEqual()
	start := time.Now()
	g.crash(first)
	var next *replica
	for time.Since(start) < 30*time.Second && next == nil {
		for _, r := range g.followers(first) {
			if r.node.IsLeader() {
				next = r
			}
		}
		time.Sleep(time.Millisecond)
	}
	if next != nil {
		t.Logf("%d replicas: %s leads after %v", n, next.id, time.Since(start))
		g.submitIn(t, 1)
	}
	for _, r := range g.replicas {
		g.crash(r)
	}
	return next != nil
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
	if err := closed.Close(); err != nil {
		t.Fatal(err)
	}
	eventually(t, "a closed port to refuse", func() bool { return refusesConnections(t.Context(), addr) })
	l := g.leader()
	if refusesConnections(t.Context(), l.cfg.Bind) {
		t.Fatal("a replica that runs was called gone")
	}
	f, term := g.followers(l)[0], l.node.Term()
	eventually(t, f.id+" to follow", func() bool { return f.node.leaderWatch.leads(l.id) })
	f.node.leaderWatch.campaignIfGone(Peer{ID: l.id, Addr: addr})
	if state := f.node.raft.State(); state != raft.Follower {
		t.Errorf("%s is a %v", f.id, state)
	}
	if _, _, err := l.node.Submit(t.Context(), []command.Submission{submission(1, 1)}, nil); err != nil || l.node.Term() != term {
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

// With the default timeouts, disk stalls of 200 ms under load start no election. Other load on the machine may start one
// now and then, so the test tries several times: stalls would start one every time.
func TestStallsStartNoElection(t *testing.T) {
	if testing.Short() {
		t.Skip("takes five seconds of real time")
	}
	for range 8 {
		first, last := termsUnderLoad(t, 200*time.Millisecond)
		if first == last {
			return
		}
		t.Logf("term %d became %d", first, last)
	}
	if first, last := termsUnderLoad(t, 0); first != last {
		t.Skip("what else runs on this machine starts elections without any stall")
	}
	t.Fatal("an election each time")
}

// termsUnderLoad are the terms before and after five seconds of load on disks that stall now and then.
func termsUnderLoad(t *testing.T, stall time.Duration) (first, last uint64) {
	t.Helper()
	var stalls atomic.Int64
	g := newTCP(t, 3, func(c *Config) {
		c.HeartbeatTimeout = 0 // the default
		c.Seams.WrapLogStore = func(s raft.LogStore) raft.LogStore { return &stallingStore{LogStore: s, stall: stall, stalls: &stalls} }
	})
	l := g.leader()
	first = l.node.Term()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	var accepted atomic.Int64
	done := make(chan struct{})
	for i := range 32 {
		go func() {
			for seq := uint64(1); ; seq++ {
				if _, _, err := l.node.Submit(ctx, []command.Submission{submission(uint64(i+1), seq)}, nil); err != nil {
					done <- struct{}{}
					return
				}
				accepted.Add(1)
			}
		}()
	}
	for range 32 {
		<-done
	}
	last = g.leader().node.Term()
	t.Logf("%d stalls, %d transitions", stalls.Load(), accepted.Load())
	for _, r := range g.replicas {
		g.crash(r)
	}
	return first, last
}

// A dying process's kernel completes new connections until it has closed the listener, so one accepted connection proves
// nothing. A live process never counts as gone.
func TestRefusedOutlastsADyingListener(t *testing.T) {
	t.Parallel()
	for range 8 { // a loaded machine may take longer than refusalDial to close the listener
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		addr := l.Addr().String()
		if refusesConnections(t.Context(), addr) {
			t.Fatal("a listener that nobody accepts from was called gone")
		}
		closing := time.AfterFunc(refusalDial/10, func() { _ = l.Close() })
		defer closing.Stop()
		if refusesConnections(t.Context(), addr) {
			return
		}
	}
	t.Fatal("a listener that closed late was never called gone")
}
