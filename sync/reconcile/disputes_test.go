package reconcile_test

import (
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/sync/reconcile"
)

// L1 holds batches 1 and 2 of five, and a core disputes batch 4.
func TestDecisionsDuringADispute(t *testing.T) {
	back := func(to uint64, keep bool) *reconcile.Order { return &reconcile.Order{To: &to, KeepDisputed: keep} }
	for name, c := range map[string]struct {
		order    *reconcile.Order
		verified uint64
		verb     reconcile.Verb
		says     string
	}{
		"the duty":           {nil, 0, reconcile.Nothing, ""},
		"a dry run":          {&reconcile.Order{}, 0, reconcile.Stop, "reconcile --batch 3 --reason"},
		"before it":          {back(3, false), 0, reconcile.Act, "keep batches 1 to 3; remove batches 4 to 5 and"},
		"to it":              {back(4, false), 0, reconcile.Stop, "would keep batch 4"},
		"after it":           {back(5, false), 0, reconcile.Stop, "--batch 5 --keep-disputed"},
		"told to keep it":    {back(4, true), 0, reconcile.Act, "keep batch 4, although it is disputed"},
		"told to keep all":   {back(5, true), 0, reconcile.Act, "1 to 5; remove what is open"},
		"L1 has verified it": {back(4, false), 4, reconcile.Act, "remove batch 5 and"},
	} {
		for _, required := range []bool{true, false} {
			cur := world(t, 2, 1)
			cur.SetCoreDefaults(required, "core")
			for n := range uint64(2) {
				e := cursor.Attested{Core: "core", Batch: 3 + n, Sealed: hash(1003 + n)}
				e.Stated = state.Checksums{Orders: n}
				if err := cur.Apply(e, cursor.Context{}); err != nil {
					t.Fatal(err)
				}
			}
			d := reconcile.Decide(reconcile.Input{
				Cursor: cur, Order: c.order,
				L1: reconcile.L1{Last: 2, Verified: c.verified, Block: block(2), Same: true},
			})
			if d.Verb != c.verb || !strings.Contains(d.Reason+d.Exit+strings.Join(d.Steps, "\n"), c.says) ||
				(d.Finding == cursor.Consistent) != (c.order == nil) {
				t.Errorf("%s, core required %t: %+v", name, required, d)
			}
		}
	}
}
