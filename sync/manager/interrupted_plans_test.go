package manager_test

// However a plan is interrupted, no batch that the guardian has reverted goes to L1 again unless an operator says so.

import (
	"errors"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/manager"
	"github.com/holdfast-rollup/holdfast/sync/reconcile"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
	"github.com/holdfast-rollup/holdfast/sync/remedy"
)

// wantHaltAbove checks that anchoring comes to a halt, and that L1 gets no batch above last.
func (r *rig) wantHaltAbove(last uint64) {
	r.t.Helper()
	r.eventually("no plan in flight", func() bool { _, running := r.cursor().Reconciling(); return !running })
	r.followSomeBlocks()
	r.followSomeBlocks()
	if now := r.onL1(0).State.LastCommitted; now != last || !r.cursor().Halted(command.ScopeAnchoring) {
		r.t.Fatalf("L1 is at batch %d, want %d; halts: %+v", now, last, r.cursor().Halts())
	}
}

// orderAside gives the leader an order, and returns when its plan is recorded. done gets the order's result.
func (r *rig) orderAside(o reconcile.Order) (done <-chan error) {
	r.t.Helper()
	o.Who = "test"
	before, _ := r.cursor().Reconciliation()
	leader, told := r.leader(), make(chan error, 1)
	go func() {
		_, err := consentTo(r.t.Context(), leader.manager, o)
		told <- err
	}()
	r.eventually("a plan", func() bool { plan, _ := r.cursor().Reconciliation(); return plan.Number > before.Number })
	return told
}

// revertsBeyondReach has the guardian revert all but the first batch, whose state the replicas have released.
func revertsBeyondReach(t *testing.T) *rig {
	t.Helper()
	r := startRig(&rig{t: t, strategy: consistency.L1Wins, proofs: true, frugal: true})
	r.eventually("the state after the first batch is released", func() bool {
		r.submit(1)
		heads, err := r.leader().manager.Synchronize(t.Context(), manager.HeadSealed, nil)
		return err == nil && heads.Sealed > 1 && !slices.Contains(r.leader().machine.Status().Versions, 1)
	})
	r.awaitSettled()
	r.guardianReverts(2, &r.sealedHeader(1).Header)
	r.awaitHalt(command.ScopeAnchoring)
	return r
}

func (r *rig) failsToRollBack(to uint64) {
	r.t.Helper()
	_, err := consentTo(r.t.Context(), r.leader().manager, reconcile.Order{Who: "test", To: &to})
	if !errors.Is(err, manager.ErrReconcileStopped) {
		r.t.Fatal(err)
	}
}

func TestARollbackThatStopsHoldsItsBatchesBack(t *testing.T) {
	t.Parallel()
	r := revertsBeyondReach(t)
	r.failsToRollBack(1)
	r.wantHaltAbove(1)
	for _, h := range remedy.Causes(r.cursor()) {
		if first := remedy.Of(r.cursor(), h)[0]; !strings.HasPrefix(first.Commands[0], "holdfast recover l1 ") {
			t.Errorf("the first remedy for %s: %+v", h.Kind, first)
		}
	}
	if r.cursor().HaltedFor(cursor.HaltHeldBack) != command.ScopeIntake|command.ScopeAnchoring {
		t.Errorf("halts: %+v", r.cursor().Halts())
	}

	r.loseAllReplicas()
	r.recoverFromL1(recovery.Target{Kind: recovery.ToLatest}, "", r.signer(guardianKey))
	if cur := r.cursor(); cur.Heads().Sealed != 1 || len(cur.Halts()) > 0 {
		t.Errorf("after the remedy: %+v, halts: %+v", cur.Heads(), cur.Halts())
	}
}

// The cursor must still know of the revert after a resume that ends every halt.
func TestAResumeAfterAFailedRollbackUndoesNoRevert(t *testing.T) {
	t.Parallel()
	r := revertsBeyondReach(t)
	const all = command.ScopeIntake | command.ScopeAnchoring
	r.propose(command.TypeHalt, command.Halt{Scope: all, Reason: "operator: theft", TimeMs: now()}.Append(nil))
	r.failsToRollBack(1)
	r.propose(command.TypeResume, command.Resume{Scope: all, Reason: "done", TimeMs: now()}.Append(nil))
	r.wantHaltAbove(1)
	r.mustReconcile(reconcile.Order{Reanchor: true})
	r.awaitSettled()
}

// One of two foreign batches is adopted when the guardian reverts both.
func TestGuardianRevertsAHalfAdoption(t *testing.T) {
	t.Parallel()
	r := newReconcilingRig(t, false)
	r.submitAndCommit(200)
	n := r.sealUnanchored(100)
	parent, v := r.sealedHeader(n), r.rival(n)
	foreign := []*fsm.SealedBatch{v.seal(60), v.seal(60)}
	r.haltByForeignCommit(foreign...)
	r.spared.Store(1)
	_, done := r.adoptsUntil("adopt")
	r.awaitAdopted(n+1, foreign[0].Hash)
	r.guardianReverts(n+1, &parent.Header)
	r.submitter.down.Store(false)
	if err := <-done; !errors.Is(err, manager.ErrReconcileStopped) {
		t.Fatal(err)
	}
	r.wantHaltAbove(n)
	r.mustReconcile(reconcile.Order{To: &n})
}

