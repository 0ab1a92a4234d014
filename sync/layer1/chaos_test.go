package layer1_test

import (
	"context"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"testing"

	"github.com/ethereum/go-ethereum/core/types"
	"pgregory.net/rapid"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/anchoring"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
)

// Invariant 5 holds under random schedules, with and without blobs. The schedules mix blocks, empty blocks, reorganizations
// above finality, emptied pools, crashes at every step, lost sends, outages, failovers, rollbacks, lies about nonces, foreign
// uses of the account, fee spikes, a signer that is down, halts, an operator's orders, low fee caps, an account without funds
// and another submitter. In the end each batch has taken effect once with our content and is proven, every transaction but the
// foreign ones had an intent, and no anchor is in flight. A run may end in one other way: rolled-back content has landed, and
// anchoring is halted.
func TestChaos(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("starts many chains")
	}
	rapid.Check(t, func(rt *rapid.T) { newRig(t).chaos(rt) })
}

func (r *rig) chaos(rt *rapid.T) {
	defer r.close()
	const batches = 8
	if rapid.IntRange(0, 7).Draw(rt, "blobs") == 7 { // proofs take their time
		r.blobs(nil)
	}
	r.rep.seal(r.t, batches)
	r.mine(int(finalizedDepth))
	r.poll()
	for range rapid.IntRange(5, 30).Draw(rt, "steps") {
		r.chaosStep(rt)
		r.invariants(rt)
	}
	r.chain.SetFault(embedded.FaultNone)
	r.proxy.Mend()
	r.setFence(nil)
	r.failover(nil)
	if r.prover != nil {
		r.chain.DropPending() // a foreign transaction above a gap keeps blobs out until the pool forgets it, which takes hours
	}
	for round := 0; r.rep.cursors().Heads().Proven < batches; round++ {
		if r.oldContentLanded(rt) {
			return
		}
		if round > 80 {
			rt.Fatalf("does not finish: contract %+v, heads %+v, %s, alarms %v", r.inspect(0).State, r.rep.cursors().Heads(), describe(r.rep.cursors()), r.alarms)
		}
		r.appoint()
		r.fund()
		r.poll()
		r.maintain()
		r.commitNext(rt)
		r.verifyNext(rt)
		r.mine(1)
		r.invariants(rt)
	}
	for n := uint64(1); n <= batches; n++ {
		seen := r.inspect(n)
		if h := r.rep.headers[n-1]; seen.HeaderHash != h.Hash() || !seen.Verified() {
			rt.Fatalf("L1 holds another batch %d, or did not verify it", n)
		}
	}
	for round := 0; len(r.rep.cursors().InFlight()) > 0; round++ {
		if round > 40 {
			rt.Fatalf("in flight for good: %s, alarms %v", describe(r.rep.cursors()), r.alarms)
		}
		r.mine(1)
		r.poll()
		r.maintain()
	}
}

func (r *rig) close() {
	r.client.Close()
	if err := r.chain.Close(); err != nil {
		r.t.Error(err)
	}
}

