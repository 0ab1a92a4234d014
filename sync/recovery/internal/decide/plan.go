package decide

import (
	"cmp"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// Facts is what all sources say about the history after L1's last batch.
type Facts struct {
	EndHash     [32]byte // of L1's last batch; without an L1, of the newest state's
	EndSequence uint64   // of that batch; 0 if its header cannot be read

	// Holders have had the contract since its last commit, the present one first. There are none without an L1.
	Holders  [][16]byte
	Lineages map[[16]byte]Lineage

	States    []State
	Archived  []batch.Header          // the intact batches above that of EndHash
	Rollbacks []cursor.RollbackRecord // all that the newest decisions have

	// AsItIs asks for the first state as it is, whatever the other facts have. It must still continue L1's batches.
	AsItIs bool
}

// Lineage is what the archive shows of a cluster besides its batches.
type Lineage struct {
	Mark         Point // the last valid one; zero if there is none
	InvalidMarks bool  // see [Trace]
	// Began is the sequence at which a recovery started the cluster. With 0, that recovery is never corrected.
	Began uint64
	// Closed says that no operator has opened the cluster, so that it has taken only cancels and market updates.
	Closed bool
}

// State is a whole state: a data directory, a backup or a checkpoint.
type State struct {
	Source
	Batch       uint64         // its newest sealed one
	Hash        [32]byte       // of that batch
	Sealed      []batch.Header // its batches above that of EndHash, which need not be archived
	OtherBook   bool           // see [RestoreFacts]
	HadContract bool
	Unfit       Refusal // why it must not continue whole, if that is known already
}

// Planned is the history that a recovery continues with.
type Planned struct {
	Restored
	Lineage  [16]byte // whose history it is
	Sequence uint64   // its newest transition; 0 if that is unknown
	// State is the index of the state that continues whole, unless Replay says why not; -1 if there is none.
	State      int
	Newest     int  // the index of the newest state, from which the loss is counted; -1 if there is none
	Superseded bool // a successor has replaced that state's cluster
	// Corrected are the clusters that ran later than that of Lineage, the last one first.
	Corrected []Correction
}

// Correction is a recovered cluster whose history is given up for a longer one of a predecessor.
type Correction struct {
	Lineage     [16]byte
	Transitions uint64 // that it is known to have taken while it was closed
}

// Plan picks the longest safe history. That is the one of the last cluster that ran, because its clients were told of
// it. But if that cluster has not traded on the state that it was recovered with, its predecessor's history is taken
// if it is longer than that state.
func Plan(f Facts) Planned {
	if f.AsItIs {
		s := f.States[0]
		return Planned{Replay: f.refuseAsItIs(s), Lineage: s.Lineage, Sequence: s.Sequence}
	}
	p := f.lastHistory()
	i := slices.Index(f.Holders, p.Lineage)
	if i < 0 || i == len(f.Holders)-1 {
		return p
	}
	before := f
	before.Holders = f.Holders[i+1:]
	earlier := Plan(before)
	longer := cmp.Or(cmp.Compare(f.Traded(earlier), f.Traded(p)), cmp.Compare(earlier.Sequence, p.Sequence)) > 0
	if !longer || !f.unchanged(p, f.trace(earlier.Lineage).LastMs) {
		return p
	}
	l := f.Lineages[p.Lineage]
	last := max(l.Began, p.Sequence, l.Mark.Sequence)
	if p.Stranded != nil {
		last = max(last, p.Stranded.LastSequence)
	}
	earlier.Corrected = slices.Insert(earlier.Corrected, 0, Correction{p.Lineage, last - l.Began})
	return earlier
}

// refuseAsItIs says why a state cannot continue L1's batches.
func (f Facts) refuseAsItIs(s State) Refusal {
	continues := s.Hash == f.EndHash || len(s.Sealed) > 0 && s.Sealed[0].ParentHash == f.EndHash
	if !continues || s.OtherBook {
		return OtherHistory
	}
	return s.Unfit
}

// Traded returns the length of a history without what its cluster took while it was closed. Otherwise a few cancels
// would outweigh the orders that a correction brings back.
func (f Facts) Traded(p Planned) uint64 {
	if l := f.Lineages[p.Lineage]; l.Closed {
		return min(p.Sequence, l.Began)
	}
	return p.Sequence
}

// unchanged reports whether a cluster has neither traded nor rolled back. Its predecessor ended at a given time.
func (f Facts) unchanged(p Planned, sinceMs int64) bool {
	l := f.Lineages[p.Lineage]
	moved := p.Sequence > l.Began || p.Stranded != nil || l.Mark != Point{} && l.Mark.Sequence != l.Began
	rolledBack := slices.ContainsFunc(f.Rollbacks, func(r cursor.RollbackRecord) bool { return r.TimeMs > sinceMs })
	return l.Began > 0 && !l.InvalidMarks && (l.Closed || !moved) && !rolledBack
}

// lastHistory returns the history of the last cluster that ran.
func (f Facts) lastHistory() Planned {
	p, s := Planned{State: NewestState(f.States, f.Holders)}, State{Unfit: NoState, HadContract: true}
	if p.State >= 0 {
		s = f.States[p.State]
	} else {
		s.Lineage = f.oldestToRun()
	}
	r := RestoreFacts{
		Backup: Point{Sequence: s.Sequence, Batch: s.Batch, TimeMs: s.ClockMs}, BackupLineage: s.Lineage,
		BackupHash: s.Hash, OtherBook: s.OtherBook, HadContract: s.HadContract, EndHash: f.EndHash, Later: f.later(s),
		Rollbacks: f.Rollbacks[min(len(s.Rollbacks), len(f.Rollbacks)):],
	}
	traces := make([]Trace, len(f.Holders))
	for i, lineage := range f.Holders {
		traces[i] = f.trace(lineage)
	}
	r.Lineage = Continued(r, traces, f.trace(s.Lineage))
	r.Mark = f.Lineages[r.Lineage].Mark
	if s.OlderCopy || s.Lineage != r.Lineage { // its clock has run on, and says nothing against batches that it lacks
		r.Backup.TimeMs = 0
	}
	p.Restored, p.Lineage, p.Newest, p.Superseded = Restore(r), r.Lineage, p.State, r.Superseded()
	switch p.Replay = cmp.Or(s.Unfit, p.Replay); {
	case p.Replay == "":
		p.Sequence = s.Sequence
	case len(p.Path) > 0:
		p.Sequence = p.Path[len(p.Path)-1].LastSequence
	default:
		p.Sequence = f.EndSequence
	}
	if s.Unfit == OrphanedDeposits || s.Unfit == LacksUnverified {
		return f.nextBest(p)
	}
	return p
}

// nextBest continues with an earlier state of the same history, if the newest one is unfit and that has more than the
// batches. Under one leader, and without a rollback between them, its open batch is the beginning of the newest one's.
func (f Facts) nextBest(p Planned) Planned {
	unfit := f.States[p.State]
	f.States = slices.Delete(slices.Clone(f.States), p.State, p.State+1)
	next := f.lastHistory()
	if next.Replay != "" || next.Lineage != p.Lineage || next.Sequence <= p.Sequence ||
		f.States[next.State].Term != unfit.Term {
		return p
	}
	if next.Newest = p.Newest; next.State >= p.State {
		next.State++
	}
	return next
}

// oldestToRun returns the earliest holder whose history may still count.
func (f Facts) oldestToRun() (lineage [16]byte) {
	for _, lineage = range f.Holders {
		if f.Lineages[lineage].InvalidMarks {
			break
		}
	}
	return lineage
}

// later returns the batches of the archive and of a state, without those that a recorded rollback has removed.
func (f Facts) later(s State) []batch.Header {
	all := slices.DeleteFunc(slices.Clone(f.Archived), func(h batch.Header) bool {
		return removed(f.Rollbacks, h.Hash()) || slices.Contains(s.Sealed, h)
	})
	for _, own := range s.Sealed {
		sibling := func(h batch.Header) bool { return h.ParentHash == own.ParentHash && h.Lineage == own.Lineage }
		if s.OlderCopy && !slices.Contains(f.Archived, own) && slices.ContainsFunc(all, sibling) {
			break // the copy has sealed its open batch anew
		}
		all = append(all, own)
	}
	return all
}

func (f Facts) trace(lineage [16]byte) Trace {
	l := f.Lineages[lineage]
	t := Trace{Lineage: lineage, InvalidMarks: l.InvalidMarks, Marked: l.Mark.Sequence > 0, LastMs: l.Mark.TimeMs}
	for _, h := range f.Archived {
		if h.Lineage == lineage {
			t.LastMs = max(t.LastMs, h.SealTimeMs)
		}
	}
	for _, s := range f.States {
		if s.Lineage == lineage {
			t.LastMs = max(t.LastMs, s.ClockMs)
		}
	}
	return t
}

// NewestState returns the index of the newest state of the last holder that has one, or else of the newest state of
// all; -1 if there is none. Directories are compared as Raft compares logs, because a deposed leader's may end with
// later entries that were never committed.
func NewestState(states []State, holders [][16]byte) int {
	sources, newest := make([]Source, len(states)), Source{}
	for i, s := range states {
		outvoted := slices.ContainsFunc(states, func(o State) bool {
			rivals := s.Kind == Directory && o.Kind == Directory && o.Lineage == s.Lineage
			return rivals && !o.OlderCopy && o.Term > s.Term
		})
		if sources[i] = s.Source; outvoted {
			sources[i].ClockMs = 0
		}
		// An older copy's clock is late, so it is the newest only if no other state has more.
		sources[i].OlderCopy = s.OlderCopy && slices.ContainsFunc(states, func(o State) bool {
			return o.Lineage == s.Lineage && o.Sequence > s.Sequence
		})
		if s.after(newest) {
			newest = s.Source
		}
	}
	return Newest(sources, append(slices.Clip(holders), newest.Lineage))
}
