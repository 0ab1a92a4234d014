package layer1_test

import (
	"bytes"
	"errors"
	"math/big"
	"testing"

	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/anchoring"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

var errCrash = errors.New("crash")

func committed(n uint64) func(cursor.Heads) bool {
	return func(h cursor.Heads) bool { return h.Committed == n }
}

// A bounded number of anchors is in flight, in order. Commits and verifications use their own accounts, and with finality they
// move the heads.
func TestPipeline(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	const n = 20
	r.rep.seal(t, n)
	for b := uint64(1); b <= 16; b++ {
		r.mustCommit(b, b)
	}
	if err := r.commit(17, 17); !errors.Is(err, anchoring.ErrPipelineFull) {
		t.Fatalf("anchor 17: %v, want a full pipeline", err)
	}
	if r.commits.Free() != 0 {
		t.Errorf("%d free places in a full pipeline", r.commits.Free())
	}
	r.mine(1)
	r.poll()
	if got := r.nonce(submitterKey); got != 16 {
		t.Fatalf("%d of 16 anchors landed in one block", got)
	}
	r.mustCommit(17, n) // several batches in one anchor
	r.settle("committed", committed(n))
	if err := r.verify(1, 10); err != nil {
		t.Fatal(err)
	}
	if err := r.verify(11, n); err != nil {
		t.Fatal(err)
	}
	r.settle("proven", func(h cursor.Heads) bool { return h.Proven == n })
	r.settle("finalized", func(h cursor.Heads) bool { return h.Finalized == n })
	r.checkContract(n)
	if s, p := r.nonce(submitterKey), r.nonce(proverKey); s != 17 || p != 2 {
		t.Errorf("%d commits and %d verifications on L1, want 17 and 2", s, p)
	}
	if left := r.rep.cursors().InFlight(); len(left) != 0 {
		t.Errorf("%d anchors left after finality", len(left))
	}
	r.noAlarms()
}

// An intent holds the signed bytes. After a crash before the send, another replica sends exactly these.
func TestCrashBetweenIntentAndSend(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 3)
	r.setFence(func() error { return errCrash })
	for b := uint64(1); b <= 3; b++ {
		if err := r.commit(b, b); !errors.Is(err, anchoring.ErrFenced) || !errors.Is(err, errCrash) {
			t.Fatalf("commit with a failing fence: %v", err)
		}
	}
	r.mine(1)
	if r.nonce(submitterKey) != 0 {
		t.Fatal("sent although leadership was not confirmed")
	}
	before := [][]byte{r.anchorAt(0).Attempts[0].RawTx, r.anchorAt(1).Attempts[0].RawTx, r.anchorAt(2).Attempts[0].RawTx}
	r.setFence(nil)
	r.failover(nil)
	r.maintain()
	r.mine(1)
	r.poll()
	for i, raw := range before {
		a := r.anchorAt(uint64(i))
		if a.Status != cursor.StatusIncluded || len(a.Attempts) != 1 || !bytes.Equal(a.Attempts[0].RawTx, raw) {
			t.Errorf("nonce %d: status %d with %d attempts", i, a.Status, len(a.Attempts))
		}
	}
	r.settle("committed", committed(3))
	r.checkContract(3)
	if r.rep.intents != 3 || r.nonce(submitterKey) != 3 {
		t.Errorf("%d intents, %d transactions; want 3 and 3", r.rep.intents, r.nonce(submitterKey))
	}
}

// Invariant 5: the leader dies right after the send. The next leader neither sends twice nor takes another nonce.
func TestCrashAfterSend(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 1)
	r.mustCommit(1, 1)
	r.mine(1) // the anchor lands, and no poll has seen it
	r.failover(nil)
	r.maintain()
	r.settle("committed", committed(1))
	if r.nonce(submitterKey) != 1 || r.rep.intents != 1 || len(r.anchorAt(0).Attempts) != 1 {
		t.Errorf("sent again: %d transactions, %s", r.nonce(submitterKey), describe(r.rep.cursors()))
	}
}

