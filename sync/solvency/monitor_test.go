package solvency_test

// What a monitor keeps from one comparison to the next, and when it compares again.

import (
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
	"github.com/holdfast-rollup/holdfast/sync/solvency"
)

// cost returns how many comparisons f begins, and how many states it opens.
func (w *world) cost(f func()) (comparisons, views int) {
	comparisons, views = w.comparisons, w.views
	f()
	return w.comparisons - comparisons, w.views - views
}

func (w *world) poll() { w.check(w.monitor.Poll(w.t.Context()).Err) }

func TestVerifiedStateIsReadOnlyAfterAnImport(t *testing.T) {
	w := newWorld(t, 1)
	w.fund(ether, 100)
	w.seal(imported(ether, 5))
	w.verify()
	if _, views := w.cost(w.poll); views != 1 {
		t.Errorf("the first comparison opens %d states", views)
	}
	w.seal(imported(ether, 7))
	w.verify()
	w.seal(imported(ether, 11))
	w.expect(ether, "solvent: 23 (12) of 100", "")
	w.seal(w.deposit(ether, 1000))
	w.verify()
	w.seal(withdrawal(ether, 1))
	w.expect(ether, "solvent: 1023 (1023) of 1100", "")

	w.verify()
	w.poll()
	w.seal(withdrawal(ether, 1))
	w.verify()
	w.seal(withdrawal(ether, 1))
	if _, views := w.cost(w.poll); views != 1 {
		t.Errorf("without a new import, a comparison opens %d states", views)
	}
	w.oldest = w.Position().Batch
	if r := w.restart().Poll(t.Context()); r.Err != nil || r.Assets[0].Owed != 1023 || r.Assets[0].OwedVerified != nil {
		t.Errorf("without the verified state: %+v", r)
	}
}

func TestShortfallIsRecountedAndLoggedOnce(t *testing.T) {
	w := newWorld(t, 1)
	w.poll()
	w.seal(imported(ether, 5))
	for i, want := range []int{2, 1} {
		if comparisons, _ := w.cost(w.poll); comparisons != want {
			t.Errorf("poll %d compares %d times", i+1, comparisons)
		}
	}
	w.fund(ether, 5)
	w.poll()
	w.poll()
	if log := w.log.String(); strings.Count(log, "does not match") != 1 || strings.Count(log, "has ended") != 1 {
		t.Errorf("the log:\n%s", log)
	}
}

// Only a token's own loss outlasts its silence. What was not funded is known without the token.
func TestFundsEndAShortfallOfASilentToken(t *testing.T) {
	w := newWorld(t, 1)
	w.seal(imported(coin, 5))
	w.expect(coin, "shortfall: 5 (0) of 0", "neither deposited nor funded")
	w.fund(coin, 5)
	w.tell("setReading(uint8)", number(1))
	w.expect(coin, "unknown: 5 (0) of 5", "upgrading")
}

func TestRecountTriesAgain(t *testing.T) {
	w := newWorld(t, 1)
	w.deposit(ether, 10)
	w.endpoint.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
		if q.Method == "eth_getLogs" && w.comparisons == 1 {
			return quirk.Result("[]")
		}
		return nil
	}))
	if finding, detail := w.monitor.Recount(t.Context()).Verdict(); finding != solvency.Solvent || w.comparisons != 2 {
		t.Errorf("after %d comparisons: %s, %s", w.comparisons, finding, detail)
	}
}

func TestReorganizationBelowTheVerifiedBatch(t *testing.T) {
	w := newWorld(t, 1)
	before := w.chain.Head().Number
	w.seal(w.deposit(ether, 1000))
	w.verify()
	w.expect(ether, "solvent: 1000 (1000) of 1000", "")
	w.reorg(w.chain.Head().Number - before)
	w.rollBack()
	w.seal(w.deposit(ether, 30))
	w.verify()
	w.poll() // notices the other queue
	w.expect(ether, "solvent: 30 (30) of 30", "")
}
