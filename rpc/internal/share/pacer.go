package share

import (
	"context"
	"sync"
	"time"
)

// Some work cannot run in a thread of low priority: gRPC's goroutines write to watchers, and a read of the open state
// holds a lock that the state machine needs. A pacer gives this work a share of the time, in pieces so short that an
// order waits little behind one. Callers take turns.

const (
	// paceSlack is how far work may be ahead of its share before it waits. A timer cannot wait much less.
	paceSlack = time.Millisecond
	// LongestPause bounds the pause for one piece of work, whose thread may have stalled while it was timed.
	LongestPause = 250 * time.Millisecond
)

// Pacer keeps one kind of work within its share.
type Pacer struct {
	// Slots bounds the work that runs concurrently. Work that takes a slot directly is not paced.
	Slots *Slots
	share float64 // seconds of work in a second

	mu  sync.Mutex // guards due
	due time.Time  // when the share will have covered all work so far
}

// NewPacer returns a pacer that allows share seconds of work in a second.
func NewPacer(slots *Slots, share float64) *Pacer { return &Pacer{Slots: slots, share: share} }

// Do runs work at the caller's turn, once the share allows it. work returns its cost, and must not wait for a caller.
func (p *Pacer) Do(ctx context.Context, who string, work func() time.Duration) error {
	if err := p.Slots.Acquire(ctx, who); err != nil {
		return err
	}
	defer p.Slots.Release()
	p.mu.Lock()
	ahead := time.Until(p.due)
	p.mu.Unlock()
	if ahead > paceSlack {
		time.Sleep(ahead)
	}
	p.Spend(work())
	return nil
}

// Turn waits for the caller's turn to do work of a known cost.
func (p *Pacer) Turn(ctx context.Context, who string, cost time.Duration) error {
	return p.Do(ctx, who, func() time.Duration { return cost })
}

// Spend counts work against the share.
func (p *Pacer) Spend(cost time.Duration) {
	now := time.Now()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.due.Before(now) {
		p.due = now
	}
	p.due = p.due.Add(min(time.Duration(float64(cost)/p.share), LongestPause))
}
