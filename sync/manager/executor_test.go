package manager_test

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/manager"
	"github.com/holdfast-rollup/holdfast/sync/remedy"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/evidence"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
)

// faulty is an executor that gives wrong answers until it is mended.
type faulty struct {
	manager.Executor

	answer func(*zkvm.Result) (*zkvm.Result, error)
	mended atomic.Bool
	calls  atomic.Int64 // before it was mended

	mu      sync.Mutex
	batches map[uint64]int // how often each was executed before it was mended
}

func (f *faulty) Execute(ctx context.Context, input []byte) (*zkvm.Result, error) {
	result, err := f.Executor.Execute(ctx, input)
	if err != nil || f.mended.Load() {
		return result, err
	}
	f.calls.Add(1)
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.batches == nil {
		f.batches = map[uint64]int{}
	}
	f.batches[result.Journal.Batch]++
	return f.answer(result)
}

func newFaulty(t *testing.T, answer func(*zkvm.Result) (*zkvm.Result, error)) (*rig, *faulty) {
	t.Helper()
	f := &faulty{answer: answer}
	r := startRig(&rig{t: t, wrapExecutor: func(working manager.Executor) manager.Executor {
		f.Executor = working
		return f
	}})
	return r, f
}

// awaitSecondMismatch waits until every batch was executed twice with another result. Before that a wrong statement may be on
// its way, and would halt anchoring again after a resume.
func (r *rig) awaitSecondMismatch() {
	r.t.Helper()
	r.eventually("two mismatches of every batch", func() bool {
		m := r.leader().machine
		status, cur := m.Status(), m.Cursor()
		for n := uint64(1); n <= status.Heads.Sealed; n++ {
			if record, _ := cur.Batch(n); len(record.Mismatches) < 2 {
				return false
			}
		}
		return status.AllSealed()
	})
}

// Invariant 4: a batch whose zkVM result differs, or that the guest refuses, is never anchored. It is executed once more, and
// then anchoring halts with a named exit. Executions stop with the halt, and begin again when an operator ends it.
func TestZKVMMismatchHaltsAnchoringUntilItIsMended(t *testing.T) {
	cases := map[string]func(*zkvm.Result) (*zkvm.Result, error){
		"another root": wrongRoot,
		"refusal": func(*zkvm.Result) (*zkvm.Result, error) {
			return nil, &zkvm.RefusalError{Code: guest.CodeTransition, Message: "not accepted"}
		},
	}
	for name, answer := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, executor := newFaulty(t, answer)
			r.submit(300)
			halted := func() bool { return r.cursor().Halted(command.ScopeAnchoring) }
			r.eventually("anchoring halted", halted)
			if halts := remedy.Causes(r.cursor()); halts[0].Exit == "" {
				t.Errorf("the halt names no exit: %+v", halts)
			}
			r.eventually("who waits for the execution is told what stands in the way", func() bool {
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				_, err := r.leader().manager.Synchronize(ctx, manager.HeadExecuted, nil)
				blocked, ok := errors.AsType[*manager.BlockedError](err)
				return ok && len(blocked.Halts) > 0
			})
			r.awaitSecondMismatch()
			before := r.leader().manager.Checker.Checks()
			r.eventually("some checks later", func() bool { return r.leader().manager.Checker.Checks() > before+5 })
			most := 2 * int(r.leader().node.Term()) // two per leadership, of which a slow machine has more than one
			executor.mu.Lock()
			for n, times := range executor.batches {
				if n == 1 && times < 2 || times > most {
					t.Errorf("batch %d executed %d times, want it executed once more and then no more", n, times)
				}
			}
			executor.mu.Unlock()
			if h := r.heads(); h.Executed != 0 || h.Committed != 0 {
				t.Errorf("heads moved: %+v", h)
			}
			executor.mended.Store(true)
			resume := command.Resume{Scope: command.ScopeAnchoring, Reason: "mended", TimeMs: time.Now().UnixMilli()}
			r.propose(command.TypeResume, resume.Append(nil))
			r.awaitFinalAndConsistent()
		})
	}
}

// A crash of the executor says nothing about the batch: it is tried again and halts nothing.
func TestExecutorCrashesAreTriedAgain(t *testing.T) {
	t.Parallel()
	r, executor := newFaulty(t, func(*zkvm.Result) (*zkvm.Result, error) { return nil, zkvm.ErrCrashed })
	r.submit(300)
	r.eventually("three tries", func() bool { return executor.calls.Load() >= 3 })
	if r.cursor().Halted(command.ScopeAnchoring) {
		t.Error("anchoring is halted by a crash")
	}
	executor.mended.Store(true)
	r.awaitFinalAndConsistent()
}

