package fsm

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// A removed transition comes back by a redo, as a protective act, or because L1 holds its batch and the cluster adopts
// that. Its batch then records the new sequence, which is also the new id of an order.

// Run is a run of removed transitions that have come back.
type Run struct {
	From, Count uint64 // their old sequences
	As          uint64 // the new sequence of the first
	Rollbacks   uint64 // how many there had been by then; a later one may have removed the run again
}

// fate is what became of a removed batch. It is immutable once its command has ended.
type fate struct {
	rollbacks uint64
	redone    bool  // or adopted; otherwise only its protective acts were executed
	runs      []Run // ascending
}

func (f *fate) add(sequence, as uint64) {
	if last := len(f.runs) - 1; last >= 0 {
		if run := &f.runs[last]; run.From+run.Count == sequence && run.As+run.Count == as {
			run.Count++
			return
		}
	}
	f.runs = append(f.runs, Run{From: sequence, Count: 1, As: as, Rollbacks: f.rollbacks})
}

// revertedBatches are sorted by rollback, then by number. Captures share the slice, so a writer clones it first.
type revertedBatches []*RevertedBatch

// place returns where a batch is, or would be.
func (l revertedBatches) place(id revertedID) int {
	i, _ := slices.BinarySearchFunc(l, id, func(b *RevertedBatch, id revertedID) int {
		return cmp.Or(cmp.Compare(b.Rollback, id.rollback), cmp.Compare(b.Number, id.number))
	})
	return i
}

// of returns the batches of a rollback that are kept.
func (l revertedBatches) of(rollback uint64) revertedBatches {
	return slices.Clip(l[l.place(revertedID{rollback, 0}):l.place(revertedID{rollback + 1, 0})])
}

// beginFate replaces a batch by a copy with an empty fate, and returns that copy.
func (l revertedBatches) beginFate(id revertedID, rollbacks uint64, redone bool) *RevertedBatch {
	i := l.place(id)
	b := *l[i]
	b.fate, l[i] = &fate{rollbacks: rollbacks, redone: redone}, &b
	return &b
}

// returned returns the sequence under which a removed transition has come back, and after how many rollbacks; 0 if it
// has not.
func (l revertedBatches) returned(rollback, sequence uint64) (as, rollbacks uint64) {
	i, _ := slices.BinarySearchFunc(l, sequence, func(b *RevertedBatch, n uint64) int {
		return cmp.Or(cmp.Compare(b.Rollback, rollback), cmp.Compare(b.FirstSequence+b.Transitions-1, n))
	})
	if i == len(l) || l[i].Rollback != rollback || l[i].fate == nil {
		return 0, rollback
	}
	runs := l[i].fate.runs
	k, _ := slices.BinarySearchFunc(runs, sequence, func(r Run, n uint64) int { return cmp.Compare(r.From+r.Count-1, n) })
	if k == len(runs) || runs[k].From > sequence {
		return 0, rollback
	}
	return runs[k].As + sequence - runs[k].From, runs[k].Rollbacks
}

// noteAdoption records that a removed batch is part of the history again. Its orders are back, so the protective acts
// of the batches that had followed it wait once more.
func (r *replica) noteAdoption(adopted *SealedBatch) error {
	n, rollbacks, q := adopted.Header.Number, r.cursor.Rollbacks(), &r.redo
	for _, record := range slices.Backward(rollbacks) {
		batches := r.reverted.of(record.Number)
		i := batches.place(revertedID{record.Number, n})
		if k := slices.Index(record.RemovedHashes, adopted.Hash); k < 0 || i == len(batches) || batches[i].Number != n {
			continue
		}
		if f := batches[i].fate; f == nil || !f.redone {
			r.reverted = slices.Clone(r.reverted)
			b := r.reverted.beginFate(revertedID{record.Number, n}, uint64(len(rollbacks)), true)
			b.fate.runs = []Run{{From: b.FirstSequence, Count: b.Transitions, As: b.FirstSequence, Rollbacks: b.fate.rollbacks}}
		}
		q.batches = slices.DeleteFunc(slices.Clone(q.batches), func(id revertedID) bool {
			return id == revertedID{record.Number, n}
		})
		if err := q.prepend(r.settledAfter(rollbacks[:record.Number], n)); err != nil {
			return err
		}
	}
	if len(q.batches) == 0 {
		*q = redoQueue{}
	}
	return nil
}

// settledAfter returns the batches that had followed batch n in the history before the last of some rollbacks, and of
// which only the protective acts have been executed. Earlier rollbacks may have removed the later ones of them.
func (r *replica) settledAfter(rollbacks []cursor.RollbackRecord, n uint64) (settled []*RevertedBatch) {
	for i, record := range slices.Backward(rollbacks) {
		if i < len(rollbacks)-1 && record.To < n {
			break
		}
		for _, b := range r.reverted.of(record.Number) {
			waits := slices.Contains(r.redo.batches, revertedID{b.Rollback, b.Number})
			if b.Number > n && b.receipts != nil && b.fate != nil && !b.fate.redone && !waits {
				settled = append(settled, b)
			}
		}
	}
	return settled
}

// Stage says whether further transitions of a rollback can come back.
type Stage uint8

// The stages.
const (
	StageUndecided Stage = 1 + iota // an operator can still have them executed again
	StageRedoing
	StageReturnable // a removed batch can still reach L1
	StageFinal      // those that have not come back are gone for good
)

// Fates says what became of the transitions that a rollback removed.
type Fates struct {
	Record cursor.RollbackRecord
	Stage  Stage
	Runs   []Run // ascending
}

// Fates returns what became of a rollback's transitions. Errors: ErrUnknownRollback; ErrActivation below the minimum
// version Redo; ErrRevertedReleased if the rollback is from before that version or before a recovery, or if
// cursor.DetailedRollbacks later ones have happened.
func (m *Machine) Fates(rollback uint64) (Fates, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	r := m.r
	record, err := r.rollbackRecord(rollback)
	if err == nil {
		err = r.requireVersion(Redo)
	}
	if err != nil {
		return Fates{}, err
	}
	f, known := Fates{Record: record, Stage: StageFinal}, uint64(0)
	waits := slices.ContainsFunc(r.redo.batches, func(id revertedID) bool { return id.rollback == rollback })
	for _, b := range r.reverted.of(rollback) {
		if b.fate != nil {
			f.Runs = append(f.Runs, b.fate.runs...)
		}
		if b.fate != nil || waits {
			known += b.Transitions
		}
	}
	switch {
	case known < record.AppliedFrom-record.AppliedTo:
		return Fates{}, fmt.Errorf("rollback %d: %w", rollback, ErrRevertedReleased)
	case waits && r.redo.except != nil:
		f.Stage = StageRedoing
	case waits:
		f.Stage = StageUndecided
	case r.cursor.Heads().Finalized < record.From && r.cursor.CheckRemovalIsFinal() != nil:
		f.Stage = StageReturnable
	}
	return f, nil
}
