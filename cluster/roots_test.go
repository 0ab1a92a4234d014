package cluster

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// wrongRoots makes a replica state a wrong root while bad names it.
func wrongRoots(bad map[string]*atomic.Bool) func(*Config) {
	return func(c *Config) {
		on := &atomic.Bool{}
		bad[c.NodeID] = on
		mark := byte(len(bad)) // each replica is wrong in its own way
		c.Seams.MutateRoot = func(r *Root) {
			if on.Load() {
				r.Root[0] ^= mark
			}
		}
	}
}

func seal(tb testing.TB, r *replica) {
	tb.Helper()
	_, err := r.node.Propose(tb.Context(), command.TypeSeal, command.Seal{Number: r.ledger.Position().Batch + 1, ProgramVersion: 1}.Append(nil))
	if err != nil {
		tb.Fatal(err)
	}
}

// Invariant 1: replicas exchange roots after each seal.
func TestRootsAreExchanged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newMeshGroup(t, 3, nil)
		l := g.leader()
		seal(t, l)
		time.Sleep(time.Second)
		for _, r := range g.replicas {
			if roots := r.node.Roots(1); len(roots) != 3 {
				t.Fatalf("%s knows %d roots of batch 1", r.id, len(roots))
			}
			if m, ok := r.node.MajorityRoot(1); !ok || m.Root != l.ledger.Position().Root {
				t.Fatalf("%s: majority %v %v", r.id, m, ok)
			}
			if _, ok := r.node.MajorityRoot(2); ok {
				t.Fatal("a majority for a batch that was never sealed")
			}
		}
	})
}

// Invariant 1: a minority replica quarantines itself, on record, and
// a minority leader first hands leadership over.
func TestMinorityIsQuarantined(t *testing.T) {
	t.Parallel()
	for _, who := range []string{"follower", "leader"} {
		t.Run(who, func(t *testing.T) {
			t.Parallel()
			bad := map[string]*atomic.Bool{}
			g := newTCP(t, 3, all(steady, wrongRoots(bad)))
			l := g.leader()
			victim := l
			if who == "follower" {
				victim = g.followers(l)[0]
			}
			bad[victim.id].Store(true)
			seal(t, l)
			var q *storage.QuarantinedError
			select {
			case err := <-victim.fatals:
				if !errors.As(err, &q) || q.Batch != 1 {
					t.Fatalf("fatal: %v", err)
				}
			case <-time.After(time.Minute):
				t.Fatal("the minority replica goes on")
			}
			if victim.node.IsLeader() {
				t.Fatal("the minority replica still leads")
			}
			next := g.leader(victim)
			if err := poll(t, func() bool { return read(next.ledger, func(s *ledgerState) int { return s.Quarantines }) == 1 }); err != nil {
				t.Fatalf("quarantine on record: %v", err)
			}
			g.crash(victim)
			err := g.tryOpen(victim)
			if !errors.As(err, &q) || !strings.Contains(err.Error(), "empty data directory") {
				t.Fatalf("open a quarantined directory: %v", err)
			}
			// The exit it names.
			bad[victim.id].Store(false)
			if err := os.Rename(victim.cfg.DataDir, filepath.Join(t.TempDir(), "aside")); err != nil {
				t.Fatal(err)
			}
			g.open(victim)
			g.awaitEqual()
			for _, r := range g.followers(victim) {
				select {
				case err := <-r.fatals:
					t.Fatalf("%s, of the majority: %v", r.id, err)
				default:
				}
			}
		})
	}
}

// Invariant 1: if no root has a majority, intake and anchoring halt, and no replica is quarantined.
func TestNoMajorityHalts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		bad := map[string]*atomic.Bool{}
		g := newMeshGroup(t, 3, wrongRoots(bad))
		l := g.leader()
		for _, f := range g.followers(l) {
			bad[f.id].Store(true)
		}
		bad[l.id].Store(false)
		seal(t, l)
		time.Sleep(2 * time.Second)
		for _, r := range g.replicas {
			if n := read(r.ledger, func(s *ledgerState) int { return s.Halts }); n != 1 {
				t.Errorf("%s applied %d halts", r.id, n)
			}
			if _, ok := r.node.MajorityRoot(1); ok {
				t.Errorf("%s sees a majority", r.id)
			}
			select {
			case err := <-r.fatals:
				t.Errorf("%s: %v", r.id, err)
			default:
			}
		}
	})
}

// A replica that was away learns the others' roots of the seals that it replays.
func TestRootsReachAReplicaThatWasAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newMeshGroup(t, 3, nil)
		l := g.leader()
		away := g.followers(l)[0]
		for _, o := range g.followers(away) {
			g.net.partition(away.id, o.id, true)
		}
		for range 3 {
			seal(t, l)
		}
		time.Sleep(5 * time.Second)
		for _, o := range g.followers(away) {
			g.net.partition(away.id, o.id, false)
		}
		time.Sleep(5 * time.Second)
		for b := uint64(1); b <= 3; b++ {
			if n := len(away.node.Roots(b)); n != 3 {
				t.Errorf("batch %d: %d roots", b, n)
			}
		}
	})
}

// Replicas that all restart from snapshots find the majority for a root again that the cursor has not recorded.
func TestRootsAreStatedAgainAfterARestart(t *testing.T) {
	t.Parallel()
	g := newTCP(t, 3, steady)
	known := func() {
		t.Helper()
		for _, r := range g.replicas {
			eventually(t, r.id+" to know a majority", func() bool {
				_, ok := r.node.MajorityRoot(1)
				return ok
			})
		}
	}
	seal(t, g.leader())
	known()
	g.awaitEqual() // two others are a majority for a replica that has not applied the seal
	for _, r := range g.replicas {
		if err := r.node.raft.Snapshot().Error(); err != nil {
			t.Fatal(err)
		}
	}
	for _, r := range g.replicas {
		g.crash(r)
	}
	for _, r := range g.replicas {
		g.open(r)
	}
	known()
}

// poll waits up to a minute of real time for a condition.
func poll(tb testing.TB, ok func() bool) error {
	tb.Helper()
	ctx, cancel := context.WithTimeout(tb.Context(), time.Minute)
	defer cancel()
	for !ok() {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(2 * time.Millisecond):
		}
	}
	return nil
}
