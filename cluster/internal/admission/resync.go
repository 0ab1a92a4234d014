package admission

import (
	"log/slog"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// This file has the replica's side of a resync. Its state is a storage.RefillRecord, which lasts from the discovery of
// the loss until the replica has its vote back.

// currentResync returns a copy of the record of the resync in progress, or a new record with this reason.
func (g *Gate) currentResync(reason string) *storage.RefillRecord {
	if known := g.resync.Load(); known != nil {
		return new(*known)
	}
	return &storage.RefillRecord{Reason: reason, Moved: true}
}

// persistResync writes the record, or removes it if r is nil. Without a directory it is kept in the stable store.
func (g *Gate) persistResync(r *storage.RefillRecord) error {
	switch {
	case g.cfg.Dir == nil:
		return g.record.setResync(r)
	case r == nil:
		return g.cfg.Dir.EndRefill()
	default:
		return g.cfg.Dir.WriteRefill(r)
	}
}

// requestResync excludes a replica that has lost a promise, until a leader has demoted and invited it.
func (g *Gate) requestResync(reason string) {
	if !g.uninvited.CompareAndSwap(false, true) {
		return
	}
	r := g.currentResync(reason)
	if r.Held != nil {
		r.Lost = r.Held
	}
	r.Reason, r.Moved, r.Forgot, r.Since, r.Held = reason, true, true, 0, nil
	g.resync.Store(r)
	g.cfg.Logger.Error("this replica has forgotten something that it voted for or acknowledged: "+
		"it takes no part until it is resynced; if no leader is elected, put back the newest copies of the "+
		"data directories, or see deploy/manual/runbooks/HoldfastReplicaForgot.md", slog.String("reason", reason))
	if err := g.persistResync(r); err != nil { // the next start detects the loss again
		g.cfg.Logger.Warn("the reason for the resync was not saved", slog.Any("error", err))
	}
	g.cfg.Tasks.Go(g.awaitInvitation)
}

// requestDemotion records that the leader has this uninvited replica as a voter. The replica's status then asks the
// leader to demote it now, and to promote it after the resync.
func (g *Gate) requestDemotion() error {
	r := g.currentResync("empty, while its name has a vote")
	if r.Voter {
		return nil
	}
	r.Voter = true
	if err := g.persistResync(r); err != nil {
		return err
	}
	g.resync.Store(r)
	g.empty.Store(0)
	g.cfg.Logger.Warn("this voter has lost its durable state: it asks the leader to demote it until it is resynced")
	return nil
}

// acceptInvitation lets this replica take part.
func (g *Gate) acceptInvitation(invitation *peerv1.ExchangeResponse) error {
	r, leader := g.currentResync("empty"), invitation.GetStatus()
	r.Since, r.Lost = leader.GetCommitIndex(), nil
	// It must rank above the last invitation that this leader remembers, even if nothing was committed since.
	rank := max(r.Since, invitation.GetRemembered().GetInvited()+1)
	if err := g.record.resetRuns(rank, &peerv1.Floor{Term: leader.GetTerm()}); err != nil {
		return err // REFILL must not admit a replica without its floor
	}
	if err := g.persistResync(r); err != nil {
		return err
	}
	g.resync.Store(r)
	g.empty.Store(0) // before the first entry arrives: from then on nobody may count this replica as empty
	g.uninvited.Store(false)
	return nil
}

// FinishResync advances a resync as far as Raft's state allows. The resync ends when a committed configuration has
// given this replica its former role back. A configuration from before the invitation does not count: it may still show
// the vote that the leader has taken since.
func (g *Gate) FinishResync() {
	r := g.resync.Load()
	if r == nil || g.uninvited.Load() || g.stores.End().Compare(g.held()) < 0 {
		return
	}
	if r.Forgot && g.raft.CommitIndex() >= r.Since {
		caughtUp := *r
		if caughtUp.Forgot = false; g.persistResync(&caughtUp) == nil { // after an error, the next call retries
			g.resync.Store(&caughtUp)
		}
		return
	}
	machine := g.cfg.Machine
	if machine.Position().Lineage == ([16]byte{}) || machine.AppliedIndex() < r.Since || !g.raft.ConfigCommitted() {
		return
	}
	if s, member := g.raft.Servers()[g.cfg.Self]; !member || r.Voter && s.Suffrage != raft.Voter {
		return
	}
	if err := g.persistResync(nil); err != nil {
		g.cfg.Fatal(err)
		return
	}
	g.resync.Store(nil)
	g.cfg.Logger.Info("resynced from the other replicas", slog.Bool("voter", r.Voter))
}
