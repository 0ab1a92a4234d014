package conformance

// The rules whose place in the file matters. A snapshot does not say whether the import has ended, so the import comes
// before anything that makes a core reload. The id of a depositor's new account depends on the number of rollbacks, so
// the L1 queue comes before the rollback. A core that reloads may get the current rule in its snapshot, so the first
// rule, and the first after a handover or a rollback, shows nothing that another rule does not show too.

import (
	"fmt"
	"math"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

func importAccount(account uint64) tx {
	return tx{Kind: command.ImportAccount, Account: account, Address: owner(account)}
}

func importBalance(account uint64, asset uint32, amount uint64) tx {
	return tx{Kind: command.ImportBalance, Account: account, Asset: asset, Amount: amount}
}

func genesisRules(g *generator) {
	g.rule("start", "A core begins with the empty state, whose checksums are 0.")
	g.ok(register(usd, 6))

	g.rule("register-asset", "An asset has an unused id and up to 18 decimals.")
	g.ok(register(gold, 2), register(shares, 0), register(wei, 18), register(vast, 0), register(orphan, 6))
	g.no(state.AssetExists, register(gold, 3))

	g.rule("import-balances", "Imported balances add up, until an asset's supply has 64 bits.")
	g.ok(importAccount(ann), importAccount(ben), open(bank))
	g.no(state.AccountExists, importAccount(ann), importAccount(bank))
	for _, account := range []uint64{ann, ben, bank} {
		g.ok(importBalance(account, usd, 1e13), importBalance(account, gold, 1e9))
	}
	g.ok(importBalance(ann, usd, 7), importBalance(ann, shares, 1e15), importBalance(ann, wei, 1e19))
	g.want(Step{Code: invalid}, importBalance(ann, usd, 0))
	g.no(state.UnknownAsset, importBalance(ann, absent, 1))
	g.no(state.UnknownAccount, importBalance(absent, usd, 1))
	g.ok(importBalance(ben, vast, math.MaxUint64-1))
	g.no(state.Overflow, importBalance(ann, vast, 2))
	g.ok(importBalance(ben, vast, 1))

	g.book("import-orders", "An imported order is funded and does not cross. The market's status does not matter.")
	client := g.newClient()
	g.no(state.UnknownAccount, g.limit(absent, bid, 0, 1)) // a rejection does not end the import
	moved := g.ok(g.limit(ann, bid, 0, 3).named(client).imported())
	g.ok(g.setStatus(command.Halted), g.limit(ben, ask, 1, 2).imported(), g.setStatus(command.Open))
	g.no(state.WouldCross, g.limit(ben, ask, 0, 1).imported(), g.limit(ben, bid, 1, 1).imported())
	g.no(state.DuplicateClientID, g.limit(ann, bid, -1, 1).named(client).imported())
	g.no(state.InsufficientBalance, g.limit(ben, ask, 2, 1e9).imported())
	g.no(state.InvalidPrice, g.limit(ann, bid, 0, 1).at(tick+1).imported())
	g.no(state.InvalidSize, g.limit(ann, bid, 0, 1).sized(lot+1).imported())
	g.no(state.UnknownMarket, g.limit(ann, bid, 0, 1).in(absent).imported())

	g.rule("end-import", "After endImport nothing is imported. An imported order is not post-only.")
	g.ok(tx{Kind: command.EndImport})
	g.no(state.ImportClosed, importAccount(absent), importBalance(ann, usd, 1), g.limit(ann, bid, -1, 1).imported(),
		tx{Kind: command.EndImport})
	g.ok(g.setFees(0, 0), amend(ann, moved, 3).at(price(1)))
}

// entry adds the next entry of the L1 queue.
func (g *generator) entry(code state.Code, t tx) {
	g.t.Helper()
	t.Inbox += g.store.Inbox().Next
	g.want(Step{From: FromL1, Code: code.String()}, t)
}

func deposit(account uint64, asset uint32, amount uint64) tx {
	return tx{Kind: command.Deposit, Account: account, Asset: asset, Amount: amount, Address: owner(account)}
}

func (g *generator) exit(account uint64, asset uint32) tx {
	amount := g.store.Balance(account, asset).Available
	return tx{Kind: command.InboxExit, Account: account, Asset: asset, Amount: amount, Address: owner(account)}
}

func (t tx) skipping(entries uint64) tx { t.Inbox = entries; return t }

func queueRules(g *generator) {
	const low, high = 50, 60
	g.rule("deposit", "A deposit goes to the address's account with the lowest id, whichever was opened first.")
	g.ok(open(high), open(low).to(owner(high)), open(high+1).to(owner(high)))
	g.entry(state.Accepted, deposit(low, usd, 1_000_003).to(owner(high)))

	returned := tx(command.NewReturn(0, orphan, token(absent), owner(ann), 500))
	g.rule("queue-order", "Entries of the L1 queue come only from L1, in their order, and each has one result.")
	g.no(state.NotSubmittable, deposit(ann, usd, 5))
	g.want(Step{Code: invalid}, returned)
	g.want(Step{Code: invalid}, g.exit(low, gold))
	for _, t := range []tx{deposit(ann, usd, 5), returned, g.exit(low, gold)} {
		g.entry(state.InboxGap, t.skipping(1))
	}
	g.entry(state.AddressMismatch, deposit(ann, usd, 5).to(owner(ben)))
	g.entry(state.UnknownAsset, deposit(ann, absent, 5))
	g.entry(state.Overflow, deposit(ann, vast, 1))
	g.entry(state.Creditable, tx(command.NewReturn(0, usd, token(usd), owner(ann), 5)))
	g.entry(state.FundsLocked, g.exit(ann, usd))

	g.flowRule(Standby, "handover", "A core that has lost the lease follows its successor.")
	g.ok(g.newMarket(), g.limit(ann, ask, 0, 2), g.limit(ben, bid, 0, 1))

	g.flowRule(Standby, "deposit-opens-account", "A deposit for a new address opens the account that it names.")
	fresh := 1<<32 + g.store.Inbox().Next
	g.entry(state.Accepted, deposit(fresh, gold, 5*lot).to(owner(absent)))
	g.ok(g.limit(fresh, ask, 1, 5))

	g.flowRule(Queue, "return-deposit", "A returned deposit takes a sequence, and changes no balance.")
	g.entry(state.Accepted, returned)
	g.ok(cancel(ann, g.ok(g.limit(ann, bid, -1, 1))))
	exitRules(g)
}

func exitRules(g *generator) {
	g.flowRule(Queue, "exit-by-stranger", "An exit request of another address than the account's changes nothing.")
	leaver := g.trader(usd, 500_000)
	stranger := g.exit(leaver, usd).to(owner(absent))
	stranger.Amount = 0
	g.entry(state.Accepted, stranger)

	g.flowRule(Queue, "exit", "An exit takes the whole balance of one asset. Cancels come first, and in a halted "+
		"market an updateMarket before and after them.")
	g.ok(transfer(bank, leaver, gold, 3*lot), g.limit(leaver, ask, 2, 1))
	first := g.ok(g.limit(leaver, bid, -1, 2))
	second := g.ok(g.newMarket(), g.limit(leaver, bid, 0, 3))
	g.ok(g.setStatus(command.Halted))
	for _, t := range []tx{
		g.setStatus(command.CancelOnly), cancel(leaver, first), cancel(leaver, second), g.setStatus(command.Halted),
	} {
		g.want(Step{From: FromExit, Code: accepted}, t)
	}
	g.entry(state.Accepted, g.exit(leaver, usd))
}

// pageRecords is how many records a page of a snapshot has.
const pageRecords = 2048

func snapshotRules(g *generator) {
	g.book("before-snapshot", "These orders and markets must survive the snapshot, which has more than one page.")
	halted, crowd := g.market, g.trader(gold, pageRecords*lot)
	g.want(Step{Code: accepted, Times: pageRecords}, g.limit(crowd, ask, 0, 1))
	g.ok(g.setStatus(command.Halted))
	g.ok(g.newMarket().fees(100, 300))
	buyer, client := g.trader(usd, 150_000), g.newClient()
	first := g.ok(g.limit(ben, bid, 0, 1))
	g.ok(g.limit(buyer, bid, 0, 3), g.limit(ann, bid, 0, 2), amend(ben, first, 2), g.setFees(4000, 5000))
	g.ok(g.limit(ben, ask, 3, 1), g.limit(ann, ask, 3, 1))
	postOnly := g.ok(g.limit(ann, ask, 4, 4).tif(command.PostOnly).named(client))

	g.flowRule(Rollback, "rollback", "After a rollback a core continues from the earlier state, or from a snapshot.")
	g.ok(g.limit(ben, ask, 9, 1), transfer(bank, ann, usd, 11))

	g.rule("snapshot-locks", "A bid from a snapshot locks by its own fee cap.")
	g.ok(g.atMarket(buyer, bid, 1))
	g.drain(buyer, usd)
	g.rule("snapshot-fee-cap", "Orders from a snapshot keep their place in the queue and their fee cap.")
	g.ok(g.limit(bank, ask, 0, 4))
	g.rule("snapshot-orders", "An order from a snapshot keeps its id, its client id and post-only.")
	g.no(state.WouldCross, amend(ann, postOnly, 4).at(price(0)))
	g.no(state.DuplicateClientID, g.limit(ann, ask, 5, 1).named(client))
	g.ok(amend(ann, postOnly, 3), amend(ann, 0, 2).named(client))
	g.rule("snapshot-markets", "A market from a snapshot keeps its status, and accounts and assets their ids.")
	g.no(state.MarketHalted, g.limit(ann, bid, 0, 1).in(halted))
	g.no(state.AccountExists, open(60))
	g.no(state.AssetExists, register(orphan, 6))
	g.ok(transfer(state.FeeAccount, 60, usd, 1))
}

// productionRules come after the snapshot, so they also show that it had the supplies.
func productionRules(g *generator) {
	g.flowRule(Queue, "snapshot-supply", "An asset from a snapshot keeps its supply, so a deposit beyond 64 bits is "+
		"returned. The next entry of the L1 queue follows it.")
	g.entry(state.Accepted, tx(command.NewReturn(0, vast, token(vast), owner(ben), 5)))
	g.entry(state.Accepted, deposit(ann, usd, 13))

	g.rule("supply", "A withdrawal lowers the supply, which makes space for a deposit.")
	g.ok(withdraw(ben, vast, 5))
	g.entry(state.Accepted, deposit(ben, vast, 5))

	g.flowRule(Failover, "failover", "The cluster's leader stops. The lease continues, and every step runs once.")
	g.no(state.InsufficientBalance, transfer(ben, ann, shares, 1e18))
	g.ok(transfer(ben, ann, vast, 1), transfer(bank, ann, usd, 17))

	g.policyRule("policy-withdrawals", "A core in checked mode rejects a withdrawal beyond the day's limit, and money "+
		"for the contract.", map[string]string{fmt.Sprint("risk.daily_withdrawals.", shares): "1000"},
		g.refused(state.WithdrawalLimit, withdraw(ann, shares, 401)),
		g.refused(state.InvalidAddress, withdraw(ann, usd, 1).to(Contract)),
		g.refused(state.InvalidAddress, open(absent).to(Contract)))
	g.ok(withdraw(ann, shares, 600))

	g.policyRule("policy-state-full", "While the state is full, a core in checked mode rejects what adds a record.",
		map[string]string{"state.max_records": "1"},
		g.refused(state.StateFull, g.limit(ann, bid, -9, 1)), g.refused(state.StateFull, open(absent)),
		g.refused(state.StateFull, register(absent, 0)))
	g.ok(transfer(bank, ann, usd, 19))
}
