package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
)

// A member is healthy if it counts for a majority now. Changes of the membership and transfers of leadership go by
// this.

// Member is one server of the configuration, with its state and health.
type Member struct {
	PeerStatus
	Healthy    bool   // counts for a majority: see problem
	Installing bool   // receiving or restoring a snapshot
	Version    uint32 // of its state machine; 0 if not heard of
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
		Index: n.stores.Config.Index(), Term: n.raft.CurrentTerm(), CommitIndex: n.raft.CommitIndex(), Observer: n.cfg.NodeID,
	}
	m.Leader, _ = n.Leader()
	for _, s := range n.raft.GetConfiguration().Configuration().Servers {
		m.Members = append(m.Members, n.health.member(s, m.Leader))
	}
	slices.SortFunc(m.Members, func(a, b Member) int { return cmp.Compare(a.ID, b.ID) })
	return m
}

// healthCheck judges members by their newest statuses and, on the leader, by their answers to AppendEntries.
type healthCheck struct{ node *Node }

func (hc *healthCheck) member(s raft.Server, leader string) Member {
	n := hc.node
	p, _ := n.peers.Peer(string(s.ID))
	m := Member{PeerStatus: PeerStatus{Peer: p, Voter: s.Suffrage == raft.Voter, Leader: p.ID == leader}}
	m.Addr = string(s.Address)
	if p.ID == n.cfg.NodeID {
		m.Heard, m.Term, m.LastIndex, m.AppliedIndex = true, n.raft.CurrentTerm(), n.raft.LastIndex(), n.machine.AppliedIndex()
		m.LastWrite = time.Duration(n.stores.Writes.LastUs.Load()) * time.Microsecond
		m.Installing, m.Version = n.stores.Config.Installing(), n.cfg.Seams.Version
	} else if h, ok := n.peers.Last(p.ID); ok {
		m.Heard, m.SinceContact = true, time.Since(h.At)
		m.Term, m.LastIndex, m.AppliedIndex = h.Status.GetTerm(), h.Status.GetLastIndex(), h.Status.GetAppliedIndex()
		m.Lag = h.Applied - min(h.Applied, m.AppliedIndex)
		m.LastWrite = time.Duration(h.Status.GetLastWriteUs()) * time.Microsecond
		m.Installing, m.Version = h.Status.GetInstalling(), h.Status.GetVersion()
	}
	m.Problem = hc.problem(p.ID)
	m.Healthy = m.Problem == ""
	return m
}

// problem says why a member does not count for a majority, in words that follow its name; it is empty if the member
// does. The leader goes by whether it replicates to the member, a follower by the member's status.
func (hc *healthCheck) problem(id string) string {
	n := hc.node
	if id == n.cfg.NodeID {
		return cmp.Or(hc.absence(id), n.gate.Problem())
	}
	h, _ := n.peers.Last(id)
	if why := cmp.Or(hc.absence(id), h.Status.GetMemoryProblem()); why != "" {
		return why
	}
	switch lag := h.Applied - min(h.Applied, h.Status.GetAppliedIndex()); {
	case lag > maxLag:
		return fmt.Sprintf("is %d entries behind", lag)
	case n.raft.State() == raft.Leader && !n.replication.KeepsUp(id):
		return "answers the leader, and its log does not keep up"
	}
	return ""
}

// absence is problem without the check of how far the member is behind.
func (hc *healthCheck) absence(id string) string {
	n := hc.node
	h, heard := n.peers.Last(id)
	switch {
	case id == n.cfg.NodeID:
		h.Status = n.ownStatus()
	case !heard:
		return "was never heard of by " + n.cfg.NodeID
	case time.Since(h.At) >= n.peers.PresenceTimeout():
		return "was not heard of for " + time.Since(h.At).Round(time.Millisecond).String()
	}
	switch status := h.Status; {
	case status.GetWaiting():
		return cmp.Or(status.GetMemoryProblem(), "holds nothing and waits to be filled")
	case status.GetRefill():
		return "is filled and has not its vote back yet"
	case status.GetInstalling():
		return "installs a snapshot"
	case status.GetDiskRefuses() != "":
		return "has no room on its disk: " + status.GetDiskRefuses()
	case id != n.cfg.NodeID && n.raft.State() == raft.Leader:
		return n.replication.Silence(id)
	}
	return ""
}
