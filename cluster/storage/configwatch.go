package storage

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// Raft does not report the index of its newest configuration, nor that it installs a snapshot.
// Both pass through the stores, so the stores report them here.

// ConfigWatch follows the configurations in the log and in the newest snapshot.
type ConfigWatch struct {
	mu     sync.Mutex // guards the fields below
	floor  configAt   // the configuration in the newest snapshot
	logged []configAt // the configurations in the log after that snapshot, ascending

	snapshot atomic.Uint64             // index of the snapshot that is being written or was written last
	newest   atomic.Pointer[LogPoint]  // end of the newest whole snapshot, nil if there is none
	last     atomic.Pointer[LogPoint]  // last entry of the log, nil if there is none
	raft     atomic.Pointer[raft.Raft] // nil until it has started
}

// configAt is an encoded configuration, and the index of its entry.
type configAt struct {
	index uint64
	data  []byte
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
	if n := len(w.logged); n > 0 {
		return max(w.floor.index, w.logged[n-1].index)
	}
	return w.floor.index
}

// PossibleVoters returns the voters of the newest configuration. If its index is above committed, a leader may have
// replaced it, so the voters of the one before it are included. That one is committed: Raft makes one change at a time.
func (w *ConfigWatch) PossibleVoters(committed uint64) (ids []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	newest, before := w.floor, configAt{}
	for _, c := range w.logged {
		if c.index > newest.index {
			newest, before = c, newest
		}
	}
	if newest.index <= committed {
		before = configAt{}
	}
	for _, c := range []configAt{newest, before} {
		if len(c.data) == 0 {
			continue
		}
		for _, s := range raft.DecodeConfiguration(c.data).Servers {
			if s.Suffrage == raft.Voter {
				ids = append(ids, string(s.ID))
			}
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// noteEntry takes a log entry that holds a configuration.
func (w *ConfigWatch) noteEntry(index uint64, data []byte) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.logged = append(w.logged, configAt{index, slices.Clone(data)})
}

// noteSnapshot takes the configuration in a snapshot, which replaces all entries up to its end. One of those may hold a
// later configuration, which a deposed leader never committed.
func (w *ConfigWatch) noteSnapshot(end, index uint64, c raft.Configuration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if index > w.floor.index {
		w.floor = configAt{index, raft.EncodeConfiguration(c)}
	}
	for len(w.logged) > 0 && w.logged[0].index <= end {
		w.logged = w.logged[1:]
	}
}

// cut forgets the configurations in entries that were deleted from the log.
func (w *ConfigWatch) cut(first, last uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.logged = slices.DeleteFunc(w.logged, func(c configAt) bool { return first <= c.index && c.index <= last })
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
	return &watchedSink{
		SnapshotSink: sink, watch: s.watch, end: &LogPoint{Index: index, Term: term},
		configuration: configuration, configurationIndex: configurationIndex,
	}, nil
}

type watchedSink struct {
	raft.SnapshotSink
	watch              *ConfigWatch
	end                *LogPoint
	configuration      raft.Configuration
	configurationIndex uint64
}

// Close implements raft.SnapshotSink.
func (s *watchedSink) Close() error {
	err := s.SnapshotSink.Close()
	if err == nil {
		s.watch.noteSnapshot(s.end.Index, s.configurationIndex, s.configuration)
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
