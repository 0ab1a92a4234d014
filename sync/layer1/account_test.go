package layer1_test

import (
	"context"
	"errors"
	"math/big"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/anchoring"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
)

// unfundedSigner is an account without funds.
func unfundedSigner(t *testing.T) layer1.Signer {
	t.Helper()
	s, err := signer.NewKey([32]byte{31: 1})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// submitBy names an account as the contract's submitter, and gives the rig a manager for it.
func (r *rig) submitBy(s layer1.Signer) {
	r.t.Helper()
	r.foreignTx(ownerKey, r.contract, contract.NewHoldfast().PackSetRoles(s.Address(), embedded.DevAddress(proverKey), embedded.DevAddress(guardianKey)))
	r.mine(1 + depth)
	r.poll()
	r.commits = r.newManagerWith(s, cursor.Commit, nil)
}

// pay sends ether to an account.
func (r *rig) pay(to [20]byte, wei *big.Int) {
	r.t.Helper()
	whileMining(r.t, r.chain, func(ctx context.Context) error {
		_, err := layer1.Transact(ctx, r.client, devSigner(r.t, ownerKey), &to, wei, nil)
		return err
	})
}

// A higher fee does not help an account without funds, so the manager does not raise it. Anchoring goes on once the account has
// a few times the anchors' original cost.
func TestNoFunds(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.submitBy(unfundedSigner(t))
	r.rep.seal(t, 2)
	r.mustCommit(1, 1)
	r.mustCommit(2, 2)
	for range 100 {
		r.mine(1)
		r.maintain()
	}
	first := r.anchorAt(0)
	if len(first.Attempts) != 1 {
		_, fee := attemptFees(t, first.Attempts[len(first.Attempts)-1])
		t.Errorf("%d attempts, the last one bids %s", len(first.Attempts), fee)
	}
	if !errors.Is(errors.Join(r.alarms...), anchoring.ErrNoFunds) {
		t.Error("no alarm names the want of funds")
	}
	r.pay(unfundedSigner(t).Address(), new(big.Int).Mul(decodeRaw(t, first.Attempts[0].RawTx).Cost(), big.NewInt(5)))
	r.finish()
}

// The contract's owner names another submitter while anchors are in flight. The old account has no funds, so its anchors cannot
// be sent, replaced or cancelled. The new account anchors their batches, also after a rollback.
func TestSubmitterReplaced(t *testing.T) {
	t.Parallel()
	for name, rolledBack := range map[string]bool{"as they are": false, "rolled back": true} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.submitBy(unfundedSigner(t))
			r.rep.seal(t, 2)
			r.mustCommit(1, 1)
			r.mustCommit(2, 2)
			if rolledBack {
				r.rollBack(0)
				r.rep.seal(t, 2)
			}
			r.submitBy(devSigner(t, submitterKey))
			r.maintain()
			for _, a := range r.rep.cursors().InFlight() {
				if a.Status != cursor.StatusFailed {
					t.Errorf("still waited for: %s", describe(r.rep.cursors()))
				}
			}
			if rolledBack {
				r.mine(finalizedDepth) // the abandoned anchors must be final before other content goes out
			}
			r.finish()
		})
	}
}

// The contract's refusal of the old account's anchor does not slow the new account down: it may have several anchors in flight.
func TestRefusalsOfAnotherAccount(t *testing.T) {
	t.Parallel()
	for _, old := range []int{submitterKey, otherKey} { // whichever address is the higher one
		r := newRig(t)
		r.submitBy(devSigner(t, old))
		r.rep.seal(t, 2)
		r.setFence(func() error { return errCrash })
		if err := r.commit(1, 1); !errors.Is(err, anchoring.ErrFenced) {
			t.Fatal(err)
		}
		r.setFence(nil)
		before := r.commits
		r.submitBy(devSigner(t, submitterKey+otherKey-old))
		if err := before.Maintain(t.Context()); err != nil { // the old manager has not heard of the change, and sends
			t.Fatal(err)
		}
		r.mine(1 + depth)
		r.poll()
		if a := r.anchorAt(0); a.Status != cursor.StatusFailed || a.TxHash == (cursor.Hash{}) {
			t.Fatalf("in flight: %s", describe(r.rep.cursors()))
		}
		r.mustCommit(1, 1)
		r.mustCommit(2, 2)
	}
}

// Once another anchor has landed the batches of an abandoned one, the follower stops asking for the abandoned one's receipts.
// With proofs, finality takes hours, and each anchor may have forty attempts.
func TestGivenUpAnchorsAreLeftAlone(t *testing.T) {
	t.Parallel()
	r := newRigOn(t, embedded.Config{SafeDepth: 100, FinalizedDepth: 100})
	r.submitBy(unfundedSigner(t))
	r.rep.seal(t, 1)
	r.mustCommit(1, 1)
	r.submitBy(devSigner(t, submitterKey))
	r.maintain()
	r.mustCommit(1, 1)
	r.settle("committed", committed(1))
	asked := r.proxy.Asked("eth_getTransactionReceipt")
	r.poll()
	if got := r.proxy.Asked("eth_getTransactionReceipt") - asked; got != 0 || len(r.rep.cursors().InFlight()) != 2 {
		t.Errorf("a poll asks for %d receipts, in flight %s", got, describe(r.rep.cursors()))
	}
}

// The manager does not believe an endpoint that lies about the first nonce of an account. An intent above the invented gap
// would have to wait until the gap is filled.
func TestFirstNonceLie(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 1)
	r.proxy.With(editNonces(func(at string, n uint64) uint64 {
		if at == "latest" {
			return n + 1000
		}
		return n
	}))
	var foreign *anchoring.ForeignNonceError
	if err := r.commit(1, 1); !errors.As(err, &foreign) || r.rep.intents != 0 {
		t.Errorf("commit: %v, %d intents", err, r.rep.intents)
	}
	r.noAlarms()
	r.proxy.Mend()
	r.finish()

	// Earlier transactions of the account raise no alarm, once they are at depth.
	r.foreignTx(5, embedded.DevAddress(ownerKey), nil)
	r.submitBy(devSigner(t, 5))
	r.rep.seal(t, 1)
	r.mustCommit(2, 2)
	r.noAlarms()
	r.finish()
}
