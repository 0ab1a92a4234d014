package fsm

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// Apply never waits for a subscriber. If a subscriber's buffer is full, its subscription ends with ErrSlowSubscriber, and
// it reads the state to learn the rest.

// Event is one of the events that a subscription delivers: Sealed, Fills, HeadsMoved, Recorded, RolledBack,
// Halted, LeaseChanged or Restored.
type Event interface{ event() }

type (
	// Sealed says that a batch was sealed.
	Sealed struct{ SealInfo }
	// Fills has the trades that an entry or an adoption made in one batch, in order.
	Fills struct {
		Position
		Fills   []state.Fill
		Offset  uint32 // of the first fill among those of the command
		InBatch uint64 // the batch that holds them
		TimeMs  int64
	}
	// HeadsMoved says that a command moved heads or rolled back. There is one for each such command, after its other
	// events.
	HeadsMoved struct {
		Position
		Heads cursor.Heads
	}
	// Recorded has a fact about another layer that the cursor accepted.
	Recorded struct {
		Position
		Fact cursor.Event
	}
	// RolledBack says that batches above Record.To were removed.
	RolledBack struct {
		Position
		Record cursor.RollbackRecord
	}
	// Halted says that a scope was halted or resumed; Halts are the present halts.
	Halted struct {
		Position
		Halts []cursor.HaltRecord
	}
	// LeaseChanged says that the lease was taken, has ended or was released. A renewal is no event.
	LeaseChanged struct {
		Position
		Lease Lease
	}
	// Restored says that a snapshot replaced the state. The events in between were not delivered.
	Restored struct{ Position }
)

func (Sealed) event()     {}
func (Fills) event()      {}
func (HeadsMoved) event() {}
func (Recorded) event()   {}
func (RolledBack) event() {}
func (Halted) event()     {}
func (Restored) event()   {}

func (LeaseChanged) event() {}

// withPosition returns the event with its position set.
func withPosition(ev Event, p Position) Event {
	switch e := ev.(type) {
	case Fills:
		e.Position = p
		return e
	case HeadsMoved:
		e.Position = p
		return e
	case Recorded:
		e.Position = p
		return e
	case RolledBack:
		e.Position = p
		return e
	case Halted:
		e.Position = p
		return e
	case LeaseChanged:
		e.Position = p
		return e
	default:
		return ev
	}
}

// hub sends events to all subscriptions.
type hub struct {
	mu      sync.Mutex // guards subs and each subscription's end
	subs    []*Subscription
	closed  error
	dropped atomic.Uint64
}

// Subscription is a bounded stream of events.
type Subscription struct {
	hub   *hub
	c     chan Event
	err   error
	ended bool
}

// Follow calls each with every event of a machine. It returns nil when the context ends, and an error when the machine
// will send no more events. begin reads the state. Follow calls begin after it has subscribed, so that no event is
// missed, and again each time that the reader was too slow and missed events.
func Follow(ctx context.Context, subscribe func(buffer int) *Subscription, buffer int, begin func(), each func(Event)) error {
	for {
		sub := subscribe(buffer)
		begin()
		err := sub.read(ctx, each)
		sub.Close()
		if ctx.Err() != nil {
			return nil //nolint:nilerr // the end of the context is a clean end, even if the subscription has an error
		}
		if !errors.Is(err, ErrSlowSubscriber) {
			return err
		}
	}
}

// Subscribe starts a stream of events, beginning with the next one. The caller closes it.
func (m *Machine) Subscribe(buffer int) *Subscription {
	s := &Subscription{hub: &m.hub, c: make(chan Event, max(buffer, 1))}
	m.hub.mu.Lock()
	defer m.hub.mu.Unlock()
	if m.hub.closed != nil {
		s.end(m.hub.closed)
		return s
	}
	m.hub.subs = append(m.hub.subs, s)
	return s
}

// C delivers the events in order; it is closed when the subscription ends.
func (s *Subscription) C() <-chan Event { return s.c }

// Err returns the reason for which the stream ended: ErrSlowSubscriber or a *PoisonError. It is nil after Close, and
// before the end.
func (s *Subscription) Err() error {
	s.hub.mu.Lock()
	defer s.hub.mu.Unlock()
	return s.err
}

// read calls each with every event until the stream or ctx ends.
func (s *Subscription) read(ctx context.Context, each func(Event)) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case ev, ok := <-s.c:
			if !ok {
				return s.Err()
			}
			each(ev)
		}
	}
}

// Close ends the stream. It may be called more than once.
func (s *Subscription) Close() {
	s.hub.mu.Lock()
	defer s.hub.mu.Unlock()
	s.end(nil)
	s.hub.subs = slices.DeleteFunc(s.hub.subs, func(x *Subscription) bool { return x == s })
}

// end closes the channel. The caller holds the hub's lock.
func (s *Subscription) end(err error) {
	if !s.ended {
		s.ended, s.err = true, err
		close(s.c)
	}
}

func (h *hub) send(ev Event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, s := range h.subs {
		select {
		case s.c <- ev:
		default:
			s.end(ErrSlowSubscriber)
			h.dropped.Add(1)
		}
	}
	h.subs = slices.DeleteFunc(h.subs, func(s *Subscription) bool { return s.ended })
}

func (h *hub) closeAll(err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.closed = err
	for _, s := range h.subs {
		s.end(err)
	}
	h.subs = nil
}
