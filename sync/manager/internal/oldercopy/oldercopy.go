// Package oldercopy decides whether a replica's state is the end of its history, or an older copy of it, and whether
// another lineage has taken its place.
//
//	d := oldercopy.Decide(facts)
//	if d.Halt != oldercopy.None { ... } // first halt, then enter d.Stage
//
// Its functions are pure. The manager gathers the facts, and acts (sync/manager/continuity.go and successor.go).
package oldercopy

import "slices"

const (
	// markClockSlackMs is how far a mark's time may be behind the log's: 0.2.0 dates marks by the leader's wall clock.
	markClockSlackMs = 1000
	// futureMs is how far ahead of now a time must be to count as that of a wrong clock.
	futureMs = 60_000
)

// Stage is how far a process has come with the check.
type Stage uint32

// Stages.
const (
	Unchecked Stage = iota // the process has not led yet
	Undecided              // nothing speaks against the state, but the mark could not be read or compared yet
	Behind                 // the state may be an older copy, and no operator has decided
	Confirmed              // it is the end of its history, or an operator has made it so; this stage never ends
)

// Mark is the archive's last high-water mark; zero if none is known.
type Mark struct {
	Sequence, Batch, Index uint64
	TimeMs                 int64
}

// Batch is a sealed batch of this state.
type Batch struct {
	Number, Index uint64 // Index is that of its seal
	FirstMs       int64  // when its first transition was accepted
}

// Rollback is a rollback of this state. Nothing else lowers the number of its transitions.
type Rollback struct {
	Index    uint64
	From, To uint64 // the newest transition before it and after it
}

// Facts are everything that the decisions rest on.
type Facts struct {
	Stage Stage
	NowMs int64

	Mark    Mark
	Unread  bool   // the archive did not answer the last time
	OnCopy  bool   // the process has started on files that are visibly copies
	Waived  bool   // an operator has resumed despite this mark
	L1Batch uint64 // the newest that L1 holds; 0 if L1 did not answer, or the strategy does not halt for it

	Index, Sealed uint64     // of the last log entry, and the newest sealed batch
	BeganIndex    uint64     // of the last log entry when the leadership began
	Rollbacks     []Rollback // oldest first
	// Began, Applied and InSealed are the newest transition when the leadership began, now, and in a sealed batch.
	Began, Applied, InSealed uint64
	Open                     uint64 // transitions in the open batch
	OpenFirstMs              int64
	Cut                      bool // a batch is cut, and not sealed yet
	IntakeHalted             bool
	// Holder has the mark's transition, and Next the one after it. Each is nil unless it is sealed and retained.
	Holder, Next *Batch
}

// Sign shows that the history has a part that the state lacks.
type Sign uint8

// Signs.
const (
	None            Sign = iota
	Shorter              // the mark counts more transitions
	AcceptedLater        // the state accepted the mark's transition after the mark was written
	AcceptedEarlier      // the state accepted a further transition before the mark was written
	BehindL1             // L1 holds more batches
)

// Reached returns the newest transition when the leadership began, or before the first rollback since the mark if that
// came earlier. In the mark's own history it is at least the mark's.
func (f Facts) Reached() uint64 {
	for _, r := range f.Rollbacks {
		if r.Index > f.Mark.Index && r.Index <= f.BeganIndex {
			return r.From
		}
	}
	return f.Began
}

// MarkSign compares the state with the mark.
func (f Facts) MarkSign() Sign {
	if f.Mark.Sequence == 0 {
		return None
	}
	if f.Mark.Sequence > f.Reached() {
		return Shorter
	}
	if f.replaced(f.Mark.Sequence) {
		return None
	}
	if f.Mark.Sequence > f.Applied-f.Open && f.late(f.OpenFirstMs) || f.Holder != nil && f.late(f.Holder.FirstMs) {
		return AcceptedLater
	}
	if f.replaced(f.Mark.Sequence + 1) {
		return None
	}
	// Indices show what times cannot, while the log's time is still catching up.
	if f.Applied > f.Mark.Sequence && f.Index <= f.Mark.Index {
		return AcceptedEarlier
	}
	if f.Next != nil && (f.Next.Index <= f.Mark.Index || f.Next.Number <= f.Mark.Batch) {
		return AcceptedEarlier
	}
	return None
}

// replaced reports whether a rollback since the mark went back to before a transition. The mark says nothing about the
// transition that has taken its place.
func (f Facts) replaced(sequence uint64) bool {
	return slices.ContainsFunc(f.Rollbacks, func(r Rollback) bool { return r.Index > f.Mark.Index && r.To < sequence })
}

// late reports whether a time is after the mark's. A time in the future says nothing.
func (f Facts) late(ms int64) bool {
	return ms > f.Mark.TimeMs+markClockSlackMs && ms < f.NowMs+futureMs
}

// AwaitsSeal reports whether the mark's transition is in a batch that is cut, and so cannot be compared with it yet.
func (f Facts) AwaitsSeal() bool {
	return f.Cut && f.Mark.Sequence > f.InSealed && f.Mark.Sequence <= f.Applied-f.Open
}

func (f Facts) behindL1() bool { return f.L1Batch > f.Sealed }

func (f Facts) suspect() bool { return f.Stage == Behind || f.MarkSign() != None || f.behindL1() }

// Refusal says why a leader whose state is not confirmed must not take orders; empty if it may.
func Refusal(f Facts) string {
	if f.Unread && f.OnCopy {
		return "the replica runs on a copy of its data, and the archive does not answer, so the copy may be outdated"
	}
	if f.Unread && f.Open > 0 && f.Stage == Unchecked {
		return "the archive does not answer, and the open batch is being closed"
	}
	if f.suspect() && !f.IntakeHalted { // during a halt, the receipt tells more
		return "the state is behind the archive or L1, and is being compared with them"
	}
	return ""
}

// Begin returns the stage in which a leadership begins. Its facts may be out of date, so it halts nothing.
func Begin(f Facts) Stage {
	if f.suspect() {
		return Behind
	}
	if f.Unread || f.AwaitsSeal() {
		return Undecided
	}
	return Confirmed
}

// Decision is what follows from fresh facts.
type Decision struct {
	Halt  Sign
	Stage Stage
}

// Decide judges fresh facts. A state that is only behind L1 can be confirmed, because a reconciliation takes over.
func Decide(f Facts) Decision {
	if sign := f.MarkSign(); sign != None && !f.Waived {
		return Decision{Halt: sign, Stage: Behind}
	}
	d := Decision{Stage: Confirmed}
	if f.behindL1() {
		d.Halt = BehindL1
	}
	if !f.Waived && (f.Unread || f.AwaitsSeal()) {
		d.Stage = Undecided
	}
	return d
}
