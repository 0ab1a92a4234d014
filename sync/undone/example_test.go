package undone_test

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/sync/undone"
)

// A rollback that removes a transfer gives the amount back.
func ExampleSummary() {
	var s undone.Summary
	transfer := &fsm.Removed{Sequence: 10, Transition: command.NewTransfer(5, 666, 1, 500), Receipt: &state.Receipt{}}
	s.Add(transfer, state.NewNative(1))
	fmt.Println(s.Changes())
	// Output: [{5 1 500 false} {666 1 500 true}]
}
