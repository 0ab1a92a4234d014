package cluster

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// volume is a disk whose room a test sets.
type volume struct{ free atomic.Uint64 }

func (v *volume) space() (free, total uint64, err error) { return v.free.Load(), 100 << 30, nil }

const (
	testReserve = 1 << 30
	plenty      = 10 << 30
	scarce      = testReserve - 1
)

// volumes gives each replica of a group a disk of its own.
func volumes(vs map[string]*volume) func(*Config) {
	return func(c *Config) {
		v := &volume{}
		v.free.Store(plenty)
		vs[c.NodeID] = v
		c.Seams.Space, c.DiskReserve = v.space, testReserve
	}
}

// A leader without room hands over to a voter that has some. It stays a follower when its room comes back.
func TestLeaderWithoutRoomHandsOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		vs := map[string]*volume{}
		g := newMeshGroup(t, 3, volumes(vs))
		first := g.leader()
		c := &client{g: g, session: 1}
		if _, err := c.next(t.Context()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second) // the others' status arrives
		vs[first.id].free.Store(scarce)
		second := g.leader(first)
		if _, err := c.next(t.Context()); err != nil {
			t.Fatal(err)
		}
		g.awaitEqual() // the first one still follows
		vs[first.id].free.Store(plenty)
		time.Sleep(time.Minute)
		if now := g.leader(); now != second {
			t.Errorf("leadership went on to %s without a reason", now.id)
		}
		if c.unknown != 0 {
			t.Errorf("%d outcomes are unknown", c.unknown)
		}
	})
}

// While a majority lacks room, the leader refuses writes with a definite error and reads go on. Writes resume with the
// room.
func TestNoRoomRefusesWritesAndReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		vs := map[string]*volume{}
		g := newMeshGroup(t, 3, volumes(vs))
		leader := g.leader()
		if _, err := (&client{g: g, session: 1}).next(t.Context()); err != nil {
			t.Fatal(err)
		}
		for _, r := range g.followers(leader) {
			vs[r.id].free.Store(scarce)
		}
		time.Sleep(2 * time.Second)
		submit := func() error {
			_, _, err := leader.node.Submit(t.Context(), []command.Submission{submission(1, 2)}, nil)
			return err
		}
		full, ok := errors.AsType[*DiskError](submit())
		if !ok || full.RetryAfter <= 0 || !strings.Contains(full.Reason, "1 of 3 voters have free disk space") {
			t.Fatalf("the followers have no room, and a write gets %v", full)
		}
		if _, err := leader.node.Propose(t.Context(), command.TypeSessionOpen, nil); !errors.Is(err, full) && !isDisk(err) {
			t.Fatalf("a session was opened: %v", err)
		}
		if _, err := leader.node.ReadBarrier(t.Context()); err != nil {
			t.Fatalf("no reads: %v", err)
		}
		vs[leader.id].free.Store(scarce)
		time.Sleep(time.Second)
		if full, ok = errors.AsType[*DiskError](submit()); !ok || !strings.Contains(full.Reason, "are kept") {
			t.Fatalf("nobody has room, and a write gets %v", full)
		}
		if leader.node.Status().NoRoom == "" {
			t.Error("the status does not say so")
		}
		for _, v := range vs {
			v.free.Store(plenty)
		}
		time.Sleep(2 * time.Second)
		if err := submit(); err != nil {
			t.Fatalf("there is room again, and a write gets %v", err)
		}
		g.awaitEqual()
	})
}

func isDisk(err error) bool {
	_, ok := errors.AsType[*DiskError](err)
	return ok
}

// Below the floor the log takes nothing, terms and votes go on, and the cluster comes back whole.
func TestBelowTheFloorOnlyVotesAreWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		vs := map[string]*volume{}
		g := newMeshGroup(t, 3, volumes(vs))
		leader := g.leader()
		c := &client{g: g, session: 1}
		if _, err := c.next(t.Context()); err != nil {
			t.Fatal(err)
		}
		g.awaitEqual()
		before := leader.node.Status().LastIndex
		for _, v := range vs {
			v.free.Store(1)
		}
		time.Sleep(2 * time.Second)
		if _, err := leader.node.Propose(t.Context(), command.TypeCut, nil); !isDisk(err) {
			t.Fatalf("a command of the duties gets %v", err)
		}
		if s := leader.node.Status(); s.LastIndex != before {
			t.Errorf("the log went from %d to %d", before, s.LastIndex)
		}
		g.crash(leader) // the others vote, and cannot write an entry
		time.Sleep(5 * time.Second)
		for _, r := range g.followers(leader) {
			if s := r.node.Status(); s.Term < 2 || s.LastIndex != before {
				t.Errorf("%s: term %d, log to %d", r.id, s.Term, s.LastIndex)
			}
		}
		for _, v := range vs {
			v.free.Store(plenty)
		}
		if _, err := c.next(t.Context()); err != nil {
			t.Fatal(err)
		}
		g.open(leader)
		g.awaitEqual()
	})
}

