package fsm

import (
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// History is the part of the history that a replica holds in memory, as of one command. It shares that memory with the
// machine, as a snapshot's capture does: later commands do not change it, and its holder must not either.
type History struct {
	Status
	Checksums state.Checksums         // of the open state
	Rollbacks []cursor.RollbackRecord // all of them, in order
	Retained  []*SealedBatch          // consecutive, up to the newest sealed batch; their payloads may be released

	// SealedSequence is the newest accepted sequence at the newest seal. Before the first seal it is that of an
	// imported book, or 0.
	SealedSequence uint64
	Next           NextBatch
}

// NextBatch is the batch that is sealed next, whether it is open or cut.
type NextBatch struct {
	Transitions []command.Transition // so far
	Annex       []byte               // so far; empty if the batch has none
	Rules       state.Rules
}

// History returns the history that led to the state. It copies no transitions.
func (r *Reader) History() History {
	next, rules := &r.r.open, r.r.openRules()
	if s := r.r.cuts.oldest(); s != nil {
		next, rules = &s.open, state.Rules(s.program)
	}
	return History{
		Status: r.Status(), Checksums: r.r.store.Checksums(), Rollbacks: r.Cursor().Rollbacks(), Retained: r.r.sealed,
		SealedSequence: r.r.base.counters.Sequence,
		Next:           NextBatch{Transitions: slices.Clip(next.transitions), Annex: next.annex.Notes(), Rules: rules},
	}
}

// Unsealed returns a copy of the transitions after the newest seal: those of the cut batches and of the open one.
func (r *Reader) Unsealed() (all []command.Transition) {
	for _, s := range r.r.cuts {
		all = append(all, s.open.transitions...)
	}
	return append(all, r.r.open.transitions...)
}

// Creditable is [Machine.Creditable] for the state that is read.
func (r *Reader) Creditable() Creditable { return r.r.creditable() }

// CreditableDeposits returns the deposits that the holder of a lease in checked mode may submit now, in order. The
// account is 0 if the address has none yet.
func (r *Reader) CreditableDeposits() []command.Transition {
	ts, _ := r.r.due()
	for i := range ts {
		if ts[i].Kind != command.Deposit {
			return ts[:i]
		}
		ts[i].Account, _ = r.AccountOf(ts[i].Address)
	}
	return ts
}
