package layer1_test

import (
	"errors"
	"fmt"
	"math/big"
	"strings"
	"sync"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/anchoring"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// rolledBack is a rig with batches 1 and 2 in flight, of which a rollback removed
// the second.
func rolledBack(t *testing.T) *rig {
	t.Helper()
	r := newRig(t)
	r.rep.seal(t, 2)
	r.mustCommit(1, 1)
	r.mustCommit(2, 2)
	r.rollBack(1)
	return r
}

func (r *rig) rollBack(to uint64) {
	r.t.Helper()
	r.rep.mu.Lock()
	_, err := r.rep.cur.RollbackTo(to, to, "test", nil, r.rep.context())
	r.rep.mu.Unlock()
	if err != nil {
		r.t.Fatal(err)
	}
	r.rep.headers = r.rep.headers[:to]
}

// After a rollback, the new content takes the old content's nonce, and outbids both it and its cancellation. The old content is
// never sent again.
func TestRolledBackContentGivesItsNonce(t *testing.T) {
	t.Parallel()
	r := rolledBack(t)
	old := r.anchorAt(1).Attempts[0]
	r.chain.DropPending()
	r.maintain() // sends batch 1 again, and a cancellation in place of batch 2
	r.rep.seal(t, 1)
	r.mustCommit(2, 2)
	a := r.anchorAt(1)
	if len(a.Attempts) != 3 || a.Attempts[0].TxHash != old.TxHash || !a.Attempts[1].Cancel || a.HeaderHashes[0] != r.rep.headers[1].Hash() {
		t.Fatalf("new content is not at nonce 1: %s", describe(r.rep.cursors()))
	}
	for i := 1; i < 3; i++ {
		_, fee0 := attemptFees(t, a.Attempts[i-1])
		_, fee1 := attemptFees(t, a.Attempts[i])
		if fee1.Cmp(fee0) <= 0 {
			t.Errorf("attempt %d bids %s, the one before %s", i, fee1, fee0)
		}
	}
	r.settle("committed", committed(2))
	r.checkContract(2)
	if r.nonce(submitterKey) != 2 {
		t.Errorf("%d transactions for two batches", r.nonce(submitterKey))
	}
}

// Maintain reads the anchors once, and then waits for L1 and for the fence. It does not send content that a
// rollback removes meanwhile.
func TestRollbackDuringMaintainStopsTheResend(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 2)
	r.mustCommit(1, 1)
	r.mustCommit(2, 2)
	r.chain.DropPending()
	r.setFence(sync.OnceValue(func() error { r.rollBack(1); return nil }))
	r.maintain()
	for nonce, want := range []bool{true, false} {
		sent, err := r.client.Known(t.Context(), r.anchorAt(uint64(nonce)).Attempts[0].TxHash)
		if err != nil || sent != want {
			t.Errorf("nonce %d is sent again: %t, want %t (%v)", nonce, sent, want, err)
		}
	}
}

// After a rollback, the manager at once cancels every commit of removed batches in the mempool. If a cancellation lands first,
// the new content waits until the cancellation is final, and takes a new nonce.
func TestRolledBackWhileInTheMempool(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 4)
	for n := uint64(1); n <= 4; n++ {
		r.mustCommit(n, n)
	}
	r.rollBack(1)
	r.maintain()
	r.mine(1)
	r.poll()
	if r.nonce(submitterKey) != 4 || r.inspect(1).State.LastCommitted != 1 {
		t.Fatalf("contract at batch %d after %d transactions", r.inspect(1).State.LastCommitted, r.nonce(submitterKey))
	}
	if got := r.counters.Cancelled.Load(); got != 3 {
		t.Errorf("%d cancellations, want 3", got)
	}
	r.rep.seal(t, 3)
	cancelled, _ := r.rep.cursors().Outdated(cursor.Commit)
	waits := fmt.Sprintf("waits until L1 finalizes block %d,", cancelled.Block.Number)
	if err := r.commit(2, 2); !errors.Is(err, cursor.ErrNonceOpen) || !strings.Contains(err.Error(), waits) {
		t.Fatalf("new content while the cancellation may be reorganized away: %v", err)
	}
	if got := r.rep.cursors().Illegal(); got != 0 { // each refused intent would be a log entry, until finality
		t.Errorf("%d refused events", got)
	}
	r.mine(finalizedDepth)
	r.poll()
	r.mustCommit(2, 4)
	r.settle("committed", committed(4))
	r.checkContract(4)
}

// Rolled-back content is never sent again, even if the fee cap forbids its cancellation.
func TestStaleContentIsNeverSent(t *testing.T) {
	t.Parallel()
	r := rolledBack(t)
	r.failover(func(c *anchoring.TxConfig) { c.MaxFeePerGas = big.NewInt(1) })
	r.chain.DropPending()
	r.maintain()
	r.mine(1)
	if r.nonce(submitterKey) != 1 {
		t.Fatal("stale content was sent again")
	}
	if len(r.alarms) == 0 || !errors.Is(r.alarms[0], layer1.ErrFeeCap) {
		t.Errorf("alarms: %v", r.alarms)
	}
}

// CancelStale sends a lost cancellation again. It is the only call that the manager gets while anchoring is halted.
func TestLostCancellation(t *testing.T) {
	t.Parallel()
	r := rolledBack(t)
	r.setFence(func() error { r.chain.SetFault(embedded.FaultUnavailable); return nil })
	if err := r.commits.CancelStale(t.Context()); err != nil {
		t.Fatal(err)
	}
	r.setFence(nil)
	r.chain.SetFault(embedded.FaultNone)
	if err := r.commits.CancelStale(t.Context()); err != nil {
		t.Fatal(err)
	}
	r.mine(1)
	if got := r.inspect(0).State.LastCommitted; got != 1 {
		t.Errorf("the contract holds %d batches: the old content has landed", got)
	}
}

// No cancellation can outbid rolled-back content whose fees are at the cap, or that was replaced too often. The manager cancels
// it once the pool has forgotten it, so anchoring goes on.
func TestForgottenContentIsCancelled(t *testing.T) {
	t.Parallel()
	for name, prepare := range map[string]func(r *rig){
		"fees at the cap": func(r *rig) {
			_, fee := attemptFees(r.t, r.anchorAt(0).Attempts[0])
			r.failover(func(c *anchoring.TxConfig) { c.MaxFeePerGas = fee })
		},
		"replaced too often": func(r *rig) {
			for len(r.alarms) == 0 {
				r.maintain()
				r.mineEmpty(3)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.rep.seal(t, 1)
			r.mustCommit(1, 1)
			prepare(r)
			r.rollBack(0)
			r.chain.DropPending()
			r.rep.seal(t, 1)
			r.maintain()
			if a := r.anchorAt(0); !a.Attempts[len(a.Attempts)-1].Cancel {
				t.Fatalf("not cancelled: %s, alarms %v", describe(r.rep.cursors()), r.alarms)
			}
			r.mine(1 + finalizedDepth)
			r.finish()
		})
	}
}