// A leader with a slow disk hands over to a voter with a fast one. It stays if all disks are slow.
func TestSlowDiskHandsOver(t *testing.T) {
	for name, all := range map[string]bool{"one": false, "all": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				delays := map[string]*atomic.Int64{}
				g := newMeshGroup(t, 3, func(c *Config) {
					slowLogs(delays)(c)
					if all {
						c.HeartbeatTimeout = 3 * time.Second // here a follower's write delays heartbeats
					}
				})
				first := g.leader()
				c := &client{g: g, session: 1}
				time.Sleep(time.Second)
				for id, d := range delays {
					if all || id == first.id {
						d.Store(int64(1200 * time.Millisecond))
					}
				}
				limit := 10 * time.Second // enough for one attempt only
				if all {
					limit = 30 * time.Second
				}
				ctx, cancel := context.WithTimeout(t.Context(), limit)
				defer cancel()
				for first.node.IsLeader() && ctx.Err() == nil {
					if all { // the followers need pauses for their heartbeats
						_, _ = c.next(ctx)
						continue
					}
					c.sequence++ // without a wait for the outcome, so that entries are always pending
					_ = first.node.SubmitAsync(ctx, []command.Submission{submission(1, c.sequence)}, nil, func(Outcome) {})
					time.Sleep(50 * time.Millisecond)
				}
				if moved := !first.node.IsLeader(); moved == all {
					t.Errorf("leadership moved: %v", moved)
				}
			})
		})
	}
}

// slowLogs gives each replica of a group a log whose delay a test sets.
func slowLogs(delays map[string]*atomic.Int64) func(*Config) {
	return func(c *Config) {
		delay := &atomic.Int64{}
		delays[c.NodeID] = delay
		c.Seams.WrapLogStore = func(s raft.LogStore) raft.LogStore { return slowLog{s, delay} }
	}
}

// slowLog takes its time for each write.
type slowLog struct {
	raft.LogStore
	delay *atomic.Int64
}

func (s slowLog) StoreLog(e *raft.Log) error { return s.StoreLogs([]*raft.Log{e}) }

func (s slowLog) StoreLogs(es []*raft.Log) error {
	time.Sleep(time.Duration(s.delay.Load()))
	return s.LogStore.StoreLogs(es)
}

// The log stays within its budget, by a snapshot and a shorter tail, and all entries are counted.
func TestLogBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const budget = 1 << 20
		vs := map[string]*volume{}
		g := newMeshGroup(t, 3, func(c *Config) {
			volumes(vs)(c)
			c.LogBudget, c.SnapshotInterval = budget, 24*time.Hour
		})
		leader, most, sequence := g.leader(), uint64(0), uint64(0)
		for range 300 {
			subs := make([]command.Submission, 500)
			for i := range subs {
				sequence++
				subs[i] = submission(1, sequence)
			}
			if _, _, err := leader.node.Submit(t.Context(), subs, nil); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second / 2)
			most = max(most, leader.node.Status().Disk.Log)
		}
		for _, r := range g.replicas {
			d := r.node.disk.Look()
			if d.Refuses != "" || d.Log == 0 || d.Log >= budget {
				t.Errorf("%s: %+v", r.id, d)
			}
		}
		if most < budget/2 {
			t.Errorf("the log never held more than %d bytes: nothing was tried", most)
		}
		g.awaitEqual()
	})
}

// slowSnapshots take a while to begin.
type slowSnapshots struct{ raft.SnapshotStore }

func (s slowSnapshots) Create(version raft.SnapshotVersion, index, term uint64, c raft.Configuration, configured uint64, trans raft.Transport) (raft.SnapshotSink, error) {
	time.Sleep(30 * time.Second)
	return s.SnapshotStore.Create(version, index, term, c, configured, trans)
}

// The number of trailing entries returns to its usual value, however long the snapshot takes that cuts the log.
func TestTheLogIsCutShortOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		vs := map[string]*volume{}
		g := newMeshGroup(t, 1, func(c *Config) {
			volumes(vs)(c)
			c.LogBudget, c.SnapshotInterval = 1<<20, 24*time.Hour
			c.Seams.Snapshots = slowSnapshots{c.Seams.Snapshots}
		})
		node := g.leader().node
		usual := node.raft.ReloadableConfig()
		for sequence := uint64(0); node.raft.ReloadableConfig() == usual; time.Sleep(time.Second / 2) {
			subs := make([]command.Submission, 500)
			for i := range subs {
				sequence++
				subs[i] = submission(1, sequence)
			}
			if _, _, err := node.Submit(t.Context(), subs, nil); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(100 * time.Second)
		if now := node.raft.ReloadableConfig(); now != usual {
			t.Errorf("%+v has become %+v", usual, now)
		}
	})
}
