package simulation

import (
	"fmt"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
)

// The log and the stable store are the real ones. The layers around them delay or fail a write, or cut the power during
// it. Without power every write to the log fails. Otherwise a leader would commit the entries for which it already holds
// its followers' acks.

// stores is the state of those layers in one process.
type stores struct {
	process *process
	begun   atomic.Uint64 // the last index of the newest write to the log, which may be unfinished

	mu     sync.Mutex // guards the fields below
	faults diskFaults
	last   raft.Log // the newest durable entry
}

// diskFaults are the ways in which the stores misbehave.
type diskFaults struct {
	cutsPower func(key string) bool // reports whether the power goes during a write
	synced    bool                  // that write is on the disk for certain
	full      bool                  // the file system reports no room
	refuses   error                 // every write to the log fails with it, and has no effect
	failsLate bool                  // the next write to the log takes effect, and fails
	hangs     bool                  // no write to the log returns
	slowStart time.Duration         // of the first write of the next leadership
	slowWrite time.Duration         // of the next write to the log
	slowTerm  time.Duration         // of the next write of a term
	slowEntry time.Duration         // of each read of the log
	slowReads bool                  // each read of a term or a vote stalls
}

// logKey stands for the log among the keys of the stable store.
const logKey = ""

var (
	errIO     = fmt.Errorf("write log: %w", syscall.EIO)
	errNoRoom = fmt.Errorf("write log: %w", syscall.ENOSPC)
)

// setFaults changes the faults, and returns them as they were.
func (m *stores) setFaults(change func(a *diskFaults)) diskFaults {
	m.mu.Lock()
	defer m.mu.Unlock()
	before := m.faults
	change(&m.faults)
	return before
}

func (m *stores) currentFaults() diskFaults { return m.setFaults(func(*diskFaults) {}) }

// write does one write, unless the power is off.
func (m *stores) write(key string, do func() error) error {
	p, last := m.process, false
	ails := m.setFaults(func(a *diskFaults) { last = a.cutsPower != nil && a.cutsPower(key) })
	switch {
	case p.isOff():
		return nil
	case last && ails.synced:
		defer p.powerOff()
	case last: // a sync takes a millisecond, and bbolt needs two
		time.AfterFunc(p.sim.random.upTo(2500*time.Microsecond), p.powerOff)
	}
	p.sim.trace.step("write", p.replica.id, key)
	return do()
}

func (m *stores) space() (free, total uint64, err error) {
	const size = 1 << 40
	if m.currentFaults().full {
		return 0, size, nil
	}
	return size, size, nil
}

// end returns the last entry of the log that is on the disk for certain.
func (m *stores) end() (index, term uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.last.Index, m.last.Term
}

// mayEnd returns the highest index that the log on the disk can have, because an unfinished write may have arrived.
func (m *stores) mayEnd() uint64 {
	index, _ := m.end()
	return max(index, m.begun.Load())
}

// faultyLog is the layer around the log.
type faultyLog struct {
	raft.LogStore
	*stores
}

func (m *stores) wrapLog(inner raft.LogStore) raft.LogStore {
	l := faultyLog{inner, m}
	l.noteEnd()
	return l
}

func (l faultyLog) noteEnd() {
	l.mu.Lock()
	defer l.mu.Unlock()
	index, _ := l.LastIndex()
	if l.LogStore.GetLog(index, &l.last) != nil {
		l.last = raft.Log{}
	}
}

// change writes to the log. If the power goes meanwhile, the store still finishes, but not on the disk that is left.
func (l faultyLog) change(do func() error) error {
	return l.write(logKey, func() error {
		err := do()
		if !l.process.isOff() {
			l.noteEnd()
		}
		return err
	})
}

// GetLog implements raft.LogStore.
func (l faultyLog) GetLog(index uint64, entry *raft.Log) error {
	l.process.step()
	if takes := l.currentFaults().slowEntry; takes > 0 {
		l.process.pause(takes)
	}
	return l.LogStore.GetLog(index, entry)
}

// StoreLog implements raft.LogStore.
func (l faultyLog) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

// StoreLogs implements raft.LogStore.
func (l faultyLog) StoreLogs(entries []*raft.Log) error {
	l.process.step()
	defer l.process.step()
	if entries[0].Type == raft.LogNoop {
		l.process.pause(l.currentFaults().slowStart)
		l.setFaults(func(a *diskFaults) { a.slowStart = 0 })
	}
	ails := l.setFaults(func(a *diskFaults) { a.failsLate, a.slowWrite = false, 0 })
	l.process.pause(ails.slowWrite)
	if ails.hangs {
		<-l.process.off
	}
	if ails.refuses != nil {
		return ails.refuses
	}
	err := l.change(func() error {
		l.begun.Store(entries[len(entries)-1].Index)
		return l.LogStore.StoreLogs(entries)
	})
	if ails.failsLate || l.process.isOff() {
		return errIO
	}
	return err
}

// DeleteRange implements raft.LogStore.
func (l faultyLog) DeleteRange(first, last uint64) error {
	l.process.step()
	defer l.process.step()
	return l.change(func() error { return l.LogStore.DeleteRange(first, last) })
}

// faultyStable is the layer around the stable store.
type faultyStable struct {
	raft.StableStore
	*stores
}

func (m *stores) wrapStable(inner raft.StableStore) raft.StableStore { return faultyStable{inner, m} }

// Set implements raft.StableStore.
func (s faultyStable) Set(key, value []byte) error {
	return s.write(string(key), func() error { return s.StableStore.Set(key, value) })
}

// GetUint64 implements raft.StableStore.
func (s faultyStable) GetUint64(key []byte) (uint64, error) {
	if p := s.process; s.currentFaults().slowReads {
		p.pause(p.sim.random.upTo(stallLimit))
	}
	return s.StableStore.GetUint64(key)
}

// currentTerm is Raft's key for its term.
const currentTerm = "CurrentTerm"

// SetUint64 implements raft.StableStore. It checks that the term never goes back.
func (s faultyStable) SetUint64(key []byte, value uint64) error {
	if p := s.process; string(key) == currentTerm {
		takes := s.setFaults(func(a *diskFaults) { a.slowTerm = 0 }).slowTerm
		if d := p.sim.random; d.faultOneIn(20) {
			takes = d.upTo(stallLimit)
		}
		p.pause(takes) // votes and heartbeats come meanwhile
		if before, _ := s.StableStore.GetUint64(key); value < before && !p.isOff() {
			p.sim.checks.fail("%s goes back from term %d to term %d", p.replica.id, before, value)
		}
	}
	return s.write(string(key), func() error { return s.StableStore.SetUint64(key, value) })
}
