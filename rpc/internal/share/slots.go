package share

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/sync/aside"
)

// guaranteedReads is how many reads each caller may have waiting even if the queue is full.
const guaranteedReads = 4

// readRetryDelay is the delay after which a refused read may try again.
const readRetryDelay = 200 * time.Millisecond

// Slots is a semaphore that serves its waiting callers round-robin.
type Slots struct {
	mostWaiting int

	mu      sync.Mutex // guards the fields below; nothing blocks under it
	free    int
	waiting map[string][]chan struct{} // by caller, in order; a read has the slot when its channel is closed
	turns   []string                   // callers with waiting reads, in the order of their turns
	waits   int
}

// NewSlots returns n slots, for which mostWaiting reads may wait.
func NewSlots(n, mostWaiting int) *Slots {
	return &Slots{mostWaiting: mostWaiting, free: n, waiting: map[string][]chan struct{}{}}
}

// Do runs work in a slot, at low priority, on behalf of a caller.
func (p *Slots) Do(ctx context.Context, who string, work func() error) error {
	if err := p.Acquire(ctx, who); err != nil {
		return err
	}
	defer p.Release()
	return aside.Run(work)
}

// Acquire waits for the caller's turn. After a nil error the caller must call Release.
func (p *Slots) Acquire(ctx context.Context, who string) error {
	p.mu.Lock()
	switch {
	case p.free > 0:
		p.free--
		p.mu.Unlock()
		return nil
	case p.waits >= p.mostWaiting && len(p.waiting[who]) >= guaranteedReads:
		p.mu.Unlock()
		return &cluster.OverloadError{RetryAfter: readRetryDelay, Reason: fmt.Sprintf("%d reads wait for this replica's processor", p.mostWaiting)}
	}
	turn := make(chan struct{})
	if len(p.waiting[who]) == 0 {
		p.turns = append(p.turns, who)
	}
	p.waiting[who] = append(p.waiting[who], turn)
	p.waits++
	p.mu.Unlock()
	select {
	case <-turn:
		return nil
	case <-ctx.Done():
		p.dequeue(who, turn)
		return context.Cause(ctx)
	}
}

// dequeue removes a read from the queue. If the read got its slot at the same moment, the slot goes to the next read.
func (p *Slots) dequeue(who string, turn chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.Index(p.waiting[who], turn)
	if i < 0 {
		p.handOn()
		return
	}
	p.waits--
	if p.waiting[who] = slices.Delete(p.waiting[who], i, i+1); len(p.waiting[who]) == 0 {
		delete(p.waiting, who)
		p.turns = slices.DeleteFunc(p.turns, func(w string) bool { return w == who })
	}
}

// Release gives the slot to the next caller.
func (p *Slots) Release() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.handOn()
}

// handOn gives a slot to the next caller in turn. It runs under mu.
func (p *Slots) handOn() {
	if len(p.turns) == 0 {
		p.free++
		return
	}
	who := p.turns[0]
	p.turns = p.turns[1:]
	next := p.waiting[who][0]
	if p.waiting[who] = p.waiting[who][1:]; len(p.waiting[who]) > 0 {
		p.turns = append(p.turns, who)
	} else {
		delete(p.waiting, who)
	}
	p.waits--
	close(next)
}
