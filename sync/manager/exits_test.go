package manager_test

import (
	"errors"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/manager"
	"github.com/holdfast-rollup/holdfast/sync/reconcile"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

func (b *bridge) sendOrder(key int, o layer1.Order) {
	b.t.Helper()
	_, err := b.bank.Send(b.t.Context(), b.signer(key), o)
	b.check(err)
}

// In rollup mode, an exit request cancels a resting order and pays the whole balance, and a deposit of a token whose id
// the cluster has for another one comes back.
func TestExitRequestAndReturnArePaid(t *testing.T) {
	t.Parallel()
	b := newBridgeOn(startRig(&rig{t: t, primary: da.ProviderCalldata, exitDeadline: time.Hour, rollup: true}))
	const taken = 9
	b.one(command.Transition{Kind: command.RegisterAsset, Asset: taken, Address: command.Address{1}})
	index, _ := b.deposit(aliceKey, ether, 5_000_000)
	b.awaitCredited(index)
	alice := b.account(aliceKey)
	b.one(command.Transition{
		Kind: command.Place, Side: command.Ask, Market: 1, Account: alice, Price: 1_000, Size: 2_000_000,
	})

	other := b.deployToken()
	b.sendOrder(ownerKey, b.bank.ListTokenOrder(taken, other, 0))
	b.mintForBob(other)
	b.token = other
	b.deposit(bobKey, taken, 77)
	b.sendOrder(bobKey, b.bank.RequestExitOrder(alice, ether)) // not his account
	b.sendOrder(aliceKey, b.bank.RequestExitOrder(alice, ether))
	b.awaitCredited(index + 3)
	b.eventually("the requests are verified", func() bool {
		return b.leader().machine.Status().AllSealed() && b.cursor().PendingExits(0).Count == 0
	})
	for i, want := range []batch.Withdrawal{
		{Index: 0, Asset: taken, Address: embedded.DevAddress(bobKey), Amount: 77},
		{Index: 1, Asset: ether, Address: embedded.DevAddress(aliceKey), Amount: 5_000_000},
	} {
		header, w, proof := b.proof(uint64(i))
		if w != want {
			t.Fatalf("withdrawal %+v, want %+v", w, want)
		}
		b.pay(header, w, proof)
	}
	if c := b.cursor(); !c.Contract().Rollup || c.PayloadLimit().Bytes == 0 {
		t.Errorf("recorded %+v and %+v", c.Contract(), c.PayloadLimit())
	}

	// A cluster that is recovered from this history continues the queue.
	b.loseAllReplicas()
	b.recoverFromL1(recovery.Target{Kind: recovery.ToLatest}, "", b.signer(guardianKey))
	b.sendOrder(aliceKey, b.bank.RequestExitOrder(alice, ether))
	b.awaitCredited(index + 4)
}

// A cluster that misses a deadline is frozen. That halts it for good, and is no divergence.
func TestFreezeHaltsForGood(t *testing.T) {
	t.Parallel()
	b := newBridgeOn(startRig(&rig{t: t, exitDeadline: time.Second, strategy: consistency.L1Wins}))
	b.awaitSealed()
	b.eventually("the setup is verified", func() bool { h := b.heads(); return h.Sealed > 0 && h.Proven == h.Sealed })
	verified := b.sealedHeader(b.heads().Proven).Header
	b.submitter.down.Store(true)
	b.sendOrder(aliceKey, b.bank.RequestExitOrder(1, ether))
	b.eventually("the request is late, and consumed by a batch that is not verified", func() bool {
		return b.cursor().PendingExits(0).ElapsedPercent > 100 && b.heads().Sealed > verified.Number
	})
	b.sendOrder(aliceKey, b.bank.FreezeOrder(0))
	b.awaitHalt(command.ScopeIntake | command.ScopeAnchoring)
	if c := b.cursor().Contract(); !c.Frozen || c.Verified != verified.Number {
		t.Errorf("recorded %+v", c)
	}
	resume := command.Resume{Scope: command.ScopeIntake, Reason: "why not"}
	result, err := b.leader().node.Propose(t.Context(), command.TypeResume, resume.Append(nil))
	if b.check(err); !errors.Is(result.Err, cursor.ErrFrozen) {
		t.Errorf("resume: %v", result.Err)
	}
	report, err := b.leader().manager.Verify(t.Context(), nil)
	if b.check(err); report.Worst().Finding.Stops() {
		t.Errorf("%+v", report.Worst())
	}
	config := recovery.Config{Contract: b.bank, Client: b.client, Set: b.da, Directory: t.TempDir() + "/new"}
	_, err = recovery.PlanL1(t.Context(), config, recovery.Target{Kind: recovery.ToLatest}, "")
	if !errors.Is(err, cursor.ErrFrozen) {
		t.Errorf("recovery: %v", err)
	}
}

// After a reorg below finality intake stops, and the layers do not count as consistent.
func TestContradictedFinalityStopsIntake(t *testing.T) {
	t.Parallel()
	b := newBridgeOn(startRig(&rig{t: t, strategy: consistency.Halt}))
	index, block := b.deposit(aliceKey, ether, 5)
	b.awaitCredited(index)
	b.reorgFrom(block)
	b.awaitHalt(command.ScopeIntake | command.ScopeAnchoring)
	b.eventually("the verdict", func() bool {
		v, _ := b.cursor().LastVerdict(cursor.LocalL1)
		return v.Finding == cursor.Divergent && strings.Contains(v.Detail, "had finalized")
	})
	out, err := b.leader().manager.Reconcile(t.Context(), reconcile.Order{Who: "test"}, true, nil)
	if b.check(err); out.Decision.Verb != reconcile.Stop || !strings.Contains(out.Decision.Exit, "recover") {
		t.Errorf("%+v", out.Decision)
	}
}

// A stolen key moves the epoch of contract 1 to its highest value. After the guardian's revert this leader anchors
// again, and so does the next.
func TestHighestEpochDoesNotStopAnchoring(t *testing.T) {
	t.Parallel()
	r := startRig(&rig{t: t, strategy: consistency.L1Wins})
	r.submit(10)
	r.awaitFinal()
	last := r.sealedHeader(r.heads().Sealed)
	r.foreignCommitAt(math.MaxUint64)
	r.awaitHalt(command.ScopeAnchoring)
	r.guardianReverts(last.Header.Number+1, &last.Header)
	r.eventually("the halts end", func() bool { return len(r.cursor().Halts()) == 0 })
	r.submitAndCommit(10)
	r.failover()
	r.submitAndCommit(10)
}

func TestCheckRollupMode(t *testing.T) {
	for want, c := range map[string]struct {
		config da.Config
		kind   batch.PayloadKind
	}{
		"":                      {da.Config{Primary: da.ProviderBlob, MaxBlobs: 1}, batch.PayloadTransitions},
		"da.primary":            {da.Config{Primary: da.ProviderAltDA}, batch.PayloadTransitions},
		"da.max_calldata_bytes": {da.Config{Primary: da.ProviderCalldata, MaxCalldataBytes: 2000}, batch.PayloadTransitions},
		"net diff":              {da.Config{Primary: da.ProviderCalldata}, batch.PayloadDiff},
	} {
		err := manager.CheckRollupMode(c.config.PayloadLimit(), c.kind)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %q", c, err, want)
		}
	}
}
