package session_test

import (
	"errors"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
)

var owned = session.Limits{MaxInFlight: 4, MaxSessions: 3, ExpiryMs: 100, Owners: true}

// Invariant 8: a program that resumes a session fences off the previous owner. A plain id is still accepted.
func TestResumeFences(t *testing.T) {
	table := session.New(owned)
	first := open(t, table, 1, 0)
	id, _ := session.Split(first)
	if again := open(t, table, 1, 1); again != first {
		t.Errorf("a retried open gave %d, the first was %d", again, first)
	}
	if r := submit(table, first, 1, 1, 1); r.Status != session.Executed || r.Session != id {
		t.Fatalf("the owner got %+v", r)
	}
	second, err := table.Resume(id, 2)
	if err != nil {
		t.Fatal(err)
	}
	digest := table.Digest()
	if r := submit(table, first, 2, 1, 50); r.Status != session.Fenced {
		t.Errorf("the owner before got %+v", r)
	}
	table.Ack(first, 1, 50)
	if closed := table.Close(first, 50); !errors.Is(closed, session.ErrFenced) {
		t.Errorf("the owner before closes: %v", closed)
	}
	if table.Digest() != digest {
		t.Error("the owner before changed the session")
	}
	for sequence, reference := range []uint64{1: second, 2: second, 3: id} {
		if r := submit(table, reference, uint64(sequence), 1, 60); sequence > 0 && r.Status != session.Executed && r.Status != session.Duplicate {
			t.Errorf("reference %d, sequence %d: %+v", reference, sequence, r)
		}
	}
	if _, none := table.Resume(99, 60); !errors.Is(none, session.ErrUnknown) {
		t.Errorf("resumed a session that never was: %v", none)
	}
	loader := session.NewLoader(owned)
	for _, b := range recordList(t, table.Capture()) {
		if err = loader.Add(b); err != nil {
			t.Fatal(err)
		}
	}
	loaded, err := loader.Finish()
	if err != nil || loaded.Digest() != table.Digest() {
		t.Fatalf("a loaded table differs: %v", err)
	}
	if r := submit(loaded, first, 4, 1, 60); r.Status != session.Fenced {
		t.Errorf("after a restart the owner before got %+v", r)
	}
}

// No transition gets the receipt of another one.
func TestReceiptIsOfItsTransition(t *testing.T) {
	place := command.Transition{Kind: command.Place, Market: 1, Account: 7, Side: command.Ask, Price: 10, Size: 5}
	others := map[string]command.Transition{}
	for name, change := range map[string]func(*command.Transition){
		"price": func(t *command.Transition) { t.Price++ }, "size": func(t *command.Transition) { t.Size-- },
		"client id": func(t *command.Transition) { t.ClientID++ }, "side": func(t *command.Transition) { t.Side = command.Bid },
		"kind": func(t *command.Transition) { t.Kind = command.Withdraw }, "account": func(t *command.Transition) { t.Account++ },
	} {
		other := place
		change(&other)
		others[name] = other
	}
	table := session.New(owned)
	s := command.Submission{Session: open(t, table, 1, 0), Sequence: 1, Transition: place}
	answer, _ := table.Check(&s, 0)
	answer.Status, answer.Remaining = session.Executed, 5
	table.Record(answer, &s.Transition)
	if again, _ := table.Check(&s, 0); again.Status != session.Duplicate {
		t.Errorf("the same transition: %+v", again)
	}
	for name, other := range others {
		if got, _ := table.Check(&command.Submission{Session: s.Session, Sequence: 1, Transition: other}, 0); got.Status != session.Conflict {
			t.Errorf("another %s: %+v", name, got)
		}
	}
}

// A receipt of a table without owners has no fingerprint, so the table compares a retry with the receipt's effect.
func TestOldReceiptsAreCompared(t *testing.T) {
	table := session.New(limits)
	place := command.Transition{Kind: command.Place, Market: 1 << 31, Side: command.Ask, Size: 5}
	id := open(t, table, 1, 0)
	for sequence := uint64(1); sequence <= 2; sequence++ {
		s := command.Submission{Session: id, Sequence: sequence, Transition: place}
		if _, execute := table.Check(&s, 0); !execute {
			t.Fatal("not let through")
		}
		r := receipt(id, sequence, 2+sequence) // the first with a fill
		r.Remaining, r.Filled = 5-4*(2-sequence), 4*(2-sequence)
		table.Record(r, &place)
	}
	for i, c := range []struct {
		sequence uint64
		other    command.Transition
		want     session.Status
	}{
		{1, place, session.Duplicate},
		{1, command.Transition{Kind: command.Place, Market: 2, Side: command.Ask, Size: 5}, session.Conflict},
		{1, command.Transition{Kind: command.Cancel, Order: 3}, session.Conflict},
		{2, place, session.Duplicate},
		{2, command.Transition{Kind: command.Place, Market: 1 << 31, Side: command.Ask, Size: 1}, session.Conflict},
		{2, command.Transition{Kind: command.Cancel, Order: 9}, session.Conflict},
	} {
		if got, _ := table.Check(&command.Submission{Session: id, Sequence: c.sequence, Transition: c.other}, 0); got.Status != c.want {
			t.Errorf("case %d: %+v, want %v", i, got, c.want)
		}
	}
}
