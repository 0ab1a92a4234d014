// Package history folds the contract's events into what they mean: the commit on which each batch stands, the commits
// that were reverted, the verifications and the take-overs. It does no I/O.
//
// A fold may begin at any transaction. It refuses an event that the contract cannot have emitted after the earlier
// ones, and [Fold.Explains] compares its end with the contract's state. So an endpoint cannot leave out a commit or a
// revert unnoticed, unless it leaves out several that cancel each other.
package history

import (
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// ErrGap means that events are missing, or are of several branches.
var ErrGap = errors.New("the events are incomplete")

// Kind says what an event reports.
type Kind uint8

// Kinds of events.
const (
	Committed Kind = 1 + iota
	Reverted       // a call that reverts several batches emits one for each, the lowest first
	Verified
	TakenOver
)

// Log has what every event says about a batch, and the event's place on L1.
type Log struct {
	Number               uint64
	PostRoot, HeaderHash [32]byte
	Ref                  cursor.Ref // of a commit
	TxHash               [32]byte
	Block                uint64
	BlockHash            [32]byte
}

// Event is one event of the contract. A verification names its last batch, and a take-over the last committed one.
type Event struct {
	Log
	Kind     Kind
	First    uint64   // of a verification
	From, To [16]byte // the lineages of a take-over
}

// Revert is the guardian's revert of one batch.
type Revert struct {
	Log
	Commit Log // zero if it came before the fold's first event
}

// Fold is the meaning of the events that were applied. Its lists are in the chain's order. The zero value has no events.
type Fold struct {
	After     uint64 // the batches up to this one were committed before the first event
	Standing  []Log  // the commit of batch After+i+1 at i
	Reverts   []Revert
	TakeOvers []Event
	Verified  uint64 // the last batch whose verification is among the events

	begun   bool  // the number of the last batch is known
	removed []Log // the commits that the newest call has reverted, and whose events are still to come
}

// Deployed returns the fold of a contract that has no batch yet.
func Deployed() *Fold { return &Fold{begun: true} }

// Last returns the last committed batch, if the events have shown it.
func (f *Fold) Last() (batch uint64, known bool) { return f.After + uint64(len(f.Standing)), f.begun }

// Apply adds the next events. After an error the fold is useless.
func (f *Fold) Apply(events ...Event) error {
	for _, e := range events {
		if last, _ := f.Last(); !f.apply(e) {
			return fmt.Errorf("%w: one about batch %d in block %d cannot follow batch %d", ErrGap, e.Number, e.Block, last)
		}
	}
	return nil
}

func (f *Fold) apply(e Event) (fits bool) {
	if !f.begun && (e.Kind == Committed || e.Kind == Reverted) {
		f.After, f.begun = e.Number-1, true
	}
	last, _ := f.Last()
	if commit, ok := f.Commit(e.Number); ok && commit.HeaderHash != e.HeaderHash {
		return false
	}
	switch e.Kind {
	case Committed:
		f.Standing, f.removed = append(f.Standing, e.Log), nil
		return e.Number == last+1
	case Reverted:
		return e.Number > f.Verified && f.revert(e.Log, last)
	case Verified:
		f.Verified = e.Number
		return !f.begun || e.Number <= last
	case TakenOver:
		f.TakeOvers = append(f.TakeOvers, e)
		return !f.begun || e.Number == last
	}
	return false
}

// revert removes the batch and all later ones, because the contract does so in one call.
func (f *Fold) revert(e Log, last uint64) (fits bool) {
	if e.Number <= last {
		f.After = min(f.After, e.Number-1)
		kept := e.Number - 1 - f.After
		f.Standing, f.removed = f.Standing[:kept], slices.Clone(f.Standing[kept:])
	}
	r := Revert{Log: e}
	if len(f.removed) > 0 && f.removed[0].Number == e.Number {
		r.Commit, f.removed = f.removed[0], f.removed[1:]
	}
	f.Reverts = append(f.Reverts, r)
	return r.Commit.Number == 0 || r.Commit.HeaderHash == e.HeaderHash
}

// State is the part of the contract's state that the events change.
type State struct {
	LastCommitted, LastVerified uint64
	LastHash                    [32]byte
}

// Explains returns an error if the events cannot have led to a state. It allows for missing verifications: they change
// no commit, and the state says how far they reach.
func (f *Fold) Explains(s State) error {
	last, known := f.Last()
	commit, stands := f.Commit(last)
	if known && last != s.LastCommitted || stands && commit.HeaderHash != s.LastHash || f.Verified > s.LastVerified {
		return fmt.Errorf("%w: they end at batch %d with %d verified, and the contract at batch %d (%x) with %d verified",
			ErrGap, last, f.Verified, s.LastCommitted, s.LastHash, s.LastVerified)
	}
	return nil
}

// Commit returns the commit on which a batch stands, if that is among the events.
func (f *Fold) Commit(n uint64) (Log, bool) {
	if last, _ := f.Last(); n <= f.After || n > last {
		return Log{}, false
	}
	return f.Standing[n-f.After-1], true
}

// CommitsOf returns all commits of one header, reverted or not, the oldest first.
func (f *Fold) CommitsOf(n uint64, headerHash [32]byte) (commits []Log) {
	for _, r := range f.Reverts {
		if r.Commit.Number == n && r.HeaderHash == headerHash {
			commits = append(commits, r.Commit)
		}
	}
	if commit, ok := f.Commit(n); ok && commit.HeaderHash == headerHash {
		commits = append(commits, commit)
	}
	return commits
}
