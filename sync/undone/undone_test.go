package undone

import (
	"math"
	"slices"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/effects"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

func TestATallyKeepsTheSignOfTheLargestAmounts(t *testing.T) {
	all := tally{}
	most := func(account uint64, debit bool) effects.Posting {
		return effects.Posting{Account: account, Asset: 1, Amount: math.MaxUint64, Debit: debit}
	}
	all.add([]effects.Posting{most(1, false), most(1, false), most(2, true), most(3, true)}, false)
	all.add([]effects.Posting{most(1, false), most(3, true)}, true)
	want := []Change{{1, 1, math.MaxUint64, false}, {2, 1, math.MaxUint64, true}}
	if got := all.changes(); !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}

type oneMarket struct{}

func (oneMarket) Market(uint32) (state.Market, bool) { return state.Market{Base: 1, Quote: 2}, true }

func TestASummaryHasTheMakersAndTheLargestWithdrawals(t *testing.T) {
	var s Summary
	s.Add(&fsm.Removed{
		Sequence: 10, Transition: command.Transition{Kind: command.Place, Market: 1, Account: 7, Size: 5, Price: 20},
		Receipt: &state.Receipt{Order: 10, Fills: []state.Fill{
			{Maker: 3, MakerAccount: 8, Taker: 10, TakerAccount: 7, Market: 1, Price: 20, Size: 5, Quote: 100, TakerFee: 1},
		}},
	}, oneMarket{})
	for amount := range uint64(shown + 2) {
		s.Add(&fsm.Removed{
			Sequence: 11 + amount, Receipt: &state.Receipt{},
			Transition: command.Transition{Kind: command.Withdraw, Account: 9, Asset: 2, Amount: 1 + amount},
		}, oneMarket{})
	}
	want := []Change{
		{0, 2, 1, true}, {7, 1, 5, true}, {7, 2, 101, false}, {8, 1, 5, false}, {8, 2, 100, true}, {9, 2, 28, false},
	}
	if got := s.Changes(); !slices.Equal(got, want) || s.Accounts() != 4 || s.Orders != 1 || s.Fills != 1 {
		t.Errorf("%+v changes %v, want %v", s, got, want)
	}
	quote := s.Assets()[1]
	if w := quote.LargestWithdrawals; len(w) != shown || w[0].Sequence != 17 || quote.Withdrawals != (Total{7, 28}) {
		t.Errorf("the quote asset has %+v", quote)
	}
}
