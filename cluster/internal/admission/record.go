package admission

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// record holds this replica's runs and the promises of the others, under one key of the stable store. Each write is a
// "beat" of the current run. It is safe for concurrent use, and Raft never waits for its writes.
type record struct {
	stable  raft.StableStore
	writing sync.Mutex              // held while the record is written; taken before mu
	onWrite func(*peerv1.Biography) // gets the run list after each write; guarded by writing

	mu      sync.Mutex // guards the fields below; nothing blocks under it
	memory  *peerv1.Memory
	durable *peerv1.Biography // the run list on disk, the only one that is reported; immutable
	changed bool              // something besides the beats is not written yet
	written time.Time
}

var recordKey = []byte("HoldfastMemory")

const (
	// recordInterval and beatInterval are the minimum and maximum time between two writes of the record.
	recordInterval = 500 * time.Millisecond
	beatInterval   = time.Second
	// keptRuns is how many runs a run list names. A member that last heard of this replica more runs ago cannot
	// recognize a copy.
	keptRuns = 64
)

// openRecord reads the record and begins a new run in it.
func openRecord(stable raft.StableStore) (*record, error) {
	m := &record{stable: stable, memory: &peerv1.Memory{}}
	// Stores answer "not found" with errors of their own. A record that cannot be read counts as absent: the others
	// then remember more.
	if raw, err := stable.Get(recordKey); err != nil || proto.Unmarshal(raw, m.memory) != nil {
		m.memory = &peerv1.Memory{}
	}
	if m.memory.Biography == nil {
		m.memory.Biography = &peerv1.Biography{}
	}
	if m.memory.Others == nil {
		m.memory.Others = map[string]*peerv1.Promise{}
	}
	m.durable = proto.CloneOf(m.memory.GetBiography())
	b := m.memory.GetBiography()
	b.Runs, b.Latest = b.GetRuns()+1, append(b.GetLatest(), &peerv1.Run{Id: randomID()})
	b.Latest = b.GetLatest()[max(0, len(b.GetLatest())-keptRuns):]
	if err := m.write(); err != nil && !storage.NoRoom(err) {
		return nil, err
	}
	return m, nil
}

// randomID returns a random number that is not 0.
func randomID() uint64 {
	var drawn [8]byte
	_, _ = rand.Read(drawn[:]) // never fails
	return binary.BigEndian.Uint64(drawn[:]) | 1
}

// write makes the record durable.
func (m *record) write() error {
	m.writing.Lock()
	defer m.writing.Unlock()
	m.mu.Lock()
	b := m.memory.GetBiography()
	b.GetLatest()[len(b.GetLatest())-1].Beats++
	written := proto.CloneOf(b)
	raw, err := proto.Marshal(m.memory)
	m.written, m.changed = time.Now(), false
	m.mu.Unlock()
	if err == nil {
		err = m.stable.Set(recordKey, raw)
	}
	if err == nil && m.onWrite != nil {
		m.onWrite(written)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if err != nil {
		m.changed = true
		return fmt.Errorf("cluster: write the record of votes and acks: %w", err)
	}
	m.durable = written
	return nil
}

// follow calls onWrite with the run list that is on the disk: now, and after each write.
func (m *record) follow(onWrite func(*peerv1.Biography)) {
	m.writing.Lock()
	defer m.writing.Unlock()
	m.onWrite = onWrite
	onWrite(m.runs())
}

// run writes the record while it changes, until ctx ends. A full disk is no error: the next write may succeed.
func (m *record) run(ctx context.Context, committed func() (uint64, termHistory)) error {
	tick := time.NewTicker(recordInterval / 10)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
		if err := m.update(committed()); err != nil && !storage.NoRoom(err) {
			return err
		}
	}
}

// update writes the record if it is time to.
func (m *record) update(committed uint64, terms termHistory) error {
	m.mu.Lock()
	m.memory.History = terms
	if committed > m.memory.GetCommitted() {
		m.memory.Committed, m.changed = committed, true
	}
	since := time.Since(m.written)
	due := m.changed && since >= recordInterval || since >= beatInterval
	m.mu.Unlock()
	if !due {
		return nil
	}
	return m.write()
}

