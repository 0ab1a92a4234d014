package simulation

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"sync"
	"syscall"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// When the power goes, the disk keeps the writes that were synced until then. Later writes of the process reach no disk, and
// its network ends at the same moment. Its writes to the log fail from then on. Otherwise a leader would commit, without
// power, the entries for which it already holds its followers' acks.

// mount is a disk as one process has it. It is the node's log store and stable store.
type mount struct {
	process *process

	mu     sync.Mutex // guards the fields below
	held   *disk      // as the process sees it
	left   *disk      // as the next process finds it; nil while the power is on and the directory is there
	faults diskFaults
}

// diskFaults are the ways in which a mount misbehaves.
type diskFaults struct {
	cutsPower func(key string) bool // reports whether the power goes during a write
	synced    bool                  // that write is on the disk for certain; otherwise in half of the cases
	full      bool                  // the file system reports no room
	refuses   error                 // every write to the log fails with it, and has no effect
	failsLate bool                  // the next write to the log takes effect, and fails
	hangs     bool                  // no write to the log returns
	slowStart time.Duration         // of the first write of the next leadership
	slowWrite time.Duration         // of the next write to the log
	slowTerm  time.Duration         // of the next write of a term
}

// logKey stands for the log among the keys of the stable store.
const logKey = ""

var (
	errIO     = fmt.Errorf("write log: %w", syscall.EIO)
	errNoRoom = fmt.Errorf("write log: %w", syscall.ENOSPC)
)

// setFaults changes the faults, and returns them as they were.
func (m *mount) setFaults(change func(a *diskFaults)) diskFaults {
	m.mu.Lock()
	defer m.mu.Unlock()
	before := m.faults
	change(&m.faults)
	return before
}

func (m *mount) currentFaults() diskFaults { return m.setFaults(func(*diskFaults) {}) }

// write does one write, which is durable once it returns.
func (m *mount) write(key string, change func(d *disk)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	last := m.faults.cutsPower != nil && m.faults.cutsPower(key)
	if last && !m.faults.synced && m.process.sim.random.chance(50) {
		m.cutPower()
	}
	change(m.held)
	m.process.sim.trace.step("write", m.process.replica.id, key, m.held.first, m.held.last)
	if last {
		m.cutPower()
	}
}

// cutPower takes the directory from the process in one step, by a rename. mu is held.
func (m *mount) cutPower() {
	if m.process.isOff() {
		return
	}
	close(m.process.off)
	m.process.sim.trace.note("process", "%s is down", m.process.replica.id)
	if s := m.process.sim; m.left == nil {
		m.left = s.emptyDisk().withStoresOf(m.held)
		s.must(os.Rename(m.held.dir, m.left.dir))
	}
}

// powerOff cuts the power now at the latest, and returns the disk that is left.
func (m *mount) powerOff() *disk {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.cutPower()
	return m.left
}

// copy returns the disk as it is at one instant, as a snapshot of a volume does.
func (m *mount) copy() *disk {
	synctest.Wait()
	m.mu.Lock()
	defer m.mu.Unlock()
	d := m.process.sim.emptyDisk().withStoresOf(m.held)
	m.process.sim.must(os.CopyFS(d.dir, os.DirFS(m.held.dir)))
	return d
}

// delete deletes the data directory. The process can go on using its open stores, and leaves nothing of them.
func (m *mount) delete() {
	synctest.Wait()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.left = m.process.sim.emptyDisk()
	m.left.dir = m.held.dir
	m.process.sim.must(os.RemoveAll(m.held.dir))
}

func (m *mount) space() (free, total uint64, err error) {
	const size = 1 << 40
	if m.currentFaults().full {
		return 0, size, nil
	}
	return size, size, nil
}

// FirstIndex implements raft.LogStore.
func (m *mount) FirstIndex() (uint64, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.held.first, nil
}

// LastIndex implements raft.LogStore.
func (m *mount) LastIndex() (uint64, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.held.last, nil
}

// GetLog implements raft.LogStore.
func (m *mount) GetLog(index uint64, l *raft.Log) error {
	m.process.step()
	m.mu.Lock()
	defer m.mu.Unlock()
	stored, ok := m.held.logs[index]
	if !ok {
		return raft.ErrLogNotFound
	}
	*l = stored
	return nil
}

// StoreLog implements raft.LogStore.
func (m *mount) StoreLog(l *raft.Log) error { return m.StoreLogs([]*raft.Log{l}) }

// StoreLogs implements raft.LogStore.
func (m *mount) StoreLogs(entries []*raft.Log) error {
	m.process.step()
	defer m.process.step()
	if entries[0].Type == raft.LogNoop {
		m.process.pause(m.currentFaults().slowStart)
		m.setFaults(func(a *diskFaults) { a.slowStart = 0 })
	}
	ails := m.setFaults(func(a *diskFaults) { a.failsLate, a.slowWrite = false, 0 })
	m.process.pause(ails.slowWrite)
	if ails.hangs {
		<-m.process.off
	}
	if ails.refuses != nil {
		return ails.refuses
	}
	m.write(logKey, func(d *disk) { d.store(entries) })
	if ails.failsLate || m.process.isOff() {
		return errIO
	}
	return nil
}

// DeleteRange implements raft.LogStore.
func (m *mount) DeleteRange(first, last uint64) error {
	m.process.step()
	defer m.process.step()
	m.write(logKey, func(d *disk) { d.remove(first, last) })
	return nil
}

// Set implements raft.StableStore.
func (m *mount) Set(key, value []byte) error {
	if string(key) == currentTerm { // the writers of other keys hold locks
		takes := m.setFaults(func(a *diskFaults) { a.slowTerm = 0 }).slowTerm
		if d := m.process.sim.random; d.faultOneIn(20) {
			takes = d.upTo(stallLimit)
		}
		m.process.pause(takes) // votes and heartbeats come meanwhile
	}
	m.write(string(key), func(d *disk) {
		if string(key) == currentTerm {
			m.process.keepsTerm(d.values[currentTerm], value)
		}
		d.values[string(key)] = bytes.Clone(value)
	})
	return nil
}

var errNoKey = errors.New("not found") // Raft compares the text

// Get implements raft.StableStore.
func (m *mount) Get(key []byte) ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if v, ok := m.held.values[string(key)]; ok {
		return v, nil
	}
	return nil, errNoKey
}

// SetUint64 implements raft.StableStore.
func (m *mount) SetUint64(key []byte, value uint64) error {
	return m.Set(key, binary.BigEndian.AppendUint64(nil, value))
}

// GetUint64 implements raft.StableStore.
func (m *mount) GetUint64(key []byte) (uint64, error) {
	v, err := m.Get(key)
	if err != nil {
		return 0, err
	}
	return binary.BigEndian.Uint64(v), nil
}
