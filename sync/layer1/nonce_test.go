package layer1_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"testing"

	"github.com/ethereum/go-ethereum/common/hexutil"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/anchoring"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

// editNonces changes the nonces that an endpoint states.
func editNonces(change func(at string, n uint64) uint64) quirk.Quirk {
	return quirk.Edited("eth_getTransactionCount", func(q quirk.Request, result []byte) []byte {
		var n hexutil.Uint64
		if json.Unmarshal(result, &n) != nil {
			return result
		}
		return fmt.Appendf(nil, `"%s"`, hexutil.EncodeUint64(change(q.Param(1), uint64(n))))
	})
}

// An endpoint lies about nonces: too high at the head, too high everywhere, or too low. No batch is lost or committed twice
// (invariant 5), and anchoring goes on by itself.
func TestNonceLies(t *testing.T) {
	t.Parallel()
	t.Run("too high at the head", func(t *testing.T) {
		r := newRig(t)
		r.rep.seal(t, 2)
		r.mustCommit(1, 1)
		r.proxy.With(editNonces(func(at string, n uint64) uint64 {
			if at == "latest" {
				return n + 3
			}
			return n
		}))
		var foreign *anchoring.ForeignNonceError
		if err := r.commit(2, 2); !errors.As(err, &foreign) || foreign.Nonce != 1 || foreign.Confirmed != 3 {
			t.Errorf("commit: %v", err)
		}
		if r.rep.intents != 1 {
			t.Error("an intent above a gap that an endpoint invented")
		}
		r.proxy.Mend()
		r.finish()
	})
	t.Run("too high everywhere", func(t *testing.T) {
		r := newRig(t)
		r.rep.seal(t, 2)
		r.mustCommit(1, 1)
		r.proxy.With(editNonces(func(_ string, n uint64) uint64 { return n + 3 }))
		r.mineEmpty(depth + 1)
		r.poll() // believes that nonce 0 is lost
		if a := r.anchorAt(0); a.Status != cursor.StatusFailed || a.TxHash != (cursor.Hash{}) {
			t.Fatalf("nonce 0 has status %s", a.Status)
		}
		r.mustCommit(1, 1) // behind the nonces that are said to be used
		if a := r.anchorAt(3); a.First != 1 {
			t.Fatalf("in flight: %s", describe(r.rep.cursors()))
		}
		r.proxy.Mend()
		r.finish() // nonce 0 lands after all, 1 and 2 are filled, 3 reverts
		if got := r.counters.Cancelled.Load(); got != 2 {
			t.Errorf("%d nonces filled, want 2", got)
		}
	})
	t.Run("taken for lost and forgotten by the pool", func(t *testing.T) {
		r := newRig(t)
		r.rep.seal(t, 2)
		r.mustCommit(1, 1)
		r.proxy.With(editNonces(func(_ string, n uint64) uint64 { return n + 2 }))
		r.mineEmpty(finalizedDepth + depth + 1)
		r.poll()
		if a := r.anchorAt(0); a.Status != cursor.StatusFailed {
			t.Fatalf("nonce 0 has status %s", a.Status)
		}
		r.mustCommit(1, 1)
		r.chain.DropPending()
		r.proxy.Mend()
		r.finish() // nonce 0 is sent again
	})
	t.Run("one endpoint of two", func(t *testing.T) {
		r := newRig(t)
		liar := quirk.Before(t, r.chain.URL())
		r.rep.seal(t, 3)
		r.useEndpoints(1, liar.URL, r.proxy.URL)
		r.mustCommit(1, 1)
		r.mustCommit(2, 2)
		liar.With(editNonces(func(_ string, n uint64) uint64 { return n + 3 }))
		r.chain.DropPending()
		r.settle("committed", committed(2)) // a manager that believed the liar would send nothing again
		r.useEndpoints(1, liar.URL, r.proxy.URL)
		var foreign *anchoring.ForeignNonceError
		if err := r.commit(3, 3); !errors.As(err, &foreign) {
			t.Errorf("commit: %v", err)
		}
		r.mustCommit(3, 3)
		r.finish()
	})
	t.Run("too low", func(t *testing.T) {
		r := newRig(t)
		r.rep.seal(t, 3)
		r.mustCommit(1, 1)
		r.proxy.With(editNonces(func(string, uint64) uint64 { return 0 }))
		r.mine(1)
		r.mustCommit(2, 2)
		r.mustCommit(3, 3)
		r.settle("committed although the endpoint denies it", committed(3))
		r.proxy.Mend()
		r.finish()
	})
}

