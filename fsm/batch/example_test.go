package batch_test

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
)

// A replica encodes a batch. A reader decodes it, and checks the payload against the header.
func Example() {
	transitions := []command.Transition{
		{Kind: command.Place, Market: 1, Account: 7, Side: command.Ask, Price: 10_100, Size: 500},
		{Kind: command.Place, Market: 1, Account: 8, Side: command.Bid, Price: 10_000, Size: 300},
		{Kind: command.Cancel, Order: 1},
	}
	payload := batch.EncodePayload(nil, transitions)
	encoded := batch.Header{
		Number: 1, PostRoot: tree.Hash{1}, PayloadKind: batch.PayloadTransitions, PayloadHash: sha256.Sum256(payload),
		Transitions: 3, FirstSequence: 1, LastSequence: 3,
	}.Append(nil)
	fmt.Println("header", len(encoded), "bytes, payload", len(payload), "bytes")

	header, err := batch.DecodeHeader(encoded)
	if err != nil {
		panic(err)
	}
	fmt.Println("the header names this payload:", header.PayloadHash == sha256.Sum256(payload))
	decoded, err := batch.DecodePayload(payload, batch.DefaultLimits())
	if err != nil {
		panic(err)
	}
	fmt.Println("same transitions:", slices.Equal(decoded, transitions))
	// Output:
	// header 274 bytes, payload 54 bytes
	// the header names this payload: true
	// same transitions: true
}

// The contract pays a withdrawal against a proof under the header's WithdrawalsRoot.
func ExampleProveWithdrawal() {
	withdrawals := []batch.Withdrawal{
		{Index: 0, Asset: 1, Address: command.Address{7}, Amount: 20},
		{Index: 1, Asset: 1, Address: command.Address{8}, Amount: 30},
	}
	root := batch.WithdrawalsRoot(withdrawals)
	proof, err := batch.ProveWithdrawal(withdrawals, 1)
	if err != nil {
		panic(err)
	}
	claim := withdrawals[1]
	fmt.Println("30 is proven:", batch.VerifyWithdrawal(root, &claim, &proof) == nil)
	claim.Amount = 31
	fmt.Println("31 is proven:", batch.VerifyWithdrawal(root, &claim, &proof) == nil)
	// Output:
	// 30 is proven: true
	// 31 is proven: false
}
