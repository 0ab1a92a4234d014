package cursor_test

import (
	"fmt"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// Every replica computes the cursor's digest at each seal, while Apply waits. The cursor holds a quarter of an hour of
// batches on a main network, and a day of them after an L1 outage of a day.
func BenchmarkDigest(b *testing.B) {
	for _, batches := range []uint64{16, 1_000, 20_000} {
		b.Run(fmt.Sprintf("%d batches", batches), func(b *testing.B) {
			w := newWorld(b, batches)
			for n := uint64(1); n <= batches; n++ {
				w.must(
					cursor.Executed{Batch: n, Sealed: hash(1000 + n), Root: hash(2000 + n), HeaderHash: hash(1000 + n), Node: "node2"},
					cursor.Published{Batch: n, Sealed: hash(1000 + n), Ref: cursor.Ref{Provider: 1, Commitment: hash(n)}},
				)
				for _, node := range []string{"node1", "node2", "node3"} {
					w.must(cursor.ReplicaRoot{Node: node, Batch: n, Sealed: hash(1000 + n), Root: hash(2000 + n)})
				}
			}
			for n := uint64(1); n <= min(batches, 2000); n++ {
				w.must(cursor.Intent{
					Epoch: 1, Kind: cursor.Commit, First: n, Last: n, HeaderHashes: []cursor.Hash{hash(1000 + n)},
					Nonce: n, TxHash: hash(n), RawTx: make([]byte, 1500),
				})
			}
			for b.Loop() {
				w.seal(1)
				w.c.Digest()
			}
		})
	}
}
