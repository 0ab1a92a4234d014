package storage

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"
)

// An open node can go on writing to files that were deleted, and finds nothing of it after a restart. So it compares the
// files that it opened with the files at their paths, several times a second, and before each vote and each snapshot. It
// ends at the first difference. The next start finds an empty directory or another one, and treats it as such.

// watchInterval is the time between two looks.
const watchInterval = 100 * time.Millisecond

// watchedFiles are the files and directories that stay the same while a node runs.
var watchedFiles = [...]string{"", lockFile, stableFile, walDir, filepath.Join(walDir, "wal-meta.db"), snapshotsDir}

// MovedError says that the data directory was deleted or replaced while the node ran.
type MovedError struct{ Path string }

func (e *MovedError) Error() string {
	return fmt.Sprintf("cluster: %s was deleted or replaced while the node ran, and what it writes would be lost: "+
		"bring the directory back and start again, or start without it, and the other replicas fill this one", e.Path)
}

// noteOpenFiles notes the identity of the files that the node has opened.
func (d *Directory) noteOpenFiles() error {
	if d == nil {
		return nil
	}
	d.opened = map[string]os.FileInfo{}
	for _, name := range watchedFiles {
		path := filepath.Join(d.Path, name)
		info, err := os.Stat(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue // it belongs to the log store that is not in use
		}
		if err != nil {
			return fmt.Errorf("cluster: look at the data directory: %w", err)
		}
		d.opened[path] = info
	}
	return nil
}

// Moved returns a MovedError if a path leads to another file than at open, or to none. It ignores other errors of the file
// system.
func (d *Directory) Moved() error {
	if d == nil {
		return nil
	}
	for path, was := range d.opened {
		if is, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) || err == nil && !os.SameFile(was, is) {
			return &MovedError{Path: path}
		}
	}
	return nil
}

// Watch calls fatal once the directory was deleted or replaced.
func (d *Directory) Watch(ctx context.Context, fatal func(error)) {
	tick := time.NewTicker(watchInterval)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		if err := d.Moved(); err != nil {
			fatal(err)
			return
		}
	}
}

// snapshotGate refuses a new snapshot once the data directory was deleted or replaced, because the file store would make
// the directory anew.
type snapshotGate struct {
	raft.SnapshotStore
	dir *Directory
}

// Create implements raft.SnapshotStore.
func (s *snapshotGate) Create(version raft.SnapshotVersion, index, term uint64, configuration raft.Configuration, configurationIndex uint64, trans raft.Transport) (raft.SnapshotSink, error) {
	if err := s.dir.Moved(); err != nil {
		return nil, err
	}
	return s.SnapshotStore.Create(version, index, term, configuration, configurationIndex, trans) //nolint:wrapcheck // a layer
}