// An intent that could not be recorded is not sent.
func TestNoIntentNoSend(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 1)
	r.rep.fail = errors.New("not the leader")
	if err := r.commit(1, 1); !errors.Is(err, r.rep.fail) {
		t.Fatalf("got %v", err)
	}
	r.mine(1)
	if r.nonce(submitterKey) != 0 {
		t.Fatal("sent without an intent")
	}
}

// The outcome of a failed send is unknown. If the node accepts the transaction and never answers, the batch still lands only
// once.
func TestSwallowedAnswer(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 2)
	r.setFence(func() error { // the send alone times out, not the reads before it
		r.chain.SetFault(embedded.FaultSwallow)
		r.client.SetTimeoutForTest(4 * impatience)
		return nil
	})
	r.mustCommit(1, 1)
	r.client.SetTimeoutForTest(patience)
	r.setFence(nil)
	r.chain.SetFault(embedded.FaultNone)
	r.mustCommit(2, 2)
	r.maintain()
	r.settle("committed", committed(2))
	r.checkContract(2)
	if r.nonce(submitterKey) != 2 || r.rep.intents != 2 {
		t.Errorf("%d transactions of %d intents, want 2 of 2", r.nonce(submitterKey), r.rep.intents)
	}
	r.noAlarms()
}

// The manager replaces a late anchor at the same nonce, with at least the pools' minimum bump.
func TestReplacement(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 2)
	r.mustCommit(1, 1)
	r.mustCommit(2, 2)
	r.maintain()
	r.mineEmpty(3)
	r.maintain()
	first, second := r.anchorAt(0), r.anchorAt(1)
	if len(first.Attempts) != 2 || len(second.Attempts) != 1 {
		t.Fatalf("want the oldest replaced and nothing else: %s", describe(r.rep.cursors()))
	}
	tip0, fee0 := attemptFees(t, first.Attempts[0])
	tip1, fee1 := attemptFees(t, first.Attempts[1])
	for _, pair := range [][2]*big.Int{{tip0, tip1}, {fee0, fee1}} {
		least := new(big.Int).Mul(pair[0], big.NewInt(110))
		if new(big.Int).Mul(pair[1], big.NewInt(100)).Cmp(least) < 0 {
			t.Errorf("bumped from %s to %s: less than 10 %%", pair[0], pair[1])
		}
	}
	r.settle("committed", committed(2))
	if got := r.anchorAt(0).TxHash; got != first.Attempts[1].TxHash {
		t.Errorf("landed %x, want the replacement", got)
	}
	r.checkContract(2)
	r.noAlarms()
}

// The receipt may belong to an earlier attempt.
func TestEarlierAttemptLands(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 1)
	r.mustCommit(1, 1)
	r.maintain()
	r.mineEmpty(3)
	r.setFence(func() error { return errCrash })
	if err := r.commits.Maintain(t.Context()); !errors.Is(err, anchoring.ErrFenced) {
		t.Fatalf("maintain: %v", err)
	}
	r.setFence(nil)
	a := r.anchorAt(0)
	if len(a.Attempts) != 2 {
		t.Fatalf("the replacement was not recorded before it was sent: %s", describe(r.rep.cursors()))
	}
	r.mine(1) // the pool has the first attempt alone
	r.settle("committed", committed(1))
	if got := r.anchorAt(0).TxHash; got != a.Attempts[0].TxHash {
		t.Errorf("landed %x, want the first attempt", got)
	}
}