// chaosStep plays one random event. The managers and the follower may return the errors that faults cause.
func (r *rig) chaosStep(rt *rapid.T) {
	step := rapid.SampledFrom([]string{
		"commit", "commit", "commit", "verify", "verify", "mine", "mine", "poll", "poll", "maintain", "maintain", "empty",
		"reorg", "drop", "failover", "crash", "crash", "lost send", "outage", "rollback", "lie", "truth", "foreign", "spike", "signer down",
		"halt", "order", "cap", "poor", "rich", "submitter",
	}).Draw(rt, "step")
	switch step {
	case "commit":
		r.commitNext(rt)
	case "verify":
		r.verifyNext(rt)
	case "mine":
		r.mine(rapid.SampledFrom([]int{1, 1, depth + 1}).Draw(rt, "blocks")) // depth + 1: no poll for a while
	case "empty":
		r.mineEmpty(rapid.IntRange(1, 3).Draw(rt, "blocks"))
	case "poll":
		r.follow(rt)
	case "maintain":
		r.upkeep(rt)
	case "reorg":
		depth := rapid.Uint64Range(1, finalizedDepth-1).Draw(rt, "depth")
		if _, err := r.chain.Reorg(depth, rapid.IntRange(int(depth), int(depth)+2).Draw(rt, "length")); err != nil {
			rt.Fatal(err)
		}
	case "drop":
		r.chain.DropPending()
	case "failover":
		r.failover(nil)
	case "crash":
		step := rapid.SampledFrom(managerSteps).Draw(rt, "at")
		r.failover(withFailpoint(once(step, func() error { return errCrash })))
		r.commitNext(rt)
		r.upkeep(rt)
		r.verifyNext(rt)
		r.failover(nil)
	case "rollback":
		r.rollBackSome(rt)
	case "lie":
		by := rapid.Uint64Range(0, 3).Draw(rt, "by")
		r.proxy.Mend()
		r.proxy.With(editNonces(func(at string, n uint64) uint64 {
			if by == 0 {
				return 0
			}
			return n + by
		}))
	case "truth":
		r.proxy.Mend()
	case "spike":
		r.proxy.Mend()
		spike(r.proxy, 100)
	case "foreign":
		r.foreignUses(rapid.SampledFrom([]int{r.submitter, proverKey}).Draw(rt, "account"))
	case "halt":
		r.halted(rt)
	case "order":
		r.order(rt)
	case "cap":
		r.failover(func(c *anchoring.TxConfig) { c.MaxFeePerGas = big.NewInt(rapid.Int64Range(1e8, 4e9).Draw(rt, "wei")) })
	case "poor":
		r.spendAll()
	case "rich":
		r.fund()
	case "submitter":
		r.submitter = submitterKey + otherKey - r.submitter
		r.appoint()
		r.failover(nil)
	case "signer down":
		down := down{devSigner(r.t, r.submitter)}
		commits := r.commits
		r.commits = r.newManagerWith(down, cursor.Commit, nil)
		r.commitNext(rt)
		r.upkeep(rt)
		r.commits = commits
	case "lost send":
		r.setFence(func() error { r.chain.SetFault(embedded.FaultUnavailable); return nil })
		r.commitNext(rt)
		r.setFence(nil)
		r.chain.SetFault(embedded.FaultNone)
	case "outage":
		r.chain.SetFault(embedded.FaultRefuse)
		r.follow(rt)
		r.commitNext(rt)
		r.chain.SetFault(embedded.FaultNone)
	}
}

// down is a signer that does not answer.
type down struct{ *signer.Key }

func (down) Sign(context.Context, *types.Transaction, uint64) (*types.Transaction, error) {
	return nil, errCrash
}

// foreignUses spends from an account behind the manager's back, at the nonce that
// the chain waits for.
func (r *rig) foreignUses(key int) {
	next := r.used(key)
	if raw := r.signForeign(key, next, embedded.DevAddress(ownerKey), nil); r.direct.SendRaw(r.t.Context(), raw) == nil {
		r.foreigns++ // otherwise the pool holds our transaction, which pays more
	}
}

// rollBackSome rolls back batches that are not committed, and seals others in their place.
func (r *rig) rollBackSome(rt *rapid.T) {
	h := r.rep.cursors().Heads()
	if to := rapid.Uint64Range(h.Committed, h.Sealed).Draw(rt, "to"); to < h.Sealed {
		r.rollBack(to)
		r.rep.seal(r.t, int(h.Sealed-to))
	}
}

// halted halts anchoring for a few blocks, in which only cancellations go out.
func (r *rig) halted(rt *rapid.T) {
	if r.rep.cursors().Halted(cursor.ScopeAnchoring) {
		return
	}
	change := func(f func(c *cursor.Cursor) error) {
		r.rep.mu.Lock()
		defer r.rep.mu.Unlock()
		if err := f(r.rep.cur); err != nil {
			rt.Fatal(err)
		}
	}
	change(func(c *cursor.Cursor) error {
		c.Halt(cursor.ScopeAnchoring, "test", "test", r.rep.context())
		return nil
	})
	r.rollBackSome(rt)
	for range rapid.IntRange(0, 3).Draw(rt, "blocks") {
		for _, m := range []*anchoring.TxManager{r.commits, r.verifies} {
			if err := m.CancelStale(r.t.Context()); err != nil && !expected(err) {
				rt.Fatalf("cancel: %v", err)
			}
		}
		r.mine(1)
	}
	if v, ok := r.rep.cursors().LastVerdict(cursor.LocalL1); ok && v.Finding.Stops() {
		return // it would have halted by itself
	}
	change(func(c *cursor.Cursor) error { return c.Resume(cursor.ScopeAnchoring, "test", r.rep.context()) })
}

