package cost

// A Purse infers spending from balances, so money that arrives between two readings hides spending of the same amount.
// Replicas count receipts instead (layer1.Spending).

import "math/big"

const (
	dayMs      = 24 * 60 * 60 * 1000
	hourMs     = dayMs / 24
	togetherMs = 5 * 60 * 1000 // expenses less than five minutes apart are merged, which bounds a day's list
	// MostDays is the upper limit of Days.
	MostDays = 3650
)

// Purse is an account's balance over the last day. The zero value is ready. One goroutine uses it.
type Purse struct {
	balance *big.Int // nil before the first Note
	beganMs int64
	spent   []spending // the oldest first
}

type spending struct {
	atMs int64
	wei  *big.Int
}

// Note takes the balance in wei at a time in milliseconds.
func (p *Purse) Note(balance *big.Int, nowMs int64) {
	if p.balance == nil {
		p.beganMs = nowMs
	} else if less := new(big.Int).Sub(p.balance, balance); less.Sign() > 0 {
		if n := len(p.spent); n > 0 && nowMs-p.spent[n-1].atMs < togetherMs {
			p.spent[n-1].wei.Add(p.spent[n-1].wei, less)
		} else {
			p.spent = append(p.spent, spending{nowMs, less})
		}
	}
	p.balance = balance
	for len(p.spent) > 0 && nowMs-p.spent[0].atMs >= dayMs {
		p.spent = p.spent[1:]
	}
}

// Balance is the newest, in wei; nil before the first.
func (p *Purse) Balance() *big.Int { return p.balance }

// Spent returns the amount that left the account within the last day, in wei, since the first Note.
func (p *Purse) Spent() *big.Int {
	sum := new(big.Int)
	for _, s := range p.spent {
		sum.Add(sum, s.wei)
	}
	return sum
}

// Days returns how many days the balance lasts if spending goes on as in the last day, or as since the first Note if that is less
// than a day ago.
func (p *Purse) Days(nowMs int64) float64 {
	return Days(p.balance, p.Spent(), nowMs-p.beganMs)
}

// Days returns how many days a balance lasts if an amount was spent within some time, which counts as an hour to a day.
func Days(balance, spent *big.Int, withinMs int64) float64 {
	if balance == nil || spent.Sign() == 0 {
		return MostDays
	}
	ratio, _ := new(big.Rat).SetFrac(balance, spent).Float64()
	return min(MostDays, ratio*float64(min(max(withinMs, hourMs), dayMs))/dayMs)
}
