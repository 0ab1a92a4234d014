package anchoring

import (
	"context"
	"errors"
	"math/big"
	"time"

	"github.com/ethereum/go-ethereum/params"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
)

// market returns the base fee and the tip that get a transaction into the next blocks, and alarms about an implausible tip.
func (m *TxManager) market(ctx context.Context) (baseFee, tip *big.Int, err error) {
	baseFee, tip, doubt, err := m.client.Market(ctx)
	if doubt != nil {
		m.alarm(doubt)
	}
	return baseFee, tip, err
}

// fees returns the fees of a transaction that has to outbid earlier attempts at its
// nonce.
func (m *TxManager) fees(ctx context.Context, outbid []cursor.Attempt, c layer1.Content) (layer1.Bid, error) {
	baseFee, tip, err := m.market(ctx)
	if err != nil {
		return layer1.Bid{}, err
	}
	a := layer1.Auction{Call: c, Market: layer1.Bid{Tip: tip, Fee: baseFee}, Rival: m.hasRival(outbid), Caps: layer1.Bid{
		Tip: Cap(m.cursors(), cursor.SettingMaxTip, m.cfg.MaxTipPerGas), Fee: m.MaxFeePerGas(),
		Blob: Cap(m.cursors(), cursor.SettingMaxBlobFee, m.cfg.MaxBlobFeePerGas),
	}}
	if c.HasBlobs() {
		if a.Market.Blob, err = m.client.BlobBaseFee(ctx); err != nil {
			return layer1.Bid{}, err
		}
	}
	for _, attempt := range outbid {
		tx, err := layer1.DecodeAttempt(attempt)
		if err != nil {
			return layer1.Bid{}, err
		}
		a.Earlier = append(a.Earlier, tx)
	}
	for _, other := range m.pending(m.cursors()) {
		if tx, err := layer1.DecodeAttempt(newest(other)); err == nil && (len(outbid) == 0 || tx.Nonce() != a.Earlier[0].Nonce()) {
			a.Others = append(a.Others, tx)
		}
	}
	f, refused := m.client.Bid(ctx, m.signer.Address(), a)
	if errors.Is(refused, layer1.ErrFeeCap) {
		m.cappedAt.Store(new(time.Now()))
	}
	return f, refused
}

// cappedFor is longer than the time between two bids for an anchor that waits.
const cappedFor = 2 * time.Minute

// Capped reports whether a cap has prevented a bid within the last two minutes. Any goroutine may call it.
func (m *TxManager) Capped() bool {
	at := m.cappedAt.Load()
	return at != nil && time.Since(*at) < cappedFor
}

// hasRival says whether a pool has refused the newest attempt, because it has another transaction at that nonce, such
// as a lost cluster's. The market's price is not enough then.
func (m *TxManager) hasRival(attempts []cursor.Attempt) bool {
	for _, hash := range m.underpriced {
		if len(attempts) > 0 && hash == attempts[len(attempts)-1].TxHash {
			return true
		}
	}
	return false
}

// Cap returns, in wei, the value that an operator gave a setting in gwei, or else the configured one.
func Cap(c *cursor.Cursor, s cursor.Setting, configured *big.Int) *big.Int {
	gwei, given := c.Setting(s, 0)
	if !given {
		return configured
	}
	wei := new(big.Int).Mul(new(big.Int).SetUint64(gwei), big.NewInt(params.GWei))
	return wei.Add(wei, new(big.Int).SetUint64(c.Fraction(s)))
}

// gasLimit returns the limit for content whose gas is its allowance. If rehearse is set, all earlier anchors must be in
// the chain. The call is then executed without sending it, so that a definite refusal costs neither an intent nor gas.
func (m *TxManager) gasLimit(ctx context.Context, c layer1.Content, rehearse bool) (uint64, error) {
	allowance := c.Gas
	var err error
	if c.Gas, err = m.client.WithinChainLimit(ctx, allowance*max(m.stretch, 1000)/1000); err != nil || !rehearse {
		return c.Gas, err
	}
	limit, err := m.contract.Rehearse(ctx, m.signer.Address(), c)
	if limit > c.Gas {
		m.stretch = cost.PerMille(limit, allowance)
	}
	return limit, err
}
