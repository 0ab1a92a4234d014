package layer1_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/anchoring"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/layer1/counterpart"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

// Observations carry latest, safe and finalized, and the ring continues without
// gaps.
func TestFollow(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	for range 4 {
		r.mine(3)
		r.poll()
	}
	head := r.chain.Head()
	f := r.rep.cursors().Follow()
	if f.Latest.Hash != head.Hash || f.Safe.Number != head.Number-safeDepth || f.Finalized.Number != head.Number-finalizedDepth {
		t.Errorf("follow point %+v at head %d", f, head.Number)
	}
	ring := r.rep.cursors().Ring()
	for i, b := range ring {
		want, err := r.chain.BlockAt(b.Number)
		if err != nil || want.Hash != b.Hash || want.TimeMs != b.TimeMs {
			t.Errorf("ring holds %+v, the chain %+v (%v)", b, want, err)
		}
		if i > 0 && b.Number != ring[i-1].Number+1 {
			t.Errorf("ring has a gap before %d", b.Number)
		}
	}
	if len(ring) < 12 {
		t.Errorf("ring of %d blocks after 12", len(ring))
	}
	before := r.rep.index
	r.poll()
	if r.rep.index != before {
		t.Error("a poll without news recorded something")
	}
}

// Before the chain's first finality, an error for the tag "finalized" does not fail the poll.
func TestFollowBeforeFinality(t *testing.T) {
	t.Parallel()
	chain := startChain(t, embedded.Config{SafeDepth: 50, FinalizedDepth: 100})
	skipOn(t, chain, "anvil's genesis is final from the start", counterpart.Anvil)
	r := &rig{t: t, chain: chain, client: newClient(t, chain.ChainID(), chain.URL()), contract: [20]byte{1}}
	r.reset()
	r.mine(3)
	r.poll()
	f := r.rep.cursors().Follow()
	if f.Latest.Number != 3 || f.Finalized != (cursor.BlockRef{}) {
		t.Errorf("follow point %+v", f)
	}
	r.mine(2)
	r.poll()
	if f := r.rep.cursors().Follow(); f.Latest.Number != 5 {
		t.Errorf("follow point %+v", f)
	}
}

// A gap beyond one poll's blocks restarts the ring at the head.
func TestFollowAfterLongGap(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.poll()
	r.mine(100)
	r.poll()
	ring := r.rep.cursors().Ring()
	if len(ring) != 64 || ring[63].Hash != r.chain.Head().Hash {
		t.Errorf("ring of %d blocks", len(ring))
	}
}

// A reorg drops the transaction; the anchor returns to pending, is
// sent again at the same nonce and is included again.
func TestReorgDropsTheTransaction(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 2)
	r.mustCommit(1, 1)
	r.mustCommit(2, 2)
	r.mine(1)
	r.poll()
	if a := r.anchorAt(0); a.Status != cursor.StatusIncluded {
		t.Fatalf("status %d", a.Status)
	}
	was := r.anchorAt(0).Block
	if _, err := r.chain.Reorg(1, 2); err != nil {
		t.Fatal(err)
	}
	r.chain.DropPending()
	r.poll()
	if r.rep.reorgs != 1 || r.anchorAt(0).Status != cursor.StatusPending || r.anchorAt(1).Status != cursor.StatusPending {
		t.Fatalf("%d reorgs recorded, %s", r.rep.reorgs, describe(r.rep.cursors()))
	}
	r.maintain()
	r.mine(1)
	r.poll()
	if a := r.anchorAt(0); a.Status != cursor.StatusIncluded || a.Block.Hash == was.Hash || len(a.Attempts) != 1 {
		t.Fatalf("after the reorg: %s", describe(r.rep.cursors()))
	}
	r.settle("committed", committed(2))
	r.checkContract(2)
	if r.nonce(submitterKey) != 2 || r.rep.intents != 2 {
		t.Errorf("%d transactions of %d intents", r.nonce(submitterKey), r.rep.intents)
	}
	r.noAlarms()
}

// Invariant 2: a reorganization to a shorter branch removes an anchor at depth. The committed head moves back, and advances
// again when the anchor lands again.
func TestReorgBelowDepth(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 1)
	r.mustCommit(1, 1)
	r.settle("committed", committed(1))
	r.mine(1)
	r.poll()
	if _, err := r.chain.Reorg(depth+2, depth); err != nil {
		t.Fatal(err)
	}
	r.chain.DropPending()
	r.poll()
	if h := r.rep.cursors().Heads(); h.Committed != 0 {
		t.Fatalf("heads %+v after the commit was taken back", h)
	}
	r.settle("committed", committed(1))
	r.settle("finalized commit", func(cursor.Heads) bool {
		return r.rep.cursors().Follow().Finalized.Number > r.anchorBlock(1)
	})
	r.checkContract(1)
	if r.nonce(submitterKey) != 1 {
		t.Errorf("%d transactions for one batch", r.nonce(submitterKey))
	}
}

