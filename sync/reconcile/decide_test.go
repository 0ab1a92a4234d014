package reconcile_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/reconcile"
)

func hash(n uint64) cursor.Hash { return cursor.Hash{byte(n >> 8), byte(n), 0xAA} }

func block(n uint64) cursor.BlockRef { return cursor.BlockRef{Number: n, Hash: hash(7000 + n)} }

// world is a cursor with batches 1 to 5, of which 1 to committed are on L1 and 1 to finalized are final. Header
// hashes are 1000+n.
func world(t *testing.T, committed, finalized uint64) *cursor.Cursor {
	t.Helper()
	const sealed = 5
	c := cursor.New()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	at := cursor.Context{Index: 1, TimeMs: 1}
	apply := func(ev cursor.Event) { t.Helper(); must(c.Apply(ev, at)) }
	must(c.Genesis([16]byte{1}, at))
	_, err := c.NewEpoch(0, 1, hash(1), at)
	must(err)
	ring := []cursor.BlockRef{block(1), block(2), block(3)}
	apply(cursor.L1Observed{Latest: block(3), Ring: ring})
	for n := uint64(1); n <= sealed; n++ {
		c.Seal(cursor.Batch{Number: n, HeaderHash: hash(1000 + n), Root: hash(2000 + n), FirstSequence: n, LastSequence: n})
		apply(cursor.Executed{Batch: n, Sealed: hash(1000 + n), Root: hash(2000 + n), HeaderHash: hash(1000 + n), Node: "a"})
		apply(cursor.Published{Batch: n, Sealed: hash(1000 + n), Ref: cursor.Ref{Provider: 1, Commitment: hash(n)}})
	}
	for n := uint64(1); n <= committed; n++ {
		in := uint64(2)
		if n <= finalized {
			in = 1
		}
		for _, kind := range []cursor.Kind{cursor.Commit, cursor.Verify} {
			if kind == cursor.Verify && n > finalized {
				continue
			}
			tx := cursor.Hash{byte(kind), byte(n)}
			apply(cursor.Intent{Epoch: 1, Kind: kind, First: n, Last: n, HeaderHashes: []cursor.Hash{hash(1000 + n)}, Nonce: n, TxHash: tx, RawTx: []byte{1}})
			apply(cursor.Included{Kind: kind, Nonce: n, TxHash: tx, Block: block(in)})
			apply(cursor.AtDepth{Kind: kind, Nonce: n})
		}
	}
	if finalized > 0 {
		apply(cursor.L1Observed{Latest: block(3), Safe: block(1), Finalized: block(1)})
	}
	return c
}

var submitter = [20]byte{5}

// above are batches from first to last that L1 holds under foreign headers (5000+n).
func above(first, last uint64, edit func(*reconcile.Held)) (out []reconcile.Held) {
	for n := first; n <= last; n++ {
		h := reconcile.Held{Number: n, HeaderHash: hash(5000 + n), Submitter: submitter, Verified: true}
		if edit != nil {
			edit(&h)
		}
		out = append(out, h)
	}
	return out
}

// The decision about L1's batches, for every strategy, ownership, verification and order.
func TestForeignBatches(t *testing.T) {
	strategies := []consistency.Strategy{consistency.L1Wins, consistency.Halt, consistency.AlertOnly}
	orders := map[string]*reconcile.Order{"nobody": nil, "reconcile": {Who: "x"}, "accept-foreign": {Who: "x", AcceptForeign: true}}
	for _, strategy := range strategies {
		for orderName, order := range orders {
			for _, own := range []bool{true, false} {
				for _, verified := range []bool{true, false} {
					for _, verifies := range []bool{true, false} {
						for _, allowed := range []bool{true, false} {
							name := fmt.Sprintf("%s/%s/own=%t/verified=%t/by_proof=%t/allowed=%t", strategy, orderName, own, verified, verifies, allowed)
							t.Run(name, func(t *testing.T) {
								c := world(t, 3, 1)
								held := above(4, 5, func(h *reconcile.Held) { h.Verified = verified })
								if own { // sealed here before an automatic rollback
									if _, err := c.RollbackTo(3, 3, "r", afterReorg, cursor.Context{}); err != nil {
										t.Fatal(err)
									}
									held = above(4, 5, func(h *reconcile.Held) { h.HeaderHash = hash(1000 + h.Number); h.Verified = verified })
								}
								in := reconcile.Input{
									Cursor: c, Kind: batch.PayloadTransitions, Strategy: strategy, Order: order,
									L1: reconcile.L1{Last: 5, Block: block(2), Same: true, Above: held, Verifies: verifies},
								}
								if allowed {
									in.Allowed = [][20]byte{submitter}
								}
								d := reconcile.Decide(in)
								vouched := own || verified && verifies && allowed || order != nil && order.AcceptForeign
								automatic := order != nil || strategy == consistency.L1Wins
								act := vouched && automatic
								if (d.Verb == reconcile.Act) != act {
									t.Fatalf("%s: %s", d.Verb, d.Reason)
								}
								switch {
								case act && (d.Plan.Action != cursor.ActionAdopt || d.Plan.To != 3 || len(d.Plan.Adopts) != 2 || len(d.Steps) == 0 || d.Plan.Who == ""):
									t.Errorf("plan %+v, steps %q", d.Plan, d.Steps)
								case !act && (d.Verb != reconcile.Stop || d.Exit == ""):
									t.Errorf("%s without an exit", d.Verb)
								case !act && !vouched && (strings.Contains(d.Exit, "contract revert --from 4") == verified || !strings.Contains(d.Exit, "--accept-foreign")):
									t.Errorf("exit %q", d.Exit)
								}
								wantHalts := command.ScopeIntake | command.ScopeAnchoring
								if strategy == consistency.AlertOnly && order == nil {
									wantHalts = 0
								}
								if d.Halts != wantHalts {
									t.Errorf("halts %b, want %b", d.Halts, wantHalts)
								}
								if want := map[bool]cursor.Finding{true: cursor.Divergent, false: cursor.Foreign}[own]; d.Finding != want {
									t.Errorf("finding %s, want %s", d.Finding, want)
								}
							})
						}
					}
				}
			}
		}
	}
}

