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

// Every replica computes every header from its own state. The commands only say when: Cut closes the batch, and Seal makes
// its header part of the state. A header that does not follow its parent poisons the replica.

// applyCut closes the open batch and starts its sealing, either beside later commands or for a caller that waits.
func (m *Machine) applyCut(c command.Cut, beside bool, result *Result) error {
	r := m.r
	if result.Err = r.cuttable(c); result.Err != nil {
		return nil //nolint:nilerr // the refusal stands in the result
	}
	r.clamp(c.TimeMs)
	r.beginSealing(beside)
	return nil
}

// beginSealing closes the open batch and starts its sealing, either beside later commands or for a caller that waits. If
// other batches wait for their seals, its sealing starts after theirs.
func (r *replica) beginSealing(beside bool) {
	r.adopting = nil // the cut batch takes its number
	if r.cut(r.clockMs); len(r.cuts) == 1 {
		r.startSealing(beside)
	}
}

// cuttable checks that the open batch may be closed now.
func (r *replica) cuttable(c command.Cut) error {
	switch {
	case !r.hasGenesis():
		return ErrNoLineage
	case len(r.cuts) > 0:
		return fmt.Errorf("cut of %d, batch %d is not sealed: %w", c.Number, r.sealing().number, ErrStaleSeal)
	case c.Number != r.openNumber():
		return fmt.Errorf("seal of %d, next is %d: %w", c.Number, r.openNumber(), ErrStaleSeal)
	case r.cursor.Full(0):
		return ErrTooManyBatches
	case len(r.open.transitions) == 0:
		return ErrEmptyBatch
	case c.ProgramVersion != r.programVersion(c.Number):
		return fmt.Errorf("seal names %d, active is %d: %w", c.ProgramVersion, r.programVersion(c.Number), ErrProgramVersion)
	}
	return nil
}

// sealable checks that a seal names the oldest cut batch.
func (r *replica) sealable(c command.Seal) error {
	switch next := r.sealing(); {
	case c.Number != next.number:
		return fmt.Errorf("seal of %d, next is %d: %w", c.Number, next.number, ErrStaleSeal)
	case c.ProgramVersion != next.program:
		return fmt.Errorf("seal names %d, cut under %d: %w", c.ProgramVersion, next.program, ErrProgramVersion)
	}
	return nil
}

func (m *Machine) applySeal(c command.Seal, result *Result) error {
	r := m.r
	if len(r.cuts) == 0 {
		if err := m.applyCut(command.Cut(c), false, result); err != nil || result.Err != nil {
			return err
		}
	} else if result.Err = r.sealable(c); result.Err != nil {
		return nil //nolint:nilerr // the refusal stands in the result
	}
	r.clamp(c.TimeMs)
	return m.endSealing()
}

// endSealing makes the oldest cut batch part of the state.
func (m *Machine) endSealing() error {
	if err := m.r.waitSealing(); err != nil {
		return err
	}
	m.settled(m.r.settle())
	return nil
}

// settled tells cursor, sessions and subscribers about a batch that became part of the state.
func (m *Machine) settled(b *SealedBatch) {
	r := m.r
	r.cursor.Seal(recordOf(b))
	r.sessions.Sweep(r.clockMs)
	r.retain()
	m.stats.Seals.Add(1)
	m.stats.PayloadBytes.Add(uint64(len(b.Payload)))
	b.Digest = r.digest()
	info := r.stated(b)
	m.effects.seals = append(m.effects.seals, info)
	m.effects.events = append(m.effects.events, Sealed{SealInfo: info})
}

// stated returns this replica's report on a sealed batch.
func (r *replica) stated(b *SealedBatch) SealInfo {
	return SealInfo{
		Lineage: r.genesis.Lineage, Index: b.Index, Batch: b.Header.Number,
		Root: b.Header.PostRoot, HeaderHash: b.Hash, Digest: b.Digest,
	}
}

// recordOf returns the cursor's record of a batch at its seal.
func recordOf(b *SealedBatch) cursor.Batch {
	h := &b.Header
	return cursor.Batch{
		Number: h.Number, HeaderHash: b.Hash, Root: h.PostRoot, FirstSequence: h.FirstSequence, LastSequence: h.LastSequence,
		SealedMs: h.SealTimeMs, InboxTo: h.InboxTo,
	}
}

// settle makes the oldest cut batch part of the state, after its sealing has ended. If another batch waits, its sealing
// starts.
func (r *replica) settle() *SealedBatch {
	s := r.sealing()
	r.forgetSealing()
	r.takeFolds(s.folds)
	r.folded = s.foldBelow
	r.newest, r.base, r.leaves = s.version, s.after, s.leaves
	r.versions = append(slices.Clip(r.versions), r.newest)
	s.sealed.Index = r.index
	r.sealed = append(slices.Clip(r.sealed), s.sealed)
	if len(r.cuts) > 0 {
		r.startSealing(true)
	}
	return s.sealed
}

