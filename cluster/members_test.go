package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/membership"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/jepsen/loopback"
)

// shortLog makes logs short, so that a replica that joins later gets a snapshot.
func shortLog(c *Config) {
	c.SnapshotThreshold, c.TrailingLogs, c.SnapshotInterval = 16, 8, 50*time.Millisecond
	c.LogStore = storage.StoreBoltDB // raft-wal still finds deleted entries in its newest file, so no follower needs a snapshot
	c.ExchangeInterval = 50 * time.Millisecond
}

func oneMinute(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	return ctx
}

// load submits until it is stopped, and counts the acknowledged transitions.
type load struct {
	acknowledged atomic.Int64
	stop         func()
}

func (g *group) startLoad(t *testing.T) *load {
	t.Helper()
	f, ctx := &load{}, context.WithoutCancel(t.Context())
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	for session := range uint64(2) {
		c := &client{g: g, session: session + 1}
		wg.Go(func() {
			for ctx.Err() == nil {
				if _, err := c.next(ctx); err == nil {
					f.acknowledged.Add(1)
				}
			}
		})
	}
	f.stop = sync.OnceFunc(func() { cancel(); wg.Wait() })
	t.Cleanup(f.stop)
	return f
}

// awaitProgress waits until 50 more were acknowledged.
func (f *load) awaitProgress(t *testing.T) {
	t.Helper()
	until := f.acknowledged.Load() + 50
	eventually(t, "the flow to go on", func() bool { return f.acknowledged.Load() >= until })
}

func eventually(tb testing.TB, what string, ok func() bool) {
	tb.Helper()
	deadline := time.Now().Add(time.Minute)
	for !ok() {
		if time.Now().After(deadline) {
			tb.Fatalf("waited a minute for %s", what)
		}
		time.Sleep(2 * time.Millisecond)
	}
}

// joiner makes a replica that waits for its invitation, with an empty directory.
func (g *group) joiner(id string, members []Peer, tune func(*Config)) *replica {
	g.t.Helper()
	l, err := loopback.Listen()
	if err != nil {
		g.t.Fatal(err)
	}
	self := Peer{ID: id, Addr: l.Addr().String(), RPCAddr: "rpc-" + id}
	r := &replica{id: id, cfg: Config{
		NodeID: id, DataDir: g.t.TempDir(), Bind: self.Addr, Listener: l, Peers: append(slices.Clone(members), self), Join: true,
	}}
	all(busy, tune)(&r.cfg)
	g.open(r)
	g.t.Cleanup(func() { g.crash(r) })
	return r
}

// Invariant 11: a member whose disk is gone is replaced under load. It loses its vote, comes back as a new member, catches
// up by a snapshot, and only then votes again. Afterwards the cluster commits with its vote.
func TestReplaceAnEmptiedMember(t *testing.T) {
	t.Parallel()
	g := newTCP(t, 3, all(steady, shortLog))
	leader := g.leader()
	victim, other := g.followers(leader)[0], g.followers(leader)[1]
	f := g.startLoad(t)
	f.awaitProgress(t)
	g.crash(victim)
	if err := os.RemoveAll(victim.cfg.DataDir); err != nil {
		t.Fatal(err)
	}
	victim.cfg.Join = true
	g.open(victim)
	f.awaitProgress(t)
	if index, term := victim.ledger.AppliedIndex(), victim.node.Term(); index != 0 || term != 0 {
		t.Fatalf("%s applied %d and is at term %d before it was invited: it may vote", victim.id, index, term)
	}
	seen := leader.node.Membership().Index
	var told []CatchUp
	index, err := leader.node.Replace(oneMinute(t), Replacement{ID: victim.id, Seen: seen}, func(c CatchUp) { told = append(told, c) })
	if err != nil {
		t.Fatal(err)
	}
	if len(told) == 0 || !told[len(told)-1].Heard {
		t.Errorf("progress was %+v", told)
	}
	if m := leader.node.Membership(); m.Index != index || index <= seen {
		t.Errorf("configuration %d, was %d, replaced by %d", m.Index, seen, index)
	}
	f.awaitProgress(t)
	g.crash(other) // from here on nothing commits without the replaced one
	f.awaitProgress(t)
	g.open(other)
	f.stop()
	g.awaitEqual()
	eventually(t, "everybody to be well", func() bool {
		m := leader.node.Membership()
		voters, healthy := m.Voters()
		return voters == 3 && healthy == 3 && m.Tolerance() == 1
	})
	if first, err := victim.node.stores.Log.FirstIndex(); err != nil || first <= 1 {
		t.Errorf("the log of %s begins at %d (%v): it did not come by a snapshot", victim.id, first, err)
	}
	g.restart(victim) // with join still configured: it has a state now
	eventually(t, "the restarted one to follow", func() bool { return victim.ledger.AppliedIndex() >= leader.ledger.AppliedIndex() })
}

