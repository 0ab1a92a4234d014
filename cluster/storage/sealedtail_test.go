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
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// A process may end after raft-wal has written a segment's index, or any part of it, and before it has listed the next
// segment. The log then has its entries, and takes further ones.
func TestALogThatEndsInASeal(t *testing.T) {
	entry := func(i uint64) *raft.Log { return &raft.Log{Index: i, Data: bytes.Repeat([]byte{byte(i)}, 100)} }
	for name, c := range map[string]struct {
		seal  func(*raftwal.WAL) error
		whole uint64 // the last entry, if the seal's write has reached the disk
	}{
		"full": {func(w *raftwal.WAL) error {
			return w.StoreLog(&raft.Log{Index: 11, Data: bytes.Repeat([]byte{11}, 2500)})
		}, 11},
		"truncated": {func(w *raftwal.WAL) error { return w.DeleteRange(8, 10) }, 10},
	} {
		t.Run(name, func(t *testing.T) {
			from := t.TempDir()
			log, err := raftwal.Open(from, raftwal.WithLogger(hclog.NewNullLogger()), raftwal.WithSegmentSize(4096))
			check(t, err)
			for i := range uint64(10) {
				check(t, log.StoreLog(entry(i+1)))
			}
			read := func(name string) []byte {
				b, failed := os.ReadFile(filepath.Join(from, name))
				check(t, failed)
				return b
			}
			const first = "00000000000000000001-0000000000000000.wal"
			list, before := read(metadb.FileName), read(first)
			check(t, errors.Join(c.seal(log), log.Close()))
			after := read(first)
			begin, end := len(bytes.TrimRight(before, "\x00")), len(bytes.TrimRight(after, "\x00"))
			// The 8 bytes at lost never reach the disk; at end, all do.
			for lost := max(begin, end-100); lost <= end; lost += min(4, max(end-lost, 1)) {
				dir, torn := t.TempDir(), bytes.Clone(after)
				clear(torn[lost:min(lost+8, len(torn))])
				check(t, errors.Join(os.WriteFile(filepath.Join(dir, first), torn, 0o600),
					os.WriteFile(filepath.Join(dir, metadb.FileName), list, 0o600)))
				var last uint64
				for round := range 2 {
					log, err = openWAL(dir, &inspection{dir: dir}, hclog.NewNullLogger())
					check(t, err)
					got, _ := log.LastIndex()
					if round == 0 && (got < 10 || lost == end && got != c.whole) || round == 1 && got != last+1 {
						t.Fatalf("without the bytes at %d of %d, start %d: the log ends at %d", lost, end, round+1, got)
					}
					for last = 0; last < got; last++ {
						var e raft.Log
						if check(t, log.GetLog(last+1, &e)); e.Data[0] != byte(last+1) {
							t.Fatalf("without the bytes at %d: entry %d is %v", lost, last+1, e.Data[0])
						}
					}
					check(t, errors.Join(log.StoreLog(entry(last+1)), log.Close()))
				}
			}
		})
	}
}
