package fsm

import (
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// A rollback to batch n, at or above the finalized head, takes the tree back to version n. If that version is not kept, the
// machine begins at the nearest older one, replays payloads, and checks every root. Every (session, sequence) of the removed
// batches and of the open one answers REVERTED for ever. Numbers above n are used again, under new headers; tree versions are
// not.
//
// The machine keeps the removed batches (Machine.Reverted) until the sequencer has acknowledged them (cursor.RevertedAcked).
// redo.go says which of their transitions come back.

// applyRollback takes the state back to the end of a batch.
func (a *applier) applyRollback(c command.Rollback, result *Result) (err error) {
	result.Err, err = a.rollBack(c)
	return err
}

// rollBack takes the state back, or returns a refusal. If err is not nil, it poisons the machine.
func (a *applier) rollBack(c command.Rollback) (refusal, err error) {
	r := a.r
	if refusal = r.cursor.CanRollBackTo(c.ToBatch); refusal != nil {
		return refusal, nil
	}
	from, refusal := r.rewindsFrom(c.ToBatch)
	if refusal != nil {
		return refusal, nil
	}
	r.clamp(c.TimeMs)
	if err = r.cuts.wait(); err != nil {
		return nil, err
	}
	r.adopting = nil
	removed := r.removedBy(c.ToBatch)
	number := uint64(len(r.cursor.Rollbacks())) + 1
	batches := r.removedBatches(number, c.ToBatch, &r.encoder)
	if err = r.rewind(from, c.ToBatch); err != nil {
		return nil, fmt.Errorf("roll back to batch %d: %w", c.ToBatch, err)
	}
	if err = r.keepReverted(batches); err != nil {
		return nil, err
	}
	for _, o := range removed {
		r.sessions.Revert(o.Session, session.Range{From: o.From, To: o.To})
		r.sessions.Stop(o.Session, number)
	}
	r.sessions.ReleaseIDs(r.base.counters.Sequence)
	record, err := r.cursor.RollbackTo(c.ToBatch, r.base.counters.Sequence, c.Reason, c.Evidence, r.at())
	if err != nil {
		return nil, err
	}
	if r.minVersion >= TrimmedRollbacks {
		r.cursor.TrimRollbacks()
	}
	r.keepSymbols(r.cursor)
	r.cursor.RewindInbox(r.base.inbox.Next, r.base.inbox.Hash)
	r.historyReplaced(record.AppliedTo, EndRollback, fmt.Sprintf("the state was rolled back to batch %d", c.ToBatch))
	a.announceRollback(record)
	if r.minVersion >= Redo {
		err = a.awaitRedo(batches)
	}
	r.retain()
	return nil, err
}

// rewindsFrom returns the version at which a rollback to a sealed batch begins.
func (r *replica) rewindsFrom(to uint64) (keptVersion, error) {
	from, ok := r.versions.atOrBelow(to)
	if !ok || !r.sealed.replayable(from.batch+1, to) {
		return from, fmt.Errorf("roll back to batch %d: %w", to, ErrVersionReleased)
	}
	return from, nil
}

// announceRollback removes what a rollback undid from the markets' recent past, and tells the log and the subscribers.
func (a *applier) announceRollback(record cursor.RollbackRecord) {
	a.journal = Journal{Floor: a.r.index, RolledBack: a.r.index}
	a.trades.RollBack(record.To)
	a.stats.Rollbacks.Add(1)
	a.r.config.Logger.Warn("state rolled back", "to_batch", record.To, "from_batch", record.From,
		"removed_transitions", record.AppliedFrom-record.AppliedTo, "reason", record.Reason)
	a.effects.events = append(a.effects.events, RolledBack{Record: record})
}

// removedBy lists the submissions that a rollback to batch n removes.
func (r *replica) removedBy(n uint64) []Origin {
	removed := slices.Clone(r.open.origins)
	for _, s := range r.cuts {
		removed = append(removed, s.open.origins...)
	}
	for _, b := range r.sealed {
		if b.Header.Number > n {
			removed = append(removed, b.Origins...)
		}
	}
	return sortedOrigins(removed)
}

// rewind takes the tree and the store to the end of batch n. It goes back to a kept version and from there forward by
// payloads, and checks each root against its header. The caller has waited for the sealing.
func (r *replica) rewind(from keptVersion, n uint64) error {
	if len(r.cuts) > 0 {
		r.forgetSealing()
	}
	for _, s := range r.cuts { // the native store has their changes
		if err := r.tree.ApplyAny(s.changes); err != nil {
			return err
		}
	}
	r.cuts = nil
	if err := freeVersions(r.tree, r.versions.takeReleases()); err != nil {
		return err
	}
	undone, err := r.versions.rewind(r.tree, from)
	if err != nil {
		return err
	}
	if from.folded() {
		err = r.reload()
	} else {
		err = r.store.Rewind(undone)
	}
	if err != nil {
		return fmt.Errorf("rewind the native store: %w", err)
	}
	for k := from.batch + 1; k <= n; k++ {
		if err := r.replay(r.sealed[k-r.sealed[0].Header.Number]); err != nil {
			return fmt.Errorf("replay batch %d: %w", k, err)
		}
		if (k-from.batch)%foldsRecent == 0 {
			if err := r.versions.foldOlder(r.tree); err != nil {
				return err
			}
		}
	}
	r.sealed = slices.DeleteFunc(slices.Clone(r.sealed), func(b *SealedBatch) bool { return b.Header.Number > n })
	r.sealed = r.sealed.withNewestChecksums(r.store.Checksums())
	r.open = openBatch{}
	r.size = r.tree.Stats()
	return r.readBase()
}

// replay applies a retained batch's payload to the state at the end of its parent.
func (r *replica) replay(b *SealedBatch) error {
	if err := replayPayload(r.store, b); err != nil {
		return err
	}
	r.changes, r.changeBytes = r.store.Changes(r.changes[:0], r.changeBytes[:0])
	if err := r.tree.ApplyAny(r.changes); err != nil {
		return err
	}
	version, root := r.tree.Seal()
	if root != b.Header.PostRoot {
		return errReplayedRoot
	}
	r.versions.kept = append(r.versions.kept, keptVersion{batch: b.Header.Number, version: version, root: root})
	return nil
}

func replayPayload(store *state.Native, b *SealedBatch) error {
	transitions, err := batch.DecodePayload(b.Payload, batch.DefaultLimits())
	if err != nil {
		return fmt.Errorf("decode the payload: %w", err)
	}
	return state.Rules(b.Header.ProgramVersion).Replay(store, transitions)
}

var errReplayedRoot = errors.New("the replayed batch has another root than its header")
