package cluster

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

// # Why replicas record each other's promises
//
// Raft rests on promises: an entry that a replica acknowledged stays in its log, and a vote that it gave is its only one in
// that term. A disk that comes back from an older copy (a volume restored, a virtual machine put back, a directory copied)
// breaks both, and nothing on that disk says so: the replica has amnesia. Of three replicas, the one that forgot an order
// and the one that was away when it was acknowledged are a majority, and elect a leader that deletes it. But a promise has
// a receiver, and the receiver still knows. So each replica records the others' promises, and a replica that learns that it
// promised more than its disk knows takes no part (amnesia.go). The leader takes its vote by a committed change, fills it,
// and gives the vote back (refill.go).
//
// # The record
//
// A replica numbers the runs of its process, draws a random number for each, and counts how often it has written its record
// in that run. Each write is a beat, and there is at least one each second. The newest runs are the replica's run list
// (peerv1.Biography); it reports only the list that is on its disk. A copy of the directory lacks the beats after the copy
// was made, and if it is started, its later runs have other random numbers. Besides, a leader records up to which entry
// each follower acknowledged its log, a follower records up to which entry each leader sent it, and a candidate records the
// votes that it got. All of it is one small record in the stable store, written twice a second at most, beside Raft's own
// writes: no entry waits for it.
//
// # The story of a start, with its crash points
//
//  1. The replica opens its stores and writes a new run into its record. If it crashes here, the next start writes another
//     one; no other replica has heard of either.
//  2. It asks each other replica for the promises recorded of it, and sends the promises that it recorded. Until all have
//     answered it gives no vote, stands for no election and takes no Raft message. A process that is gone refuses the
//     connection at once; a host that is silent is waited for for half a second, less than an election takes.
//  3. If the others remember no more than its disk knows, it takes part. If it crashes after that, the next start is a new
//     run, and the run before is in its run list.
//  4. If one remembers more, it notes the reason (REFILL) and waits. If it crashes before the note is on the disk, it learns
//     the same again, because no replica accepts a run list that lacks a run or a beat of an earlier one.
//  5. A leader takes its vote and invites it. Its earlier promises no longer matter, as no majority can rest on them, and it
//     begins a new run list under the commit index of the invitation. If it crashes before that is written, it is invited
//     again. It gives no vote before its log holds every entry committed by then.
//
// The question is not asked only once. The replicas repeat it with each exchange of their status. A replica that starts later
// than the others so reports their amnesia to them, before it takes a Raft message from them.
//
// # Why there are no false alarms
//
// Everything that others remember was on this disk before they heard of it: entries are synced before they are
// acknowledged, votes before they are given, beats before they are told. After a crash of all there can be more on a disk
// than others remember, never less. A log may also get shorter, when a new leader replaces entries that were never
// committed. So an index counts only together with the term in which it was acknowledged: a replica that has reached a
// later term owes the earlier leader nothing, and within one term the leader's log, and the part that a follower confirmed,
// only grows.
//
// # Why it costs no availability
//
// A restart needs no answer, only that the others were asked. With one of three dead, the two others start as before. If
// two of three forgot, they take no part, and the third has no majority. So no replica leads, and that is right, because
// no replica knows which entries the two acknowledged. deploy/runbooks/HoldfastReplicaForgot.md names the exits.
//
// # Limits
//
// Amnesia goes unnoticed while every replica that remembers the promise is away. So a directory whose files are copies
// waits for all voters (copied.go). A loss then takes three faults at once, with three replicas. One whole volume was put
// back, and the operator did not say so. The replica that acknowledged entries together with it is lost. The third one was
// away since before the copy was made, or heard nothing after it for the second between two beats. When the absent one
// returns, it still knows which entries were committed, up to half a second before it stopped. It refuses to delete them,
// and reports them to the others (termhistory.go).

// promiseRecord is the record that a replica keeps about itself and the others. It is safe for concurrent use, and Raft
// never waits for its writes.
type promiseRecord struct {
	stable  raft.StableStore
	writing sync.Mutex // held while the record is written; taken before mu

	mu      sync.Mutex // guards the fields below; nothing blocks under it
	record  *peerv1.Memory
	durable *peerv1.Biography // the part about this replica that is on the disk, the only one that it tells; never changed
	changed bool              // something besides the beats is not written yet
	written time.Time
}

var promisesKey = []byte("HoldfastMemory")

const (
	// recordInterval is the least time between two writes of the record, and beatInterval the most.
	recordInterval = 500 * time.Millisecond
	beatInterval   = time.Second
	// keptRuns is how many runs a run list names. A member that last heard of this replica more runs ago cannot recognize
	// a copy.
	keptRuns = 64
)

