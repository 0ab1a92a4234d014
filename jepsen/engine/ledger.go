package engine

// Changes are added modulo 2^64, so a negated amount subtracts. That holds for balances and checksums alike.

import (
	"math/bits"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/models"
)

// ledger has the balances and both checksums. It is the models.Funds of the order book.
type ledger struct {
	markets       map[uint32]*market
	balances      map[holding]*balance
	orders, funds uint64         // checksums
	trades        []models.Trade // of the newest transition
}

// holding names a balance. It has no padding, so that a map hashes it in one step.
type holding struct{ account, asset uint64 }

type balance struct{ total, locked uint64 }

// market has the terms that concern money.
type market struct {
	base, quote        uint32
	lot                uint64
	unit               uint64 // base units that a price is quoted for
	makerFee, takerFee uint32 // millionths
}

const million = 1_000_000

func newLedger() *ledger {
	return &ledger{markets: map[uint32]*market{}, balances: map[holding]*balance{}}
}

// weight is the weight of a record in a checksum.
func weight(h uint64, fields ...uint64) uint64 {
	for _, v := range fields {
		h = (h ^ v) * 0x9e3779b97f4a7c15
		h ^= h >> 32
	}
	return h | 1
}

func (l *ledger) balance(account uint64, asset uint32) *balance {
	b := l.balances[holding{account, uint64(asset)}]
	if b == nil {
		b = &balance{}
		l.balances[holding{account, uint64(asset)}] = b
	}
	return b
}

func (l *ledger) available(account uint64, asset uint32) uint64 {
	if b := l.balances[holding{account, uint64(asset)}]; b != nil {
		return b.total - b.locked
	}
	return 0
}

func (l *ledger) add(account uint64, asset uint32, change uint64) {
	l.balance(account, asset).total += change
	l.funds += weight(2, account, uint64(asset)) * change
}

// Admit checks that the account has all that the order may lock. A market bid is limited by its Budget instead.
func (l *ledger) Admit(id uint32, o *models.Order, replaced models.Order) bool {
	m := l.markets[id]
	o.FeeCap = max(m.makerFee, m.takerFee)
	if _, fits := m.cost(o.Price, o.Remaining, o.FeeCap); !fits {
		return false // an ask too: no bid could pay for it
	}
	asset, need := m.lock(o, o.Remaining)
	_, freed := m.lock(&replaced, replaced.Remaining)
	return need <= l.available(o.Account, asset)+freed
}

// Budget lets a market bid take as many lots as the available balance pays for, with the taker's fee.
func (l *ledger) Budget(id uint32, account uint64) models.Budget {
	m := l.markets[id]
	left := l.available(account, m.quote)
	return func(price, size uint64) uint64 {
		perLot, _ := mulDiv(price, m.lot, m.unit)
		beforeFee, _ := mulDiv(left, million, million+uint64(m.takerFee))
		lots := min(size/m.lot, beforeFee/perLot)
		left -= lots*perLot + fee(lots*perLot, m.takerFee)
		return lots * m.lot
	}
}

// Traded moves the money of a fill.
func (l *ledger) Traded(id uint32, maker, taker models.Order, size uint64) {
	m := l.markets[id]
	quote, _ := mulDiv(maker.Price, size, m.unit)
	makerFee, takerFee := fee(quote, min(m.makerFee, maker.FeeCap)), fee(quote, m.takerFee)
	l.trades = append(l.trades, models.Trade{
		Market: id, Maker: maker.Account, Taker: taker.Account, TakerSide: taker.Side,
		Size: size, Quote: quote, MakerFee: makerFee, TakerFee: takerFee,
	})
	if taker.Side == command.Ask {
		size, quote = -size, -quote
	}
	l.add(taker.Account, m.base, size)
	l.add(taker.Account, m.quote, -quote-takerFee)
	l.add(maker.Account, m.base, -size)
	l.add(maker.Account, m.quote, quote-makerFee)
	l.add(feeAccount, m.quote, makerFee+takerFee)
}

// Resized keeps an order's lock and its part of the checksum current.
func (l *ledger) Resized(id uint32, o models.Order, before uint64) {
	m := l.markets[id]
	asset, now := m.lock(&o, o.Remaining)
	_, was := m.lock(&o, before)
	l.balance(o.Account, asset).locked += now - was
	l.orders += weight(1, uint64(id), uint64(o.Side), o.Price, o.Account, o.ClientID) * (o.Remaining - before)
}

// lock returns what a size of an admitted order locks.
func (m *market) lock(o *models.Order, size uint64) (asset uint32, amount uint64) {
	if o.Side == command.Ask {
		return m.base, size
	}
	amount, _ = m.cost(o.Price, size, o.FeeCap)
	return m.quote, amount
}

// cost returns the most that a bid can cost. Fees are rounded up, so that is the cost if each lot is a fill of its own.
func (m *market) cost(price, size uint64, rate uint32) (amount uint64, fits bool) {
	perLot, fits := mulDiv(price, m.lot, m.unit)
	withFee, carry := bits.Add64(perLot, fee(perLot, rate), 0)
	over, amount := bits.Mul64(withFee, size/m.lot)
	return amount, fits && carry == 0 && over == 0
}

// fee returns rate millionths of an amount, rounded up.
func fee(amount uint64, rate uint32) uint64 {
	return amount/million*uint64(rate) + (amount%million*uint64(rate)+million-1)/million
}

// mulDiv returns a * b / c, rounded down.
func mulDiv(a, b, c uint64) (quotient uint64, fits bool) {
	hi, lo := bits.Mul64(a, b)
	if hi >= c {
		return 0, false
	}
	quotient, _ = bits.Div64(hi, lo, c)
	return quotient, true
}
