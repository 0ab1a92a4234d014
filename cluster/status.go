package cluster

import (
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// A status is a snapshot for people and metrics; nothing decides by it.

// PeerStatus is the state of another replica, as far as this node knows it.
type PeerStatus struct {
	Peer
	Voter        bool
	Leader       bool
	Heard        bool          // ever, since this node started
	SinceContact time.Duration // meaningless if not heard
	Term         uint64
	LastIndex    uint64
	AppliedIndex uint64
	Lag          uint64 // entries behind this node's commit index; in a Member, behind its applied index when the status came
	LastWrite    time.Duration
	Problem      string // why it does not count for a majority; empty if it does
}

// Clock says how the times that this replica knows differ.
type Clock struct {
	Skew time.Duration // by which this replica's clock is ahead of the agreed time; negative if it is behind
	Lead time.Duration // by which the log's time is ahead of the agreed time; negative if it is behind
}

// Status is the state of this node.
type Status struct {
	NodeID       string
	State        string // Raft's word: Follower, Candidate, Leader, Shutdown
	Accepting    bool   // takes writes
	Term         uint64
	LeaderID     string
	LeaderRPC    string
	LastIndex    uint64
	CommitIndex  uint64
	AppliedIndex uint64
	SinceLeader  time.Duration // since the last contact with a leader, 0 on the leader
	LastWrite    time.Duration // of the last write to the log
	Disk         storage.Disk
	NoRoom       string        // why transitions are refused for lack of disk space, here or on other voters
	Stalled      time.Duration // how long this leader has committed none of the waiting entries
	Clock        Clock
	Quarantined  bool
	Memory       string  // describes lost durable state, a clone or a fork; empty if there is none
	NoVote       bool    // it is no voter, may not vote yet, or is being resynced
	ReadReplica  bool    // it is a member that is not meant to vote, and has all its state
	InFlight     int64   // admitted transitions without an outcome
	Slowed       string  // why this node, which leads, slows intake; empty if it does not
	SlowedTotal  uint64  // transitions refused for that, since the start
	BacklogFill  float64 // share of its limit that the backlog takes; from 1 on, a leader refuses transitions
	Backlog      string  // what the backlog consists of; empty below half of its limit
	Peers        []PeerStatus
}

// AwaitsVote reports whether the node lacks a vote for another reason than being a read replica.
func (s Status) AwaitsVote() bool { return s.NoVote && !s.ReadReplica }

// outageAfter is for how long a leader may commit nothing before that counts as an outage.
const outageAfter = 5 * time.Second

// CommitsNothing reports whether the node leads, and has had entries waiting for five seconds without committing any.
func (s Status) CommitsNothing() bool { return s.Stalled >= outageAfter }

// Status returns the node's state.
func (n *Node) Status() Status {
	s := Status{
		NodeID: n.cfg.NodeID, State: n.raft.State().String(), Accepting: n.writes.accepting(), Term: n.raft.CurrentTerm(),
		LastIndex: n.raft.LastIndex(), CommitIndex: n.raft.CommitIndex(), AppliedIndex: n.machine.AppliedIndex(),
		LastWrite:   time.Duration(n.stores.Writes.LastUs.Load()) * time.Microsecond,
		Quarantined: n.writes.quarantined.Load(), InFlight: n.commits.admitted.Load(),
	}
	s.Memory = n.gate.Problem()
	s.Disk, s.Stalled, s.NoRoom = n.disk.Status(), n.stall.Uncommitted(), n.diskWatch.Refusal()
	s.Disk.SlowestWrite = n.diskWatch.SlowestWrite()
	if s.SlowedTotal = n.commits.intake.refused.Load(); s.Accepting {
		s.Slowed = n.commits.intake.behind(backlogOf(n.machine.Cursor()))
	}
	s.BacklogFill, s.Backlog = n.commits.limit.status(n.machine)
	s.Clock.Skew, s.Clock.Lead = n.clock.Offsets()
	s.LeaderID, s.LeaderRPC = n.Leader()
	if at := n.raft.LastContact(); n.raft.State() != raft.Leader && !at.IsZero() {
		s.SinceLeader = time.Since(at)
	}
	voters, whole := n.raft.Voters(), n.gate.Whole() && !n.links.Removed()
	self, member := n.raft.Servers()[n.cfg.NodeID]
	s.NoVote = !whole || !slices.Contains(voters, n.cfg.NodeID)
	s.ReadReplica = whole && member && self.Suffrage != raft.Voter
	for _, p := range n.peers.Peers() {
		if p.ID == n.cfg.NodeID {
			continue
		}
		ps := PeerStatus{Peer: p, Voter: slices.Contains(voters, p.ID), Leader: p.ID == s.LeaderID, Problem: n.health.Problem(p.ID)}
		if h, ok := n.peers.Last(p.ID); ok {
			ps.Heard, ps.SinceContact = true, time.Since(h.At)
			ps.Term, ps.LastIndex, ps.AppliedIndex = h.Status.GetTerm(), h.Status.GetLastIndex(), h.Status.GetAppliedIndex()
			ps.Lag = s.CommitIndex - min(s.CommitIndex, ps.AppliedIndex)
			ps.LastWrite = time.Duration(h.Status.GetLastWriteUs()) * time.Microsecond
		}
		s.Peers = append(s.Peers, ps)
	}
	return s
}
