package manager

// What must hold here: only a duty itself touches its own state. It does the work of other callers between two of its steps.

import "context"

// mailbox passes calls from other goroutines to a duty.
type mailbox chan func(ctx context.Context)

// run runs one call in the duty's context, if a caller waits with one.
func (m mailbox) run(ctx context.Context) bool {
	select {
	case do := <-m:
		do(ctx)
		return true
	default:
		return false
	}
}

// runOnDuty has a duty run do, and returns when that is done. After ErrNotLeading do was not and will not be run; after any
// other error it may still be running. The duty reports progress as functions on told, if that is not nil, and runOnDuty calls
// them: the duty must not, because the caller may be gone by then.
func (r *replica) runOnDuty(ctx context.Context, to mailbox, told <-chan func(), do func(ctx context.Context)) error {
	leading := r.leading.Load()
	if leading == nil {
		return ErrNotLeading
	}
	done := make(chan struct{})
	select {
	case to <- func(ctx context.Context) { defer close(done); do(ctx) }:
	case <-(*leading).Done():
		return ErrNotLeading
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	for {
		select {
		case say := <-told:
			say()
		case <-done:
			for len(told) > 0 {
				(<-told)()
			}
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}
