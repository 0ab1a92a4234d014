package manager_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/manager"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof/develop"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/queue"
)

// rangeRig has program 2 and contract 2. Its ranges close at so many transitions, and neither they nor commits ever
// reach their age.
func rangeRig(t *testing.T, transitions uint64) *rig {
	t.Helper()
	return &rig{
		t: t, proofs: true, exitDeadline: time.Hour, commitWait: time.Hour,
		ranges: manager.RangePolicy{MaxAge: time.Hour, MaxTransitions: transitions},
	}
}

// sealSingles seals n batches of one transition each.
func (r *rig) sealSingles(n int) {
	r.t.Helper()
	if r.session == 0 {
		r.openSession()
	}
	for range n {
		asset := r.heads().Sealed + 100
		r.send([]command.Transition{{Kind: command.RegisterAsset, Asset: uint32(asset), Address: command.Address{byte(asset)}}})
		r.awaitSealed()
	}
}

func (r *rig) leaseRange(name string, worker byte, first, last uint64) (*replica, queue.Assignment) {
	r.t.Helper()
	x, a := r.lease(name, worker)
	if a.Job.First != first || a.Job.Batch != last {
		r.t.Fatalf("%s got batches %d to %d, want %d to %d", name, a.Job.First, a.Job.Batch, first, last)
	}
	return x, a
}

func (r *rig) submitProof(x *replica, a queue.Assignment) {
	r.t.Helper()
	_, _, err := x.manager.Prover.SubmitProof(r.t.Context(), a.ID, r.makeProof(a))
	r.check(err)
}

// Ranges are proved in parallel and in any order, each goes to L1 in one transaction, and a proof that was begun under
// one leader counts under the next.
func TestRangesCarryBatchesToFinality(t *testing.T) {
	t.Parallel()
	r := startRig(rangeRig(t, 4))
	r.sealSingles(9)
	x, first := r.leaseRange("a", 1, 1, 4)
	_, second := r.leaseRange("b", 2, 5, 8)
	_, _, err := x.manager.Prover.SubmitProof(t.Context(), second.ID, r.makeProof(first))
	refusedAs(t, err, queue.Invalid)
	r.submitProof(r.leaseRange("c", 3, 5, 8))
	running := r.makeProof(first)

	r.failover()
	x, first = r.leaseRange("a", 1, 1, 4)
	if h := r.heads(); h.Proven != 0 || h.Committed != 8 {
		t.Fatalf("heads %+v: batch 9 should wait for more, and none should be proven", h)
	}
	_, _, err = x.manager.Prover.SubmitProof(t.Context(), first.ID, running)
	r.check(err)
	r.eventually("both ranges are verified", func() bool { return r.heads().Proven == 8 })
	if sent := r.verificationsSent(); sent != 2 {
		t.Errorf("%d verifications for two ranges", sent)
	}

	synchronized := make(chan error, 1)
	go func() {
		_, failed := x.manager.Synchronize(t.Context(), manager.HeadProven, nil)
		synchronized <- failed
	}()
	r.submitProof(r.leaseRange("a", 1, 9, 9))
	r.check(<-synchronized)
	r.awaitFinalAndConsistent()
}

func TestRangeThatFailsTwiceIsHalved(t *testing.T) {
	t.Parallel()
	r := startRig(rangeRig(t, 4))
	r.sealSingles(4)
	for _, name := range []string{"a", "b"} {
		x, a := r.leaseRange(name, 1, 1, 4)
		r.check(x.manager.Prover.FailProofLease(a.ID, "out of memory"))
	}
	r.eventually("the range is halved", func() bool { return r.cursor().RangeOf(1).Last < 4 })
	r.submitProof(r.leaseRange("c", 1, 1, 2))
	r.submitProof(r.leaseRange("c", 1, 3, 4))
	r.awaitFinalAndConsistent()
}

