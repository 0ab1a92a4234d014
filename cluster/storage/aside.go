package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
)

// SetAside moves a stopped replica's history, and some further files, into a subdirectory of its data directory. That
// is a data directory itself, and the outer one is then vacant. The outer one stays, because it may be a mount point,
// and may hold the archive. After an interruption, call it again with the same name.
func SetAside(dir, name string, further ...string) (err error) {
	if err = os.MkdirAll(dir, 0o750); err != nil || Vacant(dir) == nil {
		return err
	}
	held, err := lock(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, held.Unlock()) }()
	aside := filepath.Join(dir, name)
	if err = os.MkdirAll(aside, 0o750); err != nil {
		return err
	}
	files := slices.Concat(checkedFiles[:], storeFiles[:], []string{seedingFile, beatDir, quarantineFile}, further)
	for _, file := range slices.Backward(files) { // VERSION goes last, because it tells whose history this is
		from, to := filepath.Join(dir, file), filepath.Join(aside, file)
		if _, err = os.Lstat(from); errors.Is(err, fs.ErrNotExist) {
			continue
		}
		for _, taken := os.Lstat(to); taken == nil; _, taken = os.Lstat(to) { // the replica has run since a first attempt
			to += ".later"
		}
		if err = errors.Join(durable.Rename(from, to), durable.SyncDirectory(dir)); err != nil {
			return fmt.Errorf("cluster: set the old history aside: %w", err)
		}
	}
	return nil
}
