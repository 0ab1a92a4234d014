package storage

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	raftwal "github.com/hashicorp/raft-wal"
	walfs "github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/metadb"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

// The list of segments has lost its newest commit, and entries were acknowledged in the segment that this commit added.
// No start continues without those entries, and a recovery finds them.
func TestAnOutdatedListOfSegments(t *testing.T) {
	entry := func(i uint64, size int) *raft.Log { return &raft.Log{Index: i, Data: bytes.Repeat([]byte{1}, size)} }
	fill := func(w *raftwal.WAL) error { return w.StoreLog(entry(11, 4096)) }
	truncate := func(w *raftwal.WAL) error { return w.DeleteRange(8, 10) }
	empty := func(w *raftwal.WAL) error { return w.DeleteRange(1, 10) }
	for name, c := range map[string]struct {
		addSegment func(*raftwal.WAL) error
		next       uint64
		plain      bool // the list has no checksum, as earlier releases wrote it
	}{
		"the tail was full":          {fill, 12, false},
		"the tail was truncated":     {truncate, 8, false},
		"the tail was deleted":       {empty, 11, false},
		"a plain list, a full tail":  {fill, 12, true},
		"a plain list, a cut tail":   {truncate, 8, true},
		"a plain list, no tail left": {empty, 11, true},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			logDir, listFile := filepath.Join(dir, walDir), filepath.Join(dir, segmentListName)
			check(t, os.Mkdir(logDir, 0o700))
			var store types.MetaStore = &segmentList{in: &inspection{dir: dir}}
			if c.plain {
				store = &metadb.BoltMetaDB{}
			}
			log, err := raftwal.Open(logDir, raftwal.WithLogger(hclog.NewNullLogger()), raftwal.WithSegmentSize(4096),
				raftwal.WithMetaStore(store))
			check(t, err)
			for i := range uint64(10) {
				check(t, log.StoreLog(entry(i+1, 100)))
			}
			list, err := os.ReadFile(listFile)
			check(t, errors.Join(err, c.addSegment(log), log.StoreLog(entry(c.next, 100)), log.Close()))
			check(t, os.WriteFile(listFile, list, 0o600))

			for start := range 2 {
				if log, err = openWAL(logDir, &inspection{dir: dir}, hclog.NewNullLogger()); err == nil {
					check(t, log.Close())
				}
				if !errors.Is(err, ErrDamagedLog) {
					t.Errorf("start %d: %v", start+1, err)
				}
			}

			o := &Offline{Path: dir, in: &inspection{dir: dir, readOnly: true}, stable: raft.NewInmemStore()}
			check(t, o.openLog())
			_, last, err := o.Range()
			if check(t, errors.Join(err, o.Close())); last != c.next {
				t.Errorf("a recovery reads up to entry %d of %d", last, c.next)
			}
		})
	}
}

// unluckyFiles are segment files on a disk that fails as it is told to.
type unluckyFiles struct {
	types.SegmentFiler
	full, keepsFiles atomic.Bool
}

// Create leaves the file behind on a full disk, as raft-wal does when it cannot preallocate.
func (f *unluckyFiles) Create(info types.SegmentInfo) (types.SegmentWriter, error) {
	w, err := f.SegmentFiler.Create(info)
	if err == nil && f.full.Load() {
		return nil, errors.Join(syscall.ENOSPC, w.Close())
	}
	return w, err
}

func (f *unluckyFiles) Delete(base, id uint64) error {
	if f.keepsFiles.Load() {
		return syscall.EIO
	}
	return f.SegmentFiler.Delete(base, id)
}

// unluckyLog returns a log with entries 1 to 10 in its first segment, and 11 in its second.
func unluckyLog(t *testing.T) (dir string, log *raftwal.WAL, files *unluckyFiles) {
	t.Helper()
	dir = t.TempDir()
	files = &unluckyFiles{SegmentFiler: segment.NewFiler(dir, walfs.New())}
	log, err := raftwal.Open(dir, raftwal.WithLogger(hclog.NewNullLogger()), raftwal.WithSegmentSize(4096),
		raftwal.WithMetaStore(&segmentList{in: &inspection{dir: dir}}), raftwal.WithSegmentFiler(files))
	check(t, err)
	for i := range uint64(9) {
		check(t, log.StoreLog(&raft.Log{Index: i + 1, Term: 1}))
	}
	check(t, log.StoreLog(&raft.Log{Index: 10, Term: 1, Data: make([]byte, 4096)}))
	check(t, log.StoreLog(&raft.Log{Index: 11, Term: 1}))
	return dir, log, files
}

// A full disk leaves a segment's file behind that raft-wal has forgotten. That must not pass for an outdated list.
func TestACompactionAfterAFailedRotation(t *testing.T) {
	dir, log, files := unluckyLog(t)
	files.full.Store(true)
	check(t, log.StoreLog(&raft.Log{Index: 12, Term: 1, Data: make([]byte, 4096)}))
	if err := log.StoreLog(&raft.Log{Index: 13}); err == nil { // it waits for the rotation
		t.Fatal("the rotation has not failed")
	}
	_ = log.DeleteRange(1, 10) // an error stops the replica
	check(t, log.Close())

	log, err := openWAL(dir, &inspection{dir: dir}, hclog.NewNullLogger())
	check(t, err)
	check(t, errors.Join(log.GetLog(12, &raft.Log{}), log.StoreLog(&raft.Log{Index: 13}), log.Close()))
}

// Nor may a second file get the forgotten segment's id, because raft-wal knows one file for each id.
func TestATruncationAfterAFailedRotation(t *testing.T) {
	_, log, files := unluckyLog(t)
	files.full.Store(true)
	check(t, log.StoreLog(&raft.Log{Index: 12, Term: 1, Data: make([]byte, 4096)}))
	failed := log.StoreLog(&raft.Log{Index: 13})
	files.full.Store(false)
	if err := log.DeleteRange(12, 12); failed == nil || err == nil {
		t.Errorf("the rotation: %v; the truncation: %v", failed, err)
	}
	check(t, log.Close())
}

// A truncation has failed to delete a segment. Its entries must not come back, or replace those of a later leader.
func TestARecoveryIgnoresATruncatedSegment(t *testing.T) {
	for _, last := range []uint64{7, 12} {
		dir, log, files := unluckyLog(t)
		files.keepsFiles.Store(true)
		check(t, log.DeleteRange(8, 11))
		for i := uint64(8); i <= last; i++ {
			check(t, log.StoreLog(&raft.Log{Index: i, Term: 2}))
		}
		check(t, log.Close())

		read, err := readSegments(dir)
		check(t, err)
		if end, _ := read.LastIndex(); end != last {
			t.Errorf("the log ends at entry %d, want %d", end, last)
		}
		for i := uint64(8); i <= last; i++ {
			var e raft.Log
			if err = read.GetLog(i, &e); err != nil || e.Term != 2 {
				t.Errorf("entry %d has term %d: %v", i, e.Term, err)
			}
		}
	}
}
