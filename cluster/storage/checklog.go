package storage

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// logMarkKey holds a commit index in the stable store, so that a log whose end
// was lost is noticed: raft-wal, for one, takes an empty last segment for one
// that was just created.
var logMarkKey = []byte("HoldfastLogMark")

const logMarkInterval = time.Second

// CheckLog refuses a log that ends below an index that was committed, or that lacks an intact record which no snapshot
// covers. Below the newest snapshot records may be damaged or missing: a follower that took it from the leader keeps
// some from before the gap, and goes on after it.
func (s *Stores) CheckLog(initialized bool) error {
	first, last, err := rangeOf(s.Log)
	if err != nil {
		return fmt.Errorf("%w: first and last index: %w", ErrDamagedLog, err)
	}
	newest, err := s.NewestSnapshot()
	if err != nil {
		return err
	}
	if newest.ID != "" {
		s.Config.newest.Store(&LogPoint{Index: newest.Index, Term: newest.Term})
	}
	mark, err := s.Stable.GetUint64(logMarkKey)
	if err != nil {
		mark = 0 // stores answer "not found" with errors of their own
	}
	if initialized {
		mark = max(mark, 1) // the bootstrap configuration
	}
	if err = checkRange(first, last, newest.Index, mark); err != nil {
		return err
	}
	if err = s.checkRecords(first, last); err != nil {
		return err
	}
	s.Config.noteSnapshot(newest.Index, newest.ConfigurationIndex, newest.Configuration)
	return nil
}

// checkRange refuses a log that does not continue the snapshot of an index, or does not reach the mark.
func checkRange(first, last, snapshot, mark uint64) error {
	if first > snapshot+1 {
		return fmt.Errorf("%w: it begins at %d, the newest whole snapshot ends at %d", ErrDamagedLog, first, snapshot)
	}
	if reach := max(last, snapshot); reach < mark {
		return fmt.Errorf("%w: it ends at %d, %d was committed", ErrDamagedLog, reach, mark)
	}
	return nil
}

// checkRecords reads every record, because Raft ends the process at one that it cannot read.
func (s *Stores) checkRecords(first, last uint64) error {
	snapshot := s.SnapshotEnd()
	var hole uint64 // the last record that cannot be read
	var covered error
	for index := max(first, 1); index <= last; index++ {
		var l raft.Log
		if err := s.records.GetLog(index, &l); err != nil {
			if index > snapshot.Index {
				return fmt.Errorf("%w: entry %d of %d to %d: %w", ErrDamagedLog, index, first, last, err)
			}
			if hole = index; !errors.Is(err, raft.ErrLogNotFound) {
				covered = err
			}
			continue
		}
		if l.Type == raft.LogConfiguration {
			s.Config.noteEntry(index, l.Data)
		}
		s.guard.countEntry(index, len(l.Data))
		point := LogPoint{Index: index, Term: l.Term}
		s.Config.last.Store(&point)
		s.whole = s.whole || point == snapshot && first == 1 && hole == 0
	}
	if covered != nil {
		s.Repaired = append(s.Repaired, fmt.Sprintf("%v; a snapshot covers it", covered))
	}
	if s.files != nil {
		s.files.hole = hole
	}
	return nil
}

// coveredLog treats a damaged record that the newest snapshot covers as compacted. Raft then sends the snapshot to a
// follower that needs the record.
type coveredLog struct {
	raft.LogStore
	snapshots *ConfigWatch
}

// GetLog implements raft.LogStore.
func (l *coveredLog) GetLog(index uint64, entry *raft.Log) error {
	err := l.LogStore.GetLog(index, entry)
	end := l.snapshots.newest.Load()
	if err == nil || errors.Is(err, raft.ErrLogNotFound) || end == nil || index > end.Index {
		return err
	}
	if l.snapshots.raft.Load() == nil {
		// Raft does not start without its last record. It takes only index and term, and the snapshot supersedes both.
		*entry = raft.Log{Index: index, Term: end.Term, Type: raft.LogNoop}
		return nil
	}
	return raft.ErrLogNotFound
}

// MarkLog keeps the mark near the commit index until ctx ends. Committed
// entries are in this replica's log and are never removed from its end.
func (s *Stores) MarkLog(ctx context.Context, commit func() uint64) error {
	tick := time.NewTicker(logMarkInterval)
	defer tick.Stop()
	var marked uint64
	for {
		select {
		case <-ctx.Done():
			// raft-wal takes a damaged last write for a torn one, and drops it. After an orderly stop the mark tells.
			if now := commit(); now > marked {
				_ = s.Stable.SetUint64(logMarkKey, now)
			}
			return nil
		case <-tick.C:
		}
		if now := commit(); now > marked {
			if err := s.Stable.SetUint64(logMarkKey, now); err != nil {
				return fmt.Errorf("cluster: mark the log: %w", err)
			}
			marked = now
		}
	}
}
