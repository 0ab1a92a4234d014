package storage

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	raftwal "github.com/hashicorp/raft-wal"
)

// The list of segments has lost its newest commit, and entries were acknowledged in the segment that this commit added.
// No start continues without those entries, and a recovery finds them.
func TestAnOutdatedListOfSegments(t *testing.T) {
	check := func(t *testing.T, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	entry := func(i uint64, size int) *raft.Log { return &raft.Log{Index: i, Data: bytes.Repeat([]byte{1}, size)} }
	for name, c := range map[string]struct {
		addSegment func(*raftwal.WAL) error
		next       uint64
	}{
		"the tail was full":      {func(w *raftwal.WAL) error { return w.StoreLog(entry(11, 4096)) }, 12},
		"the tail was truncated": {func(w *raftwal.WAL) error { return w.DeleteRange(8, 10) }, 8},
		"the tail was deleted":   {func(w *raftwal.WAL) error { return w.DeleteRange(1, 10) }, 11},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			logDir, listFile := filepath.Join(dir, walDir), filepath.Join(dir, segmentListName)
			check(t, os.Mkdir(logDir, 0o700))
			log, err := raftwal.Open(logDir, raftwal.WithLogger(hclog.NewNullLogger()), raftwal.WithSegmentSize(4096),
				raftwal.WithMetaStore(&segmentList{in: &inspection{dir: dir}}))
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