// A replica is added as a nonvoter, catches up and is promoted. The others learn its address, it leads, and it is removed
// again.
func TestAddPromoteLeadRemove(t *testing.T) {
	t.Parallel()
	g := newTCP(t, 3, all(steady, shortLog))
	leader := g.leader()
	f := g.startLoad(t)
	f.awaitProgress(t)
	d := g.joiner("d", leader.cfg.Peers, all(steady, shortLog))
	addr := d.cfg.Bind
	ctx := oneMinute(t)
	seen := leader.node.Membership().Index
	index, err := leader.node.AddNonvoter(ctx, "d", addr, seen)
	if err != nil {
		t.Fatal(err)
	}
	if again, err := leader.node.AddNonvoter(ctx, "d", addr, 0); err != nil || again != index {
		t.Errorf("added again: %d, %v", again, err)
	}
	var changed *membership.ConfigurationChangedError
	if _, err := leader.node.AddNonvoter(ctx, "e", "127.0.0.1:1", seen); !errors.As(err, &changed) || changed.Newest != index || !errors.Is(err, ErrMembership) {
		t.Errorf("a change of a configuration that is gone: %v", err)
	}
	for _, wrong := range [][2]string{{"d", "127.0.0.1:1"}, {"e", addr}, {"a", "127.0.0.1:1"}, {"", addr}} {
		if _, err := leader.node.AddNonvoter(ctx, wrong[0], wrong[1], 0); !errors.Is(err, ErrMembership) {
			t.Errorf("add %v: %v", wrong, err)
		}
	}
	eventually(t, "d to be a read replica", func() bool { return d.node.Status().ReadReplica })
	if _, err := leader.node.Promote(ctx, "d", index, false, nil); err != nil {
		t.Fatal(err)
	}
	g.setReplicas(append(slices.Clip(g.replicas), d)...)
	for _, r := range g.replicas {
		eventually(t, r.id+" to know d", func() bool {
			p, ok := r.node.peers.Peer("d")
			return ok && p.RPCAddr == "rpc-d" && len(r.node.raft.Voters()) == 4
		})
	}
	g.handOver(d)
	f.awaitProgress(t)
	eventually(t, "the former leader to name d", func() bool {
		id, rpc := leader.node.Leader()
		return id == "d" && rpc == "rpc-d"
	})
	if _, err := d.node.Remove(ctx, "d", 0, true); !errors.Is(err, ErrMembership) {
		t.Errorf("the leader removed itself: %v", err)
	}
	g.handOver(leader)
	if _, err := leader.node.Demote(ctx, "d", 0, false); err != nil {
		t.Fatal(err)
	}
	if got := leader.node.Replicas(); got != 3 {
		t.Errorf("%d voters", got)
	}
	if _, err := leader.node.Remove(ctx, "d", 0, false); err != nil {
		t.Fatal(err)
	}
	g.setReplicas(g.replicas[:3]...)
	f.awaitProgress(t)
	f.stop()
	g.awaitEqual()
	if m := leader.node.Membership(); len(m.Members) != 3 {
		t.Errorf("members %+v", m.Members)
	}
	if _, err := leader.node.Remove(ctx, "d", 0, false); !errors.Is(err, ErrMembership) {
		t.Errorf("removed twice: %v", err)
	}
}

