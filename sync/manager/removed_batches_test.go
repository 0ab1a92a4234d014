package manager_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/reconcile"
	"github.com/holdfast-rollup/holdfast/sync/remedy"
)

// awaitRevertRemedy waits for a halt that tells the operator to revert from a batch on. It must outlast the leader.
func (r *rig) awaitRevertRemedy(from uint64) {
	r.t.Helper()
	named := func() bool {
		return slices.ContainsFunc(remedy.Causes(r.cursor()), func(h cursor.HaltRecord) bool {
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
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := startRig(&rig{t: t, strategy: consistency.L1Wins, proofs: true, finalized: 100})
			r.submitAndCommit(100)
			keep := r.heads().Sealed
			removeInVain(r, keep)
			r.chain.Stall(false)
			r.awaitRevertRemedy(keep + 1)
			r.submitter.down.Store(false)
			r.guardianReverts(keep+1, &r.sealedHeader(keep).Header)
			if len(r.cursor().Rollbacks()) == 0 {
				r.mustReconcile(reconcile.Order{To: &keep})
			}
			r.awaitSettled()
			r.wantRemovedAbove(keep)
		})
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

// The block at depth can be older than a revert: the revert is new, or a reorg of later blocks has set the follower
// back. A batch that only that block has stops no orders, unless another foreign batch has taken its place.
func TestBatchThatOnlyTheBlockAtDepthHas(t *testing.T) {
	t.Parallel()
	for name, replaced := range map[string]bool{"reverted": false, "replaced": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := startRig(&rig{t: t, strategy: consistency.Halt, anchorDepth: 2}) // under which every halt stays
			r.submitAndCommit(50)
			parent := r.sealedHeader(r.heads().Sealed).Header
			commit := func(transitions int) {
				h := r.rival(parent.Number).seal(transitions).Header
				r.check(r.sender(cursor.Commit, submitterKey).Commit(t.Context(), r.cursor().Epoch().Counter,
					[]batch.Header{h}, da.Cargo{Refs: []cursor.Ref{da.ArchiveRef(h)}}))
				r.mineFor(submitterKey)
			}
			r.awaitFinal()
			r.chain.Stall(true)
			commit(10)
			committed := r.chain.Head().Number
			r.awaitHalt(command.ScopeAnchoring)
			c, guardian := r.l1Contract(), r.signer(guardianKey)
			r.mineAlone(guardianKey, func() error {
				_, err := c.Send(t.Context(), guardian, c.RevertOrder(parent.Number+1, parent.Append(nil)))
				return err
			})
			if replaced {
				commit(20)
			} else {
				_, err := r.chain.Mine(1)
				r.check(err)
			}
			r.eventually("the first commit is at depth", func() bool { return r.cursor().Follow().Latest.Number == committed+2 })
			if replaced {
				r.awaitHalt(command.ScopeIntake | command.ScopeAnchoring)
				return
			}
			time.Sleep(2 * time.Second) // the duty decides many times
			if c := r.cursor(); c.Halted(command.ScopeIntake) || !c.Halted(command.ScopeAnchoring) {
				t.Errorf("the halts are %+v, want only that of anchoring", c.Halts())
			}
		})
	}
}
