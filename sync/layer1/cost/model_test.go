package cost_test

import (
	"bytes"
	"testing"

	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
)

// A chain that triples the price of execution and doubles that of call data is learned from one receipt of each sort.
func TestModelLearnsUnknownPrices(t *testing.T) {
	commit := func(batches, envelopes int) cost.Work {
		return cost.CommitWork(bytes.Repeat([]byte{1}, 640*batches+envelopes), batches, 0)
	}
	var known, m cost.Model
	m = m.Learned(commit(1, 0), 3*known.Estimate(commit(1, 0)).Gas)
	m = m.Learned(commit(1, 100_000), 2*known.Estimate(commit(1, 100_000)).Gas)
	for w, factor := range map[cost.Work]uint64{commit(1, 0): 3, commit(16, 0): 3, commit(2, 60_000): 2} {
		if ratio := cost.PerMille(m.Estimate(w).Gas, factor*known.Estimate(w).Gas); ratio < 990 || ratio > 1010 {
			t.Errorf("%+v: %d per mille", w, ratio)
		}
	}
	usual := m.Estimate(commit(1, 0)).Gas
	if got := m.Learned(commit(1, 0), usual*108/100).Estimate(commit(1, 0)).Gas; got > usual*105/100 || got < usual*103/100 {
		t.Errorf("one receipt of 8 %% more moves the estimate from %d to %d", usual, got)
	}
	if m.Under(cost.Amsterdam) != m || m.Under(cost.Osaka) != known.Under(cost.Osaka) {
		t.Error("corrections must last exactly as long as their fork")
	}
}