// A member is replaced by one of another name and address, which votes before the old one goes.
func TestReplaceByAnother(t *testing.T) {
	t.Parallel()
	g := newTCP(t, 3, all(steady, shortLog))
	leader := g.leader()
	old := g.followers(leader)[0]
	f := g.startLoad(t)
	f.awaitProgress(t)
	d := g.joiner("d", leader.cfg.Peers, all(steady, shortLog))
	g.crash(old)
	if _, err := leader.node.Replace(oneMinute(t), Replacement{ID: old.id, NewID: "d", NewAddr: d.cfg.Bind}, nil); err != nil {
		t.Fatal(err)
	}
	servers := leader.node.raft.Servers()
	if _, still := servers[old.id]; still || len(servers) != 3 || servers["d"].Suffrage != raft.Voter {
		t.Errorf("the servers are %v", servers)
	}
	g.setReplicas(leader, g.followers(leader)[1], d)
	f.awaitProgress(t)
	f.stop()
	g.awaitEqual()
}

// The leader refuses a change that would lose quorum unless it is forced, and names the missing voters.
func TestNoChangeLosesQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newMeshGroup(t, 3, shortLog)
		leader := g.leader()
		well, dead := g.followers(leader)[0], g.followers(leader)[1]
		g.crash(dead)
		ctx := oneMinute(t)
		eventually(t, "the dead one to be missed", func() bool {
			m := leader.node.Membership()
			_, healthy := m.Voters()
			return healthy == 2 && m.Tolerance() == 0
		})
		for what, change := range map[string]func() (uint64, error){
			"demote": func() (uint64, error) { return leader.node.Demote(ctx, well.id, 0, false) },
			"remove": func() (uint64, error) { return leader.node.Remove(ctx, well.id, 0, false) },
			"replace": func() (uint64, error) {
				return leader.node.Replace(ctx, Replacement{ID: well.id}, nil)
			},
		} {
			var lost *membership.QuorumError
			if _, err := change(); !errors.As(err, &lost) || !slices.Equal(lost.Missing, []string{dead.id}) || len(lost.Voters) != 2 || !errors.Is(err, ErrMembership) {
				t.Errorf("%s: %v", what, err)
			}
		}
		if got := leader.node.Replicas(); got != 3 {
			t.Fatalf("%d voters after refusals", got)
		}
		if _, err := leader.node.Demote(ctx, dead.id, 0, false); err != nil {
			t.Fatalf("the dead one could go: %v", err)
		}
		short, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
		defer cancel()
		if _, err := leader.node.Promote(short, dead.id, 0, true, nil); !errors.Is(err, ErrNotApplied) || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("a dead one was promoted: %v", err)
		}
		asked := time.Now()
		_, err := leader.node.Promote(ctx, dead.id, 0, true, nil)
		if took := time.Since(asked); !errors.Is(err, ErrMembership) || !strings.Contains(fmt.Sprint(err), dead.id+" at ") || took > 30*time.Second {
			t.Errorf("after %v it was said of a silent one: %v", took, err)
		}
		if _, err := leader.node.Promote(ctx, "nobody", 0, true, nil); !errors.Is(err, ErrMembership) {
			t.Errorf("nobody was promoted: %v", err)
		}
		var notLeader *NotLeaderError
		if _, err := well.node.Demote(ctx, leader.id, 0, true); !errors.As(err, &notLeader) {
			t.Errorf("a follower changed the membership: %v", err)
		}
	})
}

// The leader never removes a replica that installs a snapshot, not even by force.
func TestNoneIsRemovedWhileItInstalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newMeshGroup(t, 3, nil)
		leader := g.leader()
		synctest.Wait() // between two exchanges: the injected statuses stay meanwhile
		installing, ctx := g.followers(leader)[0], oneMinute(t)
		for _, r := range g.followers(leader) {
			leader.node.receiveStatus(&peerv1.NodeStatus{Node: r.id, Version: 1, Installing: r == installing})
		}
		if _, err := leader.node.Remove(ctx, installing.id, 0, true); !errors.Is(err, ErrMembership) {
			t.Fatalf("it was removed: %v", err)
		}
		leader.node.receiveStatus(&peerv1.NodeStatus{Node: installing.id, Version: 1})
		if _, err := leader.node.Remove(ctx, installing.id, 0, false); err != nil {
			t.Fatal(err)
		}
	})
}

