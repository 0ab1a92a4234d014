package cluster

import (
	"errors"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/admission"
)

// A transport sees each promise that replicas give each other, and notes it. It carries no message to or from
// a replica that takes no part.

// transportHooks tell a transport whether its replica may send, vote and follow, and where to note promises. A
// transport has none until the stores are open.
type transportHooks struct {
	promises  *admission.Gate
	excluded  func() bool                              // whether the replica takes no part
	mayVote   func() error                             // why it gives no vote, not even to itself
	mayFollow func(leader string, snapshot bool) error // why it takes nothing from this leader
}

var errExcluded = errors.New("cluster: this replica takes no part: the others have not confirmed what it remembers")

// excluded returns why this replica exchanges no Raft message; nil if it does.
func (t *transport) excluded() error {
	if w := t.hooks.Load(); w != nil && w.excluded() {
		return errExcluded
	}
	return nil
}

// admit returns why this replica does not take a message; nil if it does.
func (t *transport) admit(message any) error {
	w := t.hooks.Load()
	if err := t.excluded(); err != nil || w == nil {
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

// noteLeaderLog notes how far a leader's log goes, because the leader writes entries to its own log before it sends
// them.
func (t *transport) noteLeaderLog(q *raft.AppendEntriesRequest) {
	if w := t.hooks.Load(); w != nil && q.PrevLogEntry > 0 { // no heartbeat
		w.promises.NoteLogEnd(string(q.ID), q.Term, lastCompared(q))
	}
}

// noteFollowerLog notes that a member has the log up to the end of a request.
func (t *transport) noteFollowerLog(id raft.ServerID, q *raft.AppendEntriesRequest) {
	t.retention.Confirmed(id, q, t.full)
	if w := t.hooks.Load(); w != nil {
		w.promises.NoteLogEnd(string(id), q.Term, lastCompared(q))
	}
}

// RequestPreVote implements raft.WithPreVote.
func (t *transport) RequestPreVote(id raft.ServerID, target raft.ServerAddress, q *raft.RequestPreVoteRequest, p *raft.RequestPreVoteResponse) error {
	if err := t.mayCampaign(); err != nil {
		return err
	}
	return t.Wire.RequestPreVote(id, target, q, p) //nolint:wrapcheck // Raft's own
}

// RequestVote implements raft.Transport.
func (t *transport) RequestVote(id raft.ServerID, target raft.ServerAddress, q *raft.RequestVoteRequest, p *raft.RequestVoteResponse) error {
	if err := t.mayCampaign(); err != nil {
		return err
	}
	err := t.Wire.RequestVote(id, target, q, p)
	if w := t.hooks.Load(); w != nil && err == nil && p.Granted {
		w.promises.NoteVote(string(id), q.Term)
	}
	return err //nolint:wrapcheck // Raft's own
}

// mayCampaign returns why this replica stands for no election.
func (t *transport) mayCampaign() error {
	if w := t.hooks.Load(); w != nil {
		return errors.Join(t.excluded(), w.mayVote())
	}
	return nil
}
