package da

// Invariants of this file: every call to the archive's store has a deadline, and its caller returns when its context
// ends, even from a system call that nothing can interrupt. At most maxCalls are in flight, abandoned ones included.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"gocloud.dev/blob"

	"github.com/holdfast-rollup/holdfast/sync/internal/deadline"
)

const (
	defaultArchiveTimeout = 30 * time.Second
	// maxCalls bounds the threads and the memory that a hung store can take.
	maxCalls = 128
	// releaseTimeout is how long a caller waits for a lock or a bucket to be released. It is short, because the caller
	// may be a duty whose leadership has ended, or a process that exits.
	releaseTimeout = time.Second
)

// abandonable runs work in a goroutine that holds one of the slots. It returns when work does, when ctx ends, or at
// the deadline, which work moves as it advances. So work must not share memory with its caller.
func abandonable[T any](
	ctx context.Context, slots chan struct{}, timeout time.Duration,
	work func(context.Context, *deadline.Deadline) (T, error),
) (zero T, _ error) {
	if ctx.Err() != nil {
		return zero, context.Cause(ctx)
	}
	ctx, due := deadline.Start(ctx, timeout, errTimeout)
	defer due.Stop()
	select {
	case slots <- struct{}{}:
	case <-ctx.Done():
		return zero, fmt.Errorf("%d earlier calls have not returned: %w", cap(slots), context.Cause(ctx))
	}
	var value T
	done := make(chan error, 1)
	go func() {
		defer func() { <-slots }()
		var err error
		value, err = work(ctx, due)
		done <- err
	}()
	select {
	case err := <-done:
		if err == nil || ctx.Err() == nil {
			return value, err
		}
	case <-ctx.Done():
	}
	return zero, context.Cause(ctx)
}

// directorySlots are the slots of InDirectory.
var directorySlots = make(chan struct{}, maxCalls)

// InDirectory runs a system call on an archive's directory, such as os.Stat, with the archive's default deadline. The
// directory may be on a network file system that hangs.
func InDirectory[T any](ctx context.Context, dir string, syscall func(dir string) (T, error)) (T, error) {
	return abandonable(ctx, directorySlots, defaultArchiveTimeout, func(context.Context, *deadline.Deadline) (T, error) {
		return syscall(dir)
	})
}

// release runs free, and waits for it at most for releaseTimeout. After that, free still takes effect when the store
// answers.
func release(free func() error) error {
	done := make(chan error, 1)
	go func() { done <- free() }()
	select {
	case err := <-done:
		return err
	case <-time.After(releaseTimeout):
		return nil
	}
}

// store is the bucket of an archive. It is opened by the first call that reaches it.
type store struct {
	open    func(context.Context) (*connection, error)
	opened  atomic.Pointer[connection]
	slots   chan struct{}
	timeout time.Duration
}

// connection is an open bucket.
type connection struct {
	bucket  *blob.Bucket
	warning string // see Archive.Warning
}

func (s *store) connect(ctx context.Context) (*connection, error) {
	if c := s.opened.Load(); c != nil {
		return c, nil
	}
	timeout := max(s.timeout, defaultArchiveTimeout)
	return abandonable(ctx, s.slots, timeout, func(ctx context.Context, _ *deadline.Deadline) (*connection, error) {
		c, err := s.open(ctx)
		if err != nil {
			return nil, storeError(err)
		}
		if !s.opened.CompareAndSwap(nil, c) {
			_ = c.bucket.Close() // it was never used
		}
		return s.opened.Load(), nil
	})
}

// call runs one operation on the store.
func call[T any](
	ctx context.Context, s *store, operation func(context.Context, *blob.Bucket, *deadline.Deadline) (T, error),
) (zero T, _ error) {
	c, err := s.connect(ctx)
	if err != nil {
		return zero, err
	}
	return abandonable(ctx, s.slots, s.timeout, func(ctx context.Context, due *deadline.Deadline) (T, error) {
		value, failed := operation(ctx, c.bucket, due)
		return value, storeError(failed)
	})
}

func (s *store) close() error {
	if c := s.opened.Load(); c != nil {
		return release(c.bucket.Close) // it waits for abandoned calls
	}
	return nil
}

// errTimeout is the cause of a call that reached its deadline.
var errTimeout = fmt.Errorf("%w: %w", ErrUnreachable, context.DeadlineExceeded)

// storeError removes the URL from a store's error, and marks it as ErrUnreachable if the store gave no answer.
// The result never matches io.EOF, which a reader of a checkpoint would take for the end of a truncated one.
func storeError(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("%w: %s", ErrUnreachable, withoutURL(err).Error())
	}
	if !errors.Is(err, ErrUnreachable) && unanswered(err) {
		return fmt.Errorf("%w: %w", ErrUnreachable, withoutURL(err))
	}
	return withoutURL(err)
}
