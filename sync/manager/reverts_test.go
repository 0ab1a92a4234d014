package manager_test

import (
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/reconcile"
)

// Somebody else commits the cluster's next batch, and the guardian reverts it. Each revert needs a decision of its own.
func TestARevertOfAnotherSendersCommitHalts(t *testing.T) {
	t.Parallel()
	atBothVersions(t, haltsForAnotherSendersCommit)
}

// atBothVersions runs a test on a cluster that stores reverts as sentences, and on one that stores them as values.
func atBothVersions(t *testing.T, test func(*rig)) {
	t.Helper()
	for name, upgrading := range map[string]bool{"sentences": true, "values": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(startRig(&rig{t: t, strategy: consistency.L1Wins, proofs: true, upgrading: upgrading}))
		})
	}
}

func haltsForAnotherSendersCommit(r *rig) {
	r.submitAndCommit(50)
	n := r.sealUnanchored(20)
	own, err := r.leader().machine.Sealed(n + 1)
	r.check(err)
	for _, meanwhile := range []func(){r.followSomeBlocks, func() {}} {
		r.commit(own)
		meanwhile()
		r.guardianReverts(n+1, &r.sealedHeader(n).Header)
		r.awaitHalt(command.ScopeAnchoring)
		r.submitter.down.Store(false)
		r.wantHaltAbove(n)
		r.submitter.down.Store(true)
		r.mustReconcile(reconcile.Order{Reanchor: true})
	}
	r.failover() // the next leader reads the reverts again
	r.followSomeBlocks()
	r.submitter.down.Store(false)
	r.awaitSettled()
}

// After a revert and a second commit of the same header, the contract's state is the same as before. The halt
// outlasts another halt, and a resume that was decided before it.
func TestARevertHaltsAlthoughTheBatchIsCommittedAgain(t *testing.T) {
	t.Parallel()
	atBothVersions(t, haltsAlthoughCommittedAgain)
}

func haltsAlthoughCommittedAgain(r *rig) {
	r.submitAndCommit(50)
	r.submitAndCommit(20)
	r.propose(command.TypeHalt, command.Halt{Scope: command.ScopeAnchoring, Reason: "operator: test", TimeMs: now()}.Append(nil))
	n := r.revertAndCommitAgain()
	r.followSomeBlocks()
	r.resume(command.ScopeAnchoring)
	r.awaitRevertRemedy(n)
	if d := r.order(reconcile.Order{}, false).Decision; d.Verb != reconcile.Stop {
		r.t.Fatalf("a bare order keeps the reverted batch: %+v", d)
	}
	r.order(reconcile.Order{Reanchor: true}, false)
	r.failover()
	r.submitAndCommit(20)
}

// revertAndCommitAgain does so with the newest batch while no replica runs, and returns that batch.
func (r *rig) revertAndCommitAgain() uint64 {
	n := r.heads().Sealed
	own, err := r.leader().machine.Sealed(n)
	r.check(err)
	parent, sender, epoch := r.sealedHeader(n-1).Header, r.sender(cursor.Commit, submitterKey), r.cursor().Epoch().Counter
	r.restartAll(func(x *replica) {
		if x == r.replicas[0] {
			r.guardianReverts(n, &parent)
			cargo := da.Cargo{Refs: []cursor.Ref{da.ArchiveRef(own.Header)}}
			r.check(sender.Commit(r.t.Context(), epoch, []batch.Header{own.Header}, cargo))
			r.eventually("the batch on L1 again", func() bool { return r.onL1(n).Committed() })
		}
	})
	return n
}

// The operator follows the remedy of another halt, and does not know that the guardian has reverted an earlier batch.
func TestTheRemedyOfAnotherHaltAcceptsNoRevert(t *testing.T) {
	t.Parallel()
	atBothVersions(t, acceptsNoRevertByAnotherRemedy)
}

func acceptsNoRevertByAnotherRemedy(r *rig) {
	for range 3 {
		r.submitAndCommit(20)
	}
	keep := r.heads().Sealed - 1
	r.propose(command.TypeCursor, cursor.Append(nil, cursor.NotRolledBack(keep+1)))
	r.guardianReverts(keep, &r.sealedHeader(keep-1).Header)
	r.followSomeBlocks()
	r.mustReconcile(reconcile.Order{To: &keep})
	r.resume(command.ScopeIntake | command.ScopeAnchoring)
	r.wantHaltAbove(keep - 1)
	r.mustReconcile(reconcile.Order{Reanchor: true})
	r.awaitSettled()
}
