package storage

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/raft"
	"pgregory.net/rapid"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
)

// volume is a disk whose room a test sets.
type volume struct{ free atomic.Uint64 }

func (v *volume) space() (free, total uint64, err error) { return v.free.Load(), 100 << 30, nil }

const testReserve, plenty = 1 << 30, 10 << 30

// Below the reserve the guard refuses transitions. It takes them again from a quarter above the reserve. Below a quarter of
// the reserve it refuses every write.
func TestDiskLines(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		v := &volume{}
		v.free.Store(plenty)
		g := NewDiskGuard(Config{DiskReserve: testReserve, LogBudget: 1 << 30, Seams: Seams{Space: v.space}})
		refusing := false
		for range rapid.IntRange(1, 20).Draw(t, "looks") {
			free := rapid.Uint64Range(0, 2*testReserve).Draw(t, "free")
			v.free.Store(free)
			g.Look()
			if free < testReserve || refusing && free < testReserve*5/4 {
				refusing = true
			} else {
				refusing = false
			}
			if got := g.Refuses() != ""; got != refusing {
				t.Fatalf("%d free: refuses %v (%q), want %v", free, got, g.Refuses(), refusing)
			}
			if err := g.take(1); errors.Is(err, ErrDiskFull) != (free < testReserve/4) {
				t.Fatalf("%d free: a write gets %v", free, err)
			}
		}
	})
}

// Writes themselves make the guard measure the disk, so the bytes between two measurements are bounded.
func TestWritesLookAtTheDisk(t *testing.T) {
	v := &volume{}
	v.free.Store(plenty)
	g := NewDiskGuard(Config{DiskReserve: testReserve, LogBudget: 1 << 30, Seams: Seams{Space: v.space}})
	v.free.Store(0)
	written := 0
	for g.take(1<<20) == nil {
		if written += 1 << 20; written > lookBytes {
			t.Fatalf("%d bytes were written to a full disk", written)
		}
	}
	v.free.Store(plenty)
	if err := g.take(1); err != nil {
		t.Fatalf("the disk has room again, and a write gets %v", err)
	}
}

// The budget acts as a disk of that size, and Raft's files count against it.
func TestDiskBudget(t *testing.T) {
	dir := t.TempDir()
	g := NewDiskGuard(Config{DataDir: dir, DiskReserve: 16 << 20, DiskBudget: 64 << 20, LogBudget: 1 << 30})
	if g.Refuses() != "" || g.Status().Free != 64<<20 {
		t.Fatalf("an empty directory: %+v", g.Status())
	}
	ballast := filepath.Join(dir, damagedDir, "ballast")
	if err := os.Mkdir(filepath.Dir(ballast), 0o750); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(ballast, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		size    int64
		refuses string
		err     error
	}{
		{47 << 20, "", nil},
		{50 << 20, "14 MiB are free of disk.budget_bytes and 16 MiB are kept; it resumes by itself once 20 MiB are free", nil},
		{63 << 20, "1 MiB are free of disk.budget_bytes", ErrDiskFull},
		{200 << 20, "0 MiB are free of disk.budget_bytes", ErrDiskFull},
		{46 << 20, "18 MiB are free of disk.budget_bytes", nil},
		{40 << 20, "", nil},
	} {
		if err := os.Truncate(ballast, c.size); err != nil {
			t.Fatal(err)
		}
		g.Look()
		if why := g.Refuses(); !strings.HasPrefix(why, c.refuses) || (why == "") != (c.refuses == "") {
			t.Errorf("%d MiB used: refuses with %q, want %q", c.size>>20, why, c.refuses)
		}
		if err := g.take(1); !errors.Is(err, c.err) {
			t.Errorf("%d MiB used: a write gets %v, want %v", c.size>>20, err, c.err)
		}
	}
}

// A failed write stops intake even if the file system reports room. A successful trial write ends that.
func TestFailedWriteStopsIntakeUntilATrialSucceeds(t *testing.T) {
	dir := t.TempDir()
	g := NewDiskGuard(Config{DataDir: dir, DiskReserve: 1, LogBudget: 1 << 30})
	trial := filepath.Join(dir, trialFile)
	if err := os.Mkdir(trial, 0o750); err != nil { // no trial can succeed
		t.Fatal(err)
	}
	log := &guardedLog{LogStore: brokenLog{}, guard: g}
	if err := log.StoreLog(&raft.Log{Index: 1}); !errors.Is(err, errBroken) {
		t.Fatal(err)
	}
	if why := g.Look().Refuses; !strings.Contains(why, errBroken.Error()) {
		t.Fatalf("refuses with %q", why)
	}
	if err := os.Remove(trial); err != nil {
		t.Fatal(err)
	}
	if why := g.Look().Refuses; why != "" {
		t.Fatalf("still refuses with %q", why)
	}
	if _, err := os.Stat(trial); !errors.Is(err, os.ErrNotExist) {
		t.Fatalf("the trial stayed: %v", err)
	}
}

