package storage

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/gofrs/flock"
)

// An examination changes nothing in the directory.

// Examination describes a data directory as a node would find it.
type Examination struct {
	// Running says that a process uses it; Holder says which, as far as that is known.
	Running bool
	Holder  string
	// Empty says that no node has kept anything there yet.
	Empty   bool
	Lineage [16]byte // zero while it is not known
	// Seeding says that a [Seed] was interrupted in it.
	Seeding bool
}

// Examine looks at the data directory of a configuration, and returns the error with which a node would refuse to open it.
// A directory in use is not an error. The configuration needs no more than NodeID, Cluster, DataDir and LogStore.
func Examine(cfg Config) (Examination, error) {
	x := Examination{Empty: Vacant(cfg.DataDir) == nil, Seeding: seeding(cfg.DataDir)}
	var err error
	if x.Running, err = inUse(filepath.Join(cfg.DataDir, lockFile)); err != nil {
		return x, fmt.Errorf("cluster: examine the data directory: %w", err)
	}
	if x.Running {
		x.Holder = holder(filepath.Join(cfg.DataDir, lockFile))
	}
	d := &Directory{Path: cfg.DataDir}
	if _, err = d.readVersion(cfg); err == nil {
		x.Lineage = d.Lineage()
	}
	return x, cmp.Or(d.checkQuarantine(), err)
}

// inUse reports whether a process holds the lock at a path. It does not create the file.
func inUse(path string) (bool, error) {
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	lock := flock.New(path)
	free, err := lock.TryLock()
	if err != nil || !free {
		return !free && err == nil, err
	}
	return false, lock.Unlock()
}