// No batch is adopted if its execution gives another root, its block is not at depth, its payload is missing, it lies below the
// finalized head, or it is a net diff.
func TestNothingIsAdoptedBlindly(t *testing.T) {
	accept := &reconcile.Order{Who: "x", AcceptForeign: true}
	unverified := func(h *reconcile.Held) { h.Verified = false }
	input := func(edit func(*reconcile.Input)) reconcile.Input {
		in := reconcile.Input{
			Cursor: world(t, 3, 2), Kind: batch.PayloadTransitions, Strategy: consistency.L1Wins, Order: accept,
			L1: reconcile.L1{Last: 6, Block: block(2), Same: true, Above: above(4, 6, unverified), Verifies: true}, Allowed: [][20]byte{submitter},
		}
		edit(&in)
		return in
	}
	to := uint64(3)
	for name, c := range map[string]struct {
		edit func(*reconcile.Input)
		verb reconcile.Verb
		exit string
	}{
		"sound":               {func(*reconcile.Input) {}, reconcile.Act, ""},
		"wrong root":          {func(in *reconcile.Input) { in.L1.Above[1].Refused = errors.New("post-root") }, reconcile.Stop, "revert --from 5"},
		"wrong root, vouched": {func(in *reconcile.Input) { in.Order = nil; in.L1.Above[0].Refused = errors.New("x") }, reconcile.Stop, "revert --from 4"},
		"payload missing":     {func(in *reconcile.Input) { in.L1.Above[2].Missing = errors.New("gone") }, reconcile.Wait, "readable again"},
		"not at depth":        {func(in *reconcile.Input) { in.L1.Same = false }, reconcile.Wait, "at depth"},
		"net diffs":           {func(in *reconcile.Input) { in.Kind = batch.PayloadDiff }, reconcile.Stop, "revert --from 4"},
		"below finality":      {func(in *reconcile.Input) { in.L1.Above = above(2, 6, nil) }, reconcile.Stop, "recover"},
		"re-anchor":           {func(in *reconcile.Input) { in.Order = &reconcile.Order{Who: "x", Reanchor: true} }, reconcile.Stop, "--accept-foreign"},
		"back":                {func(in *reconcile.Input) { in.Order = &reconcile.Order{Who: "x", To: &to} }, reconcile.Stop, "--accept-foreign"},
	} {
		t.Run(name, func(t *testing.T) {
			d := reconcile.Decide(input(c.edit))
			if d.Verb != c.verb || !strings.Contains(d.Exit, c.exit) {
				t.Errorf("%s, exit %q: %s", d.Verb, d.Exit, d.Reason)
			}
			verified := input(c.edit)
			verified.L1.Verified = 6 // in a block that is not at depth yet
			if d = reconcile.Decide(verified); d.Verb != c.verb || strings.Contains(d.Exit, "contract revert") {
				t.Errorf("verified: %s, exit %q", d.Verb, d.Exit)
			}
		})
	}
}

// An order to go back is told to revert only the batches that the contract still reverts.
func TestVerifiedBatchesAreNotToBeReverted(t *testing.T) {
	for to := range uint64(4) {
		d := reconcile.Decide(reconcile.Input{
			Cursor: world(t, 4, 1), Kind: batch.PayloadTransitions, Order: &reconcile.Order{Who: "x", To: &to},
			L1: reconcile.L1{Last: 4, Verified: 2, Block: block(2), Same: true},
		})
		if d.Verb != reconcile.Stop || strings.Contains(d.Exit, "contract revert") != (to >= 2) {
			t.Errorf("back to %d: %s, exit %q", to, d.Verb, d.Exit)
		}
	}
}

