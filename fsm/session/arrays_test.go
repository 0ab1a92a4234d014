package session

import (
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// Sessions that acknowledge each request with the next one allocate nothing, keep their own receipts, and hold no array
// once they are idle.
func TestArraysOfReceiptsAreUsedAgain(t *testing.T) {
	const sessions, request = 16, 256
	table := New(Limits{MaxInFlight: request, MaxSessions: sessions, ExpiryMs: 1})
	for i := range sessions {
		if _, err := table.Open([16]byte{byte(i)}, "", 0); err != nil {
			t.Fatal(err)
		}
	}
	acknowledge := func() {
		for _, r := range table.sessions {
			table.Ack(r.id, r.next-1, 0)
		}
	}
	var transition command.Transition
	round := func() {
		acknowledge()
		for range request {
			for _, r := range table.sessions {
				receipt := Receipt{Session: r.id, Sequence: r.next, Status: Executed, Batch: r.id, Index: r.next}
				table.Record(receipt, &transition)
			}
		}
	}
	round()
	if allocations := testing.AllocsPerRun(10, round); allocations > 0 {
		t.Errorf("%v allocations for %d requests", allocations, sessions)
	}
	for _, r := range table.sessions {
		for sequence := r.base(); sequence < r.next; sequence++ {
			if stored := r.receipt(sequence); stored.Batch != r.id || stored.Index != sequence {
				t.Fatalf("session %d has the receipt %d of session %d at %d", r.id, stored.Index, stored.Batch, sequence)
			}
		}
	}
	acknowledge()
	for _, r := range table.sessions {
		if l := &r.receipts; cap(l.slots.items)+len(l.slots.array)+cap(l.encoded.items)+len(l.encoded.array) > 0 {
			t.Errorf("idle session %d keeps an array", r.id)
		}
	}
}

func TestSpareArraysAreBounded(t *testing.T) {
	const maxSpare = 1 << 14
	spare := spareArrays[byte]{most: maxSpare}
	for _, n := range []int{1, 4096, 4096, 8192, 2, maxSpare, 2 * maxSpare, 512} {
		spare.give(make([]byte, n))
		total := 0
		for _, arrays := range spare.byBits {
			for _, array := range arrays {
				total += len(array)
			}
		}
		if total != spare.total || total > maxSpare {
			t.Fatalf("after an array of %d: %d spare elements, counted as %d", n, total, spare.total)
		}
	}
}
