package storage

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// Raft writes an entry to the leader's disk and only then replicates it, so a commit would wait for two syncs in a row.
// Here the leader's write returns at once and goes on in the background (Ongaro's thesis, section 10.2.1). Raft then
// counts the leader's copy too early. That is safe under three conditions:
//
//   - Every majority has a follower, and no follower's ack reaches Raft before the leader's copy is durable
//     ([Stores.AwaitDurable]). So the commit index never passes the durable log, nor does anything that is applied or
//     in a snapshot. Configurations decide what a majority is, so they are written synchronously.
//   - A deposed leader makes no promise about pending entries. It writes a new term before it answers another leader or
//     a candidate, and that write, like every other change of the log, waits for them.
//   - After a failed write the pending entries stay pending for good, and can no longer be read. The process ends.
//
// A leader that crashes may restart without entries that its followers have. None of them was committed by its count.

// backgroundLog is a log whose newest entries may not be durable yet.
type backgroundLog struct {
	raft.LogStore
	stop    *failStop
	allowed atomic.Pointer[func() bool] // nil while every write is synchronous

	mu      sync.Mutex  // guards the fields below; no write runs under it
	written sync.Cond   // pending has shrunk, or failed is set
	pending []*raft.Log // consecutive; a writer runs while there are some
	failed  error
}

func newBackgroundLog(log raft.LogStore, stop *failStop) *backgroundLog {
	l := &backgroundLog{LogStore: log, stop: stop}
	l.written.L = &l.mu
	return l
}

// WriteInBackground lets commands be written in the background whenever allowed returns true. It must do so only on
// Raft's main goroutine of a leader that is no majority by itself. It has no effect on a log in bbolt, which survives a
// full disk only if Raft learns of it at once.
func (s *Stores) WriteInBackground(allowed func() bool) {
	if !s.synchronous {
		s.background.allowed.Store(&allowed)
	}
}

// AwaitDurable returns when no entry up to index is pending. An error means that one never will be durable.
func (s *Stores) AwaitDurable(index uint64) error { return s.background.await(index) }

func (l *backgroundLog) await(index uint64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(l.pending) > 0 && l.pending[0].Index <= index {
		if l.failed != nil {
			return l.failed
		}
		l.written.Wait()
	}
	return nil
}

// drain waits for the entries that are pending now.
func (l *backgroundLog) drain() error { return l.await(l.lastPending()) }

// lastPending returns 0 if no entry is pending.
func (l *backgroundLog) lastPending() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.pending) == 0 {
		return 0
	}
	return l.pending[len(l.pending)-1].Index
}

func (l *backgroundLog) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

func (l *backgroundLog) StoreLogs(entries []*raft.Log) error {
	commands := !slices.ContainsFunc(entries, func(e *raft.Log) bool { return e.Type != raft.LogCommand })
	if allowed := l.allowed.Load(); allowed == nil || !commands || !(*allowed)() {
		if err := l.drain(); err != nil {
			return err
		}
		return l.LogStore.StoreLogs(entries)
	}
	if err := l.stop.refused(); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.pending) == 0 {
		go l.write()
	}
	l.pending = append(l.pending, entries...)
	return nil
}

// write runs until nothing is pending. The entries that arrive during one sync share the next.
func (l *backgroundLog) write() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(l.pending) > 0 && l.failed == nil {
		group := slices.Clip(l.pending)
		l.mu.Unlock()
		err := l.LogStore.StoreLogs(group)
		if err != nil { // whatever the cause: Raft believes that these entries are stored
			err = l.stop.fail(fmt.Sprintf("entries from %d on to the log", group[0].Index), err)
		}
		l.mu.Lock()
		if l.failed = err; err == nil {
			l.pending = slices.Delete(l.pending, 0, len(group))
		}
		l.written.Broadcast()
	}
}

func (l *backgroundLog) GetLog(index uint64, entry *raft.Log) error {
	l.mu.Lock()
	if len(l.pending) == 0 || index-l.pending[0].Index >= uint64(len(l.pending)) {
		l.mu.Unlock()
		return l.LogStore.GetLog(index, entry)
	}
	defer l.mu.Unlock()
	if l.failed != nil {
		return l.failed
	}
	*entry = *l.pending[index-l.pending[0].Index]
	return nil
}

func (l *backgroundLog) LastIndex() (uint64, error) {
	if last := l.lastPending(); last != 0 {
		return last, nil
	}
	return l.LogStore.LastIndex()
}

func (l *backgroundLog) DeleteRange(first, last uint64) error {
	if err := l.drain(); err != nil {
		return err
	}
	return l.LogStore.DeleteRange(first, last)
}
