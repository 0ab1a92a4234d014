package state

// Amounts are unsigned 64-bit numbers, and products have 128 bits. Nothing here
// wraps around: each function reports a result that does not fit.

import (
	"math/bits"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// MaxDecimals is the most decimals that an asset may have. In practice tokens
// have at most 18, and 10^18 fits into 64 bits.
const MaxDecimals = 18

// feeUnit is the denominator of fee rates: a rate is in hundredths of a basis point.
const feeUnit = 1_000_000

// pow10 returns 10^n for n <= MaxDecimals.
func pow10(n uint8) uint64 {
	p := uint64(1)
	for range n {
		p *= 10
	}
	return p
}

func add(a, b uint64) (sum uint64, ok bool) {
	sum, carry := bits.Add64(a, b, 0)
	return sum, carry == 0
}

func mul(a, b uint64) (product uint64, ok bool) {
	hi, lo := bits.Mul64(a, b)
	return lo, hi == 0
}

func saturatingAdd(a, b uint64) uint64 {
	if sum, ok := add(a, b); ok {
		return sum
	}
	return ^uint64(0)
}

// fee returns amount x rate / 1,000,000, rounded up. It never exceeds amount,
// because a rate is below one.
func fee(amount uint64, rate uint16) uint64 {
	hi, lo := bits.Mul64(amount, uint64(rate))
	q, r := bits.Div64(hi, lo, feeUnit)
	if r > 0 {
		q++
	}
	return q
}

// lotQuote returns the quote amount of one lot at price, which is a multiple of
// the tick. By the market's rule it is a whole number.
func (m *Market) lotQuote(price uint64) (amount uint64, ok bool) {
	hi, lo := bits.Mul64(price, m.Lot)
	scale := pow10(m.Decimals)
	if hi >= scale {
		return 0, false
	}
	amount, _ = bits.Div64(hi, lo, scale)
	return amount, true
}

// bidLock returns the quote units that a bid of size at price locks: for each
// lot, its quote amount and the fee for a fill of that lot alone. Fees are
// rounded up for each fill, so no division of the order into fills costs more.
func (m *Market) bidLock(price, size uint64, feeCap uint16) (amount uint64, ok bool) {
	q, ok := m.lotQuote(price)
	if !ok {
		return 0, false
	}
	each, ok := add(q, fee(q, feeCap))
	if !ok {
		return 0, false
	}
	return mul(each, size/m.Lot)
}

// Funds returns the asset and the amount that a new limit order needs available. Price and size fit tick and lot. ok is
// false if the amount exceeds 64 bits.
func (m *Market) Funds(side command.Side, price, size uint64) (asset uint32, amount uint64, ok bool) {
	amount, ok = m.lock(OrderKey{Side: side, Price: price}, &Order{FeeCap: m.feeCap()}, size)
	return m.lockedAsset(side), amount, ok
}

// quote returns the quote amount of size at price, exactly.
func (m *Market) quote(price, size uint64) (amount uint64, ok bool) {
	q, ok := m.lotQuote(price)
	if !ok {
		return 0, false
	}
	return mul(q, size/m.Lot)
}

// affordable returns the largest size that budget pays for at price, with the
// taker fee. In whole numbers, k x q + ceil(k x q x f) <= budget implies k x q
// <= floor(budget x unit / (unit + f)).
func (m *Market) affordable(price, budget uint64) uint64 {
	q, ok := m.lotQuote(price)
	if !ok || q == 0 {
		return 0
	}
	hi, lo := bits.Mul64(budget, feeUnit)
	spend, _ := bits.Div64(hi, lo, feeUnit+uint64(m.TakerFee))
	size, ok := mul(spend/q, m.Lot)
	if !ok {
		return ^uint64(0) - ^uint64(0)%m.Lot
	}
	return size
}

// validTerms reports whether a market may be created: every price and size that
// fits tick and lot must have a whole quote amount.
func (m *Market) validTerms() bool {
	if m.Base == m.Quote || m.Tick == 0 || m.Lot == 0 {
		return false
	}
	hi, lo := bits.Mul64(m.Tick, m.Lot)
	return bits.Rem64(hi, lo, pow10(m.Decimals)) == 0
}

// feeCap returns the highest fee rate that an order entered now can pay.
func (m *Market) feeCap() uint16 { return max(m.MakerFee, m.TakerFee) }
