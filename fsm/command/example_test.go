package command_test

import (
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// The leader encodes a command into a frame, and every replica decodes that frame from the log.
func Example() {
	seal := command.Seal{Number: 7, TimeMs: 1000, ProgramVersion: 1}
	frame := command.EncodeFrame(nil, command.TypeSeal, seal.Append(nil))
	fmt.Printf("%x\n", frame)

	kind, body, err := command.DecodeFrame(frame)
	if err != nil {
		panic(err)
	}
	decoded, err := command.DecodeSeal(body)
	fmt.Println(kind, decoded == seal, err)

	_, err = command.DecodeSeal(append(body, 0)) // a value has one encoding
	fmt.Println("one more byte is refused:", errors.Is(err, command.ErrTrailing))
	// Output:
	// 0104000000000000000700000000000003e800000001
	// seal true <nil>
	// one more byte is refused: true
}

// Each kind of transition uses a few of the fields. A payload records the normalised form.
func ExampleTransition() {
	store := state.NewNative(1)
	var receipt state.Receipt
	var payload []command.Transition
	for _, t := range []command.Transition{
		{Kind: command.RegisterAsset, Asset: 1, Address: command.Address{1}},
		{Kind: command.RegisterAsset, Asset: 2, Address: command.Address{2}},
		{Kind: command.CreateMarket, Market: 1, Asset: 1, Quote: 2, Tick: 1, Lot: 1},
		{Kind: command.ImportAccount, Account: 7, Address: command.Address{7}},
		{Kind: command.ImportBalance, Account: 7, Asset: 1, Amount: 10},
		{Kind: command.Place, Market: 1, Account: 7, Side: command.Ask, TIF: command.GTC, Price: 100, Size: 5},
		{Kind: command.Place, Market: 1, Account: 7, Side: command.Ask, TIF: command.GTC, Price: 101, Size: 5},
		{Kind: command.CancelAll, Account: 7},
	} {
		payload = state.Version2.Apply(store, &t, &receipt, payload[:0])
	}
	for _, t := range payload { // of the cancel-all
		fmt.Println(t.Kind, "order", t.Order)
	}
	// Output:
	// cancel order 6
	// cancel order 7
}
