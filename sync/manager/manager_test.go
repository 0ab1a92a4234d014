package manager_test

import (
	"errors"
	"math"
	"slices"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/manager"
	"github.com/holdfast-rollup/holdfast/sync/remedy"
)

// ARCHITECTURE.md, "One batch": a batch is sealed, published, executed, committed, verified and finalized, and all layers state
// the same root.
func TestBatchesReachFinality(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.submit(2000)
	r.awaitFinalAndConsistent()
	cur := r.cursor()
	if got := len(cur.InFlight()); got != 0 {
		t.Errorf("%d anchors in flight after everything is final", got)
	}
	if cur.Illegal() != 0 {
		t.Errorf("%d events were refused on a quiet run", cur.Illegal())
	}
}

// ARCHITECTURE.md, "One failover": the next leader goes on from the cursor with a higher epoch, and anchors nothing twice
// (invariant 5).
func TestAnchoringGoesOnUnderTheNextLeader(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.submitUntilIncluded(600)
	epoch := r.cursor().Epoch().Counter
	old := r.leader()
	r.close(old)
	r.chain.Stall(false)
	r.submit(600)
	r.open(old)
	r.awaitFinalAndConsistent()
	if now := r.cursor().Epoch().Counter; now <= epoch {
		t.Errorf("epoch %d after the failover, %d before", now, epoch)
	}
}

// A leader that cannot sign records no intent. Batches are executed and wait, and anchoring begins once the signer is back.
func TestVoterThatCannotSignDoesNotAnchor(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.submitter.down.Store(true)
	r.submit(600)
	r.eventually("executed, and the anchor duty names the signer", func() bool {
		h := r.heads()
		var down *layer1.SignerError
		refused := slices.ContainsFunc(r.leader().manager.Status(), func(d manager.DutyStatus) bool {
			return d.Name == "anchor" && errors.As(d.Err, &down)
		})
		return refused && h.Sealed > 0 && h.Executed == h.Sealed && h.Published == h.Sealed
	})
	if got := len(r.cursor().InFlight()); got != 0 {
		t.Fatalf("%d intents without a signature", got)
	}
	r.submitter.down.Store(false)
	r.awaitFinalAndConsistent()
}

// Replicas report no roots for batches that they received in a snapshot. Their report of the next batch covers that backlog.
func TestBacklogThatNobodyStatesGoesOut(t *testing.T) {
	t.Parallel()
	r := &rig{t: t}
	r.unheard.Store(math.MaxUint64)
	startRig(r)
	r.submit(300)
	r.eventually("sealed and executed", func() bool {
		s := r.leader().machine.Status()
		return s.AllSealed() && s.Heads.Executed == s.Heads.Sealed
	})
	heads := r.heads()
	if heads.Sealed == 0 || heads.Published != 0 {
		t.Fatalf("heads %+v before a majority said anything", heads)
	}
	r.unheard.Store(heads.Sealed)
	r.submit(10)
	r.awaitFinal()
}

// Each kind of anchor has an account of its own. While no commit can go out, committed batches are still verified.
func TestCommitsThatWaitHoldUpNoVerification(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.submit(600)
	r.awaitFinal()
	r.chain.Stall(true)
	r.submit(300)
	r.eventually("a commit in flight", func() bool {
		return slices.ContainsFunc(r.cursor().InFlight(), func(a cursor.Anchor) bool { return a.Status == cursor.StatusPending })
	})
	r.submitter.down.Store(true)
	r.submit(300)
	r.eventually("a commit that cannot go out", func() bool {
		return slices.ContainsFunc(r.leader().manager.Status(), func(d manager.DutyStatus) bool {
			_, down := errors.AsType[*layer1.SignerError](d.Err)
			return d.Name == "anchor" && down
		})
	})
	r.failover() // the next leader cannot sign at all, and the anchors in flight are signed already
	before := r.heads().Proven
	r.chain.DropPending()
	r.chain.Stall(false)
	r.eventually("proven", func() bool {
		h := r.heads()
		return h.Proven > before && h.Proven == h.Committed
	})
	r.submitter.down.Store(false)
	r.awaitFinalAndConsistent()
}

// While L1 is down, the cluster takes writes, and seals, publishes and executes batches. Anchoring resumes by itself.
func TestL1DownAtStartAndInBetween(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.chain.SetFault(embedded.FaultRefuse)
	r.submit(600)
	r.eventually("executed without L1", func() bool {
		h := r.heads()
		return h.Sealed > 0 && h.Executed == h.Sealed && h.Published == h.Sealed
	})
	if h := r.heads(); h.Committed != 0 {
		t.Fatalf("committed %d batches without L1", h.Committed)
	}
	r.chain.SetFault(embedded.FaultNone)
	r.awaitFinal()
	r.chain.SetFault(embedded.FaultHang)
	r.submit(600)
	r.awaitSealed()
	r.chain.SetFault(embedded.FaultNone)
	r.awaitFinalAndConsistent()
}

// After a reorganization anchors are resent and everything is finalized on the new branch.
func TestReorgOfUnfinalizedAnchors(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	for range 3 {
		r.submitUntilIncluded(300)
		if _, err := r.chain.Reorg(2, 3); err != nil {
			t.Fatal(err)
		}
		r.chain.Stall(false)
	}
	r.awaitFinalAndConsistent()
}

// An L1 batch without our intent is foreign; it stops anchoring, and the halt names its exit.
func TestForeignBatchHaltsAnchoring(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.submit(300)
	r.awaitFinal()
	r.foreignCommit()
	r.eventually("anchoring halted", func() bool { return r.cursor().Halted(command.ScopeAnchoring) })
	halts := remedy.Causes(r.cursor())
	if len(halts) != 1 || halts[0].Exit == "" || halts[0].Reason == "" {
		t.Errorf("halts %+v", halts)
	}
	r.submit(300)
	r.eventually("intake goes on", func() bool { return r.leader().machine.Status().AllSealed() })
}
