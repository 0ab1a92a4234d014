package cluster

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
)

// writeGate says whether this replica takes writes. It does so exactly while it has a ready term: from the application
// of its term marker to the end of its leadership. During a leadership transfer, the gate holds writes back.
type writeGate struct {
	raft  *consensus
	book  *peers.Book
	tasks *task.Group

	ready       atomic.Uint64 // the term in which writes are taken, 0 if none
	quarantined atomic.Bool
	held        atomic.Pointer[chan struct{}] // closed when a transfer releases the writes that it holds back
	pending     atomic.Int64                  // group-commit entries that have passed enter and have no outcome yet
	parked      atomic.Int64                  // 1 while a transfer holds the newest pending entry back
}

// accepting reports whether writes are taken.
func (g *writeGate) accepting() bool {
	return g.ready.Load() != 0 && !g.tasks.Closing() && !g.quarantined.Load()
}

// IsLeader reports whether this replica leads and takes writes.
func (g *writeGate) IsLeader() bool { return g.accepting() && g.raft.Leads() }

// ReadyTerm returns the term whose marker this leader has applied, or 0.
func (g *writeGate) ReadyTerm() uint64 { return g.ready.Load() }

// leader returns the leader's id and API address; both are empty if none is known.
func (g *writeGate) leader() (id, rpcAddr string) {
	id = g.raft.LeaderID()
	p, _ := g.book.Peer(id)
	return id, p.RPCAddr
}

// NotLeader returns a NotLeaderError that names the current leader.
func (g *writeGate) NotLeader() error {
	id, rpc := g.leader()
	return &NotLeaderError{LeaderID: id, LeaderRPC: rpc}
}

// refusal returns the definite error of a replica that takes no writes.
func (g *writeGate) refusal() error {
	if g.tasks.Closing() {
		return ErrClosed
	}
	return g.NotLeader()
}

// enter lets the next entry of the group commit pass, after any transfer in progress. Unless it returns an error, the
// caller calls leave when the entry has its outcome.
func (g *writeGate) enter() error {
	g.pending.Add(1) // before both checks, so that a transfer or Close that begins after them waits for this entry
	if g.held.Load() != nil {
		g.parked.Store(1)
		g.awaitRelease(g.tasks.Context())
		g.parked.Store(0)
	}
	if !g.accepting() {
		g.leave()
		return g.refusal()
	}
	return nil
}

func (g *writeGate) leave() { g.pending.Add(-1) }

// idle reports whether Raft has no entry of the group commit in flight.
func (g *writeGate) idle() bool {
	return g.parked.Load() >= g.pending.Load() // read in this order: an entry is pending before it is parked
}

// hold makes all later proposals wait until the caller releases them.
func (g *writeGate) hold() (release func(), err error) {
	held := make(chan struct{})
	if !g.held.CompareAndSwap(nil, &held) {
		return nil, errors.New("another transfer is in progress")
	}
	return func() { g.held.Store(nil); close(held) }, nil
}

// awaitRelease returns once no transfer holds writes back.
func (g *writeGate) awaitRelease(ctx context.Context) {
	if held := g.held.Load(); held != nil {
		select {
		case <-*held:
		case <-ctx.Done():
		case <-g.tasks.Done():
		}
	}
}
