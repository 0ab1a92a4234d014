package storage

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A command that reads a directory leaves the last replica's number in the lock file. An operator who is told that
// number would look for the wrong process.
func TestALockNamesOnlyAProcessThatRuns(t *testing.T) {
	dir := t.TempDir()
	held, err := lock(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer held.Unlock() //nolint:errcheck // the directory is removed

	for pid, runs := range map[int]bool{os.Getpid(): true, os.Getppid(): true, math.MaxInt32: false} {
		if err = os.WriteFile(filepath.Join(dir, lockFile), fmt.Appendf(nil, lockText, pid), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err = lock(dir)
		if !errors.Is(err, ErrLocked) || strings.Contains(err.Error(), fmt.Sprint("process ", pid)) != runs {
			t.Errorf("process %d runs: %t, but the error is %v", pid, runs, err)
		}
	}
}
