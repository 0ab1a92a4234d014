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
	allocations := testing.AllocsPerRun(10, func() {
		acknowledge()
		for range request {
			for _, r := range table.sessions {
				table.Record(Receipt{Session: r.id, Sequence: r.next, Status: Executed}, &transition)
			}
		}
	})
	if allocations > 0 {
		t.Errorf("%v allocations for %d requests", allocations, sessions)
	}
	for _, r := range table.sessions {
		for i, stored := range r.receipts {
			if stored.Session != r.id || stored.Sequence != r.base()+uint64(i) {
				t.Fatalf("session %d has the receipt %d of session %d at %d", r.id, stored.Sequence, stored.Session, i)
			}
		}
	}
	acknowledge()
	for _, r := range table.sessions {
		if cap(r.receipts)+len(r.array) > 0 {
			t.Errorf("idle session %d keeps an array", r.id)
		}
	}
}

func TestSpareArraysAreBounded(t *testing.T) {
	var spare spareArrays
	for _, n := range []int{1, 4096, 4096, 8192, 2, maxSpare, 2 * maxSpare, 512} {
		spare.give(make([]storedReceipt, n))
		total := 0
		for _, arrays := range spare.byBits {
			for _, array := range arrays {
				total += len(array)
			}
		}
		if total != spare.total || total > maxSpare {
			t.Fatalf("after an array of %d: %d spare receipts, counted as %d", n, total, spare.total)
		}
	}
}
