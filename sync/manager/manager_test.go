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
)

// design README, "a batch": sealed, published, executed, committed, verified and finalized, each with its evidence, and
// all layers state the same root.
func TestBatchesReachFinality(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.submit(2000)
	r.drain()
	r.consistent()
	cur := r.leader().machine.Cursor()
	if got := len(cur.InFlight()); got != 0 {
		t.Errorf("%d anchors in flight after everything is final", got)
	}
	if cur.Illegal() != 0 {
		t.Errorf("%d events were refused on a quiet run", cur.Illegal())
	}
}

// design README, "a failover": the next leader goes on from the cursor with a higher epoch, and nothing is anchored
// twice.
func TestAnchoringGoesOnUnderTheNextLeader(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.included(600)
	epoch := r.leader().machine.Cursor().Epoch().Counter
	old := r.leader()
	r.close(old)
	r.chain.Stall(false)
	r.submit(600)
	r.open(old, nil)
	r.drain()
	r.consistent()
	if now := r.leader().machine.Cursor().Epoch().Counter; now <= epoch {
		t.Errorf("epoch %d after the failover, %d before", now, epoch)
	}
}

// A voter that cannot sign does not lead duties: it promises nothing, batches wait executed, and
// anchoring begins once it can.
func TestVoterThatCannotSignDoesNotAnchor(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.submitter.down.Store(true)
	r.submit(600)
	r.eventually("executed, and the anchor duty names the signer", func() bool {
		h := r.leader().machine.Cursor().Heads()
		var down *layer1.SignerError
		refused := slices.ContainsFunc(r.leader().manager.Status(), func(d manager.DutyStatus) bool {
			return d.Name == "anchor" && errors.As(d.Err, &down)
		})
		return refused && h.Sealed > 0 && h.Executed == h.Sealed && h.Published == h.Sealed
	})
	if got := len(r.leader().machine.Cursor().InFlight()); got != 0 {
		t.Fatalf("%d intents without a signature", got)
	}
	r.submitter.down.Store(false)
	r.drain()
	r.consistent()
}

// Members that took over a backlog in a snapshot state none of its batches; with the next one they state all before.
func TestBacklogThatNobodyStatesGoesOut(t *testing.T) {
	t.Parallel()
	r := &rig{t: t}
	r.unheard.Store(math.MaxUint64)
	newRigFrom(r, nil)
	r.submit(300)
	r.eventually("sealed and executed", func() bool {
		s := r.leader().machine.Status()
		return s.AllSealed() && s.Heads.Executed == s.Heads.Sealed
	})
	heads := r.leader().machine.Cursor().Heads()
	if heads.Sealed == 0 || heads.Published != 0 {
		t.Fatalf("heads %+v before a majority said anything", heads)
	}
	r.unheard.Store(heads.Sealed)
	r.submit(10)
	r.drain()
}

// Each kind of anchor has an account of its own. While no commit can go out, what is committed is verified.
func TestCommitsThatWaitHoldUpNoVerification(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.submit(600)
	r.drain()
	r.chain.Stall(true)
	r.submit(300)
	r.eventually("a commit in flight", func() bool {
		return slices.ContainsFunc(r.leader().machine.Cursor().InFlight(), func(a cursor.Anchor) bool { return a.Status == cursor.StatusPending })
	})
	r.submitter.down.Store(true)
	r.submit(300)
	r.eventually("a commit that cannot go out", func() bool {
		return slices.ContainsFunc(r.leader().manager.Status(), func(d manager.DutyStatus) bool {
			_, down := errors.AsType[*layer1.SignerError](d.Err)
			return d.Name == "anchor" && down
		})
	})
	r.failover() // the next leader cannot commit from the first, and what is in flight needs no signature
	before := r.leader().machine.Cursor().Heads().Proven
	r.chain.DropPending()
	r.chain.Stall(false)
	r.eventually("proven", func() bool {
		h := r.leader().machine.Cursor().Heads()
		return h.Proven > before && h.Proven == h.Committed
	})
	r.submitter.down.Store(false)
	r.drain()
	r.consistent()
}

// Writes run, batches are sealed, published and executed, and anchoring resumes by
// itself.
func TestL1DownAtStartAndInBetween(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.chain.SetFault(embedded.FaultRefuse)
	r.submit(600)
	r.eventually("executed without L1", func() bool {
		h := r.leader().machine.Cursor().Heads()
		return h.Sealed > 0 && h.Executed == h.Sealed && h.Published == h.Sealed
	})
	if h := r.leader().machine.Cursor().Heads(); h.Committed != 0 {
		t.Fatalf("committed %d batches without L1", h.Committed)
	}
	r.chain.SetFault(embedded.FaultNone)
	r.drain()
	r.chain.SetFault(embedded.FaultHang)
	r.submit(600)
	r.eventually("sealed without L1", func() bool { return r.leader().machine.Status().AllSealed() })
	r.chain.SetFault(embedded.FaultNone)
	r.drain()
	r.consistent()
}

// After a reorganization anchors are resent and everything is finalized on the new branch.
func TestReorgOfUnfinalizedAnchors(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	for range 3 {
		r.included(300)
		if _, err := r.chain.Reorg(2, 3); err != nil {
			t.Fatal(err)
		}
		r.chain.Stall(false)
	}
	r.drain()
	r.consistent()
}

// An L1 batch without our intent is foreign; it stops anchoring, and the halt names its exit.
func TestForeignBatchHaltsAnchoring(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.submit(300)
	r.drain()
	r.foreignCommit()
	r.eventually("anchoring halted", func() bool { return r.leader().machine.Cursor().Halted(command.ScopeAnchoring) })
	halts := r.leader().machine.Cursor().Halts()
	if len(halts) != 1 || halts[0].Exit == "" || halts[0].Reason == "" {
		t.Errorf("halts %+v", halts)
	}
	r.submit(300)
	r.eventually("intake goes on", func() bool { return r.leader().machine.Status().AllSealed() })
}
