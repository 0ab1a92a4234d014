package layer1

// Anchors and single transactions choose their fees here. A bid pays the market's price, and enough to replace every
// earlier attempt at its nonce, within the sender's caps and what nodes let a transaction cost.

import (
	"context"
	"fmt"
	"math/big"
	"slices"

	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/params"
)

// auction is what a bid depends on.
type auction struct {
	call    content
	earlier []*types.Transaction
	market  fees // fee is the base fee
	caps    fees
	others  []*types.Transaction // of the account, whose costs pools add to this one's
	rival   bool                 // a pool has an unknown transaction at the nonce
}

// bid returns the least fees that are likely to be mined.
func (a auction) bid() (out fees, _ error) {
	least := a.least(leastBump)
	if a.call.blobs() {
		if a.market.blob.Cmp(a.caps.blob) >= 0 || least.blob.Cmp(a.caps.blob) > 0 {
			return fees{}, fmt.Errorf("blob base fee %s, smallest replacement %s, cap %s wei per blob gas: %w",
				a.market.blob, least.blob, a.caps.blob, ErrFeeCap)
		}
		out.blob = minBig(a.caps.blob, maxBig(times(a.market.blob, 2), least.blob))
	}
	limit := a.limit(out.blob)
	if a.market.fee.Cmp(limit) >= 0 || least.fee.Cmp(limit) > 0 {
		return fees{}, fmt.Errorf("base fee %s, smallest replacement %s, cap %s wei for each of %d gas: %w",
			a.market.fee, least.fee, limit, a.call.gas, ErrFeeCap)
	}
	if tips := minBig(limit, a.caps.tip); least.tip.Cmp(tips) > 0 {
		return fees{}, fmt.Errorf("smallest replacement has a tip of %s, cap %s wei per gas: %w", least.tip, tips, ErrFeeCap)
	}
	tip := minBig(maxBig(a.market.tip, a.least(tipBump(len(a.earlier))).tip), a.caps.tip)
	if !a.call.blobs() && len(a.earlier) > 0 && bump(tip, leastBump).Cmp(a.caps.tip) > 0 {
		tip = a.caps.tip // no later attempt could get there
	}
	out.fee = minBig(limit, maxBig(feeCap(a.market.fee, tip), least.fee))
	if a.rival { // Its fees are unknown. A high fee cap costs nothing, but half of the limit is left for later attempts.
		tip = maxBig(tip, minBig(usualTip, a.caps.tip))
		out.fee = maxBig(out.fee, minBig(feeCap(least.fee, tip), new(big.Int).Rsh(limit, 1)))
	}
	out.tip = minBig(tip, out.fee)
	return out, nil
}

// least returns the smallest fees that replace the earlier attempts, if a plain one's tip is to rise to a percentage.
func (a auction) least(onTip int64) fees {
	onFee := int64(leastBump)
	if a.call.blobs() {
		onTip, onFee = blobBump, blobBump
	}
	least := fees{tip: big.NewInt(1), fee: new(big.Int), blob: new(big.Int)} // pools refuse a tip of 0
	for _, tx := range a.earlier {
		least.tip = maxBig(least.tip, bump(tx.GasTipCap(), onTip))
		least.fee = maxBig(least.fee, bump(tx.GasFeeCap(), onFee))
		if fee := tx.BlobGasFeeCap(); fee != nil {
			least.blob = maxBig(least.blob, bump(fee, blobBump))
		}
	}
	return least
}

// limit returns the highest fee cap next to one for blobs, which is nil without any.
func (a auction) limit(blob *big.Int) *big.Int {
	if blob != nil {
		blob = times(blob, int64(len(a.call.hashes))*params.BlobTxBlobGasPerBlob)
	}
	return minBig(a.caps.fee, nodeFeeLimit(a.call.gas, blob))
}

// atCaps returns a bid with its fee caps at their limits, and whether that is needed because no later bid could replace it.
// Such a bid would otherwise be stuck once the market has passed it. Only the base fees are paid, so this costs nothing.
func (a auction) atCaps(f fees) (_ fees, needed bool) {
	a.earlier = []*types.Transaction{a.call.transaction(new(big.Int), 0, f)}
	_, err := a.bid()
	if a.call.blobs() && a.limit(a.caps.blob).Cmp(f.fee) >= 0 {
		f.blob = a.caps.blob
	}
	f.fee = a.limit(f.blob)
	return f, err != nil
}

// bid holds an auction for an account.
func (c *Client) bid(ctx context.Context, from [20]byte, a auction) (f fees, err error) {
	if f, err = a.bid(); err != nil {
		return f, err
	}
	if highest, needed := a.atCaps(f); needed && c.mayAfford(ctx, from, a, highest) {
		return highest, nil
	}
	return f, nil
}

// mayAfford reports whether an account is seen to have what pools demand for a transaction.
func (c *Client) mayAfford(ctx context.Context, from [20]byte, a auction, f fees) bool {
	cost := a.call.transaction(new(big.Int), 0, f).Cost()
	for _, tx := range a.others {
		cost.Add(cost, tx.Cost())
	}
	balance, err := c.Balance(ctx, from, Latest)
	return err == nil && balance.Cmp(cost) >= 0
}

// The caps of a single transaction, in gwei. They rise with the market, so that a command is never refused for them.
const (
	singleMaxFee, singleMaxBlobFee = 500, 100
	singleMaxTip, urgentMaxTip     = 5, 50
	urgentTip                      = 5 // at least
)

// fees returns the next bid. An emergency bids as if the base fee had doubled, with four times the market's tip.
func (s *single) fees(ctx context.Context) (fees, error) {
	baseFee, tip, _, err := s.client.market(ctx)
	if err != nil {
		return fees{}, err
	}
	gwei := func(n int64) *big.Int { return big.NewInt(n * params.GWei) }
	from, a := s.signer.Address(), auction{call: s.call, earlier: s.attempts, market: fees{tip: tip, fee: baseFee}}
	if s.rival != nil {
		a.earlier = append(slices.Clone(a.earlier), s.call.transaction(new(big.Int), 0, *s.rival))
	}
	least := a.least(leastBump) // so only the tip ends the bidding
	a.caps.tip = maxBig(gwei(singleMaxTip), times(tip, 2))
	a.caps.fee = maxBig(maxBig(gwei(singleMaxFee), least.fee), feeCap(baseFee, tip))
	if s.call.blobs() {
		if a.market.blob, err = s.client.BlobBaseFee(ctx); err != nil {
			return fees{}, err
		}
		a.caps.blob = maxBig(maxBig(gwei(singleMaxBlobFee), least.blob), times(a.market.blob, 2))
	}
	if s.urgent {
		a.caps.tip = maxBig(a.caps.tip, gwei(urgentMaxTip))
		if s.rival != nil {
			a.caps.tip = maxBig(a.caps.tip, bump(s.rival.tip, blobBump))
		}
		high := a
		high.market = fees{tip: maxBig(times(tip, 4), gwei(urgentTip)), fee: times(baseFee, 2), blob: a.market.blob}
		if f, failed := s.client.bid(ctx, from, high); failed == nil && s.client.mayAfford(ctx, from, a, f) {
			return f, nil
		}
	}
	return s.client.bid(ctx, from, a)
}

func times(v *big.Int, n int64) *big.Int { return new(big.Int).Mul(v, big.NewInt(n)) }
