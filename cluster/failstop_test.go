package cluster

import (
	"bytes"
	"errors"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// fatalOf waits for the error that ends a replica's process.
func fatalOf(t *testing.T, r *replica) error {
	t.Helper()
	var err error
	eventually(t, r.id+" to end", func() bool {
		select {
		case err = <-r.fatals:
			return true
		default:
			return false
		}
	})
	return err
}

// lateFailingLog writes one batch of ten entries, and says that it failed.
type lateFailingLog struct {
	raft.LogStore
	err   error
	armed atomic.Bool
}

func (l *lateFailingLog) StoreLog(e *raft.Log) error { return l.StoreLogs([]*raft.Log{e}) }

func (l *lateFailingLog) StoreLogs(entries []*raft.Log) error {
	err := l.LogStore.StoreLogs(entries)
	if err == nil && len(entries) == 10 && l.armed.CompareAndSwap(true, false) {
		return l.err
	}
	return err
}

// A write that failed and took effect all the same ends the process, whatever its error: the replica acknowledges no other
// entry in its place, and gives no vote.
func TestAFailedWriteThatTookEffectEndsTheProcess(t *testing.T) {
	t.Parallel()
	for name, cause := range map[string]error{"input/output error": syscall.EIO, "no room": syscall.ENOSPC} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			late := &lateFailingLog{err: cause}
			g, r, b, c, end := newWithFakePeers(t, func(cfg *Config) {
				if cfg.NodeID == "a" {
					cfg.Seams.WrapLogStore = func(s raft.LogStore) raft.LogStore { late.LogStore = s; return late }
				}
			})
			term := r.node.raft.CurrentTerm() + 1
			late.armed.Store(true)
			if b.append(term, end, 10, 0) {
				t.Error("a write that failed is acknowledged")
			}
			if _, ok := errors.AsType[*storage.StoreError](fatalOf(t, r)); !ok {
				t.Error("the process does not end with a StoreError")
			}
			if c.append(term+1, end, 1, 0) {
				t.Error("another entry is acknowledged in place of one that may be on disk")
			}
			if c.vote(term+2, storage.LogPoint{Index: end.Index + 20, Term: term + 1}) {
				t.Error("a vote is given that was not written")
			}
			g.restart(r)
			if last := r.node.raft.LastIndex(); last != end.Index+10 {
				t.Errorf("after a restart the log ends at %d, want %d", last, end.Index+10)
			}
			if c.vote(term+3, end) {
				t.Error("a vote for a log that lacks what the disk holds")
			}
		})
	}
}

// dyingStable is a stable store whose process dies after so many writes of Raft's.
type dyingStable struct {
	*raft.InmemStore
	left atomic.Int64
}

const plentyOfWrites = 1 << 40

var errDead = errors.New("the process is dead")

func (s *dyingStable) live(key []byte) bool {
	if bytes.Equal(key, promisesKey) || bytes.Equal(key, logMarkKey) { // timers write these, at any moment
		return s.left.Load() >= 0
	}
	return s.left.Add(-1) >= 0
}

func (s *dyingStable) Set(key, value []byte) error {
	if !s.live(key) {
		return errDead
	}
	return s.InmemStore.Set(key, value)
}

func (s *dyingStable) SetUint64(key []byte, value uint64) error {
	if !s.live(key) {
		return errDead
	}
	return s.InmemStore.SetUint64(key, value)
}

// Invariant 6: wherever a crash interrupts a vote, the disk names no older candidate for its term. That one would get the vote
// without a comparison of logs.
func TestAVoteIsOnDiskWholeOrNotAtAll(t *testing.T) {
	t.Parallel()
	for writes := range int64(4) { // the term, and the two records of the vote
		stable := &dyingStable{InmemStore: raft.NewInmemStore()}
		stable.left.Store(plentyOfWrites)
		g, r, b, c, end := newWithFakePeers(t, func(cfg *Config) {
			if cfg.NodeID == "a" {
				cfg.Seams.Stable = stable
			}
		})
		term := r.node.raft.CurrentTerm() + 1
		if !b.vote(term, end) {
			t.Fatal("the first vote is refused")
		}
		stable.left.Store(writes)
		granted := c.vote(term+1, end)
		if want := writes >= 3; granted != want {
			t.Errorf("after %d writes of a vote it is given: %v", writes, granted)
		}
		g.crash(r)
		voted, err := stable.GetUint64(keyVoteTerm)
		candidate, cerr := stable.Get(keyVoteCandidate)
		if err = errors.Join(err, cerr); err != nil || voted == term+1 && string(candidate) != c.r.cfg.Bind {
			t.Errorf("a crash after %d writes of a vote leaves it to %q (%v)", writes, candidate, err)
		}
	}
}

// Until its process has ended, a replica that could not write a new term still accepts a leader's message that needs no
// write. After its restart it lacks that term, but has lost nothing that a commit or an election rests on.
func TestAnUnwrittenTermIsNoLostPromise(t *testing.T) {
	t.Parallel()
	stables := map[string]*dyingStable{}
	g := newTCP(t, 3, all(steady, func(cfg *Config) {
		stable := &dyingStable{InmemStore: raft.NewInmemStore()}
		stable.left.Store(plentyOfWrites)
		cfg.Seams.Stable, stables[cfg.NodeID] = stable, stable
	}))
	g.submitIn(t, 1)
	g.awaitEqual()
	leader := g.leader()
	r, end := g.followers(leader)[0], leader.node.stores.End()
	stables[r.id].left.Store(0)
	first := &raft.AppendEntriesRequest{
		ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(leader.id),
		Term: end.Term + 1, PrevLogEntry: end.Index, PrevLogTerm: end.Term,
	}
	var answer raft.AppendEntriesResponse
	err := leader.node.network.AppendEntries(raft.ServerID(r.id), raft.ServerAddress(r.cfg.Bind), first, &answer)
	if err != nil || !answer.Success || !errors.Is(fatalOf(t, r), errDead) {
		t.Fatalf("the message is not accepted in spite of a failed write: %+v, %v", answer, err)
	}
	remembered := leader.node.gate.Remembered(r.id)
	for _, o := range g.replicas {
		g.crash(o)
	}
	stables[r.id].left.Store(plentyOfWrites)
	g.open(r)
	r.node.gate.VerifyCall(&peerv1.ExchangeRequest{Status: &peerv1.NodeStatus{Node: leader.id}, Remembered: remembered})
	g.requireNoAmnesia(t)
}

// Half a vote, as an older release may have left it, counts for no candidate.
func TestHalfAVoteOfAnOlderReleaseIsNotGiven(t *testing.T) {
	t.Parallel()
	stable := raft.NewInmemStore()
	g, r, b, c, end := newWithFakePeers(t, func(cfg *Config) {
		if cfg.NodeID == "a" {
			cfg.Seams.Stable = stable
		}
	})
	term := r.node.raft.CurrentTerm() + 1
	if !b.vote(term, end) {
		t.Fatal("the first vote is refused")
	}
	g.crash(r)
	for _, key := range [][]byte{keyTerm, keyVoteTerm} { // of a vote for c, whose name was not written
		if err := stable.SetUint64(key, term+1); err != nil {
			t.Fatal(err)
		}
	}
	g.open(r)
	if b.vote(term+1, storage.LogPoint{Index: 1, Term: 1}) {
		t.Error("the vote goes to a candidate whose log lacks what was committed")
	}
	for _, when := range []string{"refused", "not repeated"} {
		if !c.vote(term+2, end) {
			t.Errorf("a vote of the next term is %s", when)
		}
	}
}
