package storage

import (
	"errors"
	"os"
	"os/exec"
	ossignal "os/signal"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
)

// A transaction for which bbolt finds no room leaves the log as it was, and the store goes on once there is some. The limit on
// the size of files is a process's, so another process tries it.
func TestBoltGoesOnAfterItFoundNoRoom(t *testing.T) {
	const inner = "HOLDFAST_TEST_FILE_LIMIT"
	if os.Getenv(inner) == "" {
		t.Parallel()
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run", "^"+t.Name()+"$", "-test.v")
		cmd.Env = append(os.Environ(), inner+"=1")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("%v\n%s", err, out)
		}
		return
	}
	ossignal.Ignore(syscall.SIGXFSZ)
	store, err := raftboltdb.New(raftboltdb.Options{
		Path: filepath.Join(t.TempDir(), stableFile), BoltOptions: &bbolt.Options{NoFreelistSync: true, FreelistType: bbolt.FreelistMapType},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = store.Close() }()
	entry := func(index uint64) *raft.Log { return &raft.Log{Index: index, Data: make([]byte, 100<<10)} }
	limit := func(bytes uint64) {
		t.Helper()
		var now syscall.Rlimit
		failed := syscall.Getrlimit(syscall.RLIMIT_FSIZE, &now)
		now.Cur = min(bytes, now.Max)
		if failed = errors.Join(failed, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &now)); failed != nil {
			t.Fatal(failed)
		}
	}
	limit(1 << 20)
	last := uint64(0)
	for err == nil && last < 100 {
		if err = store.StoreLog(entry(last + 1)); err == nil {
			last++
		}
	}
	if err == nil || last == 0 {
		t.Fatalf("%d entries were stored: %v", last, err)
	}
	if got, lerr := store.LastIndex(); lerr != nil || got != last {
		t.Errorf("after a failed write the log ends at %d (%v), want %d", got, lerr, last)
	}
	limit(1 << 40)
	if err = store.StoreLog(entry(last + 1)); err != nil {
		t.Errorf("there is room again: %v", err)
	}
}
