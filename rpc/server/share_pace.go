package server

import (
	"context"
	"sync"
	"time"
)

// Some work cannot run in a thread of low priority: gRPC's goroutines write to watchers, and a read of the open state holds a
// lock that the state machine needs. A pacer gives this work a share of the time, in pieces so short that an order waits
// little behind one. Callers take turns (share_slots.go).

const (
	// paceSlack is how far work may be ahead of its share before it waits. A timer cannot wait much less.
	paceSlack = time.Millisecond
	// longestPause bounds the pause for one piece of work, whose thread may have stood still while it was timed.
	longestPause = 250 * time.Millisecond
)

// pacer keeps one kind of work within its share.
type pacer struct {
	slots *slots
	share float64 // seconds of work in a second

	mu  sync.Mutex // guards due
	due time.Time  // when the share will have covered all work so far
}

func newPacer(places int, share float64) *pacer {
	return &pacer{slots: newSlots(places, MaxCalls), share: share}
}

// do runs work at the caller's turn, once the share has room. work returns its cost, and must not wait for a caller.
func (p *pacer) do(ctx context.Context, who string, work func() time.Duration) error {
	if err := p.slots.acquire(ctx, who); err != nil {
		return err
	}
	defer p.slots.release()
	p.mu.Lock()
	ahead := time.Until(p.due)
	p.mu.Unlock()
	if ahead > paceSlack {
		time.Sleep(ahead)
	}
	p.spend(work())
	return nil
}

// turn waits for the caller's turn to do work of a known cost.
func (p *pacer) turn(ctx context.Context, who string, cost time.Duration) error {
	return p.do(ctx, who, func() time.Duration { return cost })
}

// spend counts work against the share.
func (p *pacer) spend(cost time.Duration) {
	now := time.Now()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.due.Before(now) {
		p.due = now
	}
	p.due = p.due.Add(min(time.Duration(float64(cost)/p.share), longestPause))
}