// A reorganization takes back a foreign use of the account below the anchors in flight. The manager fills the gap, and the
// anchors land.
func TestReorgOfAForeignUse(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 2)
	r.mustCommit(1, 1)
	r.settle("committed", committed(1))
	r.settle("final", func(cursor.Heads) bool { return r.rep.cursors().Follow().Finalized.Number > r.anchorBlock(1) })
	r.foreignTx(submitterKey, embedded.DevAddress(ownerKey), nil)
	r.mine(1 + depth)
	r.poll()
	r.mustCommit(2, 2) // behind the foreign use
	if a := r.anchorAt(2); a.First != 2 {
		t.Fatalf("in flight: %s", describe(r.rep.cursors()))
	}
	if _, err := r.chain.Reorg(1+depth, 2+depth); err != nil {
		t.Fatal(err)
	}
	r.chain.DropPending()
	r.finish()
	if got := r.counters.Cancelled.Load(); got != 1 {
		t.Errorf("%d fillers, want 1", got)
	}
	if r.nonce(submitterKey) != 3 {
		t.Errorf("next nonce %d, want 3", r.nonce(submitterKey))
	}
}

// A foreign transaction takes an anchor's nonce. The batch goes out again, lands, and is at depth before the next poll. The
// contract's state does not show which of the two anchors committed it, so the receipt must decide.
func TestLandedBehindALostAnchor(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 1)
	r.setFence(func() error { return errCrash })
	if err := r.commit(1, 1); !errors.Is(err, anchoring.ErrFenced) {
		t.Fatal(err)
	}
	r.setFence(nil)
	r.foreignTx(submitterKey, embedded.DevAddress(ownerKey), nil)
	r.mine(1 + depth)
	r.poll()
	r.mustCommit(1, 1)
	r.mine(1 + depth)
	r.poll()
	if a := r.anchorAt(1); a.Status == cursor.StatusPending || r.anchorAt(0).Status != cursor.StatusFailed {
		t.Errorf("in flight: %s", describe(r.rep.cursors()))
	}
	r.finish()
}

// A foreign use of our nonce raises an alarm, and anchoring goes on.
func TestForeignNonce(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 2)
	r.setFence(func() error { return errCrash })
	if err := r.commit(1, 1); !errors.Is(err, anchoring.ErrFenced) {
		t.Fatal(err)
	}
	r.setFence(nil)
	r.foreignTx(submitterKey, embedded.DevAddress(ownerKey), nil)
	r.mine(1)
	r.poll()
	if _, ok := alarmed[*anchoring.ForeignNonceError](r); ok {
		t.Error("alarm before the foreign transaction is deep")
	}
	r.mine(depth)
	r.poll()
	if e, ok := alarmed[*anchoring.ForeignNonceError](r); !ok || e.Nonce != 0 || e.Account != embedded.DevAddress(submitterKey) {
		t.Fatalf("alarms: %v", r.alarms)
	}
	r.mustCommit(1, 1)
	r.settle("committed", committed(1))

	// A foreign use while no anchor is in flight raises an alarm too. The next intent takes the nonce after it.
	r.alarms = nil
	r.foreignTx(submitterKey, embedded.DevAddress(ownerKey), nil)
	r.mine(1)
	var foreign *anchoring.ForeignNonceError
	if err := r.commit(2, 2); !errors.As(err, &foreign) {
		t.Errorf("commit above a foreign use that is not deep: %v", err)
	}
	if e, ok := alarmed[*anchoring.ForeignNonceError](r); !ok || e.Nonce != 2 || e.Confirmed != 3 {
		t.Errorf("alarms: %v", r.alarms)
	}
	r.mine(depth)
	r.mustCommit(2, 2)
	if got := r.counters.ForeignNonce.Load(); got != 2 {
		t.Errorf("counted %d foreign uses, want 2", got)
	}
	r.settle("committed", committed(2))
	r.checkContract(2)
}

// A lost cluster may have left a transaction in the pool that no block takes. The pool keeps it unless both fees rise.
func TestAStuckTransactionAtTheNonceIsOutbid(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 1)
	r.setFence(func() error { return errCrash })
	if err := r.commit(1, 1); !errors.Is(err, anchoring.ErrFenced) {
		t.Fatal(err)
	}
	r.setFence(nil)
	r.foreignTxAt(submitterKey, 0)
	for range 16 {
		r.maintain()
		r.mineEmpty(3)
	}
	if r.mine(1); r.inspect(0).State.LastCommitted != 1 {
		t.Errorf("after %d attempts, the pool still has the other transaction", len(r.anchorAt(0).Attempts))
	}
}
