package cluster

import (
	"cmp"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
)

// Member is one server of the configuration, with its state and health.
type Member struct {
	PeerStatus
	Healthy    bool   // counts towards a majority; otherwise Problem says why not
	Installing bool   // receiving or restoring a snapshot
	Version    uint32 // of its state machine; 0 if not heard of
	HTTPAddr   string // its Config.HTTPAddr; empty if not heard of
}

// Membership is the configuration, as this node sees it.
type Membership struct {
	Index       uint64 // Raft index of the configuration
	Term        uint64
	CommitIndex uint64
	Leader      string
	Observer    string
	Members     []Member // by id
}

// Voters returns how many members vote, and how many of those are healthy.
func (m *Membership) Voters() (voters, healthy int) {
	for i := range m.Members {
		if m.Members[i].Voter {
			voters++
			if m.Members[i].Healthy {
				healthy++
			}
		}
	}
	return voters, healthy
}

// Tolerance returns how many healthy voters may fail before writes stop.
func (m *Membership) Tolerance() int {
	voters, healthy := m.Voters()
	return max(0, healthy-peers.Quorum(voters))
}

// Membership reports the members and their health. Only the leader knows whether it replicates to a member: a follower
// judges by the statuses that it hears.
func (n *Node) Membership() Membership {
	m := Membership{
		Index: n.raft.ConfigIndex(), Term: n.raft.CurrentTerm(), CommitIndex: n.raft.CommitIndex(),
		Observer: n.cfg.NodeID,
	}
	m.Leader, _ = n.Leader()
	for _, s := range n.raft.GetConfiguration().Configuration().Servers {
		m.Members = append(m.Members, n.member(s, m.Leader))
	}
	slices.SortFunc(m.Members, func(a, b Member) int { return cmp.Compare(a.ID, b.ID) })
	return m
}

// member describes one server of the configuration.
func (n *Node) member(s raft.Server, leader string) Member {
	p, _ := n.peers.Peer(string(s.ID))
	m := Member{Peer: p, Voter: s.Suffrage == raft.Voter, Leader: p.ID == leader}
	m.Addr = string(s.Address)
	if p.ID == n.cfg.NodeID {
		m.Heard, m.Term = true, n.raft.CurrentTerm()
		m.LastIndex, m.AppliedIndex = n.raft.LastIndex(), n.machine.AppliedIndex()
		m.LastWrite = time.Duration(n.stores.Writes.LastUs.Load()) * time.Microsecond
		m.Installing, m.Version, m.HTTPAddr = n.stores.Config.Installing(), n.cfg.Seams.Version, n.cfg.HTTPAddr
	} else if h, ok := n.peers.Last(p.ID); ok {
		m.Heard, m.SinceContact = true, time.Since(h.At)
		m.Term, m.LastIndex, m.AppliedIndex = h.Status.GetTerm(), h.Status.GetLastIndex(), h.Status.GetAppliedIndex()
		m.Lag = h.Lag()
		m.LastWrite = time.Duration(h.Status.GetLastWriteUs()) * time.Microsecond
		m.Installing, m.Version, m.HTTPAddr = h.Status.GetInstalling(), h.Status.GetVersion(), h.Status.GetHttpAddress()
	}
	m.Problem = n.health.Problem(p.ID)
	if h, waits := n.gate.Waits(p.ID); waits { // it counts as absent, but the operator must not take it for dead
		m.Heard, m.SinceContact, m.Problem = true, time.Since(h.At), h.Status.GetMemoryProblem()
	}
	m.Healthy = m.Problem == ""
	return m
}
