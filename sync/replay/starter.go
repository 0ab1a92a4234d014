package replay

// A recovery, its probe and a watcher must agree on what can be rebuilt. So [Order] gives all three their starts,
// and a starter tries them. They differ only in what it means to open a start: a recovery loads the state, a probe reads
// it without loading it, and a watcher also keeps a copy.

import (
	"context"
	"errors"

	"github.com/holdfast-rollup/holdfast/sync/archive"
)

// ErrNoStart says that a place has no state of this history. Any other error explains a failure better.
var ErrNoStart = errors.New("no usable checkpoint")

// abortError is a failure that says nothing against a start, such as an outage of L1. No further start is tried.
type abortError struct{ error }

func (e abortError) Unwrap() error { return e.error }

// Abort marks an error as an [abortError], unless it is nil.
func Abort(err error) error {
	if err == nil {
		return nil
	}
	return abortError{err}
}

// Aborted reports whether [Abort] has marked an error.
func Aborted(err error) bool {
	_, is := errors.AsType[abortError](err)
	return is
}

// Starter tries starts until one can be opened. The reader keeps what it has opened last.
type Starter struct {
	Facts StartFacts
	Open  func(Start) error
}

// First opens the first usable start. Without one, the error wraps ErrNoStart, unless a start has a better reason.
func (t Starter) First(ctx context.Context, starts []Start) error {
	failed := ErrNoStart
	for _, s := range starts {
		err := t.Open(s)
		if err == nil || ctx.Err() != nil || Aborted(err) {
			return err
		}
		if errors.Is(failed, ErrNoStart) || !errors.Is(err, ErrNoStart) {
			failed = err
		}
	}
	return failed
}

// Replay calls run, which continues from the opened start, and returns the batch that it got to. While run fails and a
// later start can be opened, Replay calls it again.
func (t Starter) Replay(ctx context.Context, run func() (reached uint64, _ error)) error {
	for {
		reached, err := run()
		if err == nil || ctx.Err() != nil || t.First(ctx, OrderFrom(t.Facts, reached+1, !Unanswered(err))) != nil {
			return err
		}
	}
}

// BatchesOf returns the batch of each checkpoint, by its name, because its manifest may be unreadable.
func BatchesOf(list []archive.Listed) []uint64 {
	batches := make([]uint64, len(list))
	for i, l := range list {
		name, _ := archive.ParseName(l.Name)
		batches[i] = name.Batch
	}
	return batches
}
