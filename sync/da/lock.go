package da

// Invariant of this file: while any process holds the archive shared, no process holds it alone. The operating system releases
// the lock of a process that ends.

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"syscall"
	"time"

	"github.com/gofrs/flock"

	"github.com/holdfast-rollup/holdfast/cluster/ownership"
	"github.com/holdfast-rollup/holdfast/sync/internal/deadline"
)

// ErrInUse says that another holder of the archive rules the operation out. Nothing was done.
var ErrInUse = errors.New("da: the archive is in use")

const (
	holdFile  = "archive.lock"        // in an archive's directory; a flock, without content
	holdAgain = 50 * time.Millisecond // between two attempts
)

// Hold keeps other processes from removing objects until release is called. Writers and readers of objects that belong together
// call it. While another process removes objects, Hold waits, at most for four times the archive's timeout; then the
// error is ErrInUse. Only an archive on a file system can be held. For an object store, and for a file system without
// locks or without write access, Hold does nothing.
func (a *Archive) Hold(ctx context.Context) (release func() error, err error) {
	patience := 4 * a.store.timeout
	for began := time.Now(); ; {
		release, err = a.tryLock(ctx, (*flock.Flock).TryRLock)
		switch {
		case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EROFS):
			return noRelease, nil
		case release != nil || err != nil:
			return release, err
		case time.Since(began) >= patience:
			return nil, fmt.Errorf("%w: objects have been removed from it for %v", ErrInUse, patience)
		}
		select {
		case <-time.After(holdAgain):
		case <-ctx.Done(): // the next attempt reports it
		}
	}
}

// HoldAlone locks the archive for a process that removes objects. It does not wait for other holders: the error
// is then ErrInUse. For an archive that cannot be held it does nothing.
func (a *Archive) HoldAlone(ctx context.Context) (release func() error, err error) {
	if release, err = a.tryLock(ctx, (*flock.Flock).TryLock); release == nil && err == nil {
		err = fmt.Errorf("%w: objects of it are being read or written", ErrInUse)
	}
	return release, err
}

// tryLock makes one attempt to take the lock. unlock is nil if another holder rules that out.
func (a *Archive) tryLock(ctx context.Context, try func(*flock.Flock) (bool, error)) (unlock func() error, err error) {
	if a.dir == "" {
		return noRelease, nil
	}
	if err = a.Connect(ctx); err != nil {
		return nil, err
	}
	// The group may read the file, so that its processes can lock it too.
	lock := flock.New(filepath.Join(a.dir, holdFile), flock.SetPermissions(0o640))
	wanted := make(chan bool, 1)
	timeout := max(a.store.timeout, defaultArchiveTimeout)
	held, err := abandonable(ctx, a.store.slots, timeout, func(context.Context, *deadline.Deadline) (bool, error) {
		got, failed := try(lock)
		if got {
			_ = ownership.Give(a.dir, lock.Path()) // the lock is held in any case, and a write would report the fault
			go func() {
				if !<-wanted {
					_ = lock.Unlock() // the caller has given up
				}
			}()
		}
		return got, storeError(failed)
	})
	wanted <- held
	switch {
	case held:
		return func() error { return release(lock.Unlock) }, nil
	case errors.Is(err, errors.ErrUnsupported):
		return noRelease, nil
	case err != nil:
		return nil, fmt.Errorf("da: hold the archive: %w", err)
	}
	return nil, nil
}

func noRelease() error { return nil }