// An exit request waits neither for a commit to fill nor for a range, and its withdrawal is paid from the middle of one.
func TestExitRequestClosesTheRange(t *testing.T) {
	t.Parallel()
	b := newBridgeOn(startRig(rangeRig(t, 0)))
	index, _ := b.deposit(aliceKey, ether, 5_000_000)
	b.awaitCredited(index)
	alice := b.account(aliceKey)
	b.one(command.Transition{
		Kind: command.Withdraw, Account: alice, Asset: ether, Amount: 1, Address: embedded.DevAddress(aliceKey),
	})
	b.awaitSealed()
	if cur := b.cursor(); cur.NextRange() != 1 {
		t.Fatalf("a range up to batch %d is closed", cur.NextRange()-1)
	}
	b.sendOrder(aliceKey, b.bank.RequestExitOrder(alice, ether))
	b.awaitCredited(index + 1)
	b.proveAll()
	if sent := b.verificationsSent(); sent != 1 || b.cursor().PendingExits(0).Count != 0 {
		t.Errorf("%d verifications, and %+v", sent, b.cursor().PendingExits(0))
	}
	for withdrawal := range uint64(2) {
		b.pay(b.proof(withdrawal))
	}

	// A cluster that is recovered from L1 finds the range's verification, and continues after it.
	proven := b.heads().Proven
	b.loseAllReplicas()
	b.recoverFromL1(recovery.Target{Kind: recovery.ToLatest}, "", b.signer(guardianKey))
	if h := b.heads(); h.Proven != proven {
		t.Fatalf("heads %+v, want %d proven", h, proven)
	}
	b.sendOrder(aliceKey, b.bank.RequestExitOrder(alice, ether))
	b.awaitCredited(index + 2)
	b.proveAll()
}

// If L1 has verified a range without an anchor that the cursor knows, its batches are recorded without a proof, even if
// the duty fails after each of them.
func TestRangeThatL1HoldsAlready(t *testing.T) {
	t.Parallel()
	r := startRig(rangeRig(t, 4))
	r.sealSingles(4)
	_, a := r.leaseRange("a", 1, 1, 4)
	r.failing.Store(new("held" + manager.Recorded))
	r.verifyRangeElsewhere(4, r.makeProof(a))
	r.awaitFinalAndConsistent()
}

// A running leader takes the proofs of a new spare, and replaces a recorded proof whose adapter was retired.
func TestLeaderFollowsTheAdapters(t *testing.T) {
	t.Parallel()
	r := startRig(rangeRig(t, 1))
	r.sealSingles(4)
	r.submitProof(r.leaseRange("a", 1, 1, 1))
	r.eventually("the first adapter verifies", func() bool { return r.heads().Proven == 1 })

	ctx, c, owner := t.Context(), r.l1Contract(), r.signer(ownerKey)
	circuits, err := develop.Key().OnChain()
	r.check(err)
	other := circuits[0]
	other.Selector = [4]byte(otherSelector)
	spare, err := layer1.DeployVerifier(ctx, r.client, owner, other, developmentProgram, [20]byte{})
	r.check(err)
	_, err = c.Send(ctx, owner, c.ScheduleVerifierOrder(2, spare.Adapter))
	r.check(err)
	proveForSpare := func(n uint64) {
		x, a := r.leaseRange("a", 1, n, n)
		_, _, failed := x.manager.Prover.SubmitProof(ctx, a.ID, slices.Concat(otherSelector, r.makeProof(a)[4:]))
		r.check(failed)
		r.eventually("the spare verifies", func() bool { return r.heads().Proven == n })
	}
	proveForSpare(2)

	first, err := c.Program(ctx, 2)
	r.check(err)
	_, err = c.Send(ctx, owner, c.RetireVerifierOrder(2, first.Adapter))
	r.check(err)
	x, old := r.leaseRange("a", 1, 3, 3)
	_, last := r.leaseRange("b", 2, 4, 4)
	r.submitProof(x, old)
	proveForSpare(3)
	_, _, err = x.manager.Prover.SubmitProof(ctx, last.ID, r.makeProof(last))
	refusedAs(t, err, queue.Invalid)
}

// With contract 1 the duty says why there are no ranges, and batches become final one by one.
func TestRangesNeedContract2(t *testing.T) {
	t.Parallel()
	r := startRig(&rig{t: t, proofs: true, ranges: manager.RangePolicy{MaxAge: time.Hour}})
	r.sealSingles(2)
	r.eventually("the duty's error", func() bool {
		return slices.ContainsFunc(r.leader().manager.Status(), func(d manager.DutyStatus) bool {
			return errors.Is(d.Err, manager.ErrNoRanges)
		})
	})
	r.proveAll()
	if next := r.cursor().RangeOf(1); next != (cursor.Range{First: 1, Last: 1}) {
		t.Errorf("range %+v", next)
	}
}