// forgetSealing removes a sealing that has ended. The next one reuses its memory.
func (r *replica) forgetSealing() {
	s := r.sealing()
	r.beside = false
	r.changes, r.changeBytes, r.size = s.changes, s.bytes, s.size
	r.cuts = slices.Delete(r.cuts, 0, 1)
}

// applyRollback takes the state back to the end of a batch.
func (m *Machine) applyRollback(c command.Rollback, result *Result) (err error) {
	result.Err, err = m.rollBack(c)
	return err
}

// rollBack takes the state back, or returns a refusal. If err is not nil, it poisons the machine.
func (m *Machine) rollBack(c command.Rollback) (refusal, err error) {
	r := m.r
	if refusal = r.cursor.CanRollBackTo(c.ToBatch); refusal != nil {
		return refusal, nil
	}
	from, ok := r.findVersion(c.ToBatch)
	if ok && from.batch < c.ToBatch {
		ok = r.replayable(from.batch+1, c.ToBatch)
	}
	if !ok {
		return fmt.Errorf("roll back to batch %d: %w", c.ToBatch, ErrVersionReleased), nil
	}
	r.clamp(c.TimeMs)
	if err = r.waitSealing(); err != nil {
		return nil, err
	}
	r.adopting = nil
	removed := r.removedBy(c.ToBatch)
	number := uint64(len(r.cursor.Rollbacks())) + 1
	r.reverted = append(slices.Clip(r.reverted), r.removedBatches(number, c.ToBatch)...)
	if err = r.rewind(from, c.ToBatch); err != nil {
		return nil, fmt.Errorf("roll back to batch %d: %w", c.ToBatch, err)
	}
	for _, o := range removed {
		r.sessions.Revert(o.Session, session.Range{From: o.From, To: o.To})
	}
	r.sessions.ReleaseIDs(r.base.counters.Sequence)
	record, err := r.cursor.RollbackTo(c.ToBatch, r.base.counters.Sequence, c.Reason, c.Evidence, r.at())
	if err != nil {
		return nil, err
	}
	r.cursor.RewindInbox(r.base.inbox.Next, r.base.inbox.Hash)
	m.journal = Journal{Floor: r.index, RolledBack: r.index}
	m.trades.RollBack(c.ToBatch)
	m.stats.Rollbacks.Add(1)
	m.config.Logger.Warn("state rolled back",
		"to_batch", record.To, "from_batch", record.From, "removed_transitions", record.AppliedFrom-record.AppliedTo, "reason", c.Reason)
	m.effects.events = append(m.effects.events, RolledBack{Record: record})
	r.retain()
	return nil, nil
}

// replayable reports whether the payloads of batches first to last are all retained.
func (r *replica) replayable(first, last uint64) bool {
	for n := first; n <= last; n++ {
		if b, err := r.findSealed(n); err != nil || b.Payload == nil {
			return false
		}
	}
	return true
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
	if err := freeVersions(r.tree, r.releases); err != nil {
		return err
	}
	r.releases = nil
	folded := from.folded()
	from, undone, err := r.toVersion(from)
	if err != nil {
		return err
	}
	if folded {
		err = r.reload()
	} else {
		err = r.store.Rewind(undone)
	}
	if err != nil {
		return fmt.Errorf("rewind the native store: %w", err)
	}
	r.newest = from
	for k := from.batch + 1; k <= n; k++ {
		if err := r.replay(r.sealed[k-r.sealed[0].Header.Number]); err != nil {
			return fmt.Errorf("replay batch %d: %w", k, err)
		}
		if (k-from.batch)%foldsRecent == 0 {
			if err := r.foldReplayed(); err != nil {
				return err
			}
		}
	}
	r.sealed = slices.DeleteFunc(slices.Clone(r.sealed), func(b *SealedBatch) bool { return b.Header.Number > n })
	r.open = openBatch{}
	r.size = r.tree.Stats()
	return r.readBase()
}

// replay applies a retained batch's payload to the state at the end of its parent.
func (r *replica) replay(b *SealedBatch) error {
	transitions, err := batch.DecodePayload(b.Payload, batch.DefaultLimits())
	if err != nil {
		return fmt.Errorf("decode the payload: %w", err)
	}
	if err = state.Replay(r.store, transitions); err != nil {
		return err
	}
	r.changes, r.changeBytes = r.store.Changes(r.changes[:0], r.changeBytes[:0])
	if err = r.tree.ApplyAny(r.changes); err != nil {
		return err
	}
	version, root := r.tree.Seal()
	if root != b.Header.PostRoot {
		return errReplayedRoot
	}
	r.newest = keptVersion{batch: b.Header.Number, version: version, root: root}
	r.versions = append(r.versions, r.newest)
	return nil
}

var errReplayedRoot = errors.New("the replayed batch has another root than its header")
