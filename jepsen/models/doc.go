// Package models holds models of the cluster's rules, written to be obviously right and nothing else. They follow the written
// rules of package state and use fsm/command's types. They import none of the code that they are compared with.
//
//	x := models.NewExchange()
//	x.Apply(&command.Transition{Kind: command.CreateMarket, Market: 1, Tick: 1, Lot: 1})
//	x.Apply(&command.Transition{Kind: command.Place, Market: 1, Account: 5, Side: command.Bid, Price: 10, Size: 4})
//	o := x.Apply(&command.Transition{Kind: command.Place, Market: 1, Account: 6, Side: command.Ask, Price: 9, Size: 3})
//	o.Fills // 3 at the maker's price of 10
//
// The package's example runs this.
//
// Exchange is the order book, in strict price-time priority. It models orders, not money: unless it is given [Funds],
// every account exists and can pay. A flow that is compared with it must then be funded so that nothing is rejected for
// money. [Ledger] follows the money, from the fills in receipts.
//
// The tests of package state have another model, with money and every refusal. It sums and sorts all orders at each step, which
// suits a few hundred transitions. This one replays whole runs, tells flows which orders rest, and matches for
// the devnet's trading core.
//
// Order ids are the number of the accepted transition that placed the order, counted over all kinds, so that they are
// the cluster's ids if both see the same transitions from the first on.
//
// An order that cannot rest (market, immediate-or-cancel, fill-or-kill) never holds its client id. So a live order's client id
// does not refuse it, and it is recorded without one. A fill-or-kill order that meets an order of its own account can never fill
// whole under a self-trade prevention mode that shrinks both.
//
// Nothing here may be used concurrently.
package models
