package state_test

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
)

// Account 7 offers 10 units at 100. Account 8 buys 4 of them for a fee of 1 %, and then bids more than it can pay.
func Example() {
	store := state.NewNative(1)
	var receipt state.Receipt
	apply := func(t command.Transition) {
		state.Version2.Apply(store, &t, &receipt, nil)
		if err := store.Err(); err != nil {
			panic(err)
		}
	}
	apply(command.Transition{Kind: command.RegisterAsset, Asset: 1, Address: command.Address{1}})
	apply(command.Transition{Kind: command.RegisterAsset, Asset: 2, Address: command.Address{2}})
	apply(command.Transition{Kind: command.CreateMarket, Market: 1, Asset: 1, Quote: 2, Tick: 1, Lot: 1, TakerFee: 10_000})
	apply(command.Transition{Kind: command.ImportAccount, Account: 7, Address: command.Address{7}})
	apply(command.Transition{Kind: command.ImportAccount, Account: 8, Address: command.Address{8}})
	apply(command.Transition{Kind: command.ImportBalance, Account: 7, Asset: 1, Amount: 10})
	apply(command.Transition{Kind: command.ImportBalance, Account: 8, Asset: 2, Amount: 500})

	apply(command.Transition{Kind: command.Place, Market: 1, Account: 7, Side: command.Ask, Price: 100, Size: 10})
	fmt.Println(receipt.Code, "as order", receipt.Order, "with", receipt.Remaining, "resting")

	bid := command.Transition{Kind: command.Place, Market: 1, Account: 8, Side: command.Bid, Price: 105, Size: 4}
	apply(bid)
	fill := receipt.Fills[0]
	fmt.Println(receipt.Code, "and bought", fill.Size, "at", fill.Price, "for a fee of", fill.TakerFee)

	apply(bid)
	fmt.Println(receipt.Code, "with", store.Balance(8, 2).Available, "available")
	// Output:
	// accepted as order 8 with 10 resting
	// accepted and bought 4 at 100 for a fee of 4
	// insufficient_balance with 96 available
}

// A verifier that has only a batch's payload reaches the replica's root.
func ExampleRules_Replay() {
	store := state.NewNative(1)
	var receipt state.Receipt
	var payload []command.Transition
	for _, t := range []command.Transition{
		{Kind: command.RegisterAsset, Asset: 1, Address: command.Address{1}},
		{Kind: command.Deposit, Account: 7, Asset: 1, Amount: 50, Address: command.Address{7}},
		{Kind: command.Withdraw, Account: 7, Asset: 1, Amount: 80, Address: command.Address{7}}, // rejected
		{Kind: command.Withdraw, Account: 7, Asset: 1, Amount: 20, Address: command.Address{7}},
	} {
		payload = state.Version2.Apply(store, &t, &receipt, payload)
	}
	replica := tree.New(tree.Options{})
	changes, _ := store.Changes(nil, nil)
	if err := replica.ApplyAny(changes); err != nil {
		panic(err)
	}

	verifier := tree.New(tree.Options{})
	if err := state.Version2.Replay(state.NewTreeStore(verifier, state.NewMapIndex()), payload); err != nil {
		panic(err)
	}
	fmt.Println(len(payload), "transitions, same root:", verifier.Root() == replica.Root())
	// Output: 3 transitions, same root: true
}

// A payload has only accepted transitions, so a rejection ends the replay.
func ExampleReplayError() {
	store := state.NewTreeStore(tree.New(tree.Options{}), state.NewMapIndex())
	fmt.Println(state.Version2.Replay(store, []command.Transition{{Kind: command.Cancel, Order: 1}}))
	// Output: replay transition 0: rejected: unknown_order
}