func (r *rig) anchorBlock(n uint64) uint64 {
	r.t.Helper()
	b, ok := r.rep.cursors().Batch(n)
	if !ok || b.Commit == nil {
		return 1 << 60
	}
	return b.Commit.Block.Number
}

// An anchor counts only once enough blocks follow its own.
func TestDepth(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 1)
	r.mustCommit(1, 1)
	r.mine(1)
	for blocks := range depth {
		r.poll()
		r.poll()
		if a := r.anchorAt(0); a.Status != cursor.StatusIncluded || r.rep.cursors().Heads().Committed != 0 {
			t.Fatalf("status %d with %d of %d blocks on top", a.Status, blocks, depth)
		}
		r.mine(1)
	}
	r.poll()
	if a := r.anchorAt(0); a.Status != cursor.StatusAtDepth || r.rep.cursors().Heads().Committed != 1 {
		t.Errorf("status %d at depth", a.Status)
	}
}

// A chain that is reorganized between two requests of one poll is not recorded
// as a mixture of both branches.
func TestReorgWhileReading(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.poll()
	before := r.rep.cursors().Follow().Latest
	reorg := sync.OnceFunc(func() {
		if _, err := r.chain.Reorg(3, 4); err != nil {
			t.Error(err)
		}
	})
	r.proxy.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
		if q.Param(0) == string(layer1.AtNumber(before.Number+1)) {
			reorg()
		}
		return nil
	}))
	r.mine(3)
	r.poll()
	for _, b := range r.rep.cursors().Ring() {
		if want, err := r.chain.BlockAt(b.Number); err != nil || want.Hash != b.Hash {
			t.Errorf("ring holds another block %d (%v)", b.Number, err)
		}
	}
	if r.rep.cursors().Follow().Latest.Hash != r.chain.Head().Hash || r.rep.reorgs != 0 {
		t.Errorf("follow point %d, %d reorgs", r.rep.cursors().Follow().Latest.Number, r.rep.reorgs)
	}
}

// Finality moves on although the chain finalizes more blocks during each poll than there were before it.
func TestFinalityWhileReading(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.poll()
	r.proxy.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
		if q.Param(0) == string(layer1.Safe) {
			r.mine(2 * finalizedDepth)
		}
		return nil
	}))
	for range 3 {
		r.mine(1)
		head := r.chain.Head()
		r.poll()
		if f := r.rep.cursors().Follow(); f.Latest.Hash != head.Hash || f.Finalized != f.Latest || f.Safe != f.Latest {
			t.Errorf("at block %d, which was final before the poll ended: %+v", head.Number, f)
		}
	}
}

// An error about one anchor does not hold up the others.
func TestOneBadAnchor(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 2)
	r.mustCommit(1, 1)
	r.mustCommit(2, 2)
	for r.nonce(submitterKey) < 2 {
		r.mine(1)
	}
	refusal := errors.New("refused")
	r.rep.refuse = func(ev cursor.Event) error {
		if e, ok := ev.(cursor.Included); ok && e.Nonce == 0 {
			return refusal
		}
		return nil
	}
	if err := r.follower.Poll(t.Context()); !errors.Is(err, refusal) {
		t.Errorf("poll: %v", err)
	}
	if a := r.anchorAt(1); a.Status != cursor.StatusIncluded {
		t.Errorf("nonce 1 has status %d", a.Status)
	}
	r.rep.refuse = nil
	r.settle("committed", committed(2))
}

// A receipt is success only if the contract's own state agrees.
func TestReceiptWithoutEffect(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 1)
	r.mustCommit(1, 1)
	r.contract = deploy(t, r.chain, r.client).Contract // mines; the anchor went to the first contract
	r.follower = r.newFollower()
	r.poll()
	e, ok := alarmed[*anchoring.DisagreementError](r)
	if !ok || e.Batch != 1 || e.TxHash != r.anchorAt(0).Attempts[0].TxHash {
		t.Errorf("alarms: %v", r.alarms)
	}
	if a := r.anchorAt(0); a.Status != cursor.StatusPending {
		t.Errorf("status %d although the contract does not hold the batch", a.Status)
	}
}

