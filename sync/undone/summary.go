package undone

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/effects"
)

// shown is how many of the largest entries of each kind an asset's summary has.
const shown = 5

// Summary adds up what a rollback undoes. The zero value is ready.
type Summary struct {
	Transitions, Orders, Fills uint64
	// Protected counts the orders from before the rollback's batch that are cancelled or reduced again.
	Protected uint64

	first    uint64 // the sequence of the first removed transition
	effects  effects.Effects
	balances tally
	accounts map[uint64]struct{}
	reduced  map[uint64]struct{}
	assets   map[uint32]*Asset
	statuses map[uint32]command.MarketStatus
}

// Asset is the part of a summary that is about one asset.
type Asset struct {
	ID                    uint32
	Deposits, Withdrawals Total
	LargestWithdrawals    []Withdrawal
	LargestChanges        []Change // of the rises, and then of the falls
}

// Total is a number of amounts, and their sum. That stops at the largest amount, and never wraps around.
type Total struct{ Count, Sum uint64 }

func (t *Total) add(amount uint64) {
	t.Count, t.Sum = t.Count+1, t.Sum+min(amount, math.MaxUint64-t.Sum)
}

// Withdrawal is a removed withdrawal, with the sequence by which a replay can leave it out.
type Withdrawal struct {
	effects.Withdrawal
	Sequence uint64
}

// Add adds the next removed transition, which must have its receipt.
func (s *Summary) Add(x *fsm.Removed, markets effects.Markets) {
	if s.Transitions++; s.Transitions == 1 {
		s.first, s.balances, s.assets = x.Sequence, tally{}, map[uint32]*Asset{}
		s.accounts, s.reduced, s.statuses = map[uint64]struct{}{}, map[uint64]struct{}{}, map[uint32]command.MarketStatus{}
	}
	e := &s.effects
	e.Compute(&x.Transition, x.Receipt, markets)
	s.Fills += uint64(len(e.Fills))
	s.balances.add(e.Postings, true)
	for i := range e.Orders {
		if s.accounts[e.Orders[i].Account] = struct{}{}; e.Orders[i].Event == effects.Placed {
			s.Orders++
		}
	}
	for _, p := range e.Postings {
		s.accounts[p.Account] = struct{}{}
	}
	for _, r := range x.Receipt.Reductions {
		if r.Order < s.first {
			s.reduced[r.Order] = struct{}{}
		}
	}
	s.Protected = uint64(len(s.reduced))
	for _, d := range e.Deposits {
		s.asset(d.Asset).Deposits.add(d.Amount)
	}
	for _, w := range e.Withdrawals {
		a := s.asset(w.Asset)
		a.Withdrawals.add(w.Amount)
		a.LargestWithdrawals = keepLargest(a.LargestWithdrawals, Withdrawal{w, x.Sequence},
			func(w Withdrawal) uint64 { return w.Amount })
	}
	if t := &x.Transition; t.Kind == command.UpdateMarket {
		s.statuses[t.Market] = t.Status
	}
}

func (s *Summary) asset(id uint32) *Asset {
	if s.assets[id] == nil {
		s.assets[id] = &Asset{ID: id}
	}
	return s.assets[id]
}

// keepLargest adds an entry to a list of the largest. Of equal ones the earlier stays.
func keepLargest[T any](list []T, next T, amount func(T) uint64) []T {
	list = append(list, next)
	slices.SortStableFunc(list, func(a, b T) int { return cmp.Compare(amount(b), amount(a)) })
	return list[:min(len(list), shown)]
}

// Accounts returns how many accounts lose an order's change or a posting.
func (s *Summary) Accounts() int { return len(s.accounts) }

// Changes returns how the rollback changes each balance, by account and asset.
func (s *Summary) Changes() []Change { return s.balances.changes() }

// Assets returns the assets that anything is undone in, by id.
func (s *Summary) Assets() (all []Asset) {
	largest := map[bool]map[uint32][]Change{false: {}, true: {}}
	for _, c := range s.Changes() {
		id := s.asset(c.Asset).ID
		largest[c.Falls][id] = keepLargest(largest[c.Falls][id], c, func(c Change) uint64 { return c.Amount })
	}
	for _, id := range slices.Sorted(maps.Keys(s.assets)) {
		a := *s.assets[id]
		a.LargestChanges = slices.Concat(largest[false][id], largest[true][id])
		all = append(all, a)
	}
	return all
}

// Restricted returns the markets whose last removed update had not left them open, with that status.
func (s *Summary) Restricted() map[uint32]command.MarketStatus {
	restricted := maps.Clone(s.statuses)
	maps.DeleteFunc(restricted, func(_ uint32, status command.MarketStatus) bool { return status == command.Open })
	return restricted
}
