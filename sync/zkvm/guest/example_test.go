package guest_test

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
)

// The guest executes a first batch, whose witness is the empty state. zkvm.Prepare makes the inputs of real batches.
func Example() {
	header := batch.Header{
		Number: 1, PayloadKind: batch.PayloadTransitions, Transitions: 1, FirstSequence: 1, LastSequence: 1, ProgramVersion: 1,
	}
	in := guest.Input{
		Header:      header.Append(nil),
		Transitions: batch.EncodePayload(nil, []command.Transition{{Kind: command.RegisterAsset, Asset: 1}}),
		Hints:       state.AppendHints(nil, nil),
	}
	output, err := guest.Run(in.Append(nil), guest.Host{})
	if err != nil {
		panic(err)
	}
	journal, err := guest.DecodeJournal(output[:guest.JournalSize])
	fmt.Println("batch", journal.Batch, "changes the root:", journal.PostRoot != journal.PreRoot, err)

	header.PreRoot = tree.Hash{1}
	in.Header = header.Append(nil)
	_, err = guest.Run(in.Append(nil), guest.Host{})
	fmt.Println("refused:", guest.CodeOf(err))
	// Output:
	// batch 1 changes the root: true <nil>
	// refused: witness of another state
}