// A commit that the guardian reverts in the same block has still landed. Otherwise the manager would wait for it, and all later
// anchors with it.
func TestTakenBackInTheSameBlock(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	skipOn(t, r.chain, "anvil orders a block's transactions by their fee caps", counterpart.Anvil)
	r.rep.seal(t, 1)
	// A tip of 5 gwei is more than the guardian pays, so the commit comes first.
	r.proxy.With(fixedResult("eth_maxPriorityFeePerGas", "0x12a05f200"))
	r.mustCommit(1, 1)
	r.foreignTx(guardianKey, r.contract, contract.NewHoldfast().PackRevertBatches(1, nil))
	r.mine(1)
	if r.inspect(1).Committed() {
		t.Fatal("the guardian was too late")
	}
	r.poll()
	r.noAlarms()
	if landed := r.rep.cursors().Landed(r.chain.Head().Number); landed != 1 {
		t.Errorf("batches up to %d have landed: %s", landed, describe(r.rep.cursors()))
	}
}

// A reorganization can take back an anchor's failure too.
func TestReorgOfAFailure(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 1)
	r.setFence(func() error { return errCrash })
	if err := r.commit(1, 1); !errors.Is(err, anchoring.ErrFenced) {
		t.Fatal(err)
	}
	r.setFence(nil)
	r.pause(true)
	r.mine(1)
	r.maintain()
	r.mine(1 + depth)
	r.poll()
	if a := r.anchorAt(0); a.Status != cursor.StatusFailed {
		t.Fatalf("status %d", a.Status)
	}
	if _, err := r.chain.Reorg(2+depth, 3+depth); err != nil { // neither paused nor failed there
		t.Fatal(err)
	}
	r.chain.DropPending()
	r.poll()
	if a := r.anchorAt(0); a.Status != cursor.StatusPending {
		t.Fatalf("status %d after the reorg", a.Status)
	}
	r.settle("committed", committed(1))
	r.checkContract(1)
}

// An endpoint that lags on the same chain causes no reorganization, and its finality tags take nothing back.
func TestLaggingEndpointIsNoReorg(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.mine(5)
	r.poll()
	tip := r.chain.Head()
	behind, err := r.chain.BlockAt(tip.Number - 3)
	if err != nil {
		t.Fatal(err)
	}
	if err := r.chain.Adopt(behind.Hash); err != nil {
		t.Fatal(err)
	}
	r.poll()
	if got := r.rep.cursors().Follow().Latest.Hash; got != tip.Hash || r.rep.reorgs != 0 {
		t.Errorf("a lagging endpoint moved the follow point to %x, %d reorgs", got, r.rep.reorgs)
	}
	if err := r.chain.Adopt(tip.Hash); err != nil {
		t.Fatal(err)
	}
	r.mine(1)
	r.poll()
	if got := r.rep.cursors().Follow().Latest.Number; got != tip.Number+1 || r.rep.reorgs != 0 {
		t.Errorf("follow point at %d, %d reorgs", got, r.rep.reorgs)
	}
}

// A reorganization below finality ends the poll with an error and an alarm.
func TestReorgBelowFinality(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.mine(10)
	r.poll()
	if _, err := r.chain.Reorg(finalizedDepth+2, finalizedDepth+4); err != nil {
		t.Fatal(err)
	}
	if err := r.follower.Poll(t.Context()); !errors.Is(err, anchoring.ErrFinalityReorg) {
		t.Fatalf("poll: %v", err)
	}
	if len(r.alarms) == 0 || !errors.Is(r.alarms[0], anchoring.ErrFinalityReorg) {
		t.Errorf("alarms: %v", r.alarms)
	}
	if r.rep.reorgs != 0 {
		t.Error("recorded a reorg below finality")
	}
}

// After such a reorganization the follower asks for the head's block again, to rule out another chain. If a backend that
// lacks it answers every second time, that must not pass for a change of the chain, which would stop no orders.
func TestReorgBelowFinalityAndALaggingBackend(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 1)
	r.mustCommit(1, 1)
	r.settle("committed", func(h cursor.Heads) bool { return h.Committed == 1 })
	r.mine(10)
	r.poll()
	if _, err := r.chain.Reorg(finalizedDepth+2, finalizedDepth+4); err != nil {
		t.Fatal(err)
	}
	var heads atomic.Int64
	head := fmt.Sprintf("%#x", r.chain.Head().Number)
	r.proxy.With(func(next quirk.Ask) quirk.Ask {
		return func(ctx context.Context, q quirk.Request) *quirk.Answer {
			if q.Method == "eth_getBlockByNumber" && q.Param(0) == head && heads.Add(1)%2 == 1 {
				q.Params = []json.RawMessage{[]byte(`"0xffffff"`), q.Params[1]}
			}
			return next(ctx, q)
		}
	})
	err := r.follower.Poll(t.Context())
	if _, another := errors.AsType[*anchoring.AnotherChainError](err); another || !errors.Is(err, anchoring.ErrFinalityReorg) {
		t.Errorf("poll: %v", err)
	}
	if heads.Load() < 2 {
		t.Error("the lagging backend was not asked")
	}
}

