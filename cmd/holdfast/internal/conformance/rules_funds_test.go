package conformance

// The rules of administration, balances, fees and large numbers.

import (
	"math"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func adminRules(g *generator) {
	g.rule("create-market", "A market has an unused id, two known assets, and a whole quote amount for tick and lot.")
	g.no(state.MarketExists, create(1))
	g.no(state.UnknownAsset, create(absent).terms(absent, usd, tick, lot),
		create(absent).terms(gold, absent, tick, lot))
	g.no(state.InvalidMarket, create(absent).terms(gold, usd, tick, lot+10), create(absent).terms(gold, shares, 1, 99))
	g.ok(g.newMarket().status(command.CancelOnly))
	g.no(state.MarketCancelOnly, g.limit(ann, bid, 0, 1))

	g.book("update-market", "An update without a change is accepted. Fees that it leaves out are 0, or are kept.")
	g.no(state.UnknownMarket, g.setStatus(command.Open).in(absent))
	g.ok(g.setStatus(command.Open), g.limit(ann, ask, 0, 2))
	g.ok(g.setFees(0, 0).status(command.Open|command.KeepFees), g.limit(ben, bid, 0, 1))
	g.ok(g.setFees(0, 0), g.limit(ben, bid, 0, 1))

	g.rule("open-account", "A new account has an unused id, and an address other than zero.")
	g.no(state.AccountExists, open(ann))
	g.no(state.InvalidAddress, open(absent).to(command.Address{}))

	g.book("order-terms", "An order names a known market and account, and fits tick and lot.")
	g.no(state.UnknownMarket, g.limit(ann, bid, 0, 1).in(absent))
	g.no(state.UnknownAccount, g.limit(absent, bid, 0, 1))
	g.ok(g.limit(ben, ask, 1, 2), g.limit(ann, bid, 0, 1).at(tick))
	g.no(state.InvalidPrice, g.limit(ann, bid, 0, 1).at(price(0)+1), g.limit(ann, ask, 0, 1).at(tick-1))
	g.no(state.InvalidSize, g.limit(ann, bid, 0, 1).sized(lot+tick), g.limit(ann, ask, 2, 1).sized(lot-1),
		g.atMarket(ann, bid, 1).sized(lot+1))
}

func invalidRules(g *generator) {
	g.book("invalid", "An invalid transition gets no receipt, and refuses its whole request.")
	client := g.newClient()
	order := g.ok(g.limit(ann, ask, 0, 2).named(client))
	for _, t := range []tx{
		g.limit(ben, bid, 0, 0), g.limit(ben, bid, 0, 1).at(0), g.limit(0, bid, 0, 1), g.limit(ben, bid, 0, 1).in(0),
		g.atMarket(ben, bid, 1).at(price(0)), g.atMarket(ben, bid, 1).tif(command.PostOnly),
		amend(ann, order, 0), amend(ann, order, 1).named(client), cancel(ann, 0), cancel(ann, order).named(client),
		cancelAll(0), transfer(ann, ann, usd, 1), transfer(ann, ben, usd, 0), withdraw(ann, usd, 0),
		transfer(ann, 0, usd, 1).status(0), withdraw(0, usd, 1).status(0), deposit(0, usd, 1), open(0),
		register(absent, 19), register(0, 6), create(0), create(absent).terms(usd, usd, 1000, 1000),
		create(absent).terms(gold, usd, 0, lot), create(absent).terms(gold, usd, tick, 0),
		g.setStatus(command.Open | command.KeepFees),
	} {
		g.want(Step{Code: invalid}, t)
	}
	for _, text := range []string{
		`{"place":{"market":1,"account":"1","type":"ORDER_TYPE_MARKET","timeInForce":"TIME_IN_FORCE_IOC","size":"20"}}`,
		`{"updateMarket":{"market":1,"takerFee":65536,"status":"MARKET_STATUS_OPEN"}}`,
		`{"updateMarket":{"market":1}}`,
	} {
		m := &pb.Transition{}
		if err := protojson.Unmarshal([]byte(text), m); err != nil {
			g.t.Fatal(err)
		}
		if _, code := g.add(Step{}, m); code != invalid {
			g.t.Fatalf("%s is %s", text, code)
		}
	}
	g.ok(g.limit(ben, bid, 0, 1))
}

func fundsRules(g *generator) {
	g.book("withdraw", "A withdrawal takes from the available balance. It does not pay to zero or to the token.")
	account := g.trader(gold, 3*lot)
	g.ok(g.limit(account, ask, 0, 1))
	g.no(state.InsufficientBalance, withdraw(account, gold, 2*lot+1), withdraw(account, usd, 1))
	g.no(state.InvalidAddress, withdraw(ann, gold, 1).to(command.Address{}), withdraw(ann, gold, 1).to(token(gold)))
	g.no(state.UnknownAsset, withdraw(ann, absent, 1))
	g.no(state.UnknownAccount, withdraw(absent, usd, 1))
	g.ok(withdraw(account, gold, 2*lot), withdraw(ann, usd, 3).to(owner(absent)))

	g.rule("transfer", "A transfer moves available funds between known accounts. Either may be the fee account.")
	g.no(state.InsufficientBalance, transfer(account, ann, gold, 1))
	g.no(state.UnknownAccount, transfer(ann, absent, usd, 1), transfer(absent, ann, usd, 1))
	g.no(state.UnknownAsset, transfer(ann, ben, absent, 1))
	g.ok(transfer(ann, state.FeeAccount, usd, 70), withdraw(state.FeeAccount, usd, 9))
	g.drain(state.FeeAccount, usd)

	for _, side := range []command.Side{bid, ask} {
		g.book("funds-"+side.String(), "A limit order needs its whole lock available, even if it would trade for less.")
		asset, lock := g.lock(side, worse(side, 2), 7)
		account = g.trader(asset, lock-1)
		order := g.limit(account, side, worse(side, 2), 7)
		g.ok(g.limit(ann, side.Opposite(), 0, 3))
		g.no(state.InsufficientBalance, order, order.tif(command.IOC))
		g.ok(transfer(bank, account, asset, 1), order)

		g.rule("lock-"+side.String(), "What rests stays locked. A fill, a smaller size and a cancel free their part.")
		rests := g.store.Counters().Sequence
		g.drain(account, asset)
		g.ok(g.limit(ann, side.Opposite(), worse(side, 2), 1))
		g.drain(account, asset)
		g.ok(amend(account, rests, 2))
		g.drain(account, asset)
		g.ok(cancel(account, rests))
		g.drain(account, asset)
	}

	g.book("funds-market-ask", "A market ask needs its whole size available, even if less would trade.")
	account = g.trader(gold, 2*lot)
	g.ok(g.limit(ann, bid, 0, 1))
	g.no(state.InsufficientBalance, g.atMarket(account, ask, 3))
	g.ok(g.atMarket(account, ask, 2))
	g.drain(account, gold)
	g.drain(account, usd)
}

func roundingRules(g *generator) {
	g.book("trade", "The buyer pays the amount and a fee, the seller gets it less a fee, and account 0 gets both.")
	g.ok(g.limit(ann, ask, 0, 2000), g.limit(ben, bid, 0, 2000), g.limit(ann, bid, 0, 4000), g.limit(ben, ask, 0, 4000))

	g.rule("fee-rounding", "Each side's fee is rounded up for each fill, and a whole fee is not.")
	g.ok(g.newMarket().fees(1, 1000), g.limit(ann, ask, 0, 1), g.limit(ann, ask, 0, 3), g.limit(ben, bid, 0, 4))
	g.ok(g.limit(ann, ask, 0, 50).at(100_000), g.limit(ben, bid, 0, 50))
	g.ok(g.limit(ann, bid, 0, 1).at(tick), g.atMarket(ben, ask, 1))
}

func feeRules(g *generator) {
	g.rule("fee-highest", "Rates go up to 65,535 millionths.")
	g.ok(g.newMarket().fees(math.MaxUint16, math.MaxUint16), g.limit(ann, bid, 0, 3), g.limit(ben, ask, 0, 2))

	g.rule("fee-cap-lock", "A bid locks by the higher rate, also if that is the maker's, and keeps that lock.")
	g.ok(g.newMarket().fees(9000, 200))
	account := g.trader(usd, 200_000)
	order := g.ok(g.limit(account, bid, 0, 5))
	g.drain(account, usd)
	g.ok(g.setFees(0, 0), amend(account, order, 3))
	g.drain(account, usd)

	for _, side := range []command.Side{bid, ask} {
		g.book("fee-cap-"+side.String(), "A maker pays the current maker's rate, but at most its order's fee cap.")
		take := g.limit(ben, side.Opposite(), 0, 1)
		order = g.ok(g.limit(ann, side, 0, 9))
		g.ok(g.setFees(2000, 100), take, g.setFees(7000, 8000), take, g.setFees(300, 8000), take)

		g.rule("fee-cap-amend-"+side.String(), "An amend in place keeps the fee cap, and any other takes a new one.")
		g.ok(g.setFees(7000, 6000), amend(ann, order, 4), take, amend(ann, order, 5), take)
	}
}

func numberRules(g *generator) {
	g.rule("wide-products", "Price times size, and amount times rate, need 128 bits. Doubles lose the last digits.")
	g.ok(g.newMarket().terms(wei, usd, 1000, 1e15))
	g.ok(g.limit(ann, ask, 0, 0).at(3_000_001_000).sized(9_301e15), g.atMarket(ben, bid, 0).sized(9_299e15))
	g.ok(g.newMarket().terms(shares, vast, 1, 1))
	g.ok(g.limit(ann, ask, 0, 0).at(1<<53+1).sized(1025), g.limit(ann, ask, 0, 0).at(1<<53).sized(1))
	g.ok(g.limit(ben, bid, 0, 0).at(1<<53).sized(2), g.atMarket(ben, bid, 0).sized(1024))

	g.rule("wide-ids", "Ids of accounts and client ids have 64 bits, and those of markets and assets 32.")
	const account, client = math.MaxUint64, 1<<63 + 1
	g.ok(register(math.MaxUint32, 0), create(math.MaxUint32), open(account), transfer(bank, account, gold, 2*lot))
	order := g.limit(account, ask, 0, 1).in(math.MaxUint32)
	g.ok(order.named(client), order.named(client-1), cancel(account, 0).named(client-1))

	g.rule("wide-prices", "Prices compare as unsigned numbers.")
	g.ok(g.newMarket().terms(shares, vast, 1, 1).fees(0, 0))
	order = g.limit(ann, ask, 0, 0).sized(1)
	g.ok(order.at(math.MaxUint64), order.at(1<<63), order.at(3), g.limit(ben, bid, 0, 0).at(4).sized(2))

	g.rule("overflow", "An order is rejected if a bid of its price and size would lock more than 64 bits.")
	g.no(state.Overflow, order.at(1<<63).sized(2), g.limit(ben, bid, 0, 0).at(1<<63).sized(2))
	g.ok(g.setFees(0, 1))
	g.no(state.Overflow, order.at(math.MaxUint64))
	g.ok(g.newMarket().terms(shares, vast, 1, 4))
	g.no(state.Overflow, g.limit(ann, ask, 0, 0).at(1<<62).sized(4))

	g.rule("market-bid-wide", "A market bid's funds may pay for a size beyond 64 bits.")
	g.ok(g.newMarket().terms(wei, usd, 1000, 1e15), g.limit(ann, ask, 0, 0).at(1000).sized(2e15))
	g.ok(g.atMarket(ben, bid, 0).sized(1e15))
}
