package fsm

import (
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// Stored receipts are replicated state, and a retry must get the same receipt as the first answer. So below the minimum
// version Cores, where an older replica must be able to store a receipt too, even the first answer has no details.

// record notes that the open batch holds an executed submission, and stores its receipt.
func (r *replica) record(s *command.Submission, receipt *session.Receipt) {
	r.open.addOrigin(receipt.Session, receipt.Sequence)
	r.stamp(receipt)
	if s.Key.Stated() {
		r.sessions.RecordKeyed(*receipt, s, r.clockMs)
	} else {
		r.sessions.Record(*receipt, &s.Transition)
	}
}

// stamp gives a new receipt its time, or removes the details that cannot be stored yet. Those of the fills stay until
// the trades are published (recordFills).
func (r *replica) stamp(receipt *session.Receipt) {
	if r.minVersion >= Cores {
		receipt.TimeMs = r.clockMs
	}
	if receipt.TimeMs == 0 {
		receipt.Reductions, receipt.Dropped, receipt.DropCause, receipt.RemainingOrders = nil, 0, 0, 0
	}
}

// trimFills removes the details from the fills of a receipt that has no time. The stored receipt shares the fills.
func trimFills(receipt *session.Receipt) {
	if receipt.TimeMs != 0 {
		return
	}
	for i := range receipt.Fills {
		f := &receipt.Fills[i]
		f.MakerClientID, f.TakerClientID, f.MakerRemaining = 0, 0, 0
	}
}

// receiptLists is memory for the lists of receipts.
type receiptLists struct {
	fills      slab[state.Fill]
	reductions slab[state.Reduction]
}

// lend gives a receipt capacity for its lists. A longer list moves to memory of its own.
func (l *receiptLists) lend(r *state.Receipt) {
	r.Fills, r.Reductions = l.fills.lend(), l.reductions.lend()
}

// takeBack reclaims the memory that the receipt does not use.
func (l *receiptLists) takeBack(r *state.Receipt) {
	r.Fills, r.Reductions = l.fills.takeBack(r.Fills), l.reductions.takeBack(r.Reductions)
}

// slab lets a few lists share one allocation. A chunk is short, because a stored receipt keeps the whole chunk in
// memory.
type slab[T any] struct{ free []T }

const slabChunk = 32

func (s *slab[T]) lend() []T {
	if cap(s.free) < slabChunk/8 {
		s.free = make([]T, 0, slabChunk)
	}
	return s.free
}

func (s *slab[T]) takeBack(list []T) []T {
	n := len(list)
	if n == 0 {
		return nil
	}
	if n <= cap(s.free) {
		s.free = list[n:]
	}
	return list[:n:n]
}