// order retries or cancels a commit in flight, as an operator would.
func (r *rig) order(rt *rapid.T) {
	var nonces []uint64
	for _, a := range r.rep.cursors().InFlight() {
		if a.Kind == cursor.Commit && a.Status == cursor.StatusPending {
			nonces = append(nonces, a.Nonce)
		}
	}
	if len(nonces) == 0 {
		return
	}
	act := rapid.SampledFrom([]func(context.Context, uint64) error{r.commits.Retry, r.commits.Cancel}).Draw(rt, "order")
	if err := act(r.t.Context(), rapid.SampledFrom(nonces).Draw(rt, "nonce")); err != nil && !expected(err) && !errors.Is(err, layer1.ErrNotFound) {
		rt.Fatalf("order: %v", err)
	}
}

// funds returns the submitter's balance.
func (r *rig) funds() *big.Int {
	_ = r.used(r.submitter) // makes the client
	balance, err := r.direct.Balance(r.t.Context(), embedded.DevAddress(r.submitter), layer1.Latest)
	if err != nil {
		r.t.Fatal(err)
	}
	return balance
}

// spendAll takes the submitter's funds away.
func (r *rig) spendAll() {
	balance, fee := r.funds(), big.NewInt(50e9*21_000)
	if balance.Cmp(fee) <= 0 {
		return
	}
	raw := r.signPayment(r.submitter, r.used(r.submitter), embedded.DevAddress(ownerKey), balance.Sub(balance, fee), nil)
	if r.direct.SendRaw(r.t.Context(), raw) == nil {
		r.foreigns++
	}
}

// fund tops up the submitter's account beyond the cost of its anchors. It has no effect while another transaction of the owner
// is pending.
func (r *rig) fund() {
	if enough := big.NewInt(5e18); r.funds().Cmp(enough) < 0 {
		_ = r.direct.SendRaw(r.t.Context(), r.signPayment(ownerKey, r.used(ownerKey), embedded.DevAddress(r.submitter), enough, nil))
	}
}

// appoint names the rig's submitter on the contract, unless the contract names it already.
func (r *rig) appoint() {
	if r.inspect(0).State.Submitter == embedded.DevAddress(r.submitter) {
		return
	}
	order := contract.NewHoldfast().PackSetRoles(embedded.DevAddress(r.submitter), embedded.DevAddress(proverKey), embedded.DevAddress(guardianKey))
	raw := r.signPayment(ownerKey, r.used(ownerKey), r.contract, nil, order)
	_ = r.direct.SendRaw(r.t.Context(), raw)
}

// oldContentLanded says whether rolled-back content reached L1 before the rollback or before its cancellation. Then
// reconciliation decides. If the follower saw the content land, anchoring is halted.
func (r *rig) oldContentLanded(rt *rapid.T) bool {
	cur := r.rep.cursors()
	if cur.Halted(cursor.ScopeAnchoring) {
		if v, ok := cur.LastVerdict(cursor.LocalL1); !ok || v.Finding != cursor.Foreign {
			rt.Fatalf("halted for another reason: %+v", cur.Halts())
		}
	}
	old := map[cursor.Hash]bool{}
	for _, b := range cur.Rollbacks() {
		for _, h := range b.RemovedHashes {
			old[h] = true
		}
	}
	for n := uint64(1); n <= r.inspect(0).State.LastCommitted; n++ {
		switch seen := r.inspect(n); {
		case seen.HeaderHash == r.rep.headers[n-1].Hash():
		case old[seen.HeaderHash]:
			return true
		default:
			rt.Fatalf("L1 holds a batch %d that never was ours", n)
		}
	}
	if cur.Halted(cursor.ScopeAnchoring) { // a reorganization took the content back, so the halt may end
		r.rep.mu.Lock()
		err := r.rep.cur.Resume(cursor.ScopeAnchoring, "L1 holds our batches alone", r.rep.context())
		r.rep.mu.Unlock()
		if err != nil {
			rt.Fatal(err)
		}
	}
	return false
}

