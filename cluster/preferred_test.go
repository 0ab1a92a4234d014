package cluster

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// prefer gives all running replicas the setting, and a probe that fails while broken is set.
func (g *group) prefer(names string, broken *atomic.Bool) {
	g.t.Helper()
	c := cursor.New()
	if err := c.Apply(cursor.Configured{Setting: cursor.SettingPreferredLeaders, Text: names}, cursor.Context{}); err != nil {
		g.t.Fatal(err)
	}
	for _, r := range g.replicas {
		r.ledger.cursor.Store(c)
		r.node.ServeProbes(func(context.Context, uint64) error {
			if broken.Load() {
				return errors.New("no access to L1")
			}
			return nil
		})
	}
}

// leadsAfter checks who leads after a time, and how many elections there were meanwhile.
func (g *group) leadsAfter(wait time.Duration, want *replica, elections uint64, when string) {
	g.t.Helper()
	term := g.leader().node.Term()
	time.Sleep(wait)
	if l := g.leader(); l != want || l.node.Term() != term+elections {
		g.t.Fatalf("%s, %s leads after %d elections; want %s after %d", when, l.id, l.node.Term()-term, want.id, elections)
	}
}

func TestLeadershipReturnsToAPreferredReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newMeshGroup(t, 3, nil)
		far := g.healthyLeader(t)
		near := g.followers(far)[0]
		var broken atomic.Bool
		broken.Store(true)
		g.prefer(near.id, &broken)
		g.leadsAfter(30*time.Second, far, 0, "while its probe fails")

		broken.Store(false)
		near.node.SetAudit(&Audit{What: "a commit"})
		g.leadsAfter(90*time.Second, far, 0, "while its L1 endpoints disagree")

		near.node.SetAudit(nil)
		c, ctx := &client{g: g, session: 1}, oneMinute(t)
		for began := time.Now(); time.Since(began) < 20*time.Second; time.Sleep(20 * time.Millisecond) {
			if _, err := c.next(ctx); err != nil {
				t.Fatal(err)
			}
		}
		g.leadsAfter(0, near, 0, "once it is fit")
		if g.awaitEqual(); c.unknown > 0 || uint64(len(near.ledger.Seen)) != c.sequence {
			t.Fatalf("%d of %d submissions are applied, and %d had no outcome", len(near.ledger.Seen), c.sequence, c.unknown)
		}

		g.handOver(far)
		g.leadsAfter(290*time.Second, far, 0, "after it has given leadership up")
		g.leadsAfter(20*time.Second, near, 1, "after its rest")
	})
}

func TestALeaderThatLeavesChoosesAPreferredReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newMeshGroup(t, 3, nil)
		first := g.healthyLeader(t)
		second := g.followers(first)[1] // without the setting, the other one's name would win
		g.prefer(first.id+","+second.id, new(atomic.Bool))
		if err := first.node.TransferLeadership(t.Context(), ""); err != nil {
			t.Fatal(err)
		}
		g.leadsAfter(0, second, 0, "after the transfer")
		g.leadsAfter(6*time.Minute, second, 0, "while a preferred replica leads")
	})
}
