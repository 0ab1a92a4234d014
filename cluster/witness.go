package cluster

import (
	"errors"

	"github.com/hashicorp/raft"
)

// A transport sees each promise that replicas give each other, and notes it (memory.go). It carries no message to or from a
// replica that takes no part.

// witness answers a transport's questions about its replica, and notes promises. A transport has none until the stores are
// open.
type witness struct {
	memory    *memory
	aside     func() bool                              // whether the replica takes no part
	mayVote   func() error                             // why it gives no vote, not even to itself
	mayFollow func(leader string, snapshot bool) error // why it takes nothing from this leader
}

var errAside = errors.New("cluster: this replica takes no part: the others have not confirmed what it remembers")

// refused returns why this replica exchanges no Raft message; nil if it does.
func (t *transport) refused() error {
	if w := t.witness.Load(); w != nil && w.aside() {
		return errAside
	}
	return nil
}

// admit returns why this replica does not take a message; nil if it does.
func (t *transport) admit(message any) error {
	w := t.witness.Load()
	if err := t.refused(); err != nil || w == nil {
		return err
	}
	switch q := message.(type) {
	case *raft.AppendEntriesRequest:
		return w.mayFollow(string(q.ID), false)
	case *raft.InstallSnapshotRequest:
		return w.mayFollow(string(q.ID), true)
	}
	return nil
}

// led notes how far a leader's log goes, because the leader writes entries to its own log before it sends them.
func (t *transport) led(q *raft.AppendEntriesRequest) {
	if w := t.witness.Load(); w != nil && q.PrevLogEntry > 0 { // no heartbeat
		w.memory.holds(string(q.ID), q.Term, compared(q))
	}
}

// confirmed notes that a member has the log up to the end of a request.
func (t *transport) confirmed(id raft.ServerID, q *raft.AppendEntriesRequest) {
	t.keep.Confirmed(id, q, t.full)
	if w := t.witness.Load(); w != nil {
		w.memory.holds(string(id), q.Term, compared(q))
	}
}

// RequestPreVote implements raft.WithPreVote.
func (t *transport) RequestPreVote(id raft.ServerID, target raft.ServerAddress, q *raft.RequestPreVoteRequest, p *raft.RequestPreVoteResponse) error {
	if err := t.maySolicit(); err != nil {
		return err
	}
	return t.Wire.RequestPreVote(id, target, q, p) //nolint:wrapcheck // Raft's own
}

// RequestVote implements raft.Transport.
func (t *transport) RequestVote(id raft.ServerID, target raft.ServerAddress, q *raft.RequestVoteRequest, p *raft.RequestVoteResponse) error {
	if err := t.maySolicit(); err != nil {
		return err
	}
	err := t.Wire.RequestVote(id, target, q, p)
	if w := t.witness.Load(); w != nil && err == nil && p.Granted {
		w.memory.votedFor(string(id), q.Term)
	}
	return err //nolint:wrapcheck // Raft's own
}

// maySolicit returns why this replica stands for no election.
func (t *transport) maySolicit() error {
	if w := t.witness.Load(); w != nil {
		return errors.Join(t.refused(), w.mayVote())
	}
	return nil
}