// A receipt with status 0 uses up the nonce. The cursor records the reason, and the batch goes out again at a later nonce.
func TestStatusZero(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 2)
	r.setFence(func() error { return errCrash })
	for b := uint64(1); b <= 2; b++ {
		if err := r.commit(b, b); !errors.Is(err, anchoring.ErrFenced) {
			t.Fatal(err)
		}
	}
	r.setFence(nil)
	r.pause(true)
	r.mine(1)
	r.maintain()
	r.mine(1)
	r.poll()
	if a := r.anchorAt(0); a.Status != cursor.StatusPending {
		t.Fatalf("status %d before the failure is deep", a.Status)
	}
	r.mine(depth)
	r.poll()
	a := r.anchorAt(0)
	if a.Status != cursor.StatusFailed || !bytes.Contains([]byte(a.Reason), []byte("IsPaused")) {
		t.Fatalf("status %d, reason %q", a.Status, a.Reason)
	}
	var revert *layer1.RevertError
	if err := r.commit(1, 1); !errors.As(err, &revert) {
		t.Fatalf("commit while paused: %v, %s", err, describe(r.rep.cursors()))
	} else if _, ok := revert.Reason.(*contract.HoldfastIsPaused); !ok {
		t.Fatalf("refused for %T", revert.Reason)
	}
	if r.rep.intents != 2 {
		t.Error("a definite refusal cost an intent")
	}
	r.pause(false)
	r.mine(1)
	r.poll()
	r.mustCommit(1, 1) // rehearsed
	if err := r.commit(2, 2); !errors.Is(err, anchoring.ErrPipelineFull) || r.commits.Free() != 0 {
		t.Errorf("a pipeline before the contract has taken one anchor again: %v", err)
	}
	r.settle("committed", committed(1))
	r.mustCommit(2, 2)
	r.settle("committed", committed(2))
	r.checkContract(2)
	if got := r.anchorAt(2); got.First != 1 {
		t.Errorf("batch 1 went out again at another nonce than 2: %s", describe(r.rep.cursors()))
	}
}

// If a verifier behind the contract refuses a proof, the error names its reason, and no intent is recorded.
func TestVerifierRefuses(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 1)
	r.mustCommit(1, 1)
	r.settle("committed", committed(1))
	err := r.verifies.Verify(t.Context(), r.rep.cursors().Epoch().Counter, r.rep.headers, [][]byte{{1}})
	if revert, ok := errors.AsType[*layer1.RevertError](err); !ok || revert.Reason != layer1.VerifierError("ProofNotExpected()") {
		t.Errorf("a proof for the execution-only verifier: %v", err)
	}
	if r.rep.intents != 1 {
		t.Error("a definite refusal cost an intent")
	}
}

// Pools refuse transactions above 128 KiB, and chains those with more gas than 2^24 (EIP-7825). The manager must not record one
// of these, because it would block its nonce for good.
func TestNothingThatNoNodeTakes(t *testing.T) {
	t.Parallel()
	r := newRigOn(t, configFor(t, cost.Osaka)) // whose cap on gas is the lower one
	const n = 40
	r.rep.seal(t, n)
	tail := da.Cargo{Refs: []cursor.Ref{daRef(1)}, Tail: make([]byte, 128<<10)}
	if err := r.commits.Commit(t.Context(), r.rep.cursors().Epoch().Counter, r.rep.headers[:1], tail); !errors.Is(err, anchoring.ErrTooLarge) {
		t.Errorf("too long: %v", err)
	}
	if r.rep.intents != 0 {
		t.Error("an intent that cannot be sent")
	}
	r.mustCommit(1, n)
	r.settle("committed", committed(n))
	if err := r.verify(1, n); err != nil {
		t.Fatal(err)
	}
	for _, a := range r.rep.cursors().InFlight() {
		if gas := decodeRaw(t, a.Attempts[0].RawTx).Gas(); gas > 1<<24 {
			t.Errorf("kind %d with a limit of %d gas", a.Kind, gas)
		}
	}
	r.settle("proven", func(h cursor.Heads) bool { return h.Proven == n })
}

// A backlog of batches with envelopes in call data goes out in transactions that are as full as possible, headers included.
func TestManyBatchesInCalldata(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	const n = 64
	r.rep.seal(t, n)
	envelopes := make([]da.Envelope, n)
	for i := range envelopes {
		envelopes[i] = da.Envelope{Size: 1500, Data: bytes.Repeat([]byte{byte(i + 1)}, 1500)}
	}
	cargo, err := da.LoadCalldata(envelopes, 100_000)
	if err != nil {
		t.Fatal(err)
	}
	headers := r.rep.headers[:len(cargo.Refs)]
	if err = r.commits.Commit(t.Context(), r.rep.cursors().Epoch().Counter, headers, cargo); err != nil {
		t.Errorf("%d batches with %d bytes of envelopes: %v", len(headers), len(cargo.Tail), err)
	}
	if len(headers) < 50 {
		t.Errorf("%d batches in a transaction", len(headers))
	}
}

