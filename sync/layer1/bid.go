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

// Auction is what a bid depends on.
type Auction struct {
	Call    Content
	Earlier []*types.Transaction
	Market  Bid // Fee is the base fee
	Caps    Bid
	Others  []*types.Transaction // of the account, whose costs pools add to this one's
	Rival   bool                 // a pool has an unknown transaction at the nonce
}

// bid returns the least fees that are likely to be mined.
func (a Auction) bid() (out Bid, _ error) {
	least := a.least(leastBump)
	if a.Call.HasBlobs() {
		if a.Market.Blob.Cmp(a.Caps.Blob) >= 0 || least.Blob.Cmp(a.Caps.Blob) > 0 {
			return Bid{}, fmt.Errorf("blob base fee %s, smallest replacement %s, cap %s wei per blob gas: %w",
				a.Market.Blob, least.Blob, a.Caps.Blob, ErrFeeCap)
		}
		out.Blob = minBig(a.Caps.Blob, maxBig(times(a.Market.Blob, 2), least.Blob))
	}
	limit := a.limit(out.Blob)
	if a.Market.Fee.Cmp(limit) >= 0 || least.Fee.Cmp(limit) > 0 {
		return Bid{}, fmt.Errorf("base fee %s, smallest replacement %s, cap %s wei for each of %d gas: %w",
			a.Market.Fee, least.Fee, limit, a.Call.Gas, ErrFeeCap)
	}
	if tips := minBig(limit, a.Caps.Tip); least.Tip.Cmp(tips) > 0 {
		return Bid{}, fmt.Errorf("smallest replacement has a tip of %s, cap %s wei per gas: %w", least.Tip, tips, ErrFeeCap)
	}
	tip := minBig(maxBig(a.Market.Tip, a.least(tipBump(len(a.Earlier))).Tip), a.Caps.Tip)
	if !a.Call.HasBlobs() && len(a.Earlier) > 0 && bump(tip, leastBump).Cmp(a.Caps.Tip) > 0 {
		tip = a.Caps.Tip // no later attempt could get there
	}
	out.Fee = minBig(limit, maxBig(feeCap(a.Market.Fee, tip), least.Fee))
	if a.Rival { // Its fees are unknown. A high fee cap costs nothing, but half of the limit is left for later attempts.
		tip = maxBig(tip, minBig(usualTip, a.Caps.Tip))
		out.Fee = maxBig(out.Fee, minBig(feeCap(least.Fee, tip), new(big.Int).Rsh(limit, 1)))
	}
	out.Tip = minBig(tip, out.Fee)
	return out, nil
}

// least returns the smallest fees that replace the earlier attempts, if a plain one's tip is to rise to a percentage.
func (a Auction) least(onTip int64) Bid {
	onFee := int64(leastBump)
	if a.Call.HasBlobs() {
		onTip, onFee = blobBump, blobBump
	}
	least := Bid{Tip: big.NewInt(1), Fee: new(big.Int), Blob: new(big.Int)} // pools refuse a tip of 0
	for _, tx := range a.Earlier {
		least.Tip = maxBig(least.Tip, bump(tx.GasTipCap(), onTip))
		least.Fee = maxBig(least.Fee, bump(tx.GasFeeCap(), onFee))
		if fee := tx.BlobGasFeeCap(); fee != nil {
			least.Blob = maxBig(least.Blob, bump(fee, blobBump))
		}
	}
	return least
}

// limit returns the highest fee cap next to one for blobs, which is nil without any.
func (a Auction) limit(blob *big.Int) *big.Int {
	if blob != nil {
		blob = times(blob, int64(len(a.Call.Hashes))*params.BlobTxBlobGasPerBlob)
	}
	return minBig(a.Caps.Fee, nodeFeeLimit(a.Call.Gas, blob))
}

// atCaps returns a bid with its fee caps at their limits, and whether that is needed because no later bid could replace it.
// Such a bid would otherwise be stuck once the market has passed it. Only the base fees are paid, so this costs nothing.
func (a Auction) atCaps(f Bid) (_ Bid, needed bool) {
	a.Earlier = []*types.Transaction{a.Call.Transaction(new(big.Int), 0, f)}
	_, err := a.bid()
	if a.Call.HasBlobs() && a.limit(a.Caps.Blob).Cmp(f.Fee) >= 0 {
		f.Blob = a.Caps.Blob
	}
	f.Fee = a.limit(f.Blob)
	return f, err != nil
}

// Bid holds an auction for an account.
func (c *Client) Bid(ctx context.Context, from [20]byte, a Auction) (f Bid, err error) {
	if f, err = a.bid(); err != nil {
		return f, err
	}
	if highest, needed := a.atCaps(f); needed && c.mayAfford(ctx, from, a, highest) {
		return highest, nil
	}
	return f, nil
}

// mayAfford reports whether an account is seen to have what pools demand for a transaction.
func (c *Client) mayAfford(ctx context.Context, from [20]byte, a Auction, f Bid) bool {
	cost := a.Call.Transaction(new(big.Int), 0, f).Cost()
	for _, tx := range a.Others {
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
func (s *single) fees(ctx context.Context) (Bid, error) {
	baseFee, tip, _, err := s.client.Market(ctx)
	if err != nil {
		return Bid{}, err
	}
	gwei := func(n int64) *big.Int { return big.NewInt(n * params.GWei) }
	from, a := s.signer.Address(), Auction{Call: s.call, Earlier: s.attempts, Market: Bid{Tip: tip, Fee: baseFee}}
	if s.rival != nil {
		a.Earlier = append(slices.Clone(a.Earlier), s.call.Transaction(new(big.Int), 0, *s.rival))
	}
	least := a.least(leastBump) // so only the tip ends the bidding
	a.Caps.Tip = maxBig(gwei(singleMaxTip), times(tip, 2))
	a.Caps.Fee = maxBig(maxBig(gwei(singleMaxFee), least.Fee), feeCap(baseFee, tip))
	if s.call.HasBlobs() {
		if a.Market.Blob, err = s.client.BlobBaseFee(ctx); err != nil {
			return Bid{}, err
		}
		a.Caps.Blob = maxBig(maxBig(gwei(singleMaxBlobFee), least.Blob), times(a.Market.Blob, 2))
	}
	if s.urgent {
		a.Caps.Tip = maxBig(a.Caps.Tip, gwei(urgentMaxTip))
		if s.rival != nil {
			a.Caps.Tip = maxBig(a.Caps.Tip, bump(s.rival.Tip, blobBump))
		}
		high := a
		high.Market = Bid{Tip: maxBig(times(tip, 4), gwei(urgentTip)), Fee: times(baseFee, 2), Blob: a.Market.Blob}
		if f, failed := s.client.Bid(ctx, from, high); failed == nil && s.client.mayAfford(ctx, from, a, f) {
			return f, nil
		}
	}
	return s.client.Bid(ctx, from, a)
}

func times(v *big.Int, n int64) *big.Int { return new(big.Int).Mul(v, big.NewInt(n)) }

// BelowMarket says whether a transaction's fee cap for gas or for blobs is below the market's price.
func BelowMarket(tx *types.Transaction, baseFee, blobFee *big.Int) bool {
	return tx.GasFeeCap().Cmp(baseFee) < 0 || ContentOf(tx).HasBlobs() && tx.BlobGasFeeCap().Cmp(blobFee) < 0
}
