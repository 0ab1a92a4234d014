package consistency_test

import (
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
)

// A check asks for the roots of as many batches at the limit of the backlog as after an hour without L1.
func TestCheckDoesNotGrowWithTheBacklog(t *testing.T) {
	var asked [2]int
	for i, batches := range []uint64{3000, fsm.MaxUnfinalized} {
		config := newWorld(batches).config()
		config.Replicas = func(uint64, cursor.Hash) map[string][32]byte { asked[i]++; return nil }
		consistency.New(config).Check(t.Context())
	}
	if asked[0] == 0 || asked[0] != asked[1] {
		t.Errorf("asked for %v batches", asked)
	}
}

// Batches that take the numbers of those that were read already are read too.
func TestPayloadsAreReadAgainAfterARollback(t *testing.T) {
	w := newWorld(3)
	w.publish(t, 3)
	checker := w.checker()
	checker.Check(t.Context())
	checker.Check(t.Context()) // passes the three
	if _, err := w.cursor.RollbackTo(2, 2, "test", nil, cursor.Context{}); err != nil {
		t.Fatal(err)
	}
	w.sealed[3].Hash = digest("another header", 3)
	w.cursor.Seal(cursor.Batch{Number: 3, HeaderHash: w.sealed[3].Hash})
	w.publish(t, 3)
	if checker.Check(t.Context()); w.fetches != 4 {
		t.Errorf("%d payloads were fetched", w.fetches)
	}
}

// BenchmarkCheckBacklog is one check of batches that wait for L1 and are read already.
func BenchmarkCheckBacklog(b *testing.B) {
	for name, batches := range map[string]uint64{"3000": 3000, "30000": 30_000} {
		b.Run(name, func(b *testing.B) {
			w := newWorld(batches)
			for n := uint64(1); n <= batches; n++ {
				w.roots[n] = map[string][32]byte{"a": digest("root", n), "b": digest("root", n), "c": digest("root", n)}
				ev := cursor.Published{Batch: n, Sealed: digest("header", n), Ref: cursor.Ref{Provider: 1}}
				if err := w.cursor.Apply(ev, cursor.Context{}); err != nil {
					b.Fatal(err)
				}
			}
			checker := w.checker()
			for w.fetches < int(batches) {
				checker.Check(b.Context())
			}
			for b.Loop() {
				checker.Check(b.Context())
			}
		})
	}
}