// The anchors in flight behind a failed one fail too, once. The manager must not send new batches behind them, or each batch
// would pay twice from then on.
func TestAFailureEndsWithWhatWasInFlight(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	round := func() { // several polls and one batch a block
		r.rep.seal(t, 1)
		r.lead()
		r.advance()
	}
	for range 4 {
		round()
	}
	r.foreignTx(submitterKey, embedded.DevAddress(ownerKey), nil)
	for range 2 * (depth + 4) {
		round()
	}
	reverted := r.counters.Reverted.Load()
	if reverted == 0 {
		t.Fatal("nothing was in flight behind the foreign transaction")
	}
	for range 10 {
		round()
	}
	if again := r.counters.Reverted.Load() - reverted; again > 0 {
		t.Errorf("%d anchors failed at first, and %d of 10 later batches: %s", reverted, again, describe(r.rep.cursors()))
	}
	r.finish()
}

// Cancel uses up a pending anchor's nonce, and the batch can go out again.
func TestCancel(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 1)
	r.mustCommit(1, 1)
	if err := r.commits.Cancel(t.Context(), 0); err != nil {
		t.Fatal(err)
	}
	if err := r.commits.Cancel(t.Context(), 7); !errors.Is(err, layer1.ErrNotFound) {
		t.Errorf("cancel of a nonce that is not in flight: %v", err)
	}
	r.mine(1)
	r.poll()
	if a := r.anchorAt(0); a.Status != cursor.StatusFailed {
		t.Fatalf("status %d after the cancellation landed", a.Status)
	}
	if r.inspect(1).Committed() {
		t.Fatal("the cancelled content landed")
	}
	r.mustCommit(1, 1)
	r.settle("committed", committed(1))
}

// The start-up check names a wrong role and a missing contract.
func TestCheck(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	if err := r.commits.Check(t.Context()); err != nil {
		t.Errorf("a manager that can anchor: %v", err)
	}
	var role *anchoring.RoleError
	if err := r.newManager(cursor.Commit, proverKey, nil).Check(t.Context()); !errors.As(err, &role) || role.Got != embedded.DevAddress(submitterKey) {
		t.Errorf("signer without the role: %v", err)
	}
	adapter := crypto.CreateAddress(embedded.DevAddress(ownerKey), 0)
	for _, address := range [][20]byte{{1}, adapter} {
		nowhere := r.newManager(cursor.Commit, submitterKey, func(c *anchoring.TxConfig) { c.Contract = address })
		if err := nowhere.Check(t.Context()); !errors.Is(err, layer1.ErrNoContract) {
			t.Errorf("no contract, or another one, at the address: %v", err)
		}
	}
}

// The gas limits leave room at every size of an anchor. -v shows the figures.
func TestGasLimits(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	next := uint64(1)
	for _, n := range []uint64{1, 1, 4, 16} {
		r.rep.seal(t, int(n))
		nonce := r.nonce(submitterKey)
		r.mustCommit(next, next+n-1)
		next += n
		r.mine(1)
		r.poll()
		a := r.anchorAt(nonce)
		var tx types.Transaction
		if err := tx.UnmarshalBinary(a.Attempts[0].RawTx); err != nil {
			t.Fatal(err)
		}
		receipt, err := r.client.Receipt(t.Context(), a.TxHash)
		if err != nil {
			t.Fatal(err)
		}
		t.Logf("commit of %2d: %7d gas used of %8d", n, receipt.GasUsed, tx.Gas())
		if receipt.GasUsed*10 > tx.Gas()*9 {
			t.Errorf("commit of %d batches uses %d of %d gas: too close", n, receipt.GasUsed, tx.Gas())
		}
	}
}