// openPromiseRecord reads the record and begins a new run in it.
func openPromiseRecord(stable raft.StableStore) (*promiseRecord, error) {
	m := &promiseRecord{stable: stable, record: &peerv1.Memory{}}
	// Stores answer "not found" with errors of their own. A record that cannot be read counts as absent: the others then
	// remember more.
	if raw, err := stable.Get(promisesKey); err != nil || proto.Unmarshal(raw, m.record) != nil {
		m.record = &peerv1.Memory{}
	}
	if m.record.Biography == nil {
		m.record.Biography = &peerv1.Biography{}
	}
	if m.record.Others == nil {
		m.record.Others = map[string]*peerv1.Promise{}
	}
	m.durable = proto.CloneOf(m.record.GetBiography())
	b := m.record.GetBiography()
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
func (m *promiseRecord) write() error {
	m.writing.Lock()
	defer m.writing.Unlock()
	m.mu.Lock()
	b := m.record.GetBiography()
	b.GetLatest()[len(b.GetLatest())-1].Beats++
	told := proto.CloneOf(b)
	raw, err := proto.Marshal(m.record)
	m.written, m.changed = time.Now(), false
	m.mu.Unlock()
	if err == nil {
		err = m.stable.Set(promisesKey, raw)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if err != nil {
		m.changed = true
		return fmt.Errorf("cluster: write the record of the replicas' promises: %w", err)
	}
	m.durable = told
	return nil
}

// run writes the record while it changes, until ctx ends. A full disk is no error: the next write may succeed.
func (m *promiseRecord) run(ctx context.Context, committed func() (uint64, termHistory)) error {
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
func (m *promiseRecord) update(committed uint64, terms termHistory) error {
	m.mu.Lock()
	m.record.History = terms
	if committed > m.record.GetCommitted() {
		m.record.Committed, m.changed = committed, true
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
func (m *promiseRecord) committed() uint64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.record.GetCommitted()
}

// history returns the terms of the committed entries, as of the last update.
func (m *promiseRecord) history() termHistory {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.record.GetHistory()
}

// runs returns the run list that this replica tells the others: the one on its disk.
func (m *promiseRecord) runs() *peerv1.Biography {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.durable
}

// resetRuns begins a new run list, because the promises before the invitation do not count any more.
func (m *promiseRecord) resetRuns(committed uint64) error {
	m.mu.Lock()
	b := m.record.GetBiography()
	m.record.Biography = &peerv1.Biography{Invited: committed, Runs: 1, Latest: b.GetLatest()[len(b.GetLatest())-1:]}
	m.mu.Unlock()
	return m.write()
}

// promise returns the record about another replica; nil if there is none.
func (m *promiseRecord) promise(id string) *peerv1.Promise {
	m.mu.Lock()
	defer m.mu.Unlock()
	if p := m.record.GetOthers()[id]; p != nil {
		return proto.CloneOf(p)
	}
	return nil
}

// entryFor returns the record about another replica, and makes one if there is none. mu is held.
func (m *promiseRecord) entryFor(id string) *peerv1.Promise {
	p := m.record.GetOthers()[id]
	if p == nil {
		p = &peerv1.Promise{}
		m.record.Others[id] = p
	}
	return p
}

// noteLogEnd notes that another replica has the log of term's leader up to index.
func (m *promiseRecord) noteLogEnd(id string, term, index uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if p := m.entryFor(id); term > p.GetTerm() || term == p.GetTerm() && index > p.GetIndex() {
		p.Term, p.Index, m.changed = term, index, true
	}
}

// noteVote notes that another replica gave this one its vote.
func (m *promiseRecord) noteVote(id string, term uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if p := m.entryFor(id); term > p.GetVoted() {
		p.Voted, m.changed = term, true
	}
}

// noteRuns takes another replica's run list. If the list lacks a run or a beat that this replica heard of before, the
// record stays as it is.
func (m *promiseRecord) noteRuns(id string, b *peerv1.Biography) {
	if len(b.GetLatest()) == 0 {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	p := m.entryFor(id)
	if b.GetInvited() > p.GetInvited() {
		p = &peerv1.Promise{Invited: b.GetInvited()}
		m.record.Others[id] = p
	}
	if b.GetInvited() < p.GetInvited() || !includesRun(b, p) {
		return
	}
	if b.GetRuns() != p.GetRuns() { // this is rare, and reveals a copy: the next update writes it
		m.changed, m.written = true, time.Time{}
	}
	p.Runs, p.Run = b.GetRuns(), b.GetLatest()[len(b.GetLatest())-1] // beats alone are worth no write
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

// noteRefill keeps the refill record of a replica without a directory.
func (m *promiseRecord) noteRefill(r *storage.RefillRecord) error {
	var raw []byte
	if r != nil {
		raw, _ = json.Marshal(r) // has plain fields alone
	}
	m.mu.Lock()
	m.record.Refill = raw
	m.mu.Unlock()
	return m.write()
}

// refill returns the record that noteRefill kept.
func (m *promiseRecord) refill() *storage.RefillRecord {
	r := &storage.RefillRecord{}
	if raw := m.record.GetRefill(); raw == nil || json.Unmarshal(raw, r) != nil {
		return nil
	}
	return r
}
