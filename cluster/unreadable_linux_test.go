package cluster

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// unprivileged runs a function on a thread without capabilities, so that permissions apply even to root.
func unprivileged(run func() error) error {
	done := make(chan error)
	go func() {
		runtime.LockOSThread() // it is never unlocked, so the thread ends with this goroutine
		var none [2]unix.CapUserData
		if err := unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &none[0]); err != nil {
			done <- err
			return
		}
		done <- run()
	}()
	return <-done
}

// A file that the replica may not read, as after a restore by another user, is not damaged. The start fails with the
// cause, and quarantines nothing.
func TestAnUnreadableFileIsNoDamage(t *testing.T) {
	t.Parallel()
	g := newTCP(t, 3, nil)
	r, c := g.followers(g.leader())[0], &client{g: g, session: 1}
	g.snapshot(t, c, r, 5)
	g.snapshot(t, c, r, 5)
	for _, o := range g.replicas {
		g.crash(o)
	}
	resync := storage.RefillRecord{Moved: true, Voter: true, Since: 1}
	if err := storage.WriteChecked(filepath.Join(r.cfg.DataDir, refillFile), resync); err != nil {
		t.Fatal(err)
	}
	for _, pattern := range []string{
		versionFile, refillFile, stableFile, walDir, "wal/*.db", "wal/*.wal", "beat",
		snapshotsDir, "snapshots/*", "snapshots/*/meta.json", "snapshots/*/state.bin", "snapshots/*/" + claimsFile,
	} {
		paths, err := filepath.Glob(filepath.Join(r.cfg.DataDir, pattern))
		if len(paths) == 0 {
			t.Fatalf("no file matches %s: %v", pattern, err)
		}
		chmod := func(mode fs.FileMode) {
			for _, path := range paths {
				if failed := os.Chmod(path, mode); failed != nil {
					t.Fatal(failed)
				}
			}
		}
		chmod(0)
		if err = unprivileged(func() error { return g.tryOpen(r) }); !errors.Is(err, fs.ErrPermission) {
			t.Errorf("a start that cannot read %s: %v", pattern, err)
		}
		g.crash(r)
		if moved, _ := os.ReadDir(filepath.Join(r.cfg.DataDir, damagedDir)); len(moved) > 0 {
			t.Fatalf("a start that cannot read %s quarantines %v", pattern, moved)
		}
		chmod(0o700)
	}
	g.openAll()
	c.commit(t)
	g.awaitEqual()
}
