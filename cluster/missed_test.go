package cluster

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/internal/membership"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

// absence is a cluster a, b, c whose member c is down while a leads and changes the membership.
type absence struct {
	*group
	t       *testing.T
	tune    func(*Config)
	a, b, c *replica
}

func newAbsence(t *testing.T, tune func(*Config)) *absence {
	t.Helper()
	g := newTCP(t, 3, tune)
	a := g.healthyLeader(t)
	s := &absence{group: g, t: t, tune: tune, a: a, b: g.followers(a)[0], c: g.followers(a)[1]}
	waitLineage(t, s.c)
	g.crash(s.c)
	return s
}

// change retries a command that the leader refuses until it has heard from its members.
func (s *absence) change(command func(ctx context.Context, leader *Node) (uint64, error)) {
	s.t.Helper()
	eventually(s.t, "a change of the membership", func() bool {
		_, err := command(oneMinute(s.t), s.leader().node)
		if err != nil && !errors.As(err, new(*membership.QuorumError)) {
			s.t.Fatal(err)
		}
		return err == nil
	})
}

// replace puts a replica of a new name in the place of old, which it stops.
func (s *absence) replace(old *replica, id string) *replica {
	s.t.Helper()
	r := s.joiner(id, s.leader().node.peers.Peers(), s.tune)
	s.change(func(ctx context.Context, leader *Node) (uint64, error) {
		return leader.Replace(ctx, Replacement{ID: old.id, NewID: id, NewAddr: r.cfg.Bind}, nil)
	})
	s.crash(old)
	s.setReplicas(append(s.followers(old), r)...)
	return r
}

// replaceBoth leaves no member that c knows. It returns the new ones, the leader first.
func (s *absence) replaceBoth() (leader, other *replica) {
	s.t.Helper()
	d := s.replace(s.b, "d")
	s.handOver(d)
	return d, s.replace(s.a, "e")
}

// moveOne leaves the voters b, c and d, with b at a new address.
func (s *absence) moveOne() (leader, other *replica) {
	s.t.Helper()
	d := s.joiner("d", s.a.cfg.Peers, s.tune)
	s.change(func(ctx context.Context, l *Node) (uint64, error) { return l.AddNonvoter(ctx, "d", d.cfg.Bind, 0) })
	s.change(func(ctx context.Context, l *Node) (uint64, error) { return l.Promote(ctx, "d", 0, false, nil) })
	s.change(func(ctx context.Context, l *Node) (uint64, error) { return l.Remove(ctx, s.b.id, 0, false) })
	file := s.c.cfg.Peers
	s.crash(s.b)
	s.move(s.b)
	s.c.cfg.Peers = file
	s.open(s.b)
	s.setReplicas(s.a, s.b, s.c, d)
	s.change(func(ctx context.Context, l *Node) (uint64, error) {
		return l.Replace(ctx, Replacement{ID: s.b.id, NewAddr: s.b.cfg.Bind}, nil)
	})
	s.handOver(d)
	s.change(func(ctx context.Context, l *Node) (uint64, error) { return l.Remove(ctx, s.a.id, 0, false) })
	s.crash(s.a)
	return d, s.b
}

// Two of three voters elect a leader, whichever changes one of them missed. Its file still has the founders.
func TestAMajorityElectsWhateverAMemberMissed(t *testing.T) {
	t.Parallel()
	replaceOne := func(s *absence) (leader, other *replica) { return s.a, s.replace(s.b, "d") }
	for name, c := range map[string]struct {
		changes func(*absence) (leader, other *replica)
		tune    func(*Config)
	}{
		"a replacement":        {replaceOne, steady},
		"two, with TLS":        {(*absence).replaceBoth, all(steady, withTLS(newTestCA(t)))},
		"two, and the entries": {(*absence).replaceBoth, all(steady, refillLog)},
		"a move, with TLS":     {(*absence).moveOne, all(steady, withTLS(newTestCA(t)))},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newAbsence(t, c.tune)
			leader, other := c.changes(s)
			f := s.startLoad(t)
			f.awaitProgress(t)
			s.crash(leader)
			s.restartBusy(other)
			s.restartBusy(s.c)
			f.awaitProgress(t)
			eventually(t, "the present membership", func() bool {
				return slices.Equal(s.c.node.raft.Voters(), other.node.raft.Voters())
			})
		})
	}
}

// A member that knows none of today's members finds them, also if it lost its disk or must hear all voters first.
func TestAReturningMemberLearnsTheMembership(t *testing.T) {
	t.Parallel()
	for name, meanwhile := range map[string]func(*testing.T, *replica){
		"emptied":       func(t *testing.T, r *replica) { t.Helper(); remove(t, r.cfg.DataDir) },
		"awaits voters": func(_ *testing.T, r *replica) { r.cfg.AwaitVoters = "always" },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newAbsence(t, steady)
			s.replaceBoth()
			meanwhile(t, s.c)
			s.open(s.c)
			eventually(t, "its vote", func() bool {
				status := s.c.node.Status()
				if !status.AwaitsVote() && s.c.resyncs() {
					t.Fatal("it is ready while it is resynced")
				}
				return !status.NoVote
			})
			s.awaitRefilled(t, s.c)
		})
	}
}

// A caller's record of one replica says nothing about another that has taken its address.
func TestARecordOfAnotherReplicaIsRefused(t *testing.T) {
	t.Parallel()
	_, r := newSingleReplica(t, "")
	_, err := r.node.PeerServer().Exchange(t.Context(), &peerv1.ExchangeRequest{
		Status: &peerv1.NodeStatus{Node: "c"}, Callee: "b", Remembered: &peerv1.Promise{Voted: 99},
	})
	if problem := r.node.gate.Problem(); err == nil || problem != "" {
		t.Errorf("answered with %v; it %s", err, problem)
	}
}

func TestARefusedReplacementChangesNothing(t *testing.T) {
	t.Parallel()
	s := newAbsence(t, steady)
	d := s.joiner("d", s.a.cfg.Peers, steady)
	far := s.joiner("e", s.a.cfg.Peers, func(c *Config) { c.Seams.Version = 9 })
	eventually(t, "c to be missed", func() bool { return s.a.node.health.Problem(s.c.id) != "" })
	before := s.a.node.Membership().Index
	for says, r := range map[string]Replacement{
		"transfer leadership": {ID: s.a.id, NewID: "d", NewAddr: d.cfg.Bind, Force: true},
		"is the address of":   {ID: s.c.id, NewAddr: s.b.cfg.Bind},
		"is another one, not": {ID: s.c.id, NewAddr: d.cfg.Bind},
		"one version":         {ID: s.c.id, NewID: "e", NewAddr: far.cfg.Bind},
		"quorum":              {ID: s.b.id},
	} {
		_, err := s.a.node.Replace(oneMinute(t), r, nil)
		if !errors.Is(err, ErrMembership) || !strings.Contains(err.Error(), says) {
			t.Errorf("%+v: %v", r, err)
		}
	}
	short, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if _, err := s.a.node.Replace(short, Replacement{ID: s.c.id}, nil); !errors.Is(err, ErrNotApplied) {
		t.Errorf("by a replica that does not run: %v", err)
	}
	if m := s.a.node.Membership(); m.Index != before {
		t.Errorf("the members are %+v", m.Members)
	}
	if !d.node.Status().NoVote || s.b.node.Status().NoVote {
		t.Error("NoVote does not tell a replica that waits from a voter")
	}
}
