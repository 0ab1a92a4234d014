package server

import (
	"context"
	"math"
	"slices"
	"sync"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// mark is a place in the log: a Raft index, and a number within that command. It is the same on every replica, so a
// watcher may resume at another one.
type mark struct {
	index  uint64
	offset uint32
}

// endOf returns the mark after all entries of a command.
func endOf(index uint64) mark { return mark{index: index, offset: math.MaxUint32} }

func (m mark) at() mark { return m }

func (m mark) before(o mark) bool {
	return m.index < o.index || m.index == o.index && m.offset < o.offset
}

// history keeps the newest entries of one kind for watchers: all entries after floor, in the order of the log and without
// gaps.
type history[T interface{ at() mark }] struct {
	capacity int

	mu      sync.Mutex // guards the fields below; held only to copy or change them
	entries []T
	base    uint64 // number of entries that were removed, plus one for each interruption
	floor   mark   // entries up to here are not kept
	wake    chan struct{}
}

func newHistory[T interface{ at() mark }](capacity int) history[T] {
	return history[T]{capacity: capacity, wake: make(chan struct{})}
}

// begin makes the history begin again after a command. The caller holds mu.
func (h *history[T]) begin(index uint64) {
	h.base += uint64(len(h.entries)) + 1 // watchers may have missed entries
	h.entries, h.floor = nil, endOf(index)
	h.wakeWatchers()
}

// startsAfter reports whether the state at which the history begins includes a command. The caller holds mu.
func (h *history[T]) startsAfter(index uint64) bool { return !h.floor.before(mark{index: index}) }

// trimAndWake removes the entries beyond the capacity after new ones were appended, and wakes the watchers. The caller holds mu.
func (h *history[T]) trimAndWake() {
	if drop := len(h.entries) - h.capacity; drop > h.capacity/4 || drop > 0 && h.capacity < 4 {
		h.drop(drop)
	}
	h.wakeWatchers()
}

// drop removes the n oldest entries. The caller holds mu.
func (h *history[T]) drop(n int) {
	h.floor = h.entries[n-1].at()
	h.entries = slices.Delete(h.entries, 0, n)
	h.base += uint64(n)
}

func (h *history[T]) wakeWatchers() {
	close(h.wake)
	h.wake = make(chan struct{})
}

// after returns the number of the first kept entry after a mark. The caller holds mu.
func (h *history[T]) after(m mark) uint64 {
	i, _ := slices.BinarySearchFunc(h.entries, m, func(e T, m mark) int {
		if m.before(e.at()) {
			return 1
		}
		return -1
	})
	return h.base + uint64(i)
}

// read copies the kept entries from number next on. It also returns a channel that is closed when there are more.
func (h *history[T]) read(next uint64, into []T) (entries []T, wake <-chan struct{}, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if next < h.base {
		return nil, nil, fail(wire.ReasonTooSlow, "the watcher fell behind the %d entries held here; resume from the last mark elsewhere, or read the state", h.capacity)
	}
	i := int(next - h.base)
	return append(into[:0], h.entries[i:min(len(h.entries), i+cap(into))]...), h.wake, nil
}

// watch passes to send every entry from number next on that is after the mark from. The mark may be from a replica that
// was ahead of this one. The watch ends with ctx, when send fails, or when the replica is cut off.
func (h *history[T]) watch(ctx context.Context, cutOff <-chan struct{}, next uint64, from mark, send func(*T) error) error {
	buffer := make([]T, 0, 32)
	for {
		entries, wake, err := h.read(next, buffer)
		if err != nil {
			return err
		}
		next += uint64(len(entries))
		for i := range entries {
			if !from.before(entries[i].at()) {
				continue
			}
			if err := send(&entries[i]); err != nil {
				return err
			}
		}
		if len(entries) == cap(buffer) {
			continue
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-cutOff:
			return errCutOff
		case <-wake:
		}
		if err := watcherOf(ctx).turn(ctx); err != nil {
			return err
		}
	}
}

// subscriptionBuffer is how many events may wait while a history is busy.
const subscriptionBuffer = 4096

// follow updates a history with the machine's events until ctx ends.
func follow(ctx context.Context, m Machine, begin func(), each func(fsm.Event)) error {
	if fsm.Follow(ctx, m.Subscribe, subscriptionBuffer, begin, each) != nil {
		<-ctx.Done() // the replica is poisoned, and its process is about to end
	}
	return nil
}

// indexMark returns the index of the mark in a request; nil if the request has none.
func (q *sequencerService) indexMark(given bool, lineage []byte, index uint64) (*uint64, error) {
	if !given {
		return nil, nil //nolint:nilnil // no mark is a choice, not a fault
	}
	return &index, q.sameLineage(lineage)
}

// sameLineage refuses a mark from another lineage.
func (s *Server) sameLineage(lineage []byte) error {
	here := s.cfg.Machine.Position().Lineage
	if len(lineage) != len(here) {
		return &wire.FieldError{Field: "after.lineage", Problem: "must have 16 bytes"}
	}
	switch here {
	case [16]byte(lineage):
		return nil
	case [16]byte{}: // this replica has not applied the genesis yet, and another one may serve the mark
		return fsm.ErrNoLineage
	default:
		return fail(wire.ReasonLineageChanged, "the mark is of lineage %x; this cluster's is %x", lineage, here)
	}
}
