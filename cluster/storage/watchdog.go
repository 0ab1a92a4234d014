package storage

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// Every write to the log and to the stable store passes the watchdog. Heartbeats go on while a write hangs, so a
// leader with a hung disk would otherwise keep leadership.

// WriteWatch remembers since when a write is running. Raft, the record of promises and MarkLog write to
// the stable store at the same time. Its slot then has the newest start, until any of these writes ends.
type WriteWatch struct {
	log, stable atomic.Int64 // start of the running write in Unix nanoseconds, 0 if none
	LastUs      atomic.Uint64
	peakNs      atomic.Int64 // longest write that ended since Peak was called
}

func (w *WriteWatch) begin(slot *atomic.Int64) func() {
	start := time.Now()
	slot.Store(start.UnixNano())
	return func() {
		slot.Store(0)
		took := time.Since(start)
		w.LastUs.Store(uint64(took.Microseconds()))
		for longest := w.peakNs.Load(); int64(took) > longest && !w.peakNs.CompareAndSwap(longest, int64(took)); {
			longest = w.peakNs.Load()
		}
	}
}

// Peak returns how long the longest write took that ended since the last call; 0 if none did.
func (w *WriteWatch) Peak() time.Duration { return time.Duration(w.peakNs.Swap(0)) }

// Running returns how long the oldest running write has taken.
func (w *WriteWatch) Running() time.Duration {
	var longest time.Duration
	for _, slot := range []*atomic.Int64{&w.log, &w.stable} {
		if at := slot.Load(); at != 0 {
			longest = max(longest, time.Since(time.Unix(0, at)))
		}
	}
	return longest
}

// hangTicks is how often the watchdog looks at a running write within the limit.
const hangTicks = 4

// Run calls fatal once when a write has been running for longer than limit.
func (w *WriteWatch) Run(ctx context.Context, limit time.Duration, fatal func(error)) {
	tick := time.NewTicker(limit / hangTicks)
	defer tick.Stop()
	var hung hangObserver
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			if hung.look(w) {
				fatal(&DiskHungError{Since: w.Running()})
				return
			}
		}
	}
}

// hangObserver counts how often in a row it has found the same write running. It does not compare times, because a
// process that was stopped for a while finds its clock advanced although its disk works.
type hangObserver struct {
	start [2]int64
	looks [2]int
}

// look reports whether a write has been running for hangTicks intervals.
func (o *hangObserver) look(w *WriteWatch) bool {
	for i, slot := range []*atomic.Int64{&w.log, &w.stable} {
		at := slot.Load()
		if at == 0 || at != o.start[i] {
			o.start[i], o.looks[i] = at, 0
			continue
		}
		if o.looks[i]++; o.looks[i] >= hangTicks {
			return true
		}
	}
	return false
}

type watchedLog struct {
	raft.LogStore
	watch  *WriteWatch
	config *ConfigWatch
}

func (l *watchedLog) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

func (l *watchedLog) StoreLogs(entries []*raft.Log) error {
	defer l.watch.begin(&l.watch.log)()
	if err := l.LogStore.StoreLogs(entries); err != nil || len(entries) == 0 {
		return err
	}
	for _, e := range entries {
		if e.Type == raft.LogConfiguration {
			l.config.noteEntry(e.Index, e.Data)
		}
	}
	last := entries[len(entries)-1]
	l.config.last.Store(&LogPoint{Index: last.Index, Term: last.Term})
	return nil
}

func (l *watchedLog) DeleteRange(first, last uint64) error {
	defer l.watch.begin(&l.watch.log)()
	begin, err := l.FirstIndex()
	if err == nil {
		err = l.LogStore.DeleteRange(first, last)
	}
	if err == nil && begin != 0 && first > begin { // deleted from the end; entries deleted from the beginning are in a snapshot
		l.config.cut(first)
	}
	return err
}

type watchedStable struct {
	raft.StableStore
	watch *WriteWatch
}

func (s *watchedStable) Set(key, value []byte) error {
	defer s.watch.begin(&s.watch.stable)()
	return s.StableStore.Set(key, value)
}

func (s *watchedStable) SetUint64(key []byte, value uint64) error {
	defer s.watch.begin(&s.watch.stable)()
	return s.StableStore.SetUint64(key, value)
}
