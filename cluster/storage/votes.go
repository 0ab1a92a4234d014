package storage

import (
	"errors"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

var (
	keyTerm          = []byte("CurrentTerm") // Raft's own
	keyVoteTerm      = []byte("LastVoteTerm")
	keyVoteCandidate = []byte("LastVoteCand")
)

// voteStore is Raft's stable store: its term and its vote.
//
// Raft writes a vote as two records, first the term and then the candidate. A crash in between would leave the new term beside
// the candidate of an older vote, which then gets the vote without a comparison of logs (hashicorp/raft #661). So the term
// goes last here. A crash in between leaves the old term beside the new candidate: a vote of a term that is over, since Raft
// writes its current term before it votes.
//
// An older release may have left half a vote, which looks like a whole one. So this replica does not repeat a vote from
// before this start: the candidate wins the next term instead.
type voteStore struct {
	raft.StableStore
	stop  *failStop
	terms *TermFence
	log   *backgroundLog

	mu          sync.Mutex // guards the fields below
	pendingTerm uint64     // term of a vote whose candidate is not written yet
	voted       bool       // since this start
}

// noCandidate is the candidate that Raft reads for a vote from before this start.
var noCandidate = []byte{0}

// Get implements raft.StableStore.
func (p *voteStore) Get(key []byte) ([]byte, error) {
	value, err := p.StableStore.Get(key)
	p.mu.Lock()
	defer p.mu.Unlock()
	if err == nil && len(value) > 0 && string(key) == string(keyVoteCandidate) && !p.voted {
		return noCandidate, nil
	}
	return value, err
}

// SetUint64 implements raft.StableStore.
func (p *voteStore) SetUint64(key []byte, value uint64) error {
	switch string(key) {
	case string(keyTerm):
		if p.terms.Raise(value) {
			_ = p.log.drain() // after a failure the write below is refused
			// Raft panics on an error. After one this replica gives no vote and stores no entry, so no other replica
			// relies on its term.
			_ = p.write("the term", func() error { return p.StableStore.SetUint64(key, value) })
		}
		return nil
	case string(keyVoteTerm):
		p.mu.Lock()
		defer p.mu.Unlock()
		p.pendingTerm = value
		return nil
	}
	return p.StableStore.SetUint64(key, value)
}

// Set implements raft.StableStore.
func (p *voteStore) Set(key, value []byte) error {
	if string(key) != string(keyVoteCandidate) {
		return p.StableStore.Set(key, value)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	err := p.write("a vote", func() error {
		if err := p.StableStore.Set(key, value); err != nil {
			return err
		}
		return p.StableStore.SetUint64(keyVoteTerm, p.pendingTerm)
	})
	p.voted = p.voted || err == nil
	return err
}

func (p *voteStore) write(what string, write func() error) error {
	if err := p.stop.refused(); err != nil {
		return err
	}
	if err := write(); err != nil {
		return p.stop.fail(what, err)
	}
	return nil
}

// voteGate is Raft's stable store. Raft writes a vote there before it gives it, so an error prevents the vote.
type voteGate struct {
	raft.StableStore
	dir     *Directory
	mayVote func() error
}

// SetUint64 implements raft.StableStore.
func (g *voteGate) SetUint64(key []byte, value uint64) error {
	if string(key) == string(keyVoteTerm) {
		if err := errors.Join(g.mayVote(), g.dir.Moved()); err != nil {
			return err
		}
	}
	return g.StableStore.SetUint64(key, value)
}

// TermFence keeps heartbeats off the fast path while Raft's term changes.
//
// Raft handles a heartbeat in the goroutine of its connection, beside the main goroutine. A heartbeat of another term, or one
// that meets a candidate, sets term and state from there: a term that was raised for a vote goes back, and a candidate leads
// in a term that another replica won (hashicorp/raft #695). So the fence admits heartbeats of the newest term alone, and a
// new term waits until those that were admitted before are done.
type TermFence struct {
	mu     sync.RWMutex  // held for reading while a heartbeat is on the fast path
	newest atomic.Uint64 // term that Raft last wrote, or is writing; changed under mu
	closed bool          // guarded by mu
}

// Enter reports whether a heartbeat may go on. The caller calls Leave if it may.
func (f *TermFence) Enter(term uint64) bool {
	f.mu.RLock()
	if f.closed || f.newest.Load() != term {
		f.mu.RUnlock()
		return false
	}
	return true
}

// Leave says that a heartbeat that Enter admitted is done.
func (f *TermFence) Leave() { f.mu.RUnlock() }

// Raise begins a new term. It reports false if the term is the newest already: then nothing changes, and a heartbeat on the
// fast path may be the caller.
func (f *TermFence) Raise(term uint64) bool {
	if f.newest.Load() == term {
		return false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.newest.Store(term)
	return true
}

// Close waits for the heartbeats that were admitted, and admits no more.
func (f *TermFence) Close() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.closed = true
}

// VotedIn returns the term of the last vote; 0 if there was none, or if it cannot be read.
func (s *Stores) VotedIn() uint64 {
	term, _ := s.Stable.GetUint64(keyVoteTerm) // stores answer "not found" with errors of their own
	return term
}
