package payplan

// The book of a sweep has what the sweep has really moved. A balance that left by a forced exit meanwhile is not in it,
// because the old contract pays that one.

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/book"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

type holding struct {
	account uint64
	asset   uint32
}

// ledger is what has happened since the state in which a sweep began.
type ledger struct {
	moved     map[holding]uint64 // to the collector
	paid      map[uint32]uint64  // to the signer, from any account
	released  map[uint32]uint64  // of that, from the collector
	opened    bool               // the collector
	unlocking bool               // markets were updated after that, so later cancels are the sweep's own
	cancelled map[uint64]bool    // orders, by their owners
	traded    bool               // so the orders of that state are outdated
}

// Follow notes an accepted transition. They must come in their order, each once. The error is that of Add.
func (s *Sweep) Follow(t command.Transition) error {
	l := &s.ledger
	switch t.Kind { //nolint:exhaustive // what the others do to balances shows in what is left to move
	case command.RegisterAsset, command.CreateMarket:
		return s.Add(t)
	case command.OpenAccount, command.ImportAccount, command.Deposit:
		if t.Account == s.Collector {
			l.opened = true
		} else if !s.known[t.Account] {
			return s.Add(command.Transition{Kind: command.ImportAccount, Account: t.Account, Address: t.Address})
		}
	case command.Transfer:
		if t.Recipient() == s.Collector {
			l.moved[holding{t.Account, t.Asset}] += t.Amount
		}
	case command.Withdraw, command.InboxExit, command.Return:
		if t.Address != s.facts.To {
			return nil
		}
		if l.paid[t.Asset] += t.Amount; t.Account == s.Collector {
			l.released[t.Asset] += t.Amount
		}
	case command.Place, command.ImportOrder:
		l.traded = true
		s.orders[t.Account]++
	case command.Amend:
		l.traded = true
	case command.UpdateMarket:
		l.unlocking = l.opened
	case command.Cancel:
		l.cancelled[t.Order] = !l.unlocking
	}
	return nil
}

// Moved reports whether the history so far has moved money to the collector.
func (s *Sweep) Moved() bool { return len(s.ledger.moved) > 0 }

// Opened reports whether the history so far has opened the collector.
func (s *Sweep) Opened() bool { return s.ledger.opened }

// Book returns the records of the new book, and how many orders it drops because their funds have changed. balances are
// the present ones, and heir gets the fees. Balances that are not swept yet count as moved, so a call before the sweep
// finds what would be refused after it.
func (s *Sweep) Book(
	balances []Balance, withdrawn map[Payee]uint64, heir uint64,
) (records []book.Record, dropped int, _ error) {
	kept, supply, collected := maps.Clone(s.ledger.moved), map[uint32]uint64{}, map[uint32]uint64{}
	for h, amount := range kept {
		collected[h.asset] += amount
	}
	for _, b := range balances {
		if b.Account == s.Collector {
			collected[b.Asset] -= b.Amount
		} else {
			kept[holding{b.Account, b.Asset}] += b.Amount
		}
	}
	for _, asset := range slices.Sorted(maps.Keys(s.Listed)) {
		if withdrawn[Payee{s.facts.To, asset}] != s.ledger.paid[asset] { // perhaps in a sweep without a collector
			return nil, 0, ErrWithdrewBefore
		}
		if got := s.ledger.released[asset]; got != collected[asset] {
			return nil, 0, fmt.Errorf("%w: %d of %d units of asset %d have", ErrCollector, got, collected[asset], asset)
		}
	}
	var funds []book.Record
	for _, h := range slices.SortedFunc(maps.Keys(kept), func(a, b holding) int {
		return cmp.Or(cmp.Compare(a.account, b.account), cmp.Compare(a.asset, b.asset))
	}) {
		if h.account == state.FeeAccount && !s.known[heir] {
			return nil, 0, ErrNoHeir
		}
		supply[h.asset] += kept[h]
		funds = append(funds, book.Record{Transition: command.Transition{
			Kind: command.ImportBalance, Account: cmp.Or(h.account, heir), Asset: h.asset, Amount: kept[h],
		}})
	}
	for _, t := range s.records {
		switch t.Kind { //nolint:exhaustive // balances and orders follow
		case command.RegisterAsset:
			records = append(records, book.Record{Transition: t, Supply: supply[t.Asset]})
		case command.CreateMarket, command.ImportAccount:
			records = append(records, book.Record{Transition: t})
		}
	}
	orders, dropped := s.keptOrders(kept)
	return slices.Concat(records, funds, orders), dropped, nil
}

// keptOrders returns the orders whose funds are still what they were.
func (s *Sweep) keptOrders(kept map[holding]uint64) (orders []book.Record, dropped int) {
	had, locks, named := map[holding]uint64{}, map[uint32]map[command.Side]uint32{}, map[[2]uint64]bool{}
	for _, t := range s.records {
		switch t.Kind { //nolint:exhaustive // orders depend on no other records
		case command.CreateMarket:
			locks[t.Market] = map[command.Side]uint32{command.Ask: t.Asset, command.Bid: t.Quote}
		case command.ImportBalance:
			had[holding{t.Account, t.Asset}] = t.Amount
		case command.ImportOrder:
			h, name := holding{t.Account, locks[t.Market][t.Side]}, [2]uint64{t.Account, t.ClientID}
			if s.ledger.traded || s.ledger.cancelled[t.Order] || kept[h] != had[h] {
				dropped++
				continue
			}
			if named[name] { // a replayed batch may repeat a client id, but an import may not
				t.ClientID = 0
			}
			named[name], orders = true, append(orders, book.Record{Transition: t})
		}
	}
	return orders, dropped
}
