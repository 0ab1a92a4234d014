package reconcile_test

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/reconcile"
)

// L1 holds a batch that this cluster never sealed. The strategy alone does not adopt it; an operator's order does.
func Example() {
	in := reconcile.Input{
		Cursor: cursor.New(), Kind: batch.PayloadTransitions, Strategy: consistency.L1Wins,
		L1: reconcile.L1{Last: 1, Same: true, Above: []reconcile.Held{{Number: 1, HeaderHash: cursor.Hash{9}}}},
	}
	decision := reconcile.Decide(in)
	fmt.Println(decision.Verb, "at", decision.Finding, "batch", decision.First)

	in.Order = &reconcile.Order{Who: "operator", AcceptForeign: true}
	decision = reconcile.Decide(in)
	fmt.Println(decision.Verb, "- roll back to batch", decision.Plan.To, "and adopt", len(decision.Plan.Adopts))
	// Output:
	// stop at foreign batch 1
	// act - roll back to batch 0 and adopt 1
}
