package manager_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/reconcile"
)

// awaitRevertRemedy waits for a halt that tells the operator to revert from a batch on. It must outlast the leader.
func (r *rig) awaitRevertRemedy(from uint64) {
	r.t.Helper()
	named := func() bool {
		return slices.ContainsFunc(r.cursor().Causes(), func(h cursor.HaltRecord) bool {
			return h.Scope == command.ScopeAnchoring && strings.Contains(h.Exit, fmt.Sprintf("revert --from %d`", from))
		})
	}
	r.eventually("a halt that names the revert", named)
	r.failover()
	r.followSomeBlocks()
	r.followSomeBlocks()
	r.eventually("the same halt under the next leader", named)
}

// Invariant 16. An operator removes the batches above keep, and L1 comes to hold them all the same.
func TestRemovedBatchesThatReturnWaitForAnOperator(t *testing.T) {
	t.Parallel()
	undoRevert := func(r *rig, keep uint64, meanwhile func()) {
		r.submitAndCommit(50)
		before := r.chain.Head().Number
		r.guardianReverts(keep+1, &r.sealedHeader(keep).Header)
		r.awaitHalt(command.ScopeAnchoring)
		meanwhile()
		r.reorgAndStall(before + 1)
		r.chain.DropPending()
	}
	leaveInPool := func(r *rig, keep uint64, meanwhile func()) {
		r.chain.Stall(true)
		r.submit(50)
		nonce := r.awaitPendingCommit()
		r.eventually("the commit is in the pool", func() bool {
			next, err := r.client.Nonce(r.t.Context(), r.signer(submitterKey).Address(), "pending")
			return err == nil && next > nonce
		})
		r.submitter.down.Store(true) // so it is not cancelled
		meanwhile()
		steps := strings.Join(r.order(reconcile.Order{To: &keep}, false).Decision.Steps, "\n")
		if !strings.Contains(steps, fmt.Sprintf("can still land: nonce %d ", nonce)) {
			r.t.Errorf("the plan omits the commit:\n%s", steps)
		}
	}
	for name, removeInVain := range map[string]func(r *rig, keep uint64){
		"from the pool": func(r *rig, keep uint64) { leaveInPool(r, keep, func() {}) },
		"after an automatic rollback": func(r *rig, keep uint64) {
			leaveInPool(r, keep, func() { r.rollBackTo(keep) })
		},
		"by a reorg after the rollback": func(r *rig, keep uint64) {
			undoRevert(r, keep, func() { r.mustReconcile(reconcile.Order{To: &keep}) })
		},
		"by a reorg before the rollback": func(r *rig, keep uint64) { undoRevert(r, keep, func() {}) },
	} {
		for _, version := range []uint32{0, cursor.TypedHalts} {
			t.Run(fmt.Sprint(name, "/", version), func(t *testing.T) {
				t.Parallel()
				r := startRig(&rig{t: t, strategy: consistency.L1Wins, proofs: true, minVersion: version, finalized: 100})
				r.submitAndCommit(100)
				keep := r.heads().Sealed
				removeInVain(r, keep)
				r.chain.Stall(false)
				r.awaitRevertRemedy(keep + 1)
				r.submitter.down.Store(false)
				r.guardianReverts(keep+1, &r.sealedHeader(keep).Header)
				if r.heads().Sealed > keep {
					r.mustReconcile(reconcile.Order{To: &keep})
				}
				if r.awaitSettled(); r.heads().Sealed != keep {
					t.Errorf("heads %+v, want batch %d", r.heads(), keep)
				}
			})
		}
	}
}

// L1 has verified only the first of two batches of an accepted submitter.
func TestAVerifiedBatchDoesNotVouchForTheNext(t *testing.T) {
	t.Parallel()
	r := newReconcilingRig(t, true)
	r.submitAndCommit(200)
	n := r.sealUnanchored(100)
	first, second := r.rival(n), r.rival(n)
	proven := first.seal(60)
	second.adopt(proven)
	r.haltByForeignCommit(proven, second.seal(60))
	first.verify(1)
	r.awaitRevertRemedy(n + 2)
	r.guardianReverts(n+2, &proven.Header)
	r.awaitAdopted(n+1, proven.Hash)
}
