package layer1

// The rules of pools, and the market's prices. One endpoint suggests the tip, and the tips of recent blocks show whether
// that is plausible.

import (
	"context"
	"fmt"
	"math/big"
	"slices"

	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/params"
)

// blobBump is the pools' minimum for blob transactions, in percent, on all three fees.
const blobBump = 200

// leastBump is the pools' minimum for plain transactions, in percent, on both fees.
const leastBump = 110

// tipBump is the tip that replaces a plain transaction after so many attempts, in percent of the last one. A private relay does
// not state which tip it wants, so the steps grow. The fee cap rises only by the pools' minimum, so that it does not reach the
// hard cap before the tip is high enough.
func tipBump(attempts int) int64 {
	steps := []int64{leastBump, leastBump, 125, 150, 200}
	return steps[min(attempts, len(steps)-1)]
}

// Bid has the fees of one transaction, in wei per gas.
type Bid struct {
	Tip, Fee *big.Int
	Blob     *big.Int // nil for a plain transaction
}

// nodeFeeLimit is the highest fee cap with which nodes accept a transaction of so much gas. By default geth, Besu and reth
// refuse a transaction that could cost more than one ether. reth includes the possible cost of the blobs: blobs is that cost in
// wei, nil for none.
func nodeFeeLimit(gas uint64, blobs *big.Int) *big.Int {
	most := big.NewInt(params.Ether)
	if blobs != nil {
		most.Sub(most, blobs)
	}
	return most.Div(most, new(big.Int).SetUint64(gas))
}

// trustedTip is the tip up to which the client accepts a suggestion without a check, because a wrong one costs little. usualTip
// is the least that recent blocks are taken to have paid: blocks without transactions show no tip.
var (
	trustedTip = big.NewInt(5 * params.GWei) //nolint:gochecknoglobals // a constant
	usualTip   = big.NewInt(params.GWei)     //nolint:gochecknoglobals // a constant
)

// The client compares a suggested tip with the tips of tipBlocks recent blocks, in each with that at tipPercentile. Nodes suggest
// the tip at the 60th percentile.
const (
	tipBlocks     = 20
	tipPercentile = 60
)

// TipError is a tip that an endpoint suggests and that is far above those of recent blocks. The manager does not pay it.
type TipError struct {
	Suggested, Paid *big.Int // wei per gas; Paid is the highest of recent blocks, which the manager pays instead
}

func (e *TipError) Error() string {
	return fmt.Sprintf("an L1 endpoint suggests a tip of %s wei per gas, recent blocks paid %s at most: that is paid instead; "+
		"if it continues, use another endpoint", e.Suggested, e.Paid)
}

// suggestedTip returns the preferred endpoint's suggestion. One above trustedTip counts only as far as a quorum shares it,
// because an endpoint that lies about the tip can lie about recent blocks too.
func (c *Client) suggestedTip(ctx context.Context) (*big.Int, error) {
	const method = "eth_maxPriorityFeePerGas"
	read := func(ask requester) (*big.Int, error) {
		var tip hexutil.Big
		err := ask(&tip, method)
		if IsAnswer(err) { // a node may lack the method
			return new(big.Int).Set(usualTip), nil
		}
		return tip.ToInt(), err
	}
	r := c.router
	tip, err := read(r.anyEndpoint(ctx))
	if err != nil || r.quorum == 1 || tip.Cmp(trustedTip) <= 0 {
		return tip, err
	}
	all, err := fromEach(ctx, r, method, read)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(all, (*big.Int).Cmp)
	return all[len(all)-r.quorum], nil
}

// paidTip returns the highest tip that recent blocks paid, by eth_feeHistory, and at least usualTip. It is nil if the node has no
// history.
func (c *Client) paidTip(ctx context.Context) (*big.Int, error) {
	var history struct {
		Reward [][]*hexutil.Big `json:"reward"`
	}
	err := c.router.call(ctx, &history, "eth_feeHistory", hexutil.Uint64(tipBlocks), string(Latest), []int{tipPercentile})
	if IsAnswer(err) {
		return nil, nil //nolint:nilnil // documented
	}
	if err != nil {
		return nil, fmt.Errorf("read what recent blocks paid: %w", err)
	}
	if len(history.Reward) == 0 {
		return nil, nil //nolint:nilnil // documented
	}
	paid := usualTip
	for _, block := range history.Reward {
		for _, tip := range block {
			if tip != nil {
				paid = maxBig(paid, tip.ToInt())
			}
		}
	}
	return paid, nil
}

// bump is the smallest fee that replaces v: percent of v, rounded up, and at least
// v + 1.
func bump(v *big.Int, percent int64) *big.Int {
	b := new(big.Int).Mul(v, big.NewInt(percent))
	b.Add(b, big.NewInt(99))
	b.Div(b, big.NewInt(100))
	if b.Cmp(v) <= 0 {
		b.Add(v, big.NewInt(1))
	}
	return b
}

func maxBig(a, b *big.Int) *big.Int {
	if a.Cmp(b) >= 0 {
		return a
	}
	return b
}

func minBig(a, b *big.Int) *big.Int {
	if a.Cmp(b) <= 0 {
		return a
	}
	return b
}

// feeCap is twice the base fee, and the tip. The base fee needs six full blocks to double.
func feeCap(baseFee, tip *big.Int) *big.Int {
	c := new(big.Int).Lsh(baseFee, 1)
	return c.Add(c, tip)
}