// Without finality, a chain that shares no block with the ring gives ErrDeepReorg.
func TestDeepReorg(t *testing.T) {
	t.Parallel()
	chain := startChain(t, embedded.Config{SafeDepth: 500, FinalizedDepth: 500})
	skipOn(t, chain, "anvil's genesis is final from the start", counterpart.Anvil)
	r := &rig{t: t, chain: chain, client: newClient(t, chain.ChainID(), chain.URL()), contract: [20]byte{1}}
	r.reset()
	r.mine(70)
	r.poll() // the ring begins at block 7
	if _, err := chain.Reorg(68, 80); err != nil {
		t.Fatal(err)
	}
	if err := r.follower.Poll(t.Context()); !errors.Is(err, anchoring.ErrDeepReorg) {
		t.Errorf("poll: %v", err)
	}
}

// The watchdog raises an alarm when the head stands still, at most once per StallAfter. An outage counts as standing still.
func TestWatchdog(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.mine(1)
	r.poll()
	later := func(d time.Duration) {
		r.mu.Lock()
		r.now = r.now.Add(d)
		r.mu.Unlock()
	}
	later(59 * time.Second)
	r.poll()
	r.noAlarms()
	later(2 * time.Second)
	r.poll()
	later(2 * time.Second)
	r.poll()
	e, ok := alarmed[*anchoring.StalledError](r)
	if !ok || e.Block != r.chain.Head().Number || len(r.alarms) != 1 {
		t.Fatalf("alarms: %v", r.alarms)
	}
	if !r.follower.Status().Stalled {
		t.Error("status does not show the stall")
	}
	r.mine(1)
	r.poll()
	if r.follower.Status().Stalled {
		t.Error("status shows a stall on a chain that moves")
	}
	r.alarms = nil
	r.chain.SetFault(embedded.FaultRefuse)
	later(2 * time.Minute)
	if err := r.follower.Poll(t.Context()); err == nil {
		t.Fatal("polled a dead endpoint")
	}
	if _, ok := alarmed[*anchoring.StalledError](r); !ok {
		t.Errorf("alarms in an outage: %v", r.alarms)
	}
	if r.follower.Status().Err == nil {
		t.Error("status hides the outage")
	}
}

// L1 is down at start, or dies later. Nothing is recorded while it is down, and anchoring goes on by itself afterwards.
func TestOutages(t *testing.T) {
	t.Parallel()
	for _, fault := range []embedded.Fault{embedded.FaultRefuse, embedded.FaultHang, embedded.FaultUnavailable} {
		r := newRig(t)
		r.rep.seal(t, 3)
		r.chain.SetFault(fault) // down at start
		r.impatiently(func() { r.downAtStart(fault) })
		r.chain.SetFault(embedded.FaultNone)
		r.mine(1)
		r.poll()
		if got, head := r.rep.cursors().Follow().Latest.Number, r.chain.Head().Number; got != head {
			t.Errorf("fault %d: follow point at %d after the outage, the head is %d", fault, got, head)
		}
		r.mustCommit(1, 1)
		r.chain.SetFault(fault) // dies in between
		r.impatiently(func() {
			var silent *layer1.TransportError
			if err := r.commits.Maintain(t.Context()); !errors.As(err, &silent) {
				t.Errorf("fault %d: maintain on a dead L1: %v", fault, err)
			}
		})
		r.chain.SetFault(embedded.FaultNone)
		r.mustCommit(2, 3)
		r.settle("committed", committed(3))
		r.checkContract(3)
		if r.nonce(submitterKey) != 2 {
			t.Errorf("fault %d: %d transactions for two anchors", fault, r.nonce(submitterKey))
		}
	}
}

// downAtStart checks that a commit, a check and a poll fail on an L1 with a fault, and that no intent is recorded.
func (r *rig) downAtStart(fault embedded.Fault) {
	r.t.Helper()
	var silent *layer1.TransportError
	if err := r.commit(1, 1); !errors.As(err, &silent) {
		r.t.Errorf("fault %d: commit on a dead L1: %v", fault, err)
	}
	if err := r.commits.Check(r.t.Context()); !errors.As(err, &silent) {
		r.t.Errorf("fault %d: check on a dead L1: %v", fault, err)
	}
	if r.rep.intents != 0 {
		r.t.Errorf("fault %d: an intent for a dead L1", fault)
	}
	if err := r.follower.Poll(r.t.Context()); !errors.As(err, &silent) {
		r.t.Errorf("fault %d: poll of a dead L1: %v", fault, err)
	}
}
