package contextfile

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/gofrs/flock"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/sync/usercache"
)

// The user's cache directory has a symbolic link to the published context, and the lock of its devnet.
const (
	linkName = "devnet.yaml"
	lockName = "devnet.lock"
)

// Publish makes the context at path the default of this user's commands, until withdraw is called or the process exits.
// The cluster must have the default endpoint, so that commands without a context would have reached it too.
func Publish(ctx context.Context, dir, path string) (withdraw func() error, _ error) {
	c, err := Read(path)
	switch {
	case err != nil:
		return nil, err
	case !hasDefaultEndpoint(c):
		return nil, fmt.Errorf("publish context: the cluster is not at %s", config.Default().RPC.Bind)
	}
	if err = usercache.Make(dir); err != nil {
		return nil, fmt.Errorf("publish context: %w", err)
	}
	link, lock := filepath.Join(dir, linkName), flock.New(filepath.Join(dir, lockName))
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second) // a command holds the lock for a moment to test it
	defer cancel()
	if _, err = lock.TryLockContext(ctx, 10*time.Millisecond); err != nil {
		return nil, fmt.Errorf("publish context: another devnet holds %s: %w", lock.Path(), err)
	}
	if err = os.Remove(link); err == nil || errors.Is(err, fs.ErrNotExist) {
		err = os.Symlink(c.Path, link)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("publish context: %w", err), lock.Close())
	}
	return func() error { return errors.Join(os.Remove(link), lock.Close()) }, nil
}

// Published returns the path of the context that a running devnet has published in dir, or "". It writes nothing.
func Published(dir string) string {
	if usercache.Check(dir) != nil {
		return ""
	}
	path, err := os.Readlink(filepath.Join(dir, linkName))
	if err != nil {
		return ""
	}
	lock := flock.New(filepath.Join(dir, lockName), flock.SetFlag(os.O_RDONLY))
	defer lock.Close() //nolint:errcheck // read only
	if free, failed := lock.TryRLock(); free || failed != nil {
		return ""
	}
	if c, failed := Read(path); failed != nil || !hasDefaultEndpoint(c) {
		return ""
	}
	return path
}

func hasDefaultEndpoint(c *Context) bool {
	return slices.Contains(c.Endpoints, config.Default().RPC.Bind)
}
