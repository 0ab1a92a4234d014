package membership

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

var errDeposed = errors.New("deposed")

// leader is the manager of replica a. It stands in for Raft, the write path and replication.
type leader struct {
	*Manager

	mu          sync.Mutex // guards servers, index and steps
	servers     map[string]raft.Server
	index       uint64
	steps       []string
	audit       []cursor.AuditEntry
	deaf        string // does not answer AppendEntries
	uncommitted bool
	deposed     bool // without knowing it
}

type future struct {
	index uint64
	err   error
}

func (f future) Error() error  { return f.err }
func (f future) Index() uint64 { return f.index }

func (l *leader) Servers() map[string]raft.Server {
	l.mu.Lock()
	defer l.mu.Unlock()
	return maps.Clone(l.servers)
}

func (l *leader) Voters() []string {
	servers := l.Servers()
	maps.DeleteFunc(servers, func(_ string, s raft.Server) bool { return s.Suffrage != raft.Voter })
	return slices.Sorted(maps.Keys(servers))
}

func (l *leader) ConfigIndex() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.index
}

func (l *leader) change(step string, id raft.ServerID, suffrage raft.ServerSuffrage, prev uint64) raft.IndexFuture {
	l.mu.Lock()
	defer l.mu.Unlock()
	if prev != l.index {
		return future{err: errors.New("configuration changed")}
	}
	if l.servers[string(id)] = (raft.Server{ID: id, Suffrage: suffrage}); step == "remove" {
		delete(l.servers, string(id))
	}
	l.index, l.steps = l.index+1, append(l.steps, step+" "+string(id))
	return future{index: l.index}
}

func (l *leader) AddVoter(id raft.ServerID, _ raft.ServerAddress, prev uint64, _ time.Duration) raft.IndexFuture {
	return l.change("promote", id, raft.Voter, prev)
}

func (l *leader) AddNonvoter(id raft.ServerID, _ raft.ServerAddress, prev uint64, _ time.Duration) raft.IndexFuture {
	return l.change("add", id, raft.Nonvoter, prev)
}

func (l *leader) DemoteVoter(id raft.ServerID, prev uint64, _ time.Duration) raft.IndexFuture {
	return l.change("demote", id, raft.Nonvoter, prev)
}

func (l *leader) RemoveServer(id raft.ServerID, prev uint64, _ time.Duration) raft.IndexFuture {
	return l.change("remove", id, raft.Nonvoter, prev)
}

func (l *leader) RecordAction(_ context.Context, method, subject string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.steps = append(l.steps, method)
	l.audit = append(l.audit, cursor.AuditEntry{Kind: cursor.AuditOperator, Detail: method + " " + subject})
	l.audit = l.audit[max(0, len(l.audit)-cursor.MaxAudit):]
	return nil
}

func (l *leader) trail() []cursor.AuditEntry {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.audit
}

func (l *leader) history() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Join(l.steps, ", ")
}

func (l *leader) ConfigCommitted() bool                        { return !l.uncommitted }
func (l *leader) IsLeader() bool                               { return true }
func (l *leader) NotLeader() error                             { return errDeposed }
func (l *leader) Await(_ context.Context, f raft.Future) error { return f.Error() }
func (l *leader) KeepsUp(string) bool                          { return true }

func (l *leader) Silence(id string) string {
	if id == l.deaf {
		return "does not answer the leader"
	}
	return ""
}

func (l *leader) confirm(context.Context) (uint64, error) {
	if l.deposed {
		return 0, errDeposed
	}
	return 1, nil
}

// applied is the leader's applied index.
const applied = 100

// newLeader returns the leader of the voters a, b and c. It has just heard from both others.
func newLeader() *leader {
	l := &leader{servers: map[string]raft.Server{}, index: 1}
	set := peers.NewSet(peers.NewBook("a", []peers.Peer{{ID: "a"}, {ID: "b"}, {ID: "c"}}), time.Minute, nil)
	for _, id := range []string{"a", "b", "c"} {
		l.servers[id] = raft.Server{ID: raft.ServerID(id)}
		set.Record(&peerv1.NodeStatus{Node: id, AppliedIndex: applied}, applied)
	}
	l.Manager = &Manager{
		Self: "a", Interval: time.Second, Raft: l, Leader: l, Peers: set,
		Health:  &Health{Self: "a", Peers: set, Replication: l, Leads: l.IsLeader},
		Applied: func() uint64 { return applied }, Confirm: l.confirm, OnChange: func() {}, Audit: l.trail,
		OtherNode: func(error) bool { return false },
		Logger:    slog.New(slog.DiscardHandler),
	}
	return l
}

func Example() {
	l := newLeader()
	l.deaf = "c" // its status arrives, but the leader's entries do not reach it
	_, err := l.Remove(context.Background(), "b", 0, false)
	fmt.Println(err)
	// Output: cluster: quorum would be lost: of the voters a, c that would remain, 2 must answer and c would not
}

// Whatever makes c unhealthy, b stays unless the removal is forced.
func TestNoChangeRestsOnAnUnhealthyVoter(t *testing.T) {
	for _, s := range []*peerv1.NodeStatus{
		{Waiting: true}, {Refill: true}, {Installing: true}, {DiskRefuses: "full"}, {MemoryProblem: "a clone"}, {},
	} {
		l, leadersIndex := newLeader(), uint64(0)
		if proto.Size(s) == 0 {
			leadersIndex = MaxLag + 1
		}
		s.Node = "c"
		l.Peers.Record(s, leadersIndex)
		if _, err := l.Remove(t.Context(), "b", 0, false); !errors.As(err, new(*QuorumError)) {
			t.Errorf("%v: %v", s, err)
		}
		if _, err := l.Remove(t.Context(), "b", 0, true); err != nil || l.history() != "remove b" {
			t.Errorf("%v, forced: %q, %v", s, l.history(), err)
		}
	}
}

