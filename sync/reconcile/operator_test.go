package reconcile_test

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/reconcile"
)

// The evidence of rollbacks.
var (
	afterReorg = cursor.Append(nil, cursor.L1Reorg{})
	byStrategy = plannedBy("strategy l1_wins")
	byOperator = plannedBy("client/operator")
)

func plannedBy(who string) []byte {
	return cursor.Append(nil, cursor.Planned{Plan: cursor.Plan{Action: cursor.ActionRollBack, Who: who}})
}

func rollBack(t *testing.T, c *cursor.Cursor, to uint64, evidence []byte) {
	t.Helper()
	if _, err := c.RollbackTo(to, to, "r", evidence, cursor.Context{}); err != nil {
		t.Fatal(err)
	}
}

func record(t *testing.T, c *cursor.Cursor, at cursor.Context, events ...cursor.Event) {
	t.Helper()
	for _, e := range events {
		if at.Index++; c.Apply(e, at) != nil {
			t.Fatalf("%+v is refused", e)
		}
	}
}

// unattended is the duty's input when L1 ends with a batch.
func unattended(c *cursor.Cursor, last uint64, held []reconcile.Held) reconcile.Input {
	return reconcile.Input{
		Cursor: c, Kind: batch.PayloadTransitions, Strategy: consistency.L1Wins, Allowed: [][20]byte{submitter},
		L1: reconcile.L1{Last: last, Block: block(2), Same: true, Above: held, Verifies: true},
	}
}

// Invariant 16. L1 holds batches 2 to 5, each with a past of its own.
func TestEachBatchNeedsItsOwnVoucher(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		c, verified := world(t, 1, 1), rapid.Uint64Range(1, 5).Draw(r, "verified")
		var unwanted [6]bool
		for to := uint64(4); to >= 1; to-- {
			who := rapid.IntRange(0, 5).Draw(r, "rolled back by")
			rollBack(t, c, to, [][]byte{afterReorg, byStrategy, afterReorg, byStrategy, byOperator, nil}[who])
			for n := to + 1; n <= 5 && who >= 4; n++ {
				unwanted[n] = true
			}
		}
		var doubtful, revertFrom uint64
		var wrong bool
		in := unattended(c, 5, above(2, 5, func(h *reconcile.Held) {
			h.Verified = h.Number <= verified
			vouched := h.Verified
			switch kind := rapid.IntRange(0, 5).Draw(r, "kind"); {
			case kind <= 2:
				h.HeaderHash, h.Submitter = hash(1000+h.Number), [20]byte{}
				vouched = h.Verified || !unwanted[h.Number]
			case kind == 4:
				h.Submitter, vouched = [20]byte{}, false
			case kind == 5 && !h.Verified:
				h.Refused, wrong = errors.New("another root"), true
			}
			if !vouched {
				if doubtful = cmp.Or(doubtful, h.Number); !h.Verified {
					revertFrom = cmp.Or(revertFrom, h.Number)
				}
			}
		}))
		for _, in.Order = range []*reconcile.Order{nil, {Who: "x"}} {
			d := reconcile.Decide(in)
			named := strings.Contains(d.Exit, fmt.Sprint("contract revert --from ", revertFrom))
			if (d.Verb == reconcile.Act) != (doubtful == 0) || named != (revertFrom != 0) ||
				d.Details.Batch != cmp.Or(revertFrom, doubtful) {
				r.Fatalf("batch %d is doubtful, %d is to be reverted: %+v", doubtful, revertFrom, d)
			}
		}
		in.Order.AcceptForeign = true
		if d := reconcile.Decide(in); (d.Verb == reconcile.Act) == wrong {
			r.Fatalf("accepted: %+v", d)
		}
	})
}

func TestOnlyARollbackOverABatchMakesItForeign(t *testing.T) {
	c := world(t, 3, 1)
	rollBack(t, c, 3, afterReorg)
	c.Seal(cursor.Batch{Number: 4, HeaderHash: hash(9)})
	held := above(4, 4, func(h *reconcile.Held) { h.HeaderHash, h.Verified = hash(1004), false })
	rollBack(t, c, 4, byOperator)
	if d := reconcile.Decide(unattended(c, 4, held)); d.Verb != reconcile.Act {
		t.Errorf("a rollback to its number: %+v", d)
	}
	rollBack(t, c, 3, byOperator)
	d := reconcile.Decide(unattended(c, 4, held))
	if d.Finding != cursor.Foreign || !strings.HasSuffix(d.Reason, "which rollback 1 removed") {
		t.Errorf("a rollback below it: %+v", d)
	}
}

