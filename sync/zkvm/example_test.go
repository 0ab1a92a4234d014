package zkvm_test

import (
	"context"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// The guest executes a sealed batch again from a witness, and the replica judges its result.
func Example() {
	ctx := context.Background()
	source := newLedger(batch.PayloadTransitions) // in a node: *fsm.Machine
	for _, t := range newTraders(1, 2, 1).setup() {
		source.apply(&t)
	}
	source.seal()

	executor := must(zkvm.Open(ctx, zkvm.Config{CacheDir: cacheDir}))
	defer func() { check(executor.Close(ctx)) }()
	task := must(zkvm.Prepare(source, 1, deployment))
	result, err := executor.Execute(ctx, task.Input)
	fmt.Println(result.Stats.Transitions, "transitions, mismatch:", task.Judge(result, err))
	// Output: 10 transitions, mismatch: <nil>
}
