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
)

// ErrInUse says that another holder of the archive rules the operation out. Nothing was done.
var ErrInUse = errors.New("da: the archive is in use")

const (
	holdFile  = "archive.lock"        // in an archive's directory; a flock, without content
	holdAgain = 50 * time.Millisecond // between two attempts
)

// Hold keeps other processes from removing objects until release is called. Writers and readers of objects that belong together
// call it. While another process removes objects, Hold waits, at most for the archive's timeout; then the error is ErrInUse.
// Only an archive on a file system can be held. For an object store, and for a file system without locks or without write
// access, Hold does nothing.
func (a *Archive) Hold(ctx context.Context) (release func() error, err error) {
	if a.dir == "" {
		return noRelease, nil
	}
	waiting, cancel := context.WithTimeout(ctx, a.timeout)
	defer cancel()
	lock := a.lock()
	held, err := lock.TryRLockContext(waiting, holdAgain)
	switch {
	case held:
		return lock.Unlock, nil
	case ctx.Err() != nil:
		return nil, fmt.Errorf("da: hold the archive: %w", context.Cause(ctx))
	case waiting.Err() != nil:
		return nil, fmt.Errorf("%w: objects have been removed from it for %v", ErrInUse, a.timeout)
	case errors.Is(err, errors.ErrUnsupported), errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EROFS):
		return noRelease, nil
	}
	return nil, fmt.Errorf("da: hold the archive: %w", err)
}

// HoldAlone locks the archive for a process that removes objects. It does not wait: the error is ErrInUse if the archive is
// held. For an archive that cannot be held it does nothing.
func (a *Archive) HoldAlone() (release func() error, err error) {
	if a.dir == "" {
		return noRelease, nil
	}
	lock := a.lock()
	held, err := lock.TryLock()
	switch {
	case held:
		return lock.Unlock, nil
	case errors.Is(err, errors.ErrUnsupported):
		return noRelease, nil
	case err != nil:
		return nil, fmt.Errorf("da: hold the archive: %w", err)
	}
	return nil, fmt.Errorf("%w: objects of it are being read or written", ErrInUse)
}

// lock returns a new lock for each holder. Other users may read the file, so that their processes can lock it too.
func (a *Archive) lock() *flock.Flock {
	return flock.New(filepath.Join(a.dir, holdFile), flock.SetPermissions(0o644))
}

func noRelease() error { return nil }
