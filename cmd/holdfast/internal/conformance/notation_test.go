package conformance

// The notation of the rules. In the usual market a price is a level, and a size a number of lots.

import (
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// The assets.
const (
	usd    = 1 + iota // 6 decimals; the usual quote asset
	gold              // 2 decimals; the usual base asset
	shares            // no decimals
	wei               // 18 decimals
	vast              // no decimals, and the largest supply
	orphan            // has another token on L1
	absent = 99       // no asset, market or account has this id
)

// The accounts with ample funds.
const (
	ann = 1 + iota
	ben
	bank // funds the other accounts
)

// The usual market. One lot costs 20,001 at level 0, so every fee needs rounding.
const (
	tick, lot          = 5, 20
	makerFee, takerFee = 1000, 2500
	bid, ask           = command.Bid, command.Ask
)

type tx command.Transition

func price(level int) uint64 { return uint64(100_005 + 500*level) }

// worse returns the level that is n steps behind level 0 for a taker of a side.
func worse(taker command.Side, n int) int {
	if taker == ask {
		return -n
	}
	return n
}

func owner(account uint64) command.Address {
	return command.Address{0xac, 18: byte(account >> 8), byte(account)}
}
func token(asset uint32) command.Address { return command.Address{0x70, 19: byte(asset)} }

func (t tx) tif(tif command.TIF) tx { t.TIF = tif; return t }
func (t tx) stp(stp command.STP) tx { t.STP = stp; return t }
func (t tx) named(client uint64) tx { t.ClientID = client; return t }
func (t tx) at(price uint64) tx     { t.Price = price; return t }
func (t tx) sized(size uint64) tx   { t.Size = size; return t }
func (t tx) in(market uint32) tx    { t.Market = market; return t }
func (t tx) imported() tx           { t.Kind = command.ImportOrder; return t }

func (t tx) fees(maker, taker uint16) tx { t.MakerFee, t.TakerFee = maker, taker; return t }

func (t tx) terms(base, quote uint32, tick, lot uint64) tx {
	t.Asset, t.Quote, t.Tick, t.Lot = base, quote, tick, lot
	return t
}

func (t tx) status(s command.MarketStatus) tx { t.Status = s; return t }

func (g *generator) newClient() uint64 { g.client++; return g.client }

// newMarket returns the transition that creates the next market, which becomes the current one.
func (g *generator) newMarket() tx {
	if g.market++; g.market == absent {
		g.market++
	}
	return create(g.market)
}

func create(market uint32) tx {
	return tx{Kind: command.CreateMarket, Market: market}.terms(gold, usd, tick, lot).fees(makerFee, takerFee)
}

func (g *generator) setFees(maker, taker uint16) tx {
	return tx{Kind: command.UpdateMarket, Market: g.market}.fees(maker, taker)
}

func (g *generator) setStatus(s command.MarketStatus) tx {
	return g.setFees(makerFee, takerFee).status(s)
}

func (g *generator) limit(account uint64, side command.Side, level int, lots uint64) tx {
	return tx{Kind: command.Place, Account: account, Side: side, Price: price(level)}.in(g.market).
		sized(lots * lot)
}

func (g *generator) atMarket(account uint64, side command.Side, lots uint64) tx {
	t := g.limit(account, side, 0, lots).at(0).tif(command.IOC)
	t.Type = command.Market
	return t
}

func amend(account, order, lots uint64) tx {
	return tx{Kind: command.Amend, Account: account, Order: order, Size: lots * lot}
}

func cancel(account, order uint64) tx {
	return tx{Kind: command.Cancel, Account: account, Order: order}
}
func cancelAll(account uint64) tx { return tx{Kind: command.CancelAll, Account: account} }

func register(asset uint32, decimals uint8) tx {
	return tx{Kind: command.RegisterAsset, Asset: asset, Decimals: decimals, Address: token(asset)}
}

func open(account uint64) tx {
	return tx{Kind: command.OpenAccount, Account: account, Address: owner(account)}
}

func (t tx) to(address command.Address) tx { t.Address = address; return t }

func transfer(from, to uint64, asset uint32, amount uint64) tx {
	t := tx(command.NewTransfer(from, to, asset, amount))
	if from == state.FeeAccount {
		t.Status |= command.FromFees
	}
	if to == state.FeeAccount {
		t.Status |= command.ToFees
	}
	return t
}

func withdraw(account uint64, asset uint32, amount uint64) tx {
	t := tx{Kind: command.Withdraw, Account: account, Asset: asset, Amount: amount, Address: owner(account)}
	if account == state.FeeAccount {
		t.Status = command.FromFees
	}
	return t
}

// trader opens an account with exactly these funds.
func (g *generator) trader(asset uint32, amount uint64) uint64 {
	g.account = max(g.account, 100) + 1
	g.ok(open(g.account), transfer(bank, g.account, asset, amount))
	return g.account
}

// lock returns what a limit order locks in the current market.
func (g *generator) lock(side command.Side, level int, lots uint64) (asset uint32, amount uint64) {
	m, _ := g.store.Market(g.market)
	asset, amount, _ = m.Funds(side, price(level), lots*lot)
	return asset, amount
}

// drain shows an available balance, and so the locks: one unit more cannot be moved, and all of it can.
func (g *generator) drain(account uint64, asset uint32) {
	g.t.Helper()
	available := g.store.Balance(account, asset).Available
	g.no(state.InsufficientBalance, transfer(account, bank, asset, available+1))
	if available > 0 {
		g.ok(transfer(account, bank, asset, available))
	}
}
