package conformance

// The rules of orders that rest: amends, cancels, client ids, and the statuses of their market.

import (
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

func amendRules(g *generator) {
	queue := func(side command.Side) (first uint64) {
		first = g.ok(g.limit(ann, side, 0, 5).named(g.newClient()))
		g.ok(g.limit(bank, side, 0, 5))
		return first
	}
	g.book("amend-smaller", "A smaller size at the same price keeps id and priority. The size is what remains.")
	order := queue(ask)
	g.ok(amend(ann, order, 4), g.atMarket(ben, bid, 1), amend(ann, order, 2).at(price(0)), g.atMarket(ben, bid, 1))

	g.rule("amend-no-change", "An amend to the same price and remaining size is rejected, and keeps the priority.")
	g.no(state.NoChange, amend(ann, order, 1), amend(ann, order, 1).at(price(0)))
	g.ok(g.atMarket(ben, bid, 1))

	g.book("amend-larger", "A larger size loses priority. The order gets a new id, and keeps its client id.")
	order = queue(bid)
	g.ok(g.atMarket(ben, ask, 2))
	moved := g.ok(amend(ann, order, 4))
	g.no(state.UnknownOrder, cancel(ann, order))
	g.ok(g.atMarket(ben, ask, 1), amend(ann, moved, 3), amend(ann, 0, 2).named(g.client))

	g.book("amend-price", "Another price loses priority, also with a smaller size.")
	order = g.ok(g.limit(ann, ask, 1, 5))
	g.ok(g.limit(bank, ask, 0, 5), amend(ann, order, 2).at(price(0)), g.atMarket(ben, bid, 1))

	g.rule("amend-crosses", "An order that is moved across the spread trades as a taker, and the rest of it rests.")
	g.ok(amend(ben, g.ok(g.limit(ben, bid, -1, 1)), 9).at(price(1)))

	g.book("amend-post-only", "A post-only order stays post-only. After a rejected amend it is where it was.")
	g.ok(g.limit(ben, ask, 1, 1))
	order = g.ok(amend(ann, g.ok(g.limit(ann, bid, -1, 2).tif(command.PostOnly)), 2).at(price(0)))
	g.ok(g.limit(bank, bid, 0, 1))
	g.no(state.WouldCross, amend(ann, order, 2).at(price(1)))
	g.ok(g.atMarket(ben, ask, 1))

	g.rule("amend-terms", "An amend names a resting order of the account, and fits tick and lot.")
	g.no(state.UnknownOrder, amend(ben, order, 3), amend(ann, 1<<40, 1), amend(ann, 0, 1).named(1<<40))
	g.no(state.InvalidPrice, amend(ann, order, 1).at(price(0)+1))
	g.no(state.InvalidSize, amend(ann, order, 0).sized(lot-1), amend(ann, order, 0).sized(lot+1))
	g.no(state.Overflow, amend(ann, order, 1<<50))

	for _, side := range []command.Side{bid, ask} {
		g.book("amend-funds-"+side.String(), "An amend may use the old order's lock. If it fails, the order stays.")
		asset, lock := g.lock(side, 0, 3)
		account := g.trader(asset, lock-1)
		order = g.ok(g.limit(account, side, 0, 2))
		g.no(state.InsufficientBalance, amend(account, order, 3))
		g.ok(transfer(bank, account, asset, 1), amend(account, order, 3))
		g.drain(account, asset)
	}
}

func cancelRules(g *generator) {
	g.book("cancel", "A cancel removes one resting order of the account, by its id or its client id.")
	client := g.newClient()
	filled, order := g.ok(g.limit(ann, ask, 0, 1)), g.ok(g.limit(ann, ask, 0, 2))
	g.ok(g.limit(ann, ask, 0, 3).named(client), g.limit(bank, ask, 0, 4), g.limit(ann, ask, 0, 5))
	g.no(state.UnknownOrder, cancel(ben, order), cancel(ben, 0).named(client), cancel(absent, order))
	g.ok(cancel(ann, 0).named(client), g.atMarket(ben, bid, 2), cancel(ann, order), g.atMarket(ben, bid, 1))
	g.no(state.UnknownOrder, cancel(ann, order), cancel(ann, filled), cancel(ann, 0).named(client))

	g.book("client-id", "A client id is unique among one account's resting orders, in all markets.")
	client = g.newClient()
	mine := g.limit(ann, bid, 0, 1).named(client)
	g.ok(mine, g.limit(ben, ask, 1, 9).named(client))
	g.no(state.DuplicateClientID, mine, mine.in(g.market-1).at(tick), mine.tif(command.PostOnly), mine.at(price(1)))

	g.rule("client-id-ignored", "Orders that cannot rest ignore their client id.")
	g.ok(mine.at(price(1)).tif(command.IOC), mine.at(price(1)).tif(command.FOK),
		g.atMarket(ann, bid, 1).tif(command.GTC).named(client), amend(ann, 0, 2).named(client))

	g.rule("client-id-free", "A client id is free again once its order is filled, cancelled or rejected.")
	g.ok(g.atMarket(ben, ask, 2), mine, cancel(ann, 0).named(client))
	g.no(state.WouldCross, mine.at(price(1)).tif(command.PostOnly))
	g.ok(mine.at(price(1)), mine)

	g.book("cancel-all", "A cancel-all takes one sequence for each order, in one market or in all.")
	account, first := g.trader(usd, 1e6), g.market
	g.no(state.NothingToCancel, cancelAll(account))
	g.ok(transfer(bank, account, gold, lot), g.limit(account, bid, 0, 1), g.limit(account, ask, 1, 1))
	g.ok(g.limit(ann, bid, 0, 1), g.newMarket())
	g.no(state.NothingToCancel, cancelAll(account).in(g.market))
	g.ok(g.limit(account, bid, 0, 2), cancelAll(account).in(first))
	g.no(state.UnknownMarket, cancelAll(account).in(absent))
	g.no(state.UnknownAccount, cancelAll(absent))
	g.ok(amend(account, g.ok(g.limit(account, bid, 0, 3).in(first)), 2))

	g.rule("cancel-all-halted", "A cancel-all leaves the orders of halted markets.")
	g.ok(g.setStatus(command.Halted))
	g.no(state.MarketHalted, cancelAll(account).in(g.market))
	g.ok(cancelAll(account))
	g.no(state.NothingToCancel, cancelAll(account))
	g.drain(account, usd)
}

func statusRules(g *generator) {
	g.book("halted", "A halted market accepts no order, amend or cancel, and keeps its orders.")
	order, other := g.ok(g.limit(ann, ask, 0, 5)), g.ok(g.limit(ann, ask, 0, 1))
	g.ok(g.limit(bank, ask, 0, 1), g.limit(ben, ask, 0, 1))
	trades := []tx{
		g.limit(ben, bid, -1, 1), g.limit(ben, bid, -1, 1).tif(command.PostOnly), g.atMarket(ben, bid, 1),
		amend(ann, order, 6), amend(ann, order, 4).at(price(1)),
	}
	g.ok(g.setStatus(command.Halted))
	g.no(state.MarketHalted, append(trades, amend(ann, order, 4), cancel(ann, order))...)

	g.rule("cancel-only", "A cancel-only market accepts cancels, and amends that keep their priority.")
	g.ok(g.setStatus(command.CancelOnly))
	g.no(state.MarketCancelOnly, trades...)
	g.ok(amend(ann, order, 4), cancel(ann, other), cancelAll(bank).in(g.market))

	g.rule("reopened", "A market that is open again trades in the old order.")
	g.ok(g.setStatus(command.Open), g.atMarket(bank, bid, 2))
}
