package fsm

import (
	"slices"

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

// trimFills removes the details from the fills of a receipt that has no time.
func trimFills(receipt *session.Receipt) {
	if receipt.TimeMs != 0 {
		return
	}
	for i := range receipt.Fills {
		f := &receipt.Fills[i]
		f.MakerClientID, f.TakerClientID, f.MakerRemaining = 0, 0, 0
	}
}

// receiptMemory is memory for the receipts of entries. Receipts that no caller awaits use the same memory each time.
type receiptMemory struct {
	receipts   []session.Receipt // reused
	fills      slab[state.Fill]
	reductions slab[state.Reduction]
}

// begin returns n empty receipts. Unless they are awaited, they and their lists are valid until the next call.
func (l *receiptMemory) begin(n int, awaited bool) []session.Receipt {
	if awaited {
		if l.receipts != nil {
			*l = receiptMemory{}
		}
		return make([]session.Receipt, n)
	}
	l.receipts = append(l.receipts[:0], make([]session.Receipt, max(n, 1))...)
	l.fills.rewind(n)
	l.reductions.rewind(n)
	return l.receipts[:n]
}

// lend gives a receipt capacity for its lists. A longer list moves to memory of its own.
func (l *receiptMemory) lend(r *state.Receipt) {
	r.Fills, r.Reductions = l.fills.lend(), l.reductions.lend()
}

// takeBack reclaims the memory that the receipt does not use.
func (l *receiptMemory) takeBack(r *state.Receipt) {
	r.Fills, r.Reductions = l.fills.takeBack(r.Fills), l.reductions.takeBack(r.Reductions)
}

// slab lets a few lists share one allocation. A chunk is short, because an unread answer keeps the whole chunk in
// memory.
type slab[T any] struct{ free, reused []T }

const slabChunk = 32

// rewind continues in the reused chunk, which gets room for n elements.
func (s *slab[T]) rewind(n int) {
	s.reused = slices.Grow(s.reused, max(n, slabChunk))
	s.free = s.reused
}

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
