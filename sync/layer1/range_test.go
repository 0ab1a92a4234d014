package layer1_test

import (
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// A range is one anchor, and each of its batches leads to that transaction.
func TestRangeIsVerifiedAndFound(t *testing.T) {
	t.Parallel()
	r := newRigFor(t, embedded.Config{SafeDepth: safeDepth, FinalizedDepth: finalizedDepth}, 2)
	r.rep.seal(t, 6)
	r.mustCommit(1, 6)
	r.settle("committed", func(h cursor.Heads) bool { return h.Committed == 6 })
	sent := map[uint64][32]byte{}
	for _, span := range [][2]uint64{{1, 3}, {4, 4}, {5, 6}} {
		first, last := span[0], span[1]
		var err error
		if first == last {
			err = r.verify(first, last)
		} else {
			err = r.verifies.VerifyRange(t.Context(), r.rep.cursors().Epoch().Counter, r.rep.headers[first-1:last], nil)
		}
		if err != nil {
			t.Fatal(err)
		}
		anchors := r.rep.cursors().Anchors(cursor.Verify)
		for _, a := range anchors {
			for n := a.First; n <= a.Last; n++ {
				sent[n] = a.Attempts[0].TxHash
			}
		}
	}
	r.settle("verified", func(h cursor.Heads) bool { return h.Proven == 6 })
	for n := uint64(1); n <= 6; n++ {
		found, err := (*layer1.Contract).Verification(layer1.NewContract(r.client, r.contract), t.Context(), r.inspect(n))
		if err != nil || found.TxHash != sent[n] {
			t.Errorf("batch %d: transaction %x, %v; sent %x", n, found.TxHash, err, sent[n])
		}
	}
}