// Invariant 16. The guardian has reverted batches 3 and 4, and L1 holds them again.
func TestAnUndoneRevertWaitsForAnOperator(t *testing.T) {
	seen := cursor.Verdict{
		Pair: cursor.LocalL1, Batch: 3, Finding: cursor.Reverted, Cause: cursor.CauseWithdrawn,
		Detail: "batch 4 had landed, L1 now holds 2",
	}
	unverified := func(h *reconcile.Held) { h.Verified = false }
	own := func(h *reconcile.Held) { h.HeaderHash, h.Verified = hash(1005), false }
	for _, version := range []uint32{cursor.TypedHalts - 1, cursor.TypedHalts} {
		for surveyed := range 3 {
			c, at := world(t, 4, 1), cursor.Context{Index: 10, TimeMs: 10, MinVersion: version}
			rollBack(t, c, 4, afterReorg)
			survey := func(in reconcile.Input) {
				d := reconcile.Decide(in)
				c.HaltFor(cursor.Halting{
					Scope: d.Halts, Kind: cursor.HaltL1Differs, HaltDetails: d.Details,
					Reason: cursor.L1Differs.Mark(d.Reason),
				}, d.Exit, at)
			}
			if surveyed >= 1 {
				survey(unattended(c, 2, nil))
			}
			if surveyed == 2 { // a thief has committed in their place meanwhile
				survey(unattended(c, 3, above(3, 3, unverified)))
			}
			record(t, c, at, seen)
			if d := reconcile.Decide(unattended(c, 2, nil)); d.Details.Obstacle != cursor.ObstacleReverted ||
				!strings.HasPrefix(d.Reason, "batches 3 to 4 had landed") {
				t.Errorf("while the revert stands: %+v", d)
			}
			deeper := unattended(c, 1, nil)
			deeper.L1.Passed = true
			if d := reconcile.Decide(deeper); !strings.Contains(d.Reason, "revert from batch 2 on") {
				t.Errorf("a revert of inherited batches: %+v", d)
			}
			record(t, c, at, seen,
				cursor.Verdict{Pair: cursor.LocalL1, Batch: 4, Finding: cursor.Consistent, Cause: cursor.CauseNone})
			for name, in := range map[string]reconcile.Input{
				"both":                unattended(c, 4, nil),
				"only the first":      unattended(c, 3, nil),
				"under a foreign one": unattended(c, 5, above(5, 5, unverified)),
				"under an own one":    unattended(c, 5, above(5, 5, own)),
			} {
				if d := reconcile.Decide(in); d.Verb != reconcile.Stop || d.Details.Batch != 0 ||
					!strings.Contains(d.Exit, "revert --from 3`, then `holdfast recover reconcile --batch 2 ") {
					t.Errorf("version %d, surveyed %d, %s: %+v", version, surveyed, name, d)
				}
			}
			if d := reconcile.Decide(unattended(c, 5, above(5, 5, nil))); d.Verb != reconcile.Act {
				t.Errorf("L1 has verified them: %+v", d)
			}
			in := unattended(c, 4, nil)
			for _, in.Order = range []*reconcile.Order{{Who: "x"}, {Who: "x", AcceptForeign: true}} {
				if d := reconcile.Decide(in); d.L1Agrees || !strings.Contains(d.Exit, "--re-anchor") {
					t.Errorf("an order that was meant for other facts: %+v", d)
				}
			}
			in.Order = &reconcile.Order{Who: "x", Reanchor: true}
			if d := reconcile.Decide(in); !d.L1Agrees || !strings.Contains(d.Reason, "has been undone") ||
				!d.Release.Asks || !d.Release.KeepsReverted {
				t.Errorf("an operator keeps them: %+v", d)
			}
		}
	}
}

// Batches 1 to 3 have landed. The commits of batches 4 and 5 are in L1's pool.
func TestAPlanNamesWhatCanStillLand(t *testing.T) {
	c := world(t, 3, 1)
	intent := func(n uint64, header cursor.Hash, tx byte) cursor.Intent {
		return cursor.Intent{
			Epoch: 1, Kind: cursor.Commit, First: n, Last: n, HeaderHashes: []cursor.Hash{header}, Nonce: n,
			TxHash: cursor.Hash{tx}, RawTx: []byte{1},
		}
	}
	expect := func(to, onL1 uint64, want string) {
		t.Helper()
		in := unattended(c, onL1, nil)
		in.Order, in.MinVersion = &reconcile.Order{Who: "x", To: &to}, cursor.ClosingRollbacks
		steps := strings.Join(reconcile.Decide(in).Steps, "\n")
		if !regexp.MustCompile(`Reverted stream\n` + want + `close the cluster.*\nend the halts`).MatchString(steps) {
			t.Errorf("back to %d:\n%s", to, steps)
		}
	}
	record(t, c, cursor.Context{}, intent(4, hash(1004), 0x41), intent(5, hash(1005), 0x51),
		cursor.Replaced{Kind: cursor.Commit, Nonce: 5, TxHash: cursor.Hash{0x52}, RawTx: []byte{1}},
		cursor.Replaced{Kind: cursor.Commit, Nonce: 5, TxHash: cursor.Hash{0x53}, RawTx: []byte{1}, Cancel: true})
	const four, five = `.*commit transaction of batch 4.*nonce 4 .*0x410+\n`, `.*nonce 5 .*0x510+ or 0x520+\n`
	const halt = `halt if.*\n`
	expect(5, 3, ``)
	expect(4, 3, five+halt)
	expect(3, 3, four+five+halt)
	expect(1, 1, four+five+`.*not final: 2 .*\nwatch batches 2 to 3, which a reorg.*\n`+halt)

	rollBack(t, c, 4, byOperator)
	c.Seal(cursor.Batch{Number: 5, HeaderHash: hash(9)})
	expect(5, 3, `.*of batch 5`+five+halt)
	record(t, c, cursor.Context{}, cursor.Executed{Batch: 5, Sealed: hash(9), HeaderHash: hash(9), Node: "a"},
		cursor.Published{Batch: 5, Sealed: hash(9), Ref: cursor.Ref{Provider: 1}}, intent(5, hash(9), 0x54))
	expect(5, 3, `.*an earlier rollback`+five+halt)
}
