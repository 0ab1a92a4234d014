package storage

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
)

// Raft's log is one run of entries that continues the newest snapshot.
//
// Raft installs a leader's snapshot and leaves the log as it is. The log may end far below the snapshot: the next entry
// then leaves a gap, which raft-wal refuses. Or the snapshot ends within entries that this replica took from an older
// leader and that were never committed (hashicorp/raft #697). Those must go: Raft would compare the leader's next entry
// with them and refuse it for ever, and would send them on if this replica led.

// LogPoint is the index and the term of an entry.
type LogPoint struct{ Index, Term uint64 }

// contiguousLog removes entries that do not continue to the newest snapshot, before the next entry is written.
type contiguousLog struct {
	raft.LogStore
	snapshots *ConfigWatch
	joined    *LogPoint // newest snapshot that the log was compared with; used by the writer alone
}

func (l *contiguousLog) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

func (l *contiguousLog) StoreLogs(entries []*raft.Log) error {
	if end := l.snapshots.Restored(); end != nil && end != l.joined {
		if err := l.join(*end, entries[0].Index); err != nil {
			return fmt.Errorf("cluster: join the log to the snapshot of index %d: %w", end.Index, err)
		}
		l.joined = end
	}
	return l.LogStore.StoreLogs(entries)
}

// join removes all entries if next would leave a gap after them. It removes the entries up to the snapshot's end if the log
// has another entry there, or none.
func (l *contiguousLog) join(snapshot LogPoint, next uint64) error {
	first, last, err := rangeOf(l)
	if err != nil || first == 0 {
		return err
	}
	if next > last+1 {
		return l.DeleteRange(first, last)
	}
	if snapshot.Index < first || snapshot.Index > last {
		return nil
	}
	var end raft.Log
	err = l.GetLog(snapshot.Index, &end)
	if errors.Is(err, raft.ErrLogNotFound) || err == nil && end.Term != snapshot.Term {
		return l.DeleteRange(first, snapshot.Index)
	}
	return err
}
