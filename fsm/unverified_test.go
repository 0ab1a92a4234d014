package fsm_test

import (
	"fmt"
	"math"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// Batches 1 and 2 are sealed, 3 is cut, and 4 is open. Each has two withdrawals.
func TestEachWithdrawalOfSealedAndUnsealedBatches(t *testing.T) {
	h := newHarness(t, testConfig())
	f := h.begin(batch.PayloadTransitions)
	for n, end := range []func(){h.seal, h.seal, func() { h.cut() }, func() {}} {
		withdraw := command.Transition{
			Kind: command.Withdraw, Account: 1, Asset: 1, Amount: uint64(n + 1), Address: command.Address{9},
		}
		h.accept(f, withdraw, withdraw)
		end()
	}
	for span, want := range map[[2]uint64]string{
		{1, math.MaxUint64}: "0:1 1:1 2:2 3:2 4:3 5:3 6:4 7:4 ",
		{1, 1}:              "0:1 1:1 ",
		{2, 3}:              "2:2 3:2 4:3 5:3 ",
		{4, 9}:              "6:4 7:4 ",
		{3, 2}:              "",
	} {
		var got []byte
		err := h.m.EachWithdrawal(span[0], span[1], func(w batch.Withdrawal) {
			got = fmt.Appendf(got, "%d:%d ", w.Index, w.Amount)
		})
		if string(got) != want || err != nil {
			t.Errorf("batches %v: %s, %v; want %s", span, got, err, want)
		}
	}
}
