// Package ahead reads many things from a distant store or endpoint at once, and delivers them in order.
package ahead

import (
	"context"
	"iter"
)

// Width suits batches and chunks: it is enough to keep a slow store busy, and small enough for the memory.
const Width = 8

// Read returns the results of get(i) for i from 0 to n-1 in order. It runs about width of the calls at once, so that a
// distant store or endpoint costs one round trip for all of them. The caller stops it, or ranges over All.
func Read[T any](ctx context.Context, n, width int, get func(ctx context.Context, i int) (T, error)) *Reader[T] {
	ctx, cancel := context.WithCancel(ctx)
	return &Reader[T]{n: n, width: width, cancel: cancel, get: func(i int) (T, error) { return get(ctx, i) }}
}

// Reader delivers the results. It is no coroutine, because a reader of checkpoints may move to a thread of low priority, and iter.Pull forbids that.
type Reader[T any] struct {
	n, width, begun int
	get             func(i int) (T, error)
	cancel          context.CancelFunc
	running         []chan Result[T]
}

// Result is that of one call.
type Result[T any] struct {
	Value T
	Err   error
}

// Next returns the next result, or false after the last one.
func (a *Reader[T]) Next() (r Result[T], ok bool) {
	for ; a.begun < a.n && len(a.running) <= a.width; a.begun++ {
		one := make(chan Result[T], 1)
		a.running = append(a.running, one)
		go func(i int) {
			value, err := a.get(i)
			one <- Result[T]{value, err}
		}(a.begun)
	}
	if len(a.running) == 0 {
		return r, false
	}
	r, a.running = <-a.running[0], a.running[1:]
	return r, true
}

// Stop ends the calls that run, and waits for them.
func (a *Reader[T]) Stop() {
	a.cancel()
	for _, one := range a.running {
		<-one
	}
	a.running = nil
}

// All yields the results, and stops.
func (a *Reader[T]) All() iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		defer a.Stop()
		for {
			if r, ok := a.Next(); !ok || !yield(r.Value, r.Err) {
				return
			}
		}
	}
}
