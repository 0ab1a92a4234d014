package effects_test

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/effects"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

func Example() {
	payload := []command.Transition{
		{Kind: command.RegisterAsset, Asset: 1},
		{Kind: command.RegisterAsset, Asset: 2},
		{Kind: command.CreateMarket, Market: 1, Asset: 1, Quote: 2, Tick: 1, Lot: 1, TakerFee: 10_000},
		{Kind: command.Deposit, Account: 7, Asset: 1, Amount: 10, Inbox: 0},
		{Kind: command.Deposit, Account: 8, Asset: 2, Amount: 1000, Inbox: 1},
		{Kind: command.Place, Market: 1, Account: 7, Side: command.Ask, Price: 100, Size: 10},
		{Kind: command.Place, Market: 1, Account: 8, Side: command.Bid, Price: 105, Size: 4, TIF: command.IOC},
	}
	store := state.NewNative(1)
	var e effects.Effects
	err := state.Version2.ReplayEach(store, payload, func(i int, r *state.Receipt) { e.Compute(&payload[i], r, store) })
	for _, o := range e.Orders {
		fmt.Println("order", o.Order, o.Event, o.Size, "at", o.Price, "leaves", o.Remaining)
	}
	for _, p := range e.Postings {
		fmt.Println("account", p.Account, map[bool]string{true: "pays", false: "gets"}[p.Debit], p.Amount, "of", p.Asset, p.Reason)
	}
	fmt.Println(err)
	// Output:
	// order 7 placed 4 at 105 leaves 4
	// order 7 filled 4 at 100 leaves 0
	// order 6 filled 4 at 100 leaves 6
	// account 8 gets 4 of 1 trade
	// account 8 pays 400 of 2 trade
	// account 8 pays 4 of 2 fee
	// account 7 pays 4 of 1 trade
	// account 7 gets 400 of 2 trade
	// account 0 gets 4 of 2 fee
	// <nil>
}
