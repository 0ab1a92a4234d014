package storage

import (
	"errors"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// slowDisk takes a second for each write of entries, and then fails with err if that is set.
type slowDisk struct {
	*raft.InmemStore
	groups []int
	err    error
}

func (d *slowDisk) StoreLogs(entries []*raft.Log) error {
	time.Sleep(time.Second)
	if d.err != nil {
		return d.err
	}
	d.groups = append(d.groups, len(entries))
	return d.InmemStore.StoreLogs(entries)
}

func (d *slowDisk) end() uint64 {
	last, _ := d.LastIndex()
	return last
}

// leaderStores have entries 1 to 3 pending, of which the first is being written.
func leaderStores(t *testing.T, disk *slowDisk, fatal func(error)) *Stores {
	t.Helper()
	cfg := Config{OnFatal: fatal, Seams: Seams{LogStore: disk, Stable: disk, Snapshots: raft.NewInmemSnapshotStore()}}
	s, err := Open(cfg, nil, NewDiskGuard(cfg), &Keeper{}, &TermFence{}, nil, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	s.WriteInBackground(func() bool { return true })
	began := time.Now()
	for i := range uint64(3) {
		if err = s.Log.StoreLog(&raft.Log{Index: i + 1, Term: 1}); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
	}
	var entry raft.Log
	if err = s.Log.GetLog(2, &entry); err != nil || entry.Index != 2 || s.LastIndex() != 3 || time.Since(began) != 0 {
		t.Fatalf("entry %d, %v, log to %d, after %v", entry.Index, err, s.LastIndex(), time.Since(began))
	}
	return s
}

func TestPendingEntriesShareASync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := &slowDisk{InmemStore: raft.NewInmemStore()}
		s := leaderStores(t, disk, nil)
		time.Sleep(time.Second / 2)
		if s.Writes.Running() != time.Second/2 {
			t.Errorf("the watchdog sees a write of %v", s.Writes.Running())
		}
		for _, step := range [][2]uint64{{1, 1}, {2, 3}} {
			if err := s.AwaitDurable(step[0]); err != nil || disk.end() != step[1] {
				t.Errorf("after a wait for %d the disk ends at %d: %v", step[0], disk.end(), err)
			}
		}
		if len(disk.groups) != 2 {
			t.Errorf("writes of %v entries", disk.groups)
		}
	})
}

// Whatever a deposed leader does next, and a configuration, finds the pending entries on the disk.
func TestOtherWritesWaitForPendingEntries(t *testing.T) {
	for name, c := range map[string]struct {
		write func(*Stores) error
		end   uint64
	}{
		"a term":       {func(s *Stores) error { return s.Stable.SetUint64(keyTerm, 2) }, 3},
		"a truncation": {func(s *Stores) error { return s.Log.DeleteRange(3, 3) }, 2},
		"a configuration": {func(s *Stores) error {
			return s.Log.StoreLog(&raft.Log{Index: 4, Term: 1, Type: raft.LogConfiguration})
		}, 4},
	} {
		synctest.Test(t, func(t *testing.T) {
			disk := &slowDisk{InmemStore: raft.NewInmemStore()}
			s := leaderStores(t, disk, nil)
			if err := c.write(s); err != nil || disk.end() != c.end || s.LastIndex() != c.end {
				t.Errorf("after %s the disk ends at %d and the log at %d, want %d: %v", name, disk.end(), s.LastIndex(), c.end, err)
			}
			_ = s.AwaitDurable(4)
		})
	}
}

// Even a failure that changed nothing ends the process, and no ack or answer can rest on the lost entries.
func TestFailedBackgroundWriteIsFinal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fatals := make(chan error, 4)
		s := leaderStores(t, &slowDisk{InmemStore: raft.NewInmemStore(), err: syscall.ENOSPC}, func(err error) { fatals <- err })
		for i, err := range []error{s.AwaitDurable(1), s.Log.GetLog(3, &raft.Log{}), s.Log.StoreLog(&raft.Log{Index: 4})} {
			if _, ok := errors.AsType[*StoreError](err); !ok {
				t.Errorf("call %d: %v", i, err)
			}
		}
		if len(fatals) != 1 {
			t.Errorf("%d fatal errors", len(fatals))
		}
	})
}
