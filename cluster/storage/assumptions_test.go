package storage

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	raftwal "github.com/hashicorp/raft-wal"
)

// raft-boltdb commits a transaction whenever it opens its file. So a commit that was reported as failed and took effect is
// durable before the replica relies on it.
func TestRaftBoltCommitsWhenItOpens(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), stableFile)
	transaction := func() uint64 {
		store, err := raftboltdb.New(raftboltdb.Options{Path: path})
		if err != nil {
			t.Fatal(err)
		}
		if err = store.Close(); err != nil {
			t.Fatal(err)
		}
		f, err := os.Open(path)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = f.Close() }()
		meta, err := newestMeta(f)
		if err != nil {
			t.Fatal(err)
		}
		return meta.tx
	}
	if first, second := transaction(), transaction(); second <= first {
		t.Errorf("the newest transaction is %d after the first opening and %d after the second", first, second)
	}
}

// raft-wal still reads deleted entries from its newest file. A follower that needs them gets them instead of a snapshot.
func TestRaftWALReadsDeletedEntries(t *testing.T) {
	t.Parallel()
	log, err := openWAL(t.TempDir(), &inspection{}, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = log.Close() }()
	for index := range uint64(5) {
		if err = log.StoreLog(&raft.Log{Index: index + 1, Term: 1}); err != nil {
			t.Fatal(err)
		}
	}
	if err = log.DeleteRange(1, 3); err != nil {
		t.Fatal(err)
	}
	var entry raft.Log
	first, err := log.FirstIndex()
	if err = errors.Join(err, log.GetLog(2, &entry)); err != nil || first != 4 || entry.Index != 2 {
		t.Errorf("the log begins at %d, and entry 2 is %+v: %v", first, entry, err)
	}
}

// raft-wal takes the room of a whole segment when it makes one, which the floor of the disk's guard reserves.
func TestRaftWALTakesASegmentAtOnce(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	log, err := raftwal.Open(dir, raftwal.WithLogger(hclog.NewNullLogger()))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = log.Close() }()
	segments, err := filepath.Glob(filepath.Join(dir, "*.wal"))
	if err != nil || len(segments) == 0 {
		t.Fatal(segments, err)
	}
	info, err := os.Stat(segments[0])
	if err != nil || info.Size() != int64(raftwal.DefaultSegmentSize) {
		t.Errorf("a new segment has %d bytes (%v), want %d", info.Size(), err, raftwal.DefaultSegmentSize)
	}
}
