package tables

import (
	"errors"

	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/sync/solvency"
)

// Edge is one of the two ends of a period.
type Edge string

// The ends.
const (
	Opening Edge = "opening"
	Closing Edge = "closing"
)

// State is the book at an end of a period.
type State interface {
	state.Getter
	state.Ascender
}

func balancesLayout(at Edge) layout {
	return layout{string(at) + "_balances", "account:serial asset:serial symbol:word? total:amount available:amount locked:amount"}
}

func restingLayout(at Edge) layout {
	return layout{string(at) + "_orders", `account:number order_id:number client_id:number? market:serial symbol:word?
		side:word price:amount remaining:amount post_only:bool`}
}

var (
	accountsLayout = layout{"accounts", "account:serial address:hex"}
	assetsLayout   = layout{"assets", "asset:serial symbol:word? decimals:serial token:hex"}
	marketsLayout  = layout{"markets", `market:serial symbol:word? base:serial quote:serial tick:amount lot:amount
		maker_fee_ppm:serial taker_fee_ppm:serial status:word`}
	liabilitiesLayout = layout{"liabilities", `block:serial asset:serial symbol:word? balances:amount?
		unclaimed_withdrawals:amount? queued_deposits:amount? paid_after_freeze:amount? owed:amount? payable:amount?
		finding:word`}
)

// closingTables are those that describe the end of a period.
func closingTables() []layout {
	return []layout{
		balancesLayout(Closing), restingLayout(Closing), accountsLayout, assetsLayout, marketsLayout, liabilitiesLayout,
	}
}

// WriteState writes the balances and the resting orders at one end. With the closing ones it writes the accounts, the
// assets and the markets.
func (e *Export) WriteState(at Edge, s State) error {
	n := newNames(e.Symbols, s)
	err := errors.Join(
		e.writeWhole(balancesLayout(at), func(t *table) error { return e.balances(t, s, n) }),
		e.writeWhole(restingLayout(at), func(t *table) error { return e.resting(t, s, n) }))
	if err == nil && at == Closing {
		err = e.writeRegisters(s, n)
	}
	return errors.Join(err, n.err)
}

func (e *Export) balances(t *table, s State, n *names) error {
	accounts := e.Accounts
	if len(accounts) == 0 {
		accounts = []uint64{state.FeeAccount}
		add := func(id uint64, _ state.Account) bool { accounts = append(accounts, id); return true }
		if err := state.AscendAccounts(s, add); err != nil {
			return err
		}
	}
	for _, account := range accounts {
		err := state.AscendBalances(s, account, func(id uint32, b state.Balance) bool {
			a := n.asset(id)
			t.number(account).asset(a).amount(b.Available+b.Locked, a).amount(b.Available, a).amount(b.Locked, a).end()
			return true
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (e *Export) resting(t *table, s State, n *names) error {
	return state.AscendOrders(s, func(k state.OrderKey, o state.Order) bool {
		if m := n.market(k.Market); e.shows(o.Account) {
			t.number(o.Account).number(k.ID).id(o.ClientID).market(m).text(k.Side.String())
			t.amount(k.Price, m.quote).amount(o.Remaining, m.base).bool(o.PostOnly).end()
		}
		return true
	})
}

func (e *Export) writeRegisters(s State, n *names) error {
	accounts := func(t *table) error {
		return state.AscendAccounts(s, func(id uint64, a state.Account) bool {
			if e.shows(id) {
				t.number(id).hex(a.Address[:]).end()
			}
			return true
		})
	}
	assets := func(t *table) error {
		return state.AscendAssets(s, func(id uint32, a state.Asset) bool {
			t.asset(n.asset(id)).number(uint64(a.Decimals)).hex(a.Token[:]).end()
			return true
		})
	}
	markets := func(t *table) error {
		return state.AscendMarkets(s, func(id uint32, record state.Market) bool {
			m := n.market(id)
			t.market(m).number(m.base.id).number(m.quote.id).amount(record.Tick, m.quote).amount(record.Lot, m.base)
			t.number(uint64(record.MakerFee)).number(uint64(record.TakerFee)).text(record.Status.String()).end()
			return true
		})
	}
	return errors.Join(
		e.writeWhole(accountsLayout, accounts), e.writeWhole(assetsLayout, assets), e.writeWhole(marketsLayout, markets))
}

// WriteLiabilities writes a comparison of the closing state with the contract's money.
func (e *Export) WriteLiabilities(r *solvency.Report, s State) error {
	n := newNames(e.Symbols, s)
	return e.writeWhole(liabilitiesLayout, func(t *table) error {
		for i := range r.Assets {
			x := &r.Assets[i]
			a := n.asset(x.ID)
			t.number(r.Block).asset(a).amount(x.Supply, a).amount(x.Unclaimed, a).amount(x.Queued, a)
			t.amount(x.Released, a).amount(x.Owed, a).amount(x.Payable, a).text(x.Finding.String()).end()
		}
		return n.err
	})
}
