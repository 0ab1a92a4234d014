package devnet

// A run that fails keeps its directory, with the log of each replica.

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// logFile is the name of a replica's log, beside its configuration.
const logFile = "log.txt"

// removeOrKeep removes the directory of a run that has ended well, or in which no replica has started. Otherwise it returns a
// pattern for the logs that are kept, and adds it to the run's error.
func removeOrKeep(dir string, remove func() error, failed bool, err error) (logs string, _ error) {
	_, unstarted := os.Stat(filepath.Join(dir, "node1", logFile))
	if unstarted != nil || errors.Is(err, ErrInterrupted) || err == nil && !failed {
		return "", errors.Join(err, remove())
	}
	logs = filepath.Join(dir, "node*", logFile)
	if err != nil {
		err = fmt.Errorf("%w\nthe logs are kept: %s", err, logs)
	}
	return logs, err
}

// directory makes the run's directory. An existing one must be empty, because a run always begins a new cluster.
func directory(dir string) (path string, remove func() error, err error) {
	if dir == "" {
		dir, err = os.MkdirTemp("", "holdfast-devnet-")
		return dir, func() error { return os.RemoveAll(dir) }, err
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return "", nil, err
	}
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return "", nil, fmt.Errorf("make the directory: %w", err)
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) > 0 {
		return "", nil, cmp.Or(err, fmt.Errorf("%s is not empty: a devnet begins a new cluster, so name another directory", dir))
	}
	return dir, func() error { return nil }, nil
}
