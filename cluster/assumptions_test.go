package cluster

import (
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// These tests pin the package comment's assumptions about the libraries, where no other test would notice a change.

// callLog is the order in which Raft changes its stores.
type callLog struct {
	mu    sync.Mutex
	calls []string
}

func (r *callLog) add(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.calls = append(r.calls, fmt.Sprintf(format, args...))
}

// take returns the calls since the last time.
func (r *callLog) take() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	calls := r.calls
	r.calls = nil
	return calls
}

type recordedLog struct {
	raft.LogStore
	*callLog
}

func (l *recordedLog) StoreLog(e *raft.Log) error { return l.StoreLogs([]*raft.Log{e}) }

func (l *recordedLog) StoreLogs(entries []*raft.Log) error {
	l.add("store %d to %d", entries[0].Index, entries[len(entries)-1].Index)
	return l.LogStore.StoreLogs(entries)
}

func (l *recordedLog) DeleteRange(first, last uint64) error {
	l.add("delete %d to %d", first, last)
	return l.LogStore.DeleteRange(first, last)
}

type recordedStable struct {
	*raft.InmemStore
	*callLog
}

func (s *recordedStable) Set(key, value []byte) error {
	if string(key) != string(promisesKey) {
		s.add("set %s", key)
	}
	return s.InmemStore.Set(key, value)
}

func (s *recordedStable) SetUint64(key []byte, value uint64) error {
	if string(key) != string(logMarkKey) {
		s.add("set %s %d", key, value)
	}
	return s.InmemStore.SetUint64(key, value)
}

// Raft deletes the end of its log only right before it writes the replacement, and writes its term before its vote.
func TestRaftChangesItsStoresInThisOrder(t *testing.T) {
	t.Parallel()
	calls := &callLog{}
	_, r, b, c, end := newWithFakePeers(t, func(cfg *Config) {
		if cfg.NodeID == "a" {
			cfg.Seams.Stable = &recordedStable{raft.NewInmemStore(), calls}
			cfg.Seams.WrapLogStore = func(s raft.LogStore) raft.LogStore { return &recordedLog{s, calls} }
		}
	})
	term := r.node.raft.CurrentTerm() + 1
	calls.take()
	step := func(what string, ok bool, want ...string) {
		t.Helper()
		if got := calls.take(); !ok || !slices.Equal(got, want) {
			t.Errorf("%s: done %v, Raft's calls are %q, want %q", what, ok, got, want)
		}
	}
	next := end.Index + 1
	step("entries of a new leader", b.append(term, end, 3, 0),
		fmt.Sprint("set CurrentTerm ", term), fmt.Sprintf("store %d to %d", next, next+2))
	step("others in their place", c.append(term+1, end, 2, 0),
		fmt.Sprint("set CurrentTerm ", term+1), fmt.Sprintf("delete %d to %d", next, next+2), fmt.Sprintf("store %d to %d", next, next+1))
	step("a vote", b.vote(term+2, storage.LogPoint{Index: next + 1, Term: term + 1}),
		fmt.Sprint("set CurrentTerm ", term+2), "set LastVoteCand", fmt.Sprint("set LastVoteTerm ", term+2))
}
