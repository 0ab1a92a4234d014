package storage

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// Every write to the log and to the stable store passes the watchdog. Heartbeats go on while a write hangs, so a
// leader with a hung disk would otherwise keep leadership.

// WriteWatch knows the writes that are running. Several may: Raft compacts the log while it appends to it, and the
// record of promises and MarkLog write to the stable store next to Raft.
type WriteWatch struct {
	LastUs atomic.Uint64
	peakNs atomic.Int64 // longest write that ended since Peak was called

	mu      sync.Mutex
	running []*time.Time // when each began, the oldest first
}

// oldest returns the start of the oldest running write, which also identifies that write; nil if none runs.
func (w *WriteWatch) oldest() *time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.running) == 0 {
		return nil
	}
	return w.running[0]
}

func (w *WriteWatch) begin() (end func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	start := time.Now()
	w.running = append(w.running, &start)
	return func() {
		w.mu.Lock()
		w.running = slices.DeleteFunc(w.running, func(t *time.Time) bool { return t == &start })
		w.mu.Unlock()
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
	if start := w.oldest(); start != nil {
		return time.Since(*start)
	}
	return 0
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
	start *time.Time
	looks int
}

// look reports whether a write has been running for hangTicks intervals.
func (o *hangObserver) look(w *WriteWatch) bool {
	if start := w.oldest(); start == nil || start != o.start {
		*o = hangObserver{start: start}
		return false
	}
	o.looks++
	return o.looks >= hangTicks
}

type watchedLog struct {
	raft.LogStore
	watch  *WriteWatch
	config *ConfigWatch
}

func (l *watchedLog) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

func (l *watchedLog) StoreLogs(entries []*raft.Log) error {
	defer l.watch.begin()()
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
	defer l.watch.begin()()
	err := l.LogStore.DeleteRange(first, last)
	if err == nil {
		l.config.cut(first, last)
	}
	return err
}

type watchedStable struct {
	raft.StableStore
	watch *WriteWatch
}

func (s *watchedStable) Set(key, value []byte) error {
	defer s.watch.begin()()
	return s.StableStore.Set(key, value)
}

func (s *watchedStable) SetUint64(key []byte, value uint64) error {
	defer s.watch.begin()()
	return s.StableStore.SetUint64(key, value)
}