// The duties never undo a guardian's revert. An operator either sends the batches again as they are, or goes back to L1's newest
// batch or a later one.
func TestGuardianReverts(t *testing.T) {
	batchNumber := func(n uint64) *uint64 { return &n }
	for name, c := range map[string]struct {
		order *reconcile.Order
		last  uint64
		verb  reconcile.Verb
		plan  cursor.Action
		to    uint64
		exit  string
	}{
		"nobody":              {nil, 2, reconcile.Stop, 0, 0, "--re-anchor"},
		"reconcile alone":     {&reconcile.Order{Who: "x"}, 2, reconcile.Stop, 0, 0, "--re-anchor"},
		"re-anchor":           {&reconcile.Order{Who: "x", Reanchor: true}, 2, reconcile.Act, cursor.ActionReanchor, 2, ""},
		"back to what L1 has": {&reconcile.Order{Who: "x", To: batchNumber(2)}, 2, reconcile.Act, cursor.ActionRollBack, 2, ""},
		"back to a later one": {&reconcile.Order{Who: "x", To: batchNumber(3)}, 2, reconcile.Act, cursor.ActionRollBack, 3, ""},
		"too far back":        {&reconcile.Order{Who: "x", To: batchNumber(1)}, 2, reconcile.Stop, 0, 0, "revert --from 2"},
		"beyond":              {&reconcile.Order{Who: "x", To: batchNumber(9)}, 2, reconcile.Stop, 0, 0, "exists"},
		"below finality":      {&reconcile.Order{Who: "x", Reanchor: true}, 0, reconcile.Stop, 0, 0, "recover"},
		"no revert, no order": {nil, 4, reconcile.Nothing, 0, 0, ""},
		"no revert, back":     {&reconcile.Order{Who: "x", To: batchNumber(4)}, 4, reconcile.Act, cursor.ActionRollBack, 4, ""},
	} {
		for _, strategy := range []consistency.Strategy{consistency.L1Wins, consistency.Halt, consistency.AlertOnly} {
			t.Run(name+"/"+string(strategy), func(t *testing.T) {
				d := reconcile.Decide(reconcile.Input{
					Cursor: world(t, 4, 1), Kind: batch.PayloadTransitions, Strategy: strategy, Order: c.order,
					L1: reconcile.L1{Last: c.last, Block: block(2), Same: true},
				})
				if d.Verb != c.verb || d.Plan.Action != c.plan || d.Plan.To != c.to || !strings.Contains(d.Exit, c.exit) {
					t.Errorf("%s %s to %d, exit %q: %s", d.Verb, d.Plan.Action, d.Plan.To, d.Exit, d.Reason)
				}
			})
		}
	}
}

// For batches that the newest block no longer has, the duty neither begins a halt nor ends one. An order is not kept
// waiting for them.
func TestBatchesThatAreGoneSinceTheBlockAtDepth(t *testing.T) {
	in := unattended(world(t, 4, 1), 6, above(5, 6, func(h *reconcile.Held) { h.Verified = false }))
	in.L1.Same, in.L1.Gone = false, true
	if d := reconcile.Decide(in); d.Verb != reconcile.Wait || d.Halts != 0 || d.L1Agrees {
		t.Errorf("the duty: %+v", d)
	}
	in.Order = &reconcile.Order{Who: "x"}
	if d := reconcile.Decide(in); d.Verb != reconcile.Stop {
		t.Errorf("an order: %+v", d)
	}
}

// A commit that landed after the block at depth, and was taken back before the newest, is in neither: the guardian's halt
// must not end because both show the same.
func TestRevertsAboveTheBlockAtDepth(t *testing.T) {
	c := world(t, 4, 1)
	tx := cursor.Hash{5}
	for _, ev := range []cursor.Event{
		cursor.Intent{Epoch: 1, Kind: cursor.Commit, First: 5, Last: 5, HeaderHashes: []cursor.Hash{hash(1005)}, Nonce: 5, TxHash: tx, RawTx: []byte{1}},
		cursor.Included{Kind: cursor.Commit, Nonce: 5, TxHash: tx, Block: block(3)},
	} {
		if err := c.Apply(ev, cursor.Context{}); err != nil {
			t.Fatal(err)
		}
	}
	for _, order := range []*reconcile.Order{nil, {Who: "x", Reanchor: true}} {
		in := reconcile.Input{
			Cursor: c, Kind: batch.PayloadTransitions, Strategy: consistency.L1Wins, Order: order,
			L1: reconcile.L1{Last: 4, Block: block(2), Same: true},
		}
		if d := reconcile.Decide(in); d.Verb != reconcile.Wait || !d.Unsettled {
			t.Errorf("order %+v: %s: %s", order, d.Verb, d.Reason)
		}
		in.L1.Block = block(3)
		if d := reconcile.Decide(in); d.Finding != cursor.Reverted || d.First != 5 {
			t.Errorf("order %+v, at depth: %s: %s", order, d.Verb, d.Reason)
		}
	}
}