func (r *rig) upkeep(rt *rapid.T) {
	for _, m := range []*anchoring.TxManager{r.commits, r.verifies} {
		if err := m.Maintain(r.t.Context()); err != nil && !expected(err) {
			rt.Fatalf("maintain: %v", err)
		}
	}
}

func (r *rig) follow(rt *rapid.T) {
	if err := r.follower.Poll(r.t.Context()); err != nil && !expected(err) {
		rt.Fatalf("poll: %v", err)
	}
}

func (r *rig) commitNext(rt *rapid.T) {
	cur := r.rep.cursors()
	first, limit := cur.NextAnchor(cursor.Commit)
	if first > cur.Heads().Published {
		return
	}
	last := min(cur.Heads().Published, limit, first+rapid.Uint64Range(0, 2).Draw(rt, "more"))
	commit := r.commit
	if r.prover != nil {
		commit = r.commitBlobs
	}
	if err := commit(first, last); err != nil && !expected(err) {
		rt.Fatalf("commit %d to %d: %v", first, last, err)
	}
}

func (r *rig) verifyNext(rt *rapid.T) {
	cur := r.rep.cursors()
	first, limit := cur.NextAnchor(cursor.Verify)
	if first > cur.Heads().Committed {
		return
	}
	last := min(cur.Heads().Committed, limit, first+rapid.Uint64Range(0, 2).Draw(rt, "more"))
	if err := r.verify(first, last); err != nil && !expected(err) {
		rt.Fatalf("verify %d to %d: %v", first, last, err)
	}
}

// expected says whether err is one that the faults cause. The next round goes on after it.
func expected(err error) bool {
	var silent *layer1.TransportError
	var answer *layer1.AnswerError // a rehearsal on a chain that was reorganized meanwhile, or a node that is indexing
	var foreign *anchoring.ForeignNonceError
	var signer *layer1.SignerError
	var illegal *cursor.IllegalError    // the cursor refuses an intent during a halt, or at an open nonce
	var account *anchoring.AccountError // another submitter's anchor is not abandoned yet
	if errors.As(err, &silent) || errors.As(err, &answer) || errors.As(err, &foreign) || errors.As(err, &signer) ||
		errors.As(err, &illegal) || errors.As(err, &account) {
		return true
	}
	return slices.ContainsFunc([]error{
		anchoring.ErrFenced, anchoring.ErrPipelineFull, layer1.ErrFeeCap, anchoring.ErrNoFunds, cursor.ErrNonceOpen, errCrash,
	}, func(target error) bool { return errors.Is(err, target) })
}

// invariants checks that no two anchors share a nonce, and that every transaction on L1 is accounted for.
func (r *rig) invariants(rt *rapid.T) {
	seen := map[string]bool{}
	for _, a := range r.rep.cursors().InFlight() {
		key := fmt.Sprintf("%d/%x/%d", a.Kind, a.Account, a.Nonce)
		if seen[key] {
			rt.Fatalf("two anchors at %s", key)
		}
		seen[key] = true
	}
	if used, intents := r.used(submitterKey)+r.used(otherKey)+r.used(proverKey), uint64(r.rep.intents+r.foreigns); used > intents {
		rt.Fatalf("%d transactions on L1, %d intents and foreign ones", used, intents)
	}
}

// Invariant 5: two replicas that both believe they lead share the account. Only transactions in the cursor can land, and none
// lands twice.
func TestTwoSelfBelievedLeaders(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 4)
	other := r.newManager(cursor.Commit, submitterKey, nil)
	for range 3 {
		for _, m := range []*anchoring.TxManager{r.commits, other} {
			r.commits, other = m, r.commits
			next, _ := r.rep.cursors().NextAnchor(cursor.Commit)
			if next <= 4 {
				r.mustCommit(next, next)
			}
			for _, x := range []*anchoring.TxManager{r.commits, other} {
				if err := x.Maintain(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	r.settle("committed", committed(4))
	r.checkContract(4)
	if r.nonce(submitterKey) != 4 || r.rep.intents != 4 {
		t.Errorf("%d transactions of %d intents for 4 batches", r.nonce(submitterKey), r.rep.intents)
	}
}
