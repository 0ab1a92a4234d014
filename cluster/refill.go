package cluster

import (
	"errors"
	"log/slog"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// A replica whose stores are damaged sets all of them aside, and is from then on like an emptied one. It takes no Raft
// message and confirms no term before the leader has taken its vote by a committed change (joingate.go). After that its
// forgotten promises do not matter. Once the replica is filled, it gets its vote back. The leader does both by itself,
// one member at a time, and always keeps a majority of voters that hold their acknowledged entries. Without such a
// majority no replica leads, and nothing happens.

// noteRefill writes the record, or removes it if r is nil. A node without a directory keeps it in the stable store.
func (jg *joinGate) noteRefill(r *storage.RefillRecord) error {
	n := jg.node
	switch {
	case n.dir == nil:
		return n.promises.noteRefill(r)
	case r == nil:
		return n.dir.EndRefill()
	default:
		return n.dir.WriteRefill(r)
	}
}

// noteVoter notes that the leader knows this replica, which holds nothing, as a voter.
func (jg *joinGate) noteVoter() error {
	r := storage.RefillRecord{Reason: "empty, while its name has a vote", Moved: true}
	if known := jg.refill.Load(); known != nil {
		r = *known
	}
	if r.Voter {
		return nil
	}
	r.Voter = true
	if err := jg.noteRefill(&r); err != nil {
		return err
	}
	jg.refill.Store(&r)
	jg.empty.Store(0)
	jg.node.logger.Warn("this replica has a vote, but has forgotten its promises: it asks the leader to take the vote until it is filled")
	return nil
}

// acceptInvitation lets this replica take part after a leader invited it. committed is the leader's commit index at
// that time.
func (jg *joinGate) acceptInvitation(committed uint64) error {
	r := storage.RefillRecord{Reason: "empty", Moved: true}
	if known := jg.refill.Load(); known != nil {
		r = *known
	}
	r.Since = committed
	if err := errors.Join(jg.node.promises.resetRuns(committed), jg.noteRefill(&r)); err != nil {
		return err
	}
	jg.refill.Store(&r)
	jg.empty.Store(0) // before the first entry: from then on no replica may count this one as empty
	jg.uninvited.Store(false)
	return nil
}

var errNotFilled = errors.New("cluster: a replica that is not filled yet gives no vote")

// mayVote refuses votes until this replica holds the entries that were committed when it was invited. Otherwise several
// emptied replicas that are filled at the same time could elect one that still counts them as voters. That one may know
// of none of the changes that took their votes, because some of the replicas that had acknowledged the first change
// have forgotten it.
func (jg *joinGate) mayVote() error {
	r := jg.refill.Load()
	switch {
	case jg.node.amnesia.pending.Load():
		return errUnchecked
	case r == nil:
		return nil
	case r.Forgot:
		return errNotFilled
	}
	if reach, err := jg.node.stores.Reach(); err != nil || reach < r.Since {
		return errors.Join(errNotFilled, err)
	}
	return nil
}

// finishRefill ends the refill once this replica has its old place again: a committed change gave its vote back, or it
// had no vote.
func (jg *joinGate) finishRefill() {
	n := jg.node
	r := jg.refill.Load()
	if r != nil && r.Forgot && !jg.uninvited.Load() && n.raft.CommitIndex() >= r.Since {
		whole := *r
		if whole.Forgot = false; jg.noteRefill(&whole) == nil { // after an error, the next call tries again
			jg.refill.Store(&whole)
		}
		return
	}
	if r == nil || jg.uninvited.Load() || n.machine.Position().Lineage == ([16]byte{}) || n.machine.AppliedIndex() < r.Since || n.stores.Config.Index() > n.raft.CommitIndex() {
		return
	}
	if s, member := n.raft.Servers()[n.cfg.NodeID]; !member || r.Voter && s.Suffrage != raft.Voter {
		return
	}
	if err := jg.noteRefill(nil); err != nil {
		n.fatal(err)
		return
	}
	jg.refill.Store(nil)
	n.logger.Info("filled by the other replicas", slog.Bool("voter", r.Voter))
}

// requestRefill ends this replica's part in the group until a leader has taken its vote and filled it.
func (jg *joinGate) requestRefill(reason string) {
	n := jg.node
	if !jg.uninvited.CompareAndSwap(false, true) {
		return
	}
	r := storage.RefillRecord{}
	if known := jg.refill.Load(); known != nil {
		r = *known
	}
	r.Reason, r.Moved, r.Forgot, r.Since = reason, true, true, 0
	jg.refill.Store(&r)
	n.logger.Error("this replica has forgotten something that it promised: it gives no vote and acknowledges nothing until the others have filled it; "+
		"if no leader is elected, put back the newest copies of the data directories, or see deploy/runbooks/HoldfastReplicaForgot.md", slog.String("reason", reason))
	if err := jg.noteRefill(&r); err != nil { // the next start finds the same again
		n.logger.Warn("the reason for the refill was not noted", slog.Any("error", err))
	}
	n.tasks.Go(jg.awaitInvitation)
}
