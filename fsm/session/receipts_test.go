package session

import (
	"reflect"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// recordLong executes a submission whose receipt has the most fills, and returns the answer that a retry must get.
func recordLong(t *testing.T, table *Table, s *command.Submission) Receipt {
	t.Helper()
	receipt, execute := table.Check(s, 0)
	if !execute {
		t.Fatalf("the first submission is answered with %s", receipt.Status)
	}
	receipt.Status, receipt.TimeMs, receipt.Fills = Executed, 1, make([]state.Fill, state.MaxTouched)
	receipt.Fills[0].Size = receipt.Sequence
	table.RecordKeyed(receipt, s, 0)
	receipt.Status = Duplicate
	return receipt
}

// One entry can repeat a submission thousands of times. A copy of its fills for each would take gigabytes.
func TestRetriesShareLongLists(t *testing.T) {
	for name, s := range map[string]*command.Submission{
		"session": {Session: 1, Sequence: 1},
		"key":     {Key: NewKey("caller", "key")},
	} {
		t.Run(name, func(t *testing.T) {
			table := New(Limits{MaxInFlight: 4, MaxSessions: 4, ExpiryMs: 1, Owners: true})
			if _, err := table.Open([16]byte{1}, "", 0); err != nil {
				t.Fatal(err)
			}
			want := recordLong(t, table, s)
			digest := table.Digest()
			first, _ := table.Check(s, 0)
			table.Capture()
			second, _ := table.Check(s, 0)
			if !reflect.DeepEqual(first, want) || !reflect.DeepEqual(second, want) {
				t.Fatal("a retry does not get the first receipt")
			}
			if &first.Fills[0] != &second.Fills[0] {
				t.Error("each retry has its own copy of the fills")
			}
			if table.Digest() != digest {
				t.Error("the retries changed the digest")
			}
			table.Revert(want.Session, Range{From: want.Sequence, To: want.Sequence})
			if got, _ := table.Check(s, 0); got.Status != Reverted || got.Fills != nil {
				t.Errorf("after a rollback: %s with %d fills", got.Status, len(got.Fills))
			}
		})
	}
}

func TestDecodedReceiptsAreFreed(t *testing.T) {
	table := New(Limits{MaxInFlight: 4, MaxSessions: 1, ExpiryMs: 1, Owners: true})
	reference, err := table.Open([16]byte{1}, "", 0)
	if err != nil {
		t.Fatal(err)
	}
	id, _ := Split(reference)
	for sequence := range uint64(3) {
		s := &command.Submission{Session: id, Sequence: sequence + 1}
		want := recordLong(t, table, s)
		if got, _ := table.Check(s, 0); !reflect.DeepEqual(got, want) {
			t.Fatalf("the retry of %d does not get its first receipt", s.Sequence)
		}
	}
	list := &table.sessions[0].receipts
	table.Ack(id, 1, 0)
	table.Revert(id, Range{From: 3, To: 3})
	if _, kept := list.retried[2]; !kept || len(list.retried) != 1 {
		t.Errorf("%d decoded receipts; want only the second", len(list.retried))
	}
	if table.Ack(id, 2, 0); list.retried != nil {
		t.Error("a decoded receipt outlives its acknowledgement")
	}
}
