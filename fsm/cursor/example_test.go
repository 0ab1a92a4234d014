package cursor_test

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// The cursor accepts the intent to anchor a batch only after the batch was executed and published.
func Example() {
	c := cursor.New()
	at := cursor.Context{Index: 1, TimeMs: 1000} // the command's place in the Raft log
	header, root := cursor.Hash{1}, cursor.Hash{2}
	if err := c.Genesis([16]byte{7}, at); err != nil {
		panic(err)
	}
	epoch, err := c.NewEpoch(0, 1, cursor.Hash{9}, at) // with the contract's counter and the L1 block that shows it
	if err != nil {
		panic(err)
	}
	c.Seal(cursor.Batch{Number: 1, HeaderHash: header, Root: root, FirstSequence: 1, LastSequence: 9})

	intent := cursor.Intent{
		Epoch: epoch, Kind: cursor.Commit, First: 1, Last: 1, HeaderHashes: []cursor.Hash{header}, TxHash: cursor.Hash{3}, RawTx: []byte{1},
	}
	for _, event := range []cursor.Event{
		intent, // too early
		cursor.Executed{Batch: 1, Sealed: header, Root: root, HeaderHash: header, Node: "node2"},
		cursor.Published{Batch: 1, Sealed: header, Ref: cursor.Ref{Provider: 1, Commitment: header}},
		intent,
	} {
		if err := c.Apply(event, at); err != nil {
			fmt.Println("refused:", err)
		}
	}
	heads := c.Heads()
	fmt.Println("sealed", heads.Sealed, "executed", heads.Executed, "published", heads.Published, "committed", heads.Committed, "in flight", len(c.InFlight()))
	// Output:
	// refused: cursor: illegal intent (batch 1, nonce 0): the zkVM has not stated the same root
	// sealed 1 executed 1 published 1 committed 0 in flight 1
}
