package cluster

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// skewedClock is a wall clock that a test moves.
type skewedClock struct{ ahead atomic.Int64 }

func (c *skewedClock) now() time.Time           { return time.Now().Add(time.Duration(c.ahead.Load())) }
func (c *skewedClock) set(offset time.Duration) { c.ahead.Store(int64(offset)) }

// newClockGroup opens replicas whose clocks a test moves, by id.
func newClockGroup(t *testing.T, n int) (*group, map[string]*skewedClock) {
	t.Helper()
	clocks := map[string]*skewedClock{}
	for _, id := range ids(n) {
		clocks[id] = &skewedClock{}
	}
	return newMeshGroup(t, n, func(c *Config) { c.Seams.Clock = clocks[c.NodeID].now }), clocks
}

// logAhead submits and says how far the log's time is ahead of the true one.
func logAhead(t *testing.T, g *group, by *client) time.Duration {
	t.Helper()
	if _, err := by.next(t.Context()); err != nil {
		t.Fatal(err)
	}
	return time.Until(time.UnixMilli(g.leader().ledger.Status().ClockMs))
}

// The log's time follows the majority's clocks, whatever the leader's shows: at the beginning, when it jumps, and after
// another has taken over.
func TestTheLogFollowsNoSingleClock(t *testing.T) {
	for _, off := range []time.Duration{25 * time.Hour, time.Hour, -time.Hour, -25 * time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			g, clocks := newClockGroup(t, 3)
			c := &client{g: g, session: 1}
			near := func(when string) {
				t.Helper()
				if d := logAhead(t, g, c); d.Abs() > time.Second {
					t.Errorf("%v, the leader's clock off by %v: the log's time is ahead by %v", when, off, d)
				}
			}
			first := g.leader()
			near("at the beginning")
			clocks[first.id].set(off)
			for range 20 {
				time.Sleep(time.Second)
				near("after a jump")
			}
			if s := first.node.Status().Clock; (s.Skew-off).Abs() > time.Second || s.Lead.Abs() > time.Second {
				t.Errorf("the status says %+v", s)
			}
			if err := first.node.TransferLeadership(t.Context(), ""); err != nil {
				t.Fatal(err)
			}
			g.leader(first)
			time.Sleep(time.Second)
			near("under another leader")
		})
	}
}

// A history does not begin with the time of one clock.
func TestAHistoryBeginsAtTheMajoritysTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		wrong := &skewedClock{}
		wrong.set(25 * time.Hour)
		g := newMeshGroup(t, 3, func(c *Config) {
			if c.NodeID == "a" {
				c.Seams.Clock = wrong.now
			} else {
				c.HeartbeatTimeout, c.ElectionTimeout = 3*time.Second, 3*time.Second
			}
		})
		if l := g.leader(); l.id != "a" {
			t.Skipf("%s leads", l.id)
		}
		if d := logAhead(t, g, &client{g: g, session: 1}); d.Abs() > time.Second {
			t.Errorf("the log's time is ahead by %v", d)
		}
	})
}

// A log whose time is ahead goes on, slower than real time, and heals.
func TestALogThatIsAheadHeals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newMeshGroup(t, 3, nil)
		c, leader := &client{g: g, session: 1}, g.leader()
		ahead := command.TermMarker{TermHint: leader.node.Term(), Node: leader.id, TimeMs: time.Now().Add(4 * time.Minute).UnixMilli()}
		if _, err := leader.node.Propose(t.Context(), command.TypeTermMarker, ahead.Append(nil)); err != nil {
			t.Fatal(err)
		}
		last := logAhead(t, g, c)
		if last < 239*time.Second {
			t.Fatalf("the log is ahead by %v", last)
		}
		for range 15 {
			time.Sleep(40 * time.Second)
			now := logAhead(t, g, c)
			if passed := now - last + 40*time.Second; passed < 16*time.Second {
				t.Errorf("in 40 seconds the log's time went on by %v", passed)
			}
			last = now
		}
		if last.Abs() > time.Second {
			t.Errorf("the log's time is still ahead by %v", last)
		}
	})
}

// A single replica has only its own clock. The log's time follows a jump of 25 hours over several minutes, so a client that
// goes on submitting keeps its session, which expires after a day.
func TestAJumpEndsNoSessionInUse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, clocks := newClockGroup(t, 1)
		c := &client{g: g, session: 1}
		last := logAhead(t, g, c)
		clocks["a"].set(25 * time.Hour)
		for range 10 {
			time.Sleep(time.Minute)
			now := logAhead(t, g, c)
			if now-last > 8*time.Hour {
				t.Errorf("in a minute the log's time went on by %v", now-last)
			}
			last = now
		}
		if last < 24*time.Hour {
			t.Errorf("after ten minutes the log's time is ahead by %v", last)
		}
	})
}

// Of two clocks that differ, the one that agrees with the log's time counts.
func TestTheLogDecidesBetweenTwoClocks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, clocks := newClockGroup(t, 3)
		c, leader := &client{g: g, session: 1}, g.leader()
		logAhead(t, g, c)
		g.crash(g.followers(leader)[0])
		time.Sleep(20 * time.Second)
		clocks[leader.id].set(time.Hour)
		for range 10 {
			time.Sleep(time.Second)
			if d := logAhead(t, g, c); d.Abs() > time.Second {
				t.Fatalf("the log's time is ahead by %v", d)
			}
		}
	})
}