// committed returns an index up to which this replica once knew its log to be committed.
func (m *record) committed() uint64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.memory.GetCommitted()
}

// history returns the terms of the committed entries, as of the last update.
func (m *record) history() termHistory {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.memory.GetHistory()
}

// runs returns the run list that this replica reports: the one on its disk.
func (m *record) runs() *peerv1.Biography {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.durable
}

// resetRuns begins a new run list, because the promises before the invitation are void. floor takes their place.
func (m *record) resetRuns(rank uint64, floor *peerv1.Floor) error {
	m.mu.Lock()
	m.memory.Floor = floor
	b := m.memory.GetBiography()
	m.memory.Biography = &peerv1.Biography{Invited: rank, Runs: 1, Latest: b.GetLatest()[len(b.GetLatest())-1:]}
	m.mu.Unlock()
	return m.write()
}

// floor returns the floor that resetRuns stored; nil if there is none.
func (m *record) floor() *peerv1.Floor {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.memory.GetFloor()
}

// newestEntry returns the newest entry that this replica knows another one to have held.
func (m *record) newestEntry() storage.LogPoint {
	m.mu.Lock()
	defer m.mu.Unlock()
	var newest storage.LogPoint
	for _, p := range m.memory.GetOthers() {
		if held := (storage.LogPoint{Index: p.GetIndex(), Term: p.GetTerm()}); held.Compare(newest) > 0 {
			newest = held
		}
	}
	return newest
}

// promise returns the record about another replica; nil if there is none.
func (m *record) promise(id string) *peerv1.Promise {
	m.mu.Lock()
	defer m.mu.Unlock()
	if p := m.memory.GetOthers()[id]; p != nil {
		return proto.CloneOf(p)
	}
	return nil
}

// entryFor returns the record about another replica, and makes one if there is none. mu is held.
func (m *record) entryFor(id string) *peerv1.Promise {
	p := m.memory.GetOthers()[id]
	if p == nil {
		p = &peerv1.Promise{}
		m.memory.Others[id] = p
	}
	return p
}

// change applies a function to the record about another replica. The function reports whether it changed anything.
func (m *record) change(id string, apply func(*peerv1.Promise) bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if apply(m.entryFor(id)) {
		m.changed = true
	}
}

// noteRuns takes another replica's run list. If the list lacks a run or a beat that this replica heard of before, the
// record stays as it is.
func (m *record) noteRuns(id string, b *peerv1.Biography) {
	if len(b.GetLatest()) == 0 {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	p := m.entryFor(id)
	if b.GetInvited() > p.GetInvited() {
		p = &peerv1.Promise{Invited: b.GetInvited()}
		m.memory.Others[id] = p
	}
	if b.GetInvited() < p.GetInvited() || !includesRun(b, p) {
		return
	}
	if b.GetRuns() != p.GetRuns() { // this is rare, and reveals a copy: the next update writes it
		m.changed, m.written = true, time.Time{}
	}
	p.Runs, p.Run = b.GetRuns(), b.GetLatest()[len(b.GetLatest())-1] // beats alone do not justify a write
}

// includesRun reports whether a directory with this run list lived through the run of the promise.
func includesRun(b *peerv1.Biography, p *peerv1.Promise) bool {
	oldest := b.GetRuns() + 1 - uint64(len(b.GetLatest()))
	switch {
	case p.GetRuns() < oldest: // never heard of, or too long ago
		return true
	case p.GetRuns() > b.GetRuns():
		return false
	}
	run := b.GetLatest()[p.GetRuns()-oldest]
	return run.GetId() == p.GetRun().GetId() && run.GetBeats() >= p.GetRun().GetBeats()
}

// setResync stores the resync record of a replica without a directory.
func (m *record) setResync(r *storage.RefillRecord) error {
	var raw []byte
	if r != nil {
		raw, _ = json.Marshal(r) // cannot fail: it has only plain fields
	}
	m.mu.Lock()
	m.memory.Refill = raw
	m.mu.Unlock()
	return m.write()
}

// resync returns the record that setResync stored.
func (m *record) resync() *storage.RefillRecord {
	r := &storage.RefillRecord{}
	if raw := m.memory.GetRefill(); raw == nil || json.Unmarshal(raw, r) != nil {
		return nil
	}
	return r
}
