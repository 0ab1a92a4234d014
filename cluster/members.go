package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
)

// A change of the membership names the configuration that its caller saw, and applies to that one or not at all. Unless
// it is forced, a change leaves a majority of voters that were heard of lately. No change removes a replica that
// receives a snapshot. A replica gets a vote only when it has caught up.

// ErrMembership marks refusals of changes of the membership. Nothing was changed.
var ErrMembership = errors.New("cluster: the membership stays as it is")

// ConfigurationChangedError says that the membership has changed since the caller saw it.
type ConfigurationChangedError struct{ Seen, Newest uint64 }

func (e *ConfigurationChangedError) Error() string {
	return fmt.Sprintf("cluster: the configuration of index %d is not the newest one, which is of index %d: look at the members again", e.Seen, e.Newest)
}

// Is makes a ConfigurationChangedError match ErrMembership.
func (e *ConfigurationChangedError) Is(target error) bool { return target == ErrMembership }

// QuorumError says that a change would leave too few voters that answer.
type QuorumError struct {
	Voters  []string // after the change
	Missing []string // of them, those that do not count for a majority now
}

func (e *QuorumError) Error() string {
	return fmt.Sprintf("cluster: quorum would be lost: of the voters %s that would remain, %d must answer and %s would not",
		strings.Join(e.Voters, ", "), peers.Quorum(len(e.Voters)), strings.Join(e.Missing, ", "))
}

// Is makes a QuorumError match ErrMembership.
func (e *QuorumError) Is(target error) bool { return target == ErrMembership }

func noChange(format string, args ...any) error {
	return fmt.Errorf("%w: %w", ErrMembership, fmt.Errorf(format, args...))
}

// AddNonvoter invites a replica: it gets a copy of everything and does not vote. seen is the index of the configuration
// that the caller saw, 0 for the newest. AddNonvoter returns the index of the new configuration, as the other changes
// do.
func (n *Node) AddNonvoter(ctx context.Context, id, addr string, seen uint64) (uint64, error) {
	if id == "" || addr == "" {
		return 0, noChange("a member needs a name and an address")
	}
	for _, s := range n.raft.Servers() {
		switch {
		case string(s.ID) == id && string(s.Address) == addr && s.Suffrage != raft.Voter:
			return n.stores.Config.Index(), nil // it is invited already
		case string(s.ID) == id:
			return 0, noChange("%s is a member already, at %s: replace it, or remove it first", id, s.Address)
		case string(s.Address) == addr:
			return 0, noChange("%s is the address of %s", addr, s.ID)
		}
	}
	return n.reconfig.commit(ctx, seen, func(prev uint64) raft.IndexFuture {
		return n.raft.AddNonvoter(raft.ServerID(id), raft.ServerAddress(addr), prev, enqueueTimeout)
	})
}

// CatchUp is how far a member is on its way to a vote.
type CatchUp struct {
	Heard           bool // since the wait began
	Applied, Target uint64
	Installing      bool
}

// Promote waits until a member has caught up, then gives it its vote. It calls progress now and then, which may be nil.
func (n *Node) Promote(ctx context.Context, id string, seen uint64, force bool, progress func(CatchUp)) (uint64, error) {
	s, ok := n.raft.Servers()[id]
	if !ok {
		return 0, noChange("%s is not a member: add it first", id)
	}
	if s.Suffrage == raft.Voter {
		return n.stores.Config.Index(), nil
	}
	if err := n.reconfig.checkSeen(seen); err != nil {
		return 0, err
	}
	if err := n.reconfig.awaitCaughtUp(ctx, id, progress); err != nil {
		return 0, err
	}
	if err := n.reconfig.checkQuorum(append(n.raft.Voters(), id), id); err != nil && !force {
		return 0, err
	}
	return n.reconfig.commit(ctx, seen, func(prev uint64) raft.IndexFuture {
		return n.raft.AddVoter(s.ID, s.Address, prev, enqueueTimeout)
	})
}

// Demote takes a member's vote.
func (n *Node) Demote(ctx context.Context, id string, seen uint64, force bool) (uint64, error) {
	s, ok := n.raft.Servers()[id]
	switch {
	case !ok:
		return 0, noChange("%s is not a member", id)
	case s.Suffrage != raft.Voter:
		return n.stores.Config.Index(), nil
	}
	if err := n.reconfig.checkWithout(id, force); err != nil {
		return 0, err
	}
	return n.reconfig.commit(ctx, seen, func(prev uint64) raft.IndexFuture {
		return n.raft.DemoteVoter(s.ID, prev, enqueueTimeout)
	})
}

// Remove ends a membership.
func (n *Node) Remove(ctx context.Context, id string, seen uint64, force bool) (uint64, error) {
	s, ok := n.raft.Servers()[id]
	if !ok {
		return 0, noChange("%s is not a member", id)
	}
	if h, ok := n.peers.Last(id); ok && time.Since(h.At) < n.peers.PresenceTimeout() && h.Status.GetInstalling() {
		return 0, noChange("%s installs a snapshot: wait until it is done, or stop the replica", id)
	}
	if s.Suffrage == raft.Voter {
		if err := n.reconfig.checkWithout(id, force); err != nil {
			return 0, err
		}
	}
	return n.reconfig.commit(ctx, seen, func(prev uint64) raft.IndexFuture {
		return n.raft.RemoveServer(s.ID, prev, enqueueTimeout)
	})
}

// Replacement names a member and the replica that takes its place: one of another name, or one of the same name with an
// empty disk.
type Replacement struct {
	ID      string // of the member
	NewID   string // empty for the same
	NewAddr string // empty for the same
	Seen    uint64
	Force   bool
}

// Replace removes a member, adds the replica that takes its place, waits until that one has caught up, and gives it its
// vote. A replica of another name gets its vote before the old member goes. Called again with the same arguments after
// an interruption, Replace goes on where it stopped. An emptied replica comes back as a new member and never with the
// vote of its name, because it has forgotten its promises.
func (n *Node) Replace(ctx context.Context, r Replacement, progress func(CatchUp)) (uint64, error) {
	r.NewID = cmp.Or(r.NewID, r.ID)
	if err := n.reconfig.checkSeen(r.Seen); err != nil {
		return 0, err
	}
	old, member := n.raft.Servers()[r.ID]
	if r.NewAddr == "" {
		switch p, known := n.peers.Peer(r.ID); {
		case member:
			r.NewAddr = string(old.Address)
		case known:
			r.NewAddr = p.Addr
		default:
			return 0, noChange("%s is not a member", r.ID)
		}
	}
	if r.NewID != r.ID {
		return n.reconfig.replaceByOther(ctx, r, member, progress)
	}
	if member && (old.Suffrage == raft.Voter || string(old.Address) != r.NewAddr) {
		if _, err := n.Remove(ctx, r.ID, 0, r.Force); err != nil {
			return 0, err
		}
	}
	if _, err := n.AddNonvoter(ctx, r.NewID, r.NewAddr, 0); err != nil {
		return 0, err
	}
	return n.Promote(ctx, r.NewID, 0, r.Force, progress)
}

// Move is a member's change of address: its ID, and the addresses From and To.
type Move = peers.Move

// Readdress writes the addresses in to into the data directory of a stopped replica. From its next start on, the
// replica looks for the members, itself included, at these addresses. Readdress returns the addresses that change.
func Readdress(dir string, to []Peer) (changed []Move, err error) { return peers.Readdress(dir, to) }