// A replica may join with a state machine that is one version away, and is refused beyond that.
func TestOneVersionOfDifference(t *testing.T) {
	t.Parallel()
	versioned := func(v uint32) func(*Config) {
		return func(c *Config) { steady(c); shortLog(c); c.Seams.Version = v }
	}
	g := newTCP(t, 3, versioned(2))
	leader, ctx := g.leader(), oneMinute(t)
	for i, v := range []uint32{1, 3, 4} {
		id := []string{"p", "q", "r"}[i]
		d := g.joiner(id, leader.cfg.Peers, versioned(v))
		if _, err := leader.node.AddNonvoter(ctx, id, d.cfg.Bind, 0); err != nil {
			t.Fatal(err)
		}
		_, err := leader.node.Promote(ctx, id, 0, true, nil)
		var refused *membership.VersionError
		if v == 4 {
			if !errors.As(err, &refused) || refused.Theirs != 4 || refused.Ours != 2 {
				t.Errorf("version 4 in a cluster of version 2: %v", err)
			}
			select {
			case fatal := <-d.fatals:
				if !errors.As(fatal, &refused) {
					t.Errorf("it ends by %v", fatal)
				}
			case <-ctx.Done():
				t.Error("a replica of version 4 goes on beside a leader of version 2")
			}
		} else if err != nil {
			t.Errorf("version %d in a cluster of version 2: %v", v, err)
		}
	}
}

// With CleanUpAfter the leader removes dead voters, down to CleanUpVoters.
func TestDeadVotersAreCleanedUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newMeshGroup(t, 5, func(c *Config) { shortLog(c); c.CleanUpAfter = 20 * time.Second })
		leader := g.leader()
		rest := g.followers(leader)
		for i, dead := range rest[:2] {
			g.crash(dead)
			eventually(t, dead.id+" to be removed", func() bool {
				_, still := leader.node.raft.Servers()[dead.id]
				return !still
			})
			if got := leader.node.Replicas(); got != 4-i {
				t.Fatalf("%d voters", got)
			}
		}
		audited := leader.ledger.audited()
		delete(audited, "cluster.CommitChange") // follows any change that is slow to commit
		if len(audited) != 1 || audited["cluster.CleanUp"] != 2 {
			t.Errorf("audit entries %v, want two removals", audited)
		}
		g.crash(rest[2])
		eventually(t, "it to be missed for long", func() bool {
			m := leader.node.Membership()
			i := slices.IndexFunc(m.Members, func(m Member) bool { return m.ID == rest[2].id })
			return i < 0 || m.Members[i].SinceContact > 2*leader.cfg.CleanUpAfter
		})
		if got := leader.node.Replicas(); got != 3 {
			t.Errorf("%d voters, never fewer than 3", got)
		}
	})
}

// A replica that was removed while it was down learns that, and stops calling the others. It takes part when it is added
// again.
func TestARemovedReplicaIsTold(t *testing.T) {
	t.Parallel()
	g := newTCP(t, 3, steady)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	l := g.healthyLeader(t)
	gone := g.followers(l)[0]
	g.crash(gone)
	if _, err := l.node.Remove(ctx, gone.id, 0, false); err != nil {
		t.Fatal(err)
	}
	term := l.node.Term()
	g.restartBusy(gone)
	eventually(t, "it to be told", gone.node.links.Removed)
	if _, err := gone.node.ReadBarrier(ctx); !errors.As(err, new(*NotLeaderError)) {
		t.Errorf("a linearizable read there: %v", err)
	}
	if _, err := l.node.AddNonvoter(ctx, gone.id, gone.cfg.Bind, 0); err != nil {
		t.Fatal(err)
	}
	if _, err := l.node.Promote(ctx, gone.id, 0, false, nil); err != nil {
		t.Fatal(err)
	}
	if err := poll(t, func() bool { return !gone.node.links.Removed() }); err != nil {
		t.Error("it does not take itself for a member again")
	}
	if now := l.node.Term(); now != term {
		t.Errorf("it caused an election: term %d after %d", now, term)
	}
	g.awaitEqual()
}
