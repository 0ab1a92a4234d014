package recovery

import (
	"context"
	"iter"
)

// readAhead returns the results of get(i) for i from 0 to n-1 in order. It runs about width of the calls at once, so that a
// distant store or endpoint costs one round trip for all of them. The caller stops it, or ranges over all.
func readAhead[T any](ctx context.Context, n, width int, get func(ctx context.Context, i int) (T, error)) *ahead[T] {
	ctx, cancel := context.WithCancel(ctx)
	return &ahead[T]{n: n, width: width, cancel: cancel, get: func(i int) (T, error) { return get(ctx, i) }}
}

// ahead is no coroutine, because a reader of checkpoints may move to a thread of low priority, and iter.Pull forbids that.
type ahead[T any] struct {
	n, width, begun int
	get             func(i int) (T, error)
	cancel          context.CancelFunc
	running         []chan result[T]
}

type result[T any] struct {
	value T
	err   error
}

// next returns the next result, or false after the last one.
func (a *ahead[T]) next() (r result[T], ok bool) {
	for ; a.begun < a.n && len(a.running) <= a.width; a.begun++ {
		one := make(chan result[T], 1)
		a.running = append(a.running, one)
		go func(i int) {
			value, err := a.get(i)
			one <- result[T]{value, err}
		}(a.begun)
	}
	if len(a.running) == 0 {
		return r, false
	}
	r, a.running = <-a.running[0], a.running[1:]
	return r, true
}

// stop ends the calls that run, and waits for them.
func (a *ahead[T]) stop() {
	a.cancel()
	for _, one := range a.running {
		<-one
	}
	a.running = nil
}

// all yields the results, and stops.
func (a *ahead[T]) all() iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		defer a.stop()
		for {
			if r, ok := a.next(); !ok || !yield(r.value, r.err) {
				return
			}
		}
	}
}
