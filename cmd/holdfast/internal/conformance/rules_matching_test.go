package conformance

// The rules of an incoming order.

import (
	"fmt"
	"math/rand/v2"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

func matchingRules(g *generator) {
	for _, side := range []command.Side{bid, ask} {
		rest := func(account uint64, behind int, lots uint64) tx {
			return g.limit(account, side.Opposite(), worse(side, behind), lots)
		}
		take := func(behind int, lots uint64) tx { return g.limit(ben, side, worse(side, behind), lots) }

		g.book("priority-"+side.String(), "The best price trades first, then the oldest order, at the maker's price.")
		g.ok(rest(ann, 1, 2), rest(bank, 0, 3), rest(ann, 0, 1), rest(ann, 0, 4).named(g.newClient()), take(2, 2))
		g.rule("partial-fill-"+side.String(), "A maker that is filled in part keeps its place.")
		g.ok(take(2, 3))
		g.rule("limit-"+side.String(), "An order trades up to its limit, and what is left rests there.")
		g.ok(rest(bank, 2, 2), take(1, 7), rest(ann, 0, 1))

		g.book("ioc-"+side.String(), "IOC drops what is left, and is rejected if it finds nothing.")
		g.no(state.NoLiquidity, take(0, 1).tif(command.IOC), g.atMarket(ben, side, 1))
		g.ok(rest(ann, 0, 2), rest(ann, 1, 2), rest(bank, 2, 3), rest(ann, 3, 4))
		g.no(state.NoLiquidity, take(-1, 1).tif(command.IOC))
		g.ok(take(0, 3).tif(command.IOC))

		g.rule("post-only-"+side.String(), "Post-only is rejected at the best opposite price, and rests a tick before.")
		g.no(state.WouldCross, take(1, 1).tif(command.PostOnly), take(2, 9).tif(command.PostOnly))
		g.ok(take(1, 1).at(uint64(int(price(worse(side, 1))) - worse(side, tick))).tif(command.PostOnly))

		g.rule("fok-"+side.String(), "FOK fills completely within its limit, or changes nothing.")
		g.no(state.Unfillable, take(2, 6).tif(command.FOK), take(0, 1).tif(command.FOK),
			g.atMarket(ben, side, 10).tif(command.FOK))
		g.ok(take(2, 5).tif(command.FOK), g.atMarket(ben, side, 1).tif(command.FOK))

		g.rule("market-"+side.String(), "A market order crosses any price, and never rests, even as GTC.")
		g.ok(rest(bank, 150, 1), g.atMarket(ben, side, 6).tif(command.GTC).named(g.newClient()))
	}
}

func marketBidRules(g *generator) {
	const one, two = 20_001 + 51, 40_002 + 101 // what a fill of so many lots costs at level 0, with the taker's fee
	g.book("market-bid-funds", "A market bid buys the whole lots that its available funds pay for, with the fee.")
	g.ok(g.limit(ann, ask, 0, 20))
	account := g.trader(usd, one-1)
	g.no(state.InsufficientBalance, g.atMarket(account, bid, 1))
	g.ok(transfer(bank, account, usd, two-one), g.atMarket(account, bid, 5))

	g.rule("market-bid-exact", "The fee is that of the whole fill, not of each lot, and locked funds do not count.")
	_, lock := g.lock(bid, -1, 1)
	account = g.trader(usd, two+lock)
	g.ok(g.limit(account, bid, -1, 1), g.atMarket(account, bid, 5))

	g.rule("market-bid-taker-fee", "A market bid needs only the taker's rate, even if the maker's is higher.")
	g.ok(g.setFees(9000, takerFee), g.atMarket(g.trader(usd, two), bid, 2))

	g.book("market-bid-fok", "A market bid's funds shrink with each fill, also for FOK.")
	g.ok(g.limit(ann, ask, 0, 1), g.limit(ben, ask, 0, 1), g.limit(ann, ask, 0, 1), g.limit(ben, ask, 1, 3))
	account = g.trader(usd, 2*one-1)
	g.no(state.Unfillable, g.atMarket(account, bid, 2).tif(command.FOK))
	g.ok(transfer(bank, account, usd, 1), g.atMarket(account, bid, 2).tif(command.FOK))
	g.ok(transfer(bank, account, usd, 3*one), g.atMarket(account, bid, 4))

	g.book("market-bid-own-proceeds", "A market bid cannot spend what it earns from the account's own asks.")
	account = g.trader(usd, one)
	g.ok(transfer(bank, account, gold, lot), transfer(bank, account, usd, one/2))
	g.ok(g.limit(account, ask, 0, 1), g.limit(ann, ask, 0, 1), g.atMarket(account, bid, 2))
}

var selfTradeModes = []struct {
	stp        command.STP
	name, text string
}{
	{command.STPOff, "off", "OFF trades with the account's own order, and both pay fees"},
	{command.STPCancelNewest, "cancel-newest", "CANCEL_NEWEST stops the incoming order"},
	{command.STPCancelOldest, "cancel-oldest", "CANCEL_OLDEST removes the resting order, and matching continues"},
	{command.STPCancelBoth, "cancel-both", "CANCEL_BOTH removes the resting order, and stops the incoming one"},
	{command.STPDecrement, "decrement", "DECREMENT shrinks both by the smaller size, and matching continues"},
}

func selfTradeRules(g *generator) {
	for _, mode := range selfTradeModes {
		book := func(name, text string) { g.book("self-"+mode.name+"-"+name, mode.text+": "+text) }
		send := func(t tx, rejected bool, code state.Code) {
			if !rejected {
				code = state.Accepted
			}
			g.no(code, t.stp(mode.stp))
		}
		stops := mode.stp == command.STPCancelNewest

		book("first", "the best order is its own, and larger.")
		g.ok(g.limit(ann, ask, 0, 5), g.limit(ben, ask, 0, 1))
		g.no(state.WouldCross, g.limit(ann, bid, 0, 1).tif(command.PostOnly).stp(mode.stp))
		send(g.limit(ann, bid, 0, 2), stops, state.SelfTrade)
		g.ok(g.limit(bank, bid, 0, 1)) // a shrunk order has kept its place

		book("later", "its own order comes between two others.")
		g.ok(g.limit(ben, bid, 1, 1), g.limit(ann, bid, 0, 2), g.limit(ben, bid, 0, 1))
		send(g.limit(ann, ask, 0, 6), false, 0)

		book("fok", "FOK counts only trades.")
		g.ok(g.limit(ben, ask, 0, 1), g.limit(ben, ask, 0, 1), g.limit(ann, ask, 0, 2), g.limit(ben, ask, 1, 2))
		fok := g.limit(ann, bid, 1, 1).tif(command.FOK)
		send(fok, false, 0)
		if mode.stp != command.STPOff {
			send(fok.sized(4*lot), true, state.Unfillable)
		}
		send(fok.sized(3*lot), mode.stp != command.STPOff && mode.stp != command.STPCancelOldest, state.Unfillable)

		book("market", "a market order finds only its own order, of the same size.")
		account := g.trader(g.lock(bid, 0, 2))
		g.ok(transfer(bank, account, gold, 2*lot), g.limit(account, bid, 0, 2))
		send(g.atMarket(account, ask, 2), stops, state.SelfTrade)
		g.drain(account, usd)

		book("amend", "an amend moves an order onto its own. It is accepted, and a stopped order is gone.")
		g.ok(g.limit(ann, ask, 0, 2))
		send(amend(ann, g.ok(g.limit(ann, bid, -1, 3)), 3).at(price(0)), false, 0)
	}
	g.book("self-taker-decides", "Only the incoming order's mode counts. An amend has its own, and inherits none.")
	g.ok(g.limit(ann, ask, 0, 3).stp(command.STPCancelBoth), g.limit(ann, bid, 0, 1))
	g.ok(amend(ann, g.ok(g.limit(ann, bid, -1, 1).stp(command.STPCancelOldest)), 1).at(price(0)))

	g.book("self-by-account", "Self-trade prevention compares accounts, not addresses, and only orders that cross.")
	const sibling = 40
	g.ok(open(sibling).to(owner(ann)), transfer(bank, sibling, gold, lot), g.limit(sibling, ask, 0, 1))
	g.ok(g.limit(ann, ask, 2, 1), g.limit(ann, bid, 1, 2).stp(command.STPCancelBoth))

	g.book("self-before-funds", "A market bid without funds still meets its own order.")
	account := g.trader(gold, 3*lot)
	g.ok(g.limit(account, ask, 0, 3), g.atMarket(account, bid, 1).stp(command.STPDecrement))
	g.drain(account, gold)
}

// mixedRules draws orders in one narrow book, for the combinations that no rule names.
func mixedRules(g *generator) {
	random := rand.New(rand.NewPCG(1, 1))
	g.book("mixed", "Random orders, amends and cancels of two accounts in one book.")
	for n := range 120 {
		if n%30 == 29 {
			g.rule(fmt.Sprint("mixed-fees-", n/30+1), "The same, after a change of the fees.")
			g.ok(g.setFees(uint16(random.IntN(9000)), uint16(random.IntN(9000))))
		}
		account, side, lots := uint64(ann+random.IntN(2)), command.Side(random.IntN(2)), uint64(1+random.IntN(5))
		level := worse(side, random.IntN(4)-2)
		t := g.limit(account, side, level, lots)
		ids := g.store.AccountOrders(account)
		switch k, _, _ := g.store.Order(ids[len(ids)-1-random.IntN(2)]); {
		case n%4 == 0 && k.Market == g.market:
			t = amend(account, k.ID, lots).at(price(level))
		case n%13 == 0 && k.Market == g.market:
			t = cancel(account, k.ID)
		case n%11 == 0:
			t = g.atMarket(account, side, lots)
		case n%3 == 0:
			t = t.tif(command.TIF(1 + random.IntN(3))).at(price(worse(side, 1)))
		}
		g.add(Step{}, g.message(t.stp(selfTradeModes[random.IntN(len(selfTradeModes))].stp)))
	}
}

// limitRules come last, because they take the longest.
func limitRules(g *generator) {
	const most = state.MaxTouched
	asks := func(account uint64, n int) { g.want(Step{Code: accepted, Times: n}, g.limit(account, ask, 0, 1)) }

	g.book("most-makers", "An order meets at most 4,096 orders, its own included. If it could meet another, it stops.")
	g.ok(g.limit(ben, ask, 0, 1))
	asks(ann, most)
	g.no(state.Unfillable, g.limit(ben, bid, 0, most+1).tif(command.FOK),
		g.limit(ben, bid, 0, most).tif(command.FOK).stp(command.STPCancelOldest))
	g.ok(g.limit(ben, bid, 0, most+5).stp(command.STPCancelOldest))

	g.rule("most-makers-rests", "An order that has met exactly 4,096 orders, and could meet no other, rests.")
	asks(ann, most-1)
	g.ok(g.limit(ann, ask, 1, 1), g.limit(ben, bid, 0, most+5))

	g.book("most-makers-fok", "FOK may fill with exactly 4,096 orders.")
	asks(ann, most)
	g.ok(g.limit(ben, bid, 0, most).tif(command.FOK))

	g.book("most-cancels", "A cancel-all removes the oldest 4,096 orders, and the next one continues.")
	account := g.trader(gold, (most+2)*lot)
	asks(account, most)
	g.ok(g.limit(account, ask, -1, 2), cancelAll(account))
	g.ok(g.limit(ben, bid, 0, 1), cancelAll(account))
}
