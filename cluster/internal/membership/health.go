package membership

import (
	"cmp"
	"fmt"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

// MaxLag is the number of entries by which a healthy replica may be behind.
const MaxLag = 1024

// Replication tells how a member responds to this leader's AppendEntries.
type Replication interface {
	Silence(id string) string // empty if it responds
	KeepsUp(id string) bool
}

// Health judges whether a member counts towards a majority now. The leader goes by whether it replicates to the member;
// a follower has only the member's status.
type Health struct {
	Self        string
	Peers       *peers.Set
	Replication Replication
	Leads       func() bool               // whether Raft is in the leader state
	Own         func() *peerv1.NodeStatus // this replica's status
}

// Problem says why a member is unhealthy, in words that follow its name. It is empty if the member is healthy.
func (hc *Health) Problem(id string) string {
	if id == hc.Self {
		own := hc.Own()
		return cmp.Or(unfit(own), own.GetMemoryProblem())
	}
	h, _ := hc.Peers.Last(id)
	if why := cmp.Or(hc.Absence(id), h.Status.GetMemoryProblem()); why != "" {
		return why
	}
	switch {
	case h.Lag() > MaxLag:
		return fmt.Sprintf("is %d entries behind", h.Lag())
	case hc.Leads() && !hc.Replication.KeepsUp(id):
		return "answers the leader, and its log does not keep up"
	}
	return ""
}

// Absence is Problem for another member, without the check of how far it is behind.
func (hc *Health) Absence(id string) string {
	h, present := hc.Peers.Present(id)
	switch {
	case h.At.IsZero():
		return "was never heard of by " + hc.Self
	case !present:
		return "was not heard of for " + time.Since(h.At).Round(time.Millisecond).String()
	}
	if why := unfit(h.Status); why != "" || !hc.Leads() {
		return why
	}
	return hc.Replication.Silence(id)
}

// unfit says why a replica is unhealthy by its own account.
func unfit(s *peerv1.NodeStatus) string {
	switch {
	case s.GetWaiting():
		return cmp.Or(s.GetMemoryProblem(), "is empty and waits to be resynced")
	case s.GetRefill():
		return "is being resynced and has no vote yet"
	case s.GetInstalling():
		return "installs a snapshot"
	case s.GetDiskRefuses() != "":
		return "has too little free disk space: " + s.GetDiskRefuses()
	}
	return ""
}
