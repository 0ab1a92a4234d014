package wire

import (
	"fmt"
	"math"
	"math/big"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// Rejection is a rejected transition, with the state that explains it. A receipt has only the code, because receipts
// are replicated.
type Rejection struct {
	Transition command.Transition // for an Amend, with the Side of the order
	Code       state.Code
	// Market is that of the order; zero if it is not known. For a CreateMarket it has only the base asset's Decimals.
	Market state.Market
	// Available returns the available balance of the transition's account.
	Available func(asset uint32) uint64
	// Format writes an amount of an asset.
	Format func(asset uint32, amount uint64) string
}

// Advice says in words what to change: the size, the price, or the balance. It is empty if the code says it all, or if
// the state no longer explains the code.
func (r *Rejection) Advice() string {
	t, m := &r.Transition, &r.Market
	switch {
	case r.Code == session.AmendAddsSize,
		r.Code == state.Malformed && t.Kind == command.Amend && !t.KeepsSize(): // its code below minimum version 6
		return "less than this size remains, perhaps after a fill: give a smaller size or none, or allow it to add size"
	case r.Code == state.InvalidMarket:
		return r.marketTerms()
	case r.Code == state.InsufficientBalance && (t.Kind == command.Withdraw || t.Kind == command.Transfer):
		return r.shortfall(t.Asset, t.Amount, "")
	case m.Lot == 0 || m.Tick == 0:
		return ""
	case r.Code == state.InvalidSize:
		return r.step("size", "lot", m.Base, t.Size, m.Lot)
	case r.Code == state.InvalidPrice:
		return r.step("price", "tick", m.Quote, t.Price, m.Tick)
	case r.Code == state.InsufficientBalance:
		return r.orderFunds()
	}
	return ""
}

// step names the multiples of a step that are nearest to a value.
func (r *Rejection) step(what, name string, asset uint32, value, step uint64) string {
	below := value - value%step
	nearest := r.Format(asset, max(below, step))
	if below > 0 && below <= math.MaxUint64-step {
		nearest += " or " + r.Format(asset, below+step)
	}
	return fmt.Sprintf("the %s %s must be a positive multiple of the %s, %s: use %s",
		what, r.Format(asset, value), name, r.Format(asset, step), nearest)
}

func (r *Rejection) orderFunds() string {
	t, m := &r.Transition, &r.Market
	asset, need, ok := m.Funds(t.Side, t.Price, t.Size)
	switch {
	case t.Kind == command.Amend: // what the order locks depends on the fees at the time when it was placed
		return fmt.Sprintf("the order needs more than it locks now, and account %d has only %s available",
			t.Account, r.describe(asset, r.Available(asset)))
	case t.Side == command.Ask:
		return r.shortfall(asset, need, "")
	case t.Type == command.Market:
		return fmt.Sprintf("account %d has %s available, which is too little at the best prices",
			t.Account, r.describe(asset, r.Available(asset)))
	case ok:
		return r.shortfall(asset, need, ", fees included")
	}
	return ""
}

func (r *Rejection) shortfall(asset uint32, need uint64, remark string) string {
	have := r.Available(asset)
	if have >= need {
		return ""
	}
	return fmt.Sprintf("%s is missing: account %d needs %s%s, and has %s available",
		r.Format(asset, need-have), r.Transition.Account, r.describe(asset, need), remark, r.Format(asset, have))
}

// describe writes an amount, and names its asset unless Format does.
func (r *Rejection) describe(asset uint32, amount uint64) string {
	if text := r.Format(asset, amount); text != fmt.Sprint(amount) {
		return text
	}
	return fmt.Sprintf("%d of asset %d", amount, asset)
}

// marketTerms explains why a market cannot be created.
func (r *Rejection) marketTerms() string {
	t := &r.Transition
	if t.Asset == t.Quote || t.Tick == 0 || t.Lot == 0 {
		return "base and quote must differ, and tick and lot must be above 0"
	}
	whole := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(r.Market.Decimals)), nil)
	least := func(other uint64) uint64 { // the smallest factor that makes the product a multiple of whole
		return whole.Uint64() / new(big.Int).GCD(nil, nil, whole, new(big.Int).SetUint64(other)).Uint64()
	}
	return fmt.Sprintf("a lot at a price of one tick must cost a whole number of the quote asset's base units: "+
		"make the lot a multiple of %s, or the tick a multiple of %s",
		r.Format(t.Asset, least(t.Tick)), r.Format(t.Quote, least(t.Lot)))
}
