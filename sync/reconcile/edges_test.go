package reconcile_test

import (
	"errors"
	"fmt"
	"regexp"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/reconcile"
)

// Batches 1 to 3 of five have landed, and batch 1 is final.
func TestDecisionsAtTheirEdges(t *testing.T) {
	accept, again := &reconcile.Order{AcceptForeign: true}, &reconcile.Order{Reanchor: true}
	back := func(to uint64) *reconcile.Order { return &reconcile.Order{To: &to, Reason: "theft"} }
	refused := above(4, 4, func(h *reconcile.Held) { h.Refused = errors.New("wrong") })
	missing := above(4, 4, func(h *reconcile.Held) { h.Missing = errors.New("gone") })
	for name, c := range map[string]struct {
		last  uint64
		above []reconcile.Held
		order *reconcile.Order
		want  string
	}{
		"the first is refused":  {4, refused, accept, `^stop.*never adopted.*L1 has verified batch 4`},
		"the first is missing":  {4, missing, accept, `^wait`},
		"back under a foreign":  {4, above(4, 4, nil), back(3), `^stop.*does not remove them`},
		"reverted to the final": {1, nil, again, `^act halts 2 ends 2 \[record that L1`},
		"back to L1's newest":   {3, nil, back(3), `\[halt intake and anchoring roll back.*stream undo the removed cancels.* close the.* end the.*\] theft: `},
		"back to a reverted":    {2, nil, back(3), `^act halts 2 ends 3 .*send batch 3 to L1 again`},
	} {
		d := reconcile.Decide(reconcile.Input{
			Cursor: world(t, 3, 1), Kind: batch.PayloadTransitions, Strategy: consistency.L1Wins, Order: c.order,
			L1: reconcile.L1{Last: c.last, Above: c.above, Block: block(2), Same: true},
		})
		got := fmt.Sprintf("%s halts %d ends %d %v %s; %s; %s",
			d.Verb, d.Halts, d.Plan.Ends, d.Steps, d.Plan.Reason, d.Reason, d.Exit)
		if !regexp.MustCompile(c.want).MatchString(got) {
			t.Errorf("%s: %s", name, got)
		}
	}
}
