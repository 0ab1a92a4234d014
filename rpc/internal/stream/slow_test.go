package stream_test

import (
	"errors"
	"runtime"
	"testing"
	"weak"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// While a reader is blocked in its first batch, the replica releases the later ones.
func TestSlowReaderHoldsOneBatch(t *testing.T) {
	w := newWorld(t, testGenesis(), 1, 5)
	for range 6 {
		w.trade(200)
		w.seal()
	}
	last := w.machine.Position().Batch
	later := weak.Make(&w.sealed[last-2].Payload[0])
	done := errors.New("done")
	err := follow(t.Context(), w.source(), &pb.FollowRequest{FromSequence: 1}, func(*pb.FollowResponse) error {
		w.finalize(last)
		clear(w.sealed)
		if _, err := w.machine.Sealed(last - 2); err == nil {
			t.Fatal("the replica has not released the batch")
		}
		if runtime.GC(); later.Value() != nil {
			t.Error("the reader keeps the payload of a batch that it has not reached")
		}
		return done
	})
	if !errors.Is(err, done) {
		t.Fatal(err)
	}
}