// The guardian reverts more batches while a plan that answers an earlier revert is stuck.
func TestAPlanAcceptsNoLaterRevert(t *testing.T) {
	t.Parallel()
	for name, order := range map[string]func(last uint64) reconcile.Order{
		"re-anchor": func(uint64) reconcile.Order { return reconcile.Order{Reanchor: true} },
		"roll back": func(last uint64) reconcile.Order { return reconcile.Order{To: &last} },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newReconcilingRig(t, true)
			for range 3 {
				r.submitAndCommit(120)
			}
			last := r.heads().Sealed - 1
			parent := r.sealedHeader(last - 1)
			r.guardianReverts(last+1, &r.sealedHeader(last).Header)
			r.awaitHalt(command.ScopeAnchoring)
			r.failing.Store(new("taken_back" + manager.Unrecorded))
			done := r.orderAside(order(last))
			r.guardianReverts(last, &parent.Header)
			r.followSomeBlocks()
			r.failing.Store(nil)
			r.check(<-done)
			r.resumeAfter(cursor.HaltRolledBack)
			r.wantHaltAbove(last - 1)

			r.mustReconcile(reconcile.Order{To: &last}) // which says that it sends that batch again
			r.awaitSettled()
		})
	}
}

// Also without l1_wins, the cursor learns of a reverted commit that it has missed, and an order that would send the batch
// again says so.
func TestAnOrderFindsAMissedRevert(t *testing.T) {
	t.Parallel()
	for name, rollBack := range map[string]bool{"a check": false, "a rollback that keeps the batch": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := startRig(&rig{t: t, strategy: consistency.Halt, proofs: true})
			n := r.missARevert()
			r.wantHaltAbove(n)
			var order reconcile.Order
			if rollBack {
				order.To = new(n + 1)
			}
			for _, dryRun := range []bool{true, false} {
				if r.cursor().Landed(math.MaxUint64) <= n {
					t.Error("the commit is not recorded")
				}
				if got := r.order(order, dryRun).Decision; got.Finding != cursor.Reverted {
					t.Errorf("dry run %t: %+v", dryRun, got)
				}
			}
		})
	}
}

// missARevert returns the newest batch that stays on L1. A transaction that the cursor does not follow brings the next
// one to L1, below a foreign one. The guardian reverts both, and so L1 holds what the cursor says again.
func (r *rig) missARevert() uint64 {
	r.t.Helper()
	r.submitAndCommit(200)
	n := r.sealUnanchored(100)
	own, err := r.leader().machine.Sealed(n + 1)
	r.check(err)
	r.failing.Store(new("held" + manager.Unrecorded)) // the follower must not record the commit before the revert
	defer r.failing.Store(nil)
	r.haltByForeignCommit(own, r.rival(n+1).seal(60))
	r.guardianReverts(n+1, &r.sealedHeader(n).Header)
	r.submitter.down.Store(false)
	return n
}

func TestGuardianRevertsWhatTheCursorNeverSawLand(t *testing.T) {
	t.Parallel()
	r := newReconcilingRig(t, true)
	r.wantHaltAbove(r.missARevert())
	if got := r.order(reconcile.Order{}, false).Decision; got.Finding != cursor.Reverted {
		t.Errorf("%+v", got)
	}

	r.submitter.down.Store(true)
	r.mustReconcile(reconcile.Order{Reanchor: true})
	// The next halt does not ask about the same revert again.
	r.propose(command.TypeCursor, cursor.Append(nil, cursor.Halting{
		Scope: command.ScopeAnchoring, Kind: cursor.HaltAnotherChain,
	}))
	r.submitter.down.Store(false)
	r.eventually("nothing halted", func() bool { return len(r.cursor().Halts()) == 0 })
	r.awaitSettled()
}

// The state goes back further than a plan wants it, as after a reorg that removes deposits.
func TestARollbackOvertakesAPlan(t *testing.T) {
	t.Parallel()
	r := newReconcilingRig(t, true)
	r.submitAndCommit(200)
	n := r.sealUnanchored(100)
	keep := r.sealUnanchored(100)
	r.failing.Store(new("halt" + manager.Unrecorded))
	done := r.orderAside(reconcile.Order{To: &keep})
	r.rollBackTo(n)
	r.failing.Store(nil)
	r.eventually("the plan's end", func() bool { return len(done) > 0 })
	r.check(<-done)
}

// The zkVM disputes a batch that is being adopted. The guardian's revert must then end the plan, which keeps every other
// order waiting. Neither that nor a resume of the dispute sends the batch to L1 again.
func TestTheZKVMDisputesWhatIsAdopted(t *testing.T) {
	t.Parallel()
	var executor *faulty
	r := startRig(&rig{
		t: t, strategy: consistency.L1Wins, proofs: true,
		wrapExecutor: func(working manager.Executor) manager.Executor {
			executor = wrong(working)
			executor.mended.Store(true)
			return executor
		},
	})
	disputed := func() bool { return r.cursor().HaltedFor(cursor.HaltExecution) != 0 }
	resume := func() cursor.Event { return resumeEvents(r.cursor(), cursor.HaltExecution)[0] }
	r.submitAndCommit(200)
	n := r.sealUnanchored(100)
	parent := r.sealedHeader(n)
	r.haltByForeignCommit(r.rival(n).seal(60))
	executor.mended.Store(false)
	done := r.orderAside(reconcile.Order{AcceptForeign: true})
	for range len(r.replicas) { // in the end, a replica repeats its statement
		r.eventually("the halt for the dispute", disputed)
		r.propose(command.TypeCursor, cursor.Append(nil, resume()))
	}
	r.eventually("the halt for the dispute", disputed)
	r.followSomeBlocks()

	r.guardianReverts(n+1, &parent.Header)
	r.submitter.down.Store(false)
	r.wantHaltAbove(n)
	if err := <-done; !errors.Is(err, manager.ErrReconcileStopped) {
		t.Fatal(err)
	}
	executor.mended.Store(true)
	r.propose(command.TypeCursor, cursor.Append(nil, resume()))
	r.eventually("the batch is executed", func() bool { return r.heads().Executed > n })
	r.wantHaltAbove(n)
}
