package storage

import (
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// Raft does not report the index of its newest configuration, nor that it installs a snapshot.
// Both pass through the stores, so the stores report them here.

// ConfigWatch follows the index of the newest configuration in the log or in the newest snapshot.
type ConfigWatch struct {
	mu      sync.Mutex // guards the fields below
	floor   uint64     // index of the configuration in the newest snapshot
	indexes []uint64   // of the configurations in the log, ascending

	snapshot atomic.Uint64             // index of the snapshot that is being written or was written last
	newest   atomic.Pointer[LogPoint]  // end of the newest whole snapshot, nil if there is none
	last     atomic.Pointer[LogPoint]  // last entry of the log, nil if there is none
	raft     atomic.Pointer[raft.Raft] // nil until it has started
}

// Restored returns the end of the newest snapshot. It is nil if there is none, or if Raft has not
// restored it yet.
func (w *ConfigWatch) Restored() *LogPoint {
	r, end := w.raft.Load(), w.newest.Load()
	if r == nil || end == nil || r.AppliedIndex() < end.Index {
		return nil
	}
	return end
}

// Index returns the index of the newest configuration, committed or not.
func (w *ConfigWatch) Index() uint64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	if n := len(w.indexes); n > 0 {
		return max(w.floor, w.indexes[n-1])
	}
	return w.floor
}

// noteEntry takes the index of a log entry that holds a configuration.
func (w *ConfigWatch) noteEntry(index uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.indexes = append(w.indexes, index)
}

// noteSnapshot takes the index of the configuration in a snapshot.
func (w *ConfigWatch) noteSnapshot(index uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.floor = max(w.floor, index)
	for len(w.indexes) > 0 && w.indexes[0] <= w.floor {
		w.indexes = w.indexes[1:]
	}
}

// cut forgets the configurations from an index on, because Raft deletes these entries from the end
// of the log.
func (w *ConfigWatch) cut(from uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for n := len(w.indexes); n > 0 && w.indexes[n-1] >= from; n-- {
		w.indexes = w.indexes[:n-1]
	}
}

// watchedSnapshots tells the watch of every snapshot that begins, whether this replica takes it or
// receives it.
type watchedSnapshots struct {
	raft.SnapshotStore
	watch *ConfigWatch
}

// Create implements raft.SnapshotStore.
func (s *watchedSnapshots) Create(version raft.SnapshotVersion, index, term uint64, configuration raft.Configuration, configurationIndex uint64, trans raft.Transport) (raft.SnapshotSink, error) {
	sink, err := s.SnapshotStore.Create(version, index, term, configuration, configurationIndex, trans)
	if err != nil {
		return nil, err
	}
	s.watch.snapshot.Store(index)
	return &watchedSink{SnapshotSink: sink, watch: s.watch, end: &LogPoint{Index: index, Term: term}, configuration: configurationIndex}, nil
}

type watchedSink struct {
	raft.SnapshotSink
	watch         *ConfigWatch
	end           *LogPoint
	configuration uint64
}

// Close implements raft.SnapshotSink.
func (s *watchedSink) Close() error {
	err := s.SnapshotSink.Close()
	if err == nil {
		s.watch.noteSnapshot(s.configuration)
		s.watch.newest.Store(s.end)
	}
	return err
}

// Cancel implements raft.SnapshotSink.
func (s *watchedSink) Cancel() error {
	s.watch.snapshot.Store(0)
	return s.SnapshotSink.Cancel()
}

// Installing reports whether this node is receiving or restoring a snapshot of the leader. A
// snapshot that the node takes itself never goes beyond the index that it has applied.
func (w *ConfigWatch) Installing() bool { return w.raft.Load().AppliedIndex() < w.snapshot.Load() }
