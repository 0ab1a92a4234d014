// Package task tracks the goroutines of one replica, so that its stores are closed only after the last one has
// returned.
//
//	tasks := task.NewGroup(ctx)
//	tasks.Go(func() { poll(tasks.Context()) })
//	tasks.BeginClose() // errors from here on are expected
//	tasks.Cancel()
//	<-tasks.Wait()
//
// It also has the few channel idioms that those goroutines share.
package task

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// Group is a set of goroutines with a common context. It is safe for concurrent use.
type Group struct {
	ctx     context.Context //nolint:containedctx // the lifetime of the group, not of a call
	cancel  context.CancelFunc
	closing atomic.Bool
	// cancelled is closed after ctx is cancelled. Unlike ctx.Done, it fits the field of a Raft future.
	cancelled chan struct{}

	mu      sync.Mutex // guards the fields below; nothing blocks under it
	waiting bool       // Wait was called
	wg      sync.WaitGroup
}

// NewGroup returns an empty group whose context is derived from ctx.
func NewGroup(ctx context.Context) *Group {
	g := &Group{cancelled: make(chan struct{})}
	g.ctx, g.cancel = context.WithCancel(ctx)
	context.AfterFunc(g.ctx, func() { close(g.cancelled) })
	return g
}

// Context returns the context that Cancel cancels.
func (g *Group) Context() context.Context { return g.ctx }

// Done is the Done channel of the group's context.
func (g *Group) Done() <-chan struct{} { return g.ctx.Done() }

// Go starts a goroutine that Wait waits for. It must return once the group's context is cancelled.
func (g *Group) Go(fn func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.waiting {
		go fn() // the context is cancelled, so fn returns at once
		return
	}
	g.wg.Go(fn)
}

// BeginClose marks the start of a graceful shutdown. The goroutines keep running until Cancel.
func (g *Group) BeginClose() { g.closing.Store(true) }

// Closing reports whether BeginClose was called.
func (g *Group) Closing() bool { return g.closing.Load() }

// Cancel cancels the group's context.
func (g *Group) Cancel() { g.cancel() }

// Wait returns a channel that is closed when all goroutines started so far have returned. Call it after Cancel.
func (g *Group) Wait() <-chan struct{} {
	g.mu.Lock()
	g.waiting = true
	g.mu.Unlock()
	idle := make(chan struct{})
	go func() { g.wg.Wait(); close(idle) }()
	return idle
}

// Sleep returns after d, or when ctx is cancelled.
func Sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

// Signal wakes the receiver of a channel with capacity 1, unless a wake-up is already pending.
func Signal(ch chan struct{}) {
	select {
	case ch <- struct{}{}:
	default:
	}
}

// Offer queues v without blocking. If the queue is full, it drops the oldest element.
func Offer[T any](q chan T, v T) {
	for {
		select {
		case q <- v:
			return
		default:
		}
		select {
		case <-q:
		default:
		}
	}
}
