package cluster

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/cluster/internal/membership"
	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
)

// Package membership has the rules for these changes. Each names the index of the configuration that its caller saw
// (seen; 0 for the latest), and returns the index of the new one.

// ErrMembership marks refused changes of the membership. Nothing was changed.
var ErrMembership = membership.ErrMembership

// ErrIncomplete says that a step of a replacement was refused after an earlier one had changed the membership.
var ErrIncomplete = membership.ErrIncomplete

type (
	// CatchUp is a member's progress towards its promotion: it has Applied so many of Target entries.
	CatchUp = membership.CatchUp
	// Replacement names a member by ID, and by NewID and NewAddr the replica that takes its place; empty for the same.
	Replacement = membership.Replacement
)

// AddNonvoter invites a replica: it gets a copy of everything and does not vote.
func (n *Node) AddNonvoter(ctx context.Context, id, addr string, seen uint64) (uint64, error) {
	return n.members.AddNonvoter(ctx, id, addr, seen)
}

// Promote waits until a member has caught up, then makes it a voter. It calls progress periodically, unless that is
// nil.
func (n *Node) Promote(
	ctx context.Context, id string, seen uint64, force bool, progress func(CatchUp),
) (uint64, error) {
	index, err := n.members.Promote(ctx, id, seen, force, progress)
	return index, markNotApplied(err)
}

// Demote makes a voter a nonvoter. Unless forced, it leaves a majority of healthy voters.
func (n *Node) Demote(ctx context.Context, id string, seen uint64, force bool) (uint64, error) {
	return n.members.Demote(ctx, id, seen, force)
}

// Remove ends a membership. Unless forced, it leaves a majority of healthy voters.
func (n *Node) Remove(ctx context.Context, id string, seen uint64, force bool) (uint64, error) {
	return n.members.Remove(ctx, id, seen, force)
}

// Replace removes a member, adds the replica that takes its place, waits until that has caught up, and promotes it. A
// replica of another name is promoted before the old member is removed. After an interruption, a call with the same
// arguments resumes where it stopped.
func (n *Node) Replace(ctx context.Context, r Replacement, progress func(CatchUp)) (uint64, error) {
	index, err := n.members.Replace(ctx, r, progress)
	return index, markNotApplied(err)
}

// markNotApplied classifies an abandoned wait for a member as a definite failure.
func markNotApplied(err error) error {
	if _, abandoned := errors.AsType[*membership.CatchUpError](err); abandoned {
		return fmt.Errorf("%w: %w", ErrNotApplied, err)
	}
	return err
}

// Move is a member's change of address: its ID, and the addresses From and To.
type Move = peers.Move

// Readdress writes the addresses in to into the data directory of a stopped replica. From its next start on, the
// replica looks for the members, itself included, at these addresses. Readdress returns the addresses that change.
func Readdress(dir string, to []Peer) (changed []Move, err error) { return peers.Readdress(dir, to) }
