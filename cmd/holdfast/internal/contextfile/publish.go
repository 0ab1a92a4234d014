package contextfile

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/gofrs/flock"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
)

// The directory of the published context has a symbolic link to it, and the lock of its devnet.
const (
	linkName = "devnet.yaml"
	lockName = "devnet.lock"
)

// Directory returns the directory of the published context for an environment: holdfast in XDG_CACHE_HOME or in
// ~/.cache. It returns "" if the environment has no home.
func Directory(getenv func(name string) string) string {
	if cache := getenv("XDG_CACHE_HOME"); filepath.IsAbs(cache) {
		return filepath.Join(cache, "holdfast")
	}
	if home := getenv("HOME"); filepath.IsAbs(home) {
		return filepath.Join(home, ".cache", "holdfast")
	}
	return ""
}

// Publish makes the context at path the default of this user's commands, until withdraw is called or the process exits.
// The cluster must have the default endpoint, so that commands without a context would have reached it too.
func Publish(ctx context.Context, dir, path string) (withdraw func() error, _ error) {
	c, err := Read(path)
	switch {
	case err != nil:
		return nil, err
	case dir == "":
		return nil, errors.New("publish context: neither HOME nor XDG_CACHE_HOME is set")
	case !c.hasDefaultEndpoint():
		return nil, fmt.Errorf("publish context: the cluster is not at %s", config.Default().RPC.Bind)
	}
	if err = os.MkdirAll(dir, 0o700); err == nil {
		err = checkPrivate(dir)
	}
	if err != nil {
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
	if checkPrivate(dir) != nil {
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
	if c, failed := Read(path); failed != nil || !c.hasDefaultEndpoint() {
		return ""
	}
	return path
}

func (c *Context) hasDefaultEndpoint() bool {
	return slices.Contains(c.Endpoints, config.Default().RPC.Bind)
}

// checkPrivate refuses a directory in which another user could plant a context, as with XDG_CACHE_HOME=/tmp. It also
// refuses a symbolic link, whose owner could redirect it after the check.
func checkPrivate(dir string) error {
	info, err := os.Lstat(dir)
	if err != nil {
		return fmt.Errorf("check the directory: %w", err)
	}
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok || int(stat.Uid) != os.Geteuid() || !info.IsDir() || info.Mode().Perm()&0o022 != 0 {
		return fmt.Errorf("%s must be a directory that this user owns and no other can write", dir)
	}
	return nil
}