// wrong returns an executor that changes the root and drops one key of the diff, until it is mended.
func wrong(working manager.Executor) *faulty {
	return &faulty{Executor: working, answer: func(result *zkvm.Result) (*zkvm.Result, error) {
		spoilt := *result
		spoilt.Journal.PostRoot[0] ^= 1
		changes, err := batch.DecodeDiff(result.Diff, batch.DefaultLimits())
		if err != nil {
			return nil, err
		}
		spoilt.Diff = batch.EncodeDiff(nil, changes[1:])
		return &spoilt, nil
	}}
}

// silent is an executor that gives no answer before its context ends.
type silent struct{ asked atomic.Int64 }

func (s *silent) Execute(ctx context.Context, _ []byte) (*zkvm.Result, error) {
	s.asked.Add(1)
	<-ctx.Done()
	return nil, ctx.Err()
}

// A follower states a wrong result, and another replica executes the batch correctly. The record names the follower and the
// keys, and nothing halts. The follower's evidence file shows offline that the sealed batch was right.
func TestAWrongFollowerIsNamedAndHaltsNothing(t *testing.T) {
	t.Parallel()
	r := startRig(&rig{t: t, depth: 1}) // records stay for a while
	leader := r.leader()
	liar := r.replicas[0]
	if liar == leader {
		liar = r.replicas[1]
	}
	r.restartWith(liar, wrong(r.executor))
	var mismatch cursor.Execution
	r.eventually("a mismatch on record, and the batch executed", func() bool {
		if r.leader() == liar { // a slow machine may elect the liar, and a leader seldom executes
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			_ = liar.node.TransferLeadership(ctx, "")
			return false
		}
		r.submit(100)
		cur := r.cursor()
		for n := cur.Heads().Finalized; n <= cur.Heads().Sealed; n++ {
			if record, _ := cur.Batch(n); len(record.Mismatches) > 0 && record.Execution != nil {
				mismatch = record.Mismatches[0]
				return record.Execution.Node != liar.id
			}
		}
		return false
	})
	if mismatch.Node != liar.id || !strings.Contains(mismatch.Detail, "1 keys: ") || !strings.Contains(mismatch.Detail, "post_root") {
		t.Errorf("recorded: %+v", mismatch)
	}
	files, err := evidence.List(filepath.Join(liar.dir, "evidence"))
	r.check(err)
	at := slices.IndexFunc(files, func(f evidence.Info) bool { return strings.Contains(mismatch.Detail, "evidence: "+f.Name) })
	if at < 0 { // there may be others: it is wrong about each batch that it executes
		t.Fatalf("%d evidence files; recorded: %+v", len(files), mismatch)
	}
	m, err := evidence.Read(files[at].Path)
	r.check(err)
	replayed, err := evidence.Replay(t.Context(), r.executor.(*zkvm.Executor), m)
	r.check(err)
	if replayed.Right != evidence.SideReplica || m.Node != liar.id {
		t.Errorf("replayed: %+v", replayed)
	}
	r.submit(100)
	r.failover() // also to the one that is wrong: others execute for it
	r.awaitFinal()
	if r.cursor().Halted(command.ScopeAnchoring) {
		t.Error("anchoring is halted although the second execution agreed")
	}
}

// A silent follower holds no batch up: the leader asks another replica after the time limit. Here the only replica with a
// working executor restarts meanwhile. The next leader, whose own executor is silent too, asks it when it is back.
func TestASilentFollowerHoldsNothingUp(t *testing.T) {
	t.Parallel()
	r := startRig(&rig{t: t, silence: 300 * time.Millisecond})
	leader := r.leader()
	mute := &silent{}
	for _, x := range r.replicas {
		if x != leader {
			r.restartWith(x, mute)
		}
	}
	r.submit(600)
	r.eventually("a follower is asked", func() bool { return mute.asked.Load() > 0 })
	r.restart(leader)
	r.submit(100)
	r.awaitFinalAndConsistent()
}

// Followers execute the batches as long as they answer, because the leader has more to do.
func TestFollowersExecute(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.eventually("a batch that a follower executed", func() bool {
		r.submit(100)
		leader := r.leader()
		cur := leader.machine.Cursor()
		record, _ := cur.Batch(cur.Heads().Executed)
		return record.Execution != nil && record.Execution.Node != leader.id
	})
}
