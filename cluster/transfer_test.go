package cluster

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// writesGoOn submits for a while beside a transfer, and fails if one submission waits for longer than limit.
func writesGoOn(t *testing.T, r *replica, limit time.Duration) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for sequence := uint64(1); ctx.Err() == nil; sequence++ {
			began := time.Now()
			_, _, err := r.node.Submit(t.Context(), []command.Submission{submission(77, sequence)}, nil)
			if took := time.Since(began); err != nil || took > limit {
				t.Errorf("submission %d took %v: %v", sequence, took, err)
				return
			}
			time.Sleep(5 * time.Millisecond)
		}
	}()
	return func() { cancel(); <-ended }
}

// Leadership is not handed to a replica that cannot take it: the refusal names the reason and the voters that could, the
// leader goes on, and no write fails or waits for long.
func TestATransferThatFailsCostsNothing(t *testing.T) {
	for _, c := range []struct {
		name, why string
		spoil     func(g *group, l, to *replica)
	}{
		{"dead", "does not answer", func(g *group, _, to *replica) { g.crash(to) }},
		{"dead for long", "does not answer", func(g *group, _, to *replica) { g.crash(to); time.Sleep(time.Minute) }},
		{"out of the leader's reach, heard of by it", "answered the leader", func(g *group, _, to *replica) {
			g.net.setDeaf(to.id)
			time.Sleep(10 * time.Second)
		}},
		{"deaf to the order to stand for election", "not elected", func(g *group, _, _ *replica) {
			g.net.mu.Lock()
			g.net.hang = make(chan struct{})
			g.net.mu.Unlock()
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g := newMeshGroup(t, 3, nil)
				l := g.leader()
				to, other := g.followers(l)[0], g.followers(l)[1]
				time.Sleep(time.Second)
				stop := writesGoOn(t, l, 4*l.node.cfg.ElectionTimeout)
				c.spoil(g, l, to)
				began := time.Now()
				err := l.node.TransferLeadership(t.Context(), to.id)
				no, ok := errors.AsType[*TransferError](err)
				if !ok || !strings.Contains(err.Error(), c.why) || !slices.Equal(no.Able, []string{other.id}) {
					t.Errorf("%v", err)
				}
				if took := time.Since(began); took > 4*l.node.cfg.ElectionTimeout {
					t.Errorf("refused after %v", took)
				}
				time.Sleep(time.Minute)
				stop()
				if !l.node.IsLeader() || len(l.fatals) > 0 {
					t.Errorf("the leader did not go on: %v, %d fatal errors", l.node.raft.State(), len(l.fatals))
				}
				if g.net.hang != nil {
					close(g.net.hang)
				}
			})
		})
	}
}

// A member counts as healthy only if the leader replicates to it, even if its status reaches the leader.
func TestHealthIsWhatTheLeaderReplicatesTo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newMeshGroup(t, 3, nil)
		l := g.leader()
		deaf := g.followers(l)[0]
		healthy := func(voters, tolerance int) {
			t.Helper()
			time.Sleep(5 * time.Second)
			m := l.node.Membership()
			if _, n := m.Voters(); n != voters || m.Tolerance() != tolerance {
				t.Errorf("%d healthy voters, tolerates %d: %+v", n, m.Tolerance(), m.Members)
			}
		}
		healthy(3, 1)
		g.net.setDeaf(deaf.id)
		healthy(2, 0)
		if h, ok := l.node.peers.Recent(deaf.id); !ok || h.GetNode() != deaf.id {
			t.Error("the test shows nothing: the leader does not hear of the member at all")
		}
		g.net.setDeaf("")
		healthy(3, 1)
	})
}

// A transfer waits for an entry that the leader is still writing, so that its caller gets a receipt.
func TestATransferWaitsForTheEntryBeingWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		delays := map[string]*atomic.Int64{}
		g := newMeshGroup(t, 3, slowLogs(delays))
		l := g.leader()
		delays[l.id].Store(int64(20 * time.Millisecond))
		outcome := make(chan Outcome, 1)
		subs := []command.Submission{submission(1, 1)}
		if err := l.node.SubmitAsync(t.Context(), subs, nil, func(o Outcome) { outcome <- o }); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if err := l.node.TransferLeadership(t.Context(), ""); err != nil {
			t.Fatal(err)
		}
		if o := <-outcome; o.Err != nil {
			t.Error(o.Err)
		}
	})
}

// Members that answer every heartbeat are healthy, however seldom heartbeats are sent.
func TestHealthOutlastsThePauseBetweenHeartbeats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newMeshGroup(t, 3, func(c *Config) {
			c.HeartbeatTimeout = 20 * time.Second
		})
		l := g.leader()
		for range 40 {
			time.Sleep(time.Second / 2)
			if m := l.node.Membership(); m.Tolerance() != 1 {
				t.Fatalf("%+v", m.Members)
			}
		}
	})
}