// Compaction of a log that the writer has just emptied replaces nothing: it needs no room, and lets no entry past the guard.
func TestCompactionOfAnEmptiedLog(t *testing.T) {
	v := &volume{}
	v.free.Store(plenty)
	g := NewDiskGuard(Config{DataDir: t.TempDir(), DiskReserve: testReserve, LogBudget: 1 << 30, Seams: Seams{Space: v.space}})
	log := &guardedLog{LogStore: raft.NewInmemStore(), guard: g}
	for _, free := range []uint64{plenty, 0} {
		v.free.Store(free)
		if err := log.DeleteRange(1, 40); err != nil {
			t.Errorf("with %d bytes free: %v", free, err)
		}
	}
	g.Look()
	if err := log.StoreLog(&raft.Log{Index: 51, Data: []byte("entry")}); !errors.Is(err, ErrDiskFull) {
		t.Errorf("an entry for a full disk: %v", err)
	}
}

var errBroken = errors.New("input/output error")

type brokenLog struct{ raft.LogStore }

func (brokenLog) StoreLogs([]*raft.Log) error { return errBroken }

// A snapshot that cannot be written leaves nothing behind, and none is begun that would not fit.
func TestSnapshotsOnAFullDisk(t *testing.T) {
	dir := t.TempDir()
	v := &volume{}
	v.free.Store(plenty)
	g := NewDiskGuard(Config{DataDir: dir, DiskReserve: testReserve, LogBudget: 1 << 30, Seams: Seams{Space: v.space}})
	store := &guardedSnapshots{SnapshotStore: &bigSnapshots{dir: dir, size: plenty}, guard: g}
	if _, err := store.Create(1, 1, 1, raft.Configuration{}, 1, nil); !errors.Is(err, ErrDiskFull) {
		t.Fatalf("a snapshot that does not fit is begun: %v", err)
	}
	store.SnapshotStore.(*bigSnapshots).size = 1
	sink, err := store.Create(1, 1, 1, raft.Configuration{}, 1, nil)
	if err != nil {
		t.Fatal(err)
	}
	v.free.Store(0)
	g.Look()
	if _, err = sink.Write([]byte("state")); !errors.Is(err, ErrDiskFull) {
		t.Fatalf("written to a full disk: %v", err)
	}
	if err = sink.Cancel(); !errors.Is(err, errBroken) {
		t.Fatal(err)
	}
	if left, err := os.ReadDir(filepath.Join(dir, snapshotsDir)); err != nil || len(left) != 0 {
		t.Fatalf("left over: %v %v", left, err)
	}
}

// bigSnapshots is a store whose newest snapshot has a size, and whose sinks leave their directory at Cancel.
type bigSnapshots struct {
	raft.SnapshotStore
	dir  string
	size int64
}

func (s *bigSnapshots) List() ([]*raft.SnapshotMeta, error) {
	return []*raft.SnapshotMeta{{Size: s.size}}, nil
}

func (s *bigSnapshots) Create(raft.SnapshotVersion, uint64, uint64, raft.Configuration, uint64, raft.Transport) (raft.SnapshotSink, error) {
	return leavingSink{}, os.MkdirAll(filepath.Join(s.dir, snapshotsDir, leavingSink{}.ID()+durable.Suffix), 0o750)
}

type leavingSink struct{ raft.SnapshotSink }

func (leavingSink) ID() string { return "1-1-1" }

func (leavingSink) Cancel() error { return errBroken }

func (leavingSink) Write(p []byte) (int, error) { return len(p), nil }

// The sizes of the entries stay right when the log is cut at either end.
func TestLogSizes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var l logSizes
		twin := map[uint64]int{}
		next := uint64(1)
		for range rapid.IntRange(1, 50).Draw(t, "steps") {
			switch rapid.IntRange(0, 3).Draw(t, "step") {
			case 0: // from the beginning
				upTo := rapid.Uint64Range(0, next).Draw(t, "up to")
				l.cut(0, upTo)
				for i := uint64(0); i <= upTo; i++ {
					delete(twin, i)
				}
			case 1: // from the end
				from := rapid.Uint64Range(1, next).Draw(t, "from")
				l.cut(from, next)
				for i := from; i <= next; i++ {
					delete(twin, i)
				}
				next = from
			default:
				n := rapid.IntRange(0, 1000).Draw(t, "bytes")
				l.add(next, n)
				twin[next] = n
				next++
			}
			sum := 0
			for _, n := range twin {
				sum += n
			}
			if l.bytes() != uint64(sum) {
				t.Fatalf("%d bytes, want %d", l.bytes(), sum)
			}
			limit := rapid.Uint64Range(0, 5000).Draw(t, "limit")
			entries, left := uint64(0), int(limit)
			for i := next - 1; i > 0; i-- {
				n, ok := twin[i]
				if !ok {
					continue
				}
				if left -= n; left < 0 {
					break
				}
				entries++
			}
			if got := l.fit(limit); got != entries {
				t.Fatalf("%d entries fit into %d bytes, want %d", got, limit, entries)
			}
		}
	})
}
