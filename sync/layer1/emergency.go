package layer1

// The chain mines an account's transactions in the order of their nonces, so no fee gets an emergency past a stuck
// transaction of the same account. The emergency takes that transaction's nonce instead.

import (
	"context"
	"errors"
	"math/big"
	"time"

	"github.com/ethereum/go-ethereum/params"

	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1/kzg"
)

const (
	// stuckWait bounds the wait for a block that shows whether a pending transaction is stuck.
	stuckWait = 15 * time.Second
	// rivalBids is how many bids try to replace a transaction whose fees are unknown. Each doubles the one before.
	rivalBids = 8
)

// errOvertaken says that the transaction which an emergency was to replace has been mined instead.
var errOvertaken = errors.New("another transaction of the account has used the nonce")

// beginEmergency sends the first attempt at the account's lowest unused nonce.
func (s *single) beginEmergency(ctx context.Context) error {
	free, err := s.client.freeNonce(ctx, s.signer.Address())
	if err == nil {
		s.nonce, err = s.stuckNonce(ctx, free)
	}
	if err != nil {
		return err
	}
	if s.contested = s.nonce < free; s.contested {
		tell(ctx, "replacing the account's pending transaction at nonce %d, whose command must be run again", s.nonce)
	}
	err = s.outbidRival(ctx)
	switch {
	case len(s.attempts) > 0:
		return nil
	case s.nonce >= free || failedInEVM(err):
		return err
	}
	tell(ctx, "it cannot be replaced, so this transaction follows it: %v", err)
	s.nonce, s.rival, s.contested = free, nil, false
	return s.begin(ctx)
}

// stuckNonce returns the nonce that an emergency takes. A pause takes the lowest unused one at once. Any other
// emergency first gives each pending transaction one block, because that transaction may be a pause.
func (s *single) stuckNonce(ctx context.Context, free uint64) (uint64, error) {
	head, next, err := s.mined(ctx)
	if err != nil || next >= free || s.repeatable {
		return next, err
	}
	since := time.Now()
	err = poll(ctx, func() bool {
		now, reached, failed := s.mined(ctx)
		if failed == nil && reached > next {
			head, next, since = now, reached, time.Now()
		}
		return next >= free || failed == nil && now.Number > head.Number || time.Since(since) > stuckWait
	})
	return next, err
}

// outbidRival raises the bid for as long as pools keep another transaction at the nonce. Hosted endpoints do not show
// that transaction, so only their refusals tell its fees.
func (s *single) outbidRival(ctx context.Context) (err error) {
	for range rivalBids {
		s.refusal = nil
		err = s.begin(ctx)
		switch {
		case s.refusal == nil:
			return err
		case ReplacementUnderpriced(s.refusal.Error()):
			s.rival = s.rivalFees(ctx)
		case otherPool(s.refusal.Error()) && !s.call.HasBlobs(): // only a blob transaction replaces a blob transaction
			if err = s.carryEmptyBlob(ctx); err != nil {
				return err
			}
		default:
			return err
		}
		s.contested = true
	}
	return err
}

// rivalFees guesses the fees of a transaction that the last bid could not replace. A fee cap costs nothing, so it
// begins with the highest one that commands use, if the account can afford that.
func (s *single) rivalFees(ctx context.Context) *Bid {
	f := Bid{Tip: times(s.lastBid.Tip, 2), Fee: times(s.lastBid.Fee, 2), Blob: s.lastBid.Blob}
	if f.Blob != nil {
		f.Blob = times(f.Blob, 4)
	}
	high, replacement := f, f
	high.Fee = maxBig(f.Fee, big.NewInt(singleMaxFee*params.GWei))
	replacement.Fee = times(high.Fee, 2)
	if s.client.mayAfford(ctx, s.signer.Address(), Auction{Call: s.call}, replacement) {
		return &high
	}
	return &f
}

func (s *single) carryEmptyBlob(ctx context.Context) error {
	version, err := s.client.SidecarVersion(ctx)
	if err == nil {
		s.sidecar, err = kzg.NewProver().Sidecar(ctx, version, make([]da.Blob, 1))
	}
	if err == nil {
		s.call.Hashes, s.rival = s.sidecar.BlobHashes(), nil
	}
	return err
}

// overtaken reports whether an emergency whose nonce is used must be sent again. The contract refuses a second pause
// or revert, so an estimate tells that from a receipt which is only late.
func (s *single) overtaken(ctx context.Context) bool {
	if !s.contested && !s.repeatable { // another emergency of the account can replace a pause at any time
		return false
	}
	_, err := s.client.estimateCall(ctx, callOf(&s.call.To, nil, s.call.Data).args(s.signer.Address()))
	return err == nil
}
