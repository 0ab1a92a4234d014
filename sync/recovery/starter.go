package recovery

// A recovery, its probe and a watcher must agree on what can be rebuilt. So package decide gives all three their starts,
// and a starter tries them. They differ only in what it means to open a start: a recovery loads the state, a probe reads
// it without loading it, and a watcher also keeps a copy.

import (
	"context"
	"errors"

	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/recovery/internal/decide"
)

// errNoStart says that a place has no state of this history. Any other error explains a failure better.
var errNoStart = errors.New("no usable checkpoint")

// abortError is a failure that says nothing against a start, such as an outage of L1. No further start is tried.
type abortError struct{ error }

func (e abortError) Unwrap() error { return e.error }

// abort marks an error as an [abortError], unless it is nil.
func abort(err error) error {
	if err == nil {
		return nil
	}
	return abortError{err}
}

func aborted(err error) bool {
	_, is := errors.AsType[abortError](err)
	return is
}

// starter tries starts until one can be opened. The reader keeps what it has opened last.
type starter struct {
	facts decide.StartFacts
	open  func(decide.Start) error
}

// first opens the first usable start. Without one, the error wraps errNoStart, unless a start has a better reason.
func (t starter) first(ctx context.Context, starts []decide.Start) error {
	failed := errNoStart
	for _, s := range starts {
		err := t.open(s)
		if err == nil || ctx.Err() != nil || aborted(err) {
			return err
		}
		if errors.Is(failed, errNoStart) || !errors.Is(err, errNoStart) {
			failed = err
		}
	}
	return failed
}

// replay calls run, which continues from the opened start, and returns the batch that it got to. While run fails and a
// later start can be opened, replay calls it again.
func (t starter) replay(ctx context.Context, run func() (reached uint64, _ error)) error {
	for {
		reached, err := run()
		if err == nil || ctx.Err() != nil || t.first(ctx, decide.StartsFrom(t.facts, reached+1, !unanswered(err))) != nil {
			return err
		}
	}
}

// batchesOf returns the batch of each checkpoint, by its name, because its manifest may be unreadable.
func batchesOf(list []archive.Listed) []uint64 {
	batches := make([]uint64, len(list))
	for i, l := range list {
		name, _ := archive.ParseName(l.Name)
		batches[i] = name.Batch
	}
	return batches
}