func TestChangesThatForceDoesNotAllow(t *testing.T) {
	l := newLeader()
	l.Peers.Record(&peerv1.NodeStatus{Node: "c", Installing: true}, 0)
	for id, seen := range map[string]uint64{"a": 0, "b": 7, "c": 0} { // the leader, a stale view, an installation
		if _, err := l.Remove(t.Context(), id, seen, true); !errors.Is(err, ErrMembership) || l.history() != "" {
			t.Errorf("remove %s: %q, %v", id, l.history(), err)
		}
	}
}

// Invariant 11: only a committed configuration, on a confirmed leader, invites a replica or tells it of its removal.
func TestStandingNeedsACommitAndAQuorum(t *testing.T) {
	for _, c := range []struct{ uncommitted, deposed bool }{{false, false}, {true, false}, {false, true}} {
		l, want := newLeader(), !c.uncommitted && !c.deposed
		l.servers["c"] = raft.Server{ID: "c", Suffrage: raft.Nonvoter}
		l.uncommitted, l.deposed = c.uncommitted, c.deposed
		if got := l.Standing(t.Context(), "c", true); got != (Standing{Invited: want}) {
			t.Errorf("%+v, a nonvoter: %+v", c, got)
		}
		if got := l.Standing(t.Context(), "z", false); got != (Standing{Removed: want}) {
			t.Errorf("%+v, a non-member: %+v", c, got)
		}
		if got := l.Standing(t.Context(), "b", true); got != (Standing{Voter: true}) {
			t.Errorf("%+v, a voter: %+v", c, got)
		}
	}
}

// The leader demotes a voter that lost its state, on record, and promotes it only after it has caught up.
func TestTheLeaderResyncsAVoter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeader()
		go l.Maintain(t.Context())
		for _, step := range []struct {
			waiting bool
			applied uint64
			want    string
		}{
			{true, 0, "cluster.Refill, demote c"},
			{false, applied - 1, "cluster.Refill, demote c"},
			{false, applied, "cluster.Refill, demote c, promote c"},
		} {
			for range 10 {
				time.Sleep(time.Second)
				s := &peerv1.NodeStatus{Node: "c", Refill: true, Waiting: step.waiting, AppliedIndex: step.applied}
				l.Peers.Record(s, applied)
			}
			if l.history() != step.want {
				t.Fatalf("%+v: %s", step, l.history())
			}
		}
	})
}

// A member that loses its disk again during its resync no longer asks for its vote.
func TestTheLeaderRemembersAnOwedVote(t *testing.T) {
	for operatorDemotes, want := range map[bool]string{
		false: "cluster.Refill, demote c, promote c, cluster.RefillEnded", true: "cluster.Refill, demote c, cluster.RefillEnded",
	} {
		synctest.Test(t, func(t *testing.T) {
			l := newLeader()
			go l.Maintain(t.Context())
			for i := range 20 {
				time.Sleep(time.Second)
				l.Peers.Record(&peerv1.NodeStatus{Node: "c", Refill: i < 5, Waiting: i < 10, AppliedIndex: applied}, applied)
				if i == 7 && operatorDemotes {
					_, _ = l.Demote(t.Context(), "c", 0, false)
				}
			}
			if l.history() != want {
				t.Errorf("%s, want %s", l.history(), want)
			}
		})
	}
}

// The audit trail keeps only its newest entries, and the member may be down for long.
func TestAnOwedVoteOutlastsTheAuditTrail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeader()
		go l.Maintain(t.Context())
		report := func(lost bool) {
			for range 5 {
				time.Sleep(time.Second)
				s := &peerv1.NodeStatus{Node: "c", Refill: lost, Waiting: lost, AppliedIndex: applied}
				l.Peers.Record(s, applied)
			}
		}
		if report(true); len(l.Voters()) != 2 {
			t.Fatalf("c is not demoted: %s", l.history())
		}
		for range 3 * cursor.MaxAudit {
			time.Sleep(time.Second)
			_ = l.RecordAction(t.Context(), "another call", "")
		}
		if report(false); len(l.Voters()) != 3 {
			t.Errorf("the voters are %v", l.Voters())
		}
	})
}

func TestAClaimToAVoteEndsUnderAnEarlierRelease(t *testing.T) {
	for later, owed := range map[cursor.AuditEntry]bool{
		{Kind: cursor.AuditOperator, Detail: `MembersService/DemoteMember id="c" force=true`}: false,
		{Kind: cursor.AuditOperator, Detail: `MembersService/RemoveMember id="c"`}:            false,
		{Kind: cursor.AuditOperator, Detail: `MembersService/RemoveMember id="c2"`}:           true,
		{Kind: cursor.AuditGenesis}: false,
	} {
		l := newLeader()
		l.audit = []cursor.AuditEntry{{Kind: cursor.AuditOperator, Detail: demotedMethod + " c" + demotedSuffix}, later}
		if l.owesVote("c") != owed {
			t.Errorf("after %+v, a vote should be owed: %t", later, owed)
		}
	}
}
