package fsm

import (
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// Every replica computes every header from its own state. The commands only say when: Cut closes the batch, and Seal makes
// its header part of the state. A header that does not follow its parent poisons the replica.

// applyCut closes the open batch and starts its sealing, either in the background or for a caller that waits.
func (a *applier) applyCut(c command.Cut, background bool, result *Result) error {
	r := a.r
	if result.Err = r.cuttable(c); result.Err != nil {
		return nil //nolint:nilerr // the refusal stands in the result
	}
	r.clamp(c.TimeMs)
	r.enqueueSealing(background)
	return nil
}

// enqueueSealing closes the open batch and starts its sealing, either in the background or for a caller that waits. If
// other batches wait for their seals, its sealing starts after theirs.
func (r *replica) enqueueSealing(background bool) {
	r.adopting = nil // the cut batch takes its number
	if r.cut(r.clockMs); len(r.cuts) == 1 {
		r.startSealing(background)
	}
}

// cuttable checks that the open batch may be closed now.
func (r *replica) cuttable(c command.Cut) error {
	switch {
	case !r.hasGenesis():
		return ErrNoLineage
	case len(r.cuts) > 0:
		return fmt.Errorf("cut of %d, batch %d is not sealed: %w", c.Number, r.cuts.oldest().number, ErrStaleSeal)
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
	switch next := r.cuts.oldest(); {
	case c.Number != next.number:
		return fmt.Errorf("seal of %d, next is %d: %w", c.Number, next.number, ErrStaleSeal)
	case c.ProgramVersion != next.program:
		return fmt.Errorf("seal names %d, cut under %d: %w", c.ProgramVersion, next.program, ErrProgramVersion)
	}
	return nil
}

func (a *applier) applySeal(c command.Seal, result *Result) error {
	r := a.r
	if len(r.cuts) == 0 {
		if err := a.applyCut(command.Cut(c), false, result); err != nil || result.Err != nil {
			return err
		}
	} else if result.Err = r.sealable(c); result.Err != nil {
		return nil //nolint:nilerr // the refusal stands in the result
	}
	r.clamp(c.TimeMs)
	return a.sealOldest()
}

// sealOldest makes the oldest cut batch part of the state.
func (a *applier) sealOldest() error {
	if err := a.r.cuts.wait(); err != nil {
		return err
	}
	a.recordSeal(a.r.finishSealing())
	return nil
}

// recordSeal tells cursor, sessions and subscribers about a batch that became part of the state.
func (a *applier) recordSeal(b *SealedBatch) {
	r := a.r
	r.cursor.Seal(cursorRecord(b))
	r.sessions.Sweep(r.clockMs)
	r.retain()
	a.stats.Seals.Add(1)
	a.stats.PayloadBytes.Add(uint64(len(b.Payload)))
	b.Digest = r.digest()
	info := r.sealInfo(b)
	a.effects.seals = append(a.effects.seals, info)
	a.effects.events = append(a.effects.events, Sealed{SealInfo: info})
}

// sealInfo returns this replica's report on a sealed batch.
func (r *replica) sealInfo(b *SealedBatch) SealInfo {
	return SealInfo{
		Lineage: r.genesis.Lineage, Index: b.Index, Batch: b.Header.Number,
		Root: b.Header.PostRoot, HeaderHash: b.Hash, Digest: b.Digest,
	}
}

// cursorRecord returns the cursor's record of a batch at its seal.
func cursorRecord(b *SealedBatch) cursor.Batch {
	h := &b.Header
	return cursor.Batch{
		Number: h.Number, HeaderHash: b.Hash, Root: h.PostRoot, FirstSequence: h.FirstSequence, LastSequence: h.LastSequence,
		SealedMs: h.SealTimeMs, InboxTo: h.InboxTo,
	}
}

// finishSealing makes the oldest cut batch part of the state, after its sealing has ended. If another batch waits, its sealing
// starts.
func (r *replica) finishSealing() *SealedBatch {
	s := r.cuts.oldest()
	r.forgetSealing()
	r.versions.takeFolds(s.folds)
	r.versions.foldedBelow = s.foldBelow
	r.versions.kept = append(slices.Clip(r.versions.kept), s.version)
	r.base, r.leaves = s.after, s.leaves
	s.sealed.Index, s.sealed.Checksums = r.index, s.sums
	r.sealed = append(slices.Clip(r.sealed), s.sealed)
	if len(r.cuts) > 0 {
		r.startSealing(true)
	}
	return s.sealed
}

// forgetSealing removes a sealing that has ended. The next one reuses its memory.
func (r *replica) forgetSealing() {
	s := r.cuts.oldest()
	r.background = false
	r.changes, r.changeBytes, r.size = s.changes, s.bytes, s.size
	r.cuts = slices.Delete(r.cuts, 0, 1)
}
