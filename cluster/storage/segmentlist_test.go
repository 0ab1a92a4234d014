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
	"github.com/hashicorp/raft-wal/metadb"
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