// After a reorg, batches of the old lineage no longer count as landed. They still cannot be sent again.
func TestReorgOfTheLineageBefore(t *testing.T) {
	d := reconcile.Decide(reconcile.Input{
		Cursor: world(t, 2, 1), Kind: batch.PayloadTransitions, Strategy: consistency.L1Wins,
		L1: reconcile.L1{Last: 2, Block: block(1000), Same: true, Passed: true},
	})
	if d.Verb != reconcile.Stop || d.L1Agrees || !strings.Contains(d.Exit, "--batch 2 --reason WHY`") {
		t.Errorf("%s, exit %q", d.Verb, d.Exit)
	}
}

// A reverted batch of the old lineage cannot be sent again, and neither can later batches. The decision offers only the
// rollback.
func TestRevertsOfTheLineageBefore(t *testing.T) {
	two, three := uint64(2), uint64(3)
	for name, order := range map[string]*reconcile.Order{
		"nobody": nil, "re-anchor": {Who: "x", Reanchor: true}, "back to a later one": {Who: "x", To: &three}, "back to what L1 has": {Who: "x", To: &two},
	} {
		d := reconcile.Decide(reconcile.Input{
			Cursor: world(t, 4, 1), Kind: batch.PayloadTransitions, Strategy: consistency.L1Wins, Order: order,
			L1: reconcile.L1{Last: 2, Block: block(2), Same: true, Passed: true},
		})
		if act := order != nil && order.To == &two; act != (d.Verb == reconcile.Act) ||
			!act && !strings.Contains(d.Exit, "--batch 2 --reason WHY`") {
			t.Errorf("%s: %s, exit %q", name, d.Verb, d.Exit)
		}
	}
}

// A halt with another cause stays when a reconciliation ends.
func TestReconciliationEndsItsOwnHaltsAlone(t *testing.T) {
	at := cursor.Context{}
	c := cursor.New()
	if got := reconcile.Ends(c, command.ScopeIntake|command.ScopeAnchoring); got != command.ScopeIntake|command.ScopeAnchoring {
		t.Errorf("nothing is halted: ends %b", got)
	}
	c.Halt(command.ScopeIntake, "an operator's maintenance", "x", at)
	if err := c.Apply(cursor.Verdict{Pair: cursor.LocalL1, Batch: 1, Finding: cursor.Foreign, Cause: cursor.CauseContradiction}, at); err != nil {
		t.Fatal(err)
	}
	if got := reconcile.Ends(c, command.ScopeIntake|command.ScopeAnchoring); got != command.ScopeAnchoring {
		t.Errorf("ends %b, want anchoring alone", got)
	}
	c = cursor.New()
	c.Halt(command.ScopeIntake, cursor.L1Differs.Mark("x"), "x", at)
	if got := reconcile.Ends(c, 0); got != command.ScopeIntake {
		t.Errorf("ends %b, want intake", got)
	}
}

// A plan that stopped is not tried again by the duty, over and over; an order tries it.
func TestStoppedPlanIsNotRepeated(t *testing.T) {
	c := world(t, 3, 1)
	in := reconcile.Input{
		Cursor: c, Kind: batch.PayloadTransitions, Strategy: consistency.L1Wins, Allowed: [][20]byte{submitter},
		L1: reconcile.L1{Last: 5, Block: block(2), Same: true, Above: above(4, 5, nil), Verifies: true},
	}
	d := reconcile.Decide(in)
	for _, ev := range []cursor.Event{
		cursor.Planned{Plan: d.Plan}, cursor.Stepped{Digest: d.Plan.Digest(), Step: "stopped", Outcome: cursor.Stopped, Detail: "why"},
	} {
		if err := c.Apply(ev, cursor.Context{}); err != nil {
			t.Fatal(err)
		}
	}
	if again := reconcile.Decide(in); again.Verb != reconcile.Stop || !strings.Contains(again.Reason, "why") || again.Exit == "" {
		t.Errorf("%s: %s", again.Verb, again.Reason)
	}
	in.Order = &reconcile.Order{Who: "x"}
	if ordered := reconcile.Decide(in); ordered.Verb != reconcile.Act {
		t.Errorf("%s: %s", ordered.Verb, ordered.Reason)
	}
}
