package manager

// A commit's data is read back beside the poll of L1, so that a provider which hangs hides no block, deposit or revert.

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/manager/internal/duty"
)

// readBackWait is for how long a poll waits for a read that it has started. It spares the usual commit a second poll.
const readBackWait = 500 * time.Millisecond

// readBackOverdue is when a read counts as failing, so that the duty's status shows it. The read continues.
const readBackOverdue = 5 * time.Minute

var errReadBackOverdue = errors.New("a provider has been sending the commit's data for more than five minutes")

// readBack runs one read at a time. It belongs to the follow duty. Each request of a read has a deadline, and the whole
// read has none: a large commit at a slow provider would miss it at every attempt.
type readBack struct {
	read func(context.Context, cursor.Anchor) error

	of     cursor.Anchor
	began  time.Time
	cancel context.CancelFunc // nil if no read runs
	done   chan struct{}
	result error // of the running read, once done is closed
	failed error // of the read before it, if that was of the same commit
}

// outcome reports whether a commit's data has been read. Otherwise it returns the error of the last read, if any.
func (r *readBack) outcome(ctx context.Context, a cursor.Anchor) (read bool, _ error) {
	if a.TxHash != r.of.TxHash || a.Block != r.of.Block || a.Stale != r.of.Stale {
		r.stop()
	}
	if r.cancel == nil {
		reading, cancel := context.WithCancel(context.WithoutCancel(ctx))
		r.of, r.began, r.cancel, r.done = a, time.Now(), cancel, make(chan struct{})
		go func() {
			defer close(r.done)
			r.result = r.read(reading, a)
		}()
		duty.Pause(ctx, readBackWait, r.done)
	}
	select {
	case <-r.done:
		r.stop()
		r.failed = r.result
		return r.result == nil, r.result
	default:
	}
	if time.Since(r.began) > readBackOverdue {
		return false, errReadBackOverdue
	}
	return false, r.failed
}

// stop ends the running read, and forgets all results.
func (r *readBack) stop() {
	if r.cancel != nil {
		r.cancel()
		<-r.done
	}
	r.cancel, r.failed = nil, nil
}
