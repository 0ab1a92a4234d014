package session_test

import (
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// One account uses more ids within the period than the table holds.
func TestAFullTableForgetsItsOldestRecentIDs(t *testing.T) {
	table := session.New(session.Limits{MaxInFlight: 8, MaxSessions: 1, ExpiryMs: 1 << 40, Owners: true})
	reference := table.OpenLeased("sidecar", 0)
	table.RefuseUsed(reference, session.RecentIDsMs)
	var sequence uint64
	place := func(id uint64) state.Code {
		sequence++
		nowMs := int64(sequence / 100)
		s := command.Submission{Session: reference, Sequence: sequence}
		s.Transition = command.Transition{Kind: command.Place, Account: 1, ClientID: id}
		answer, execute := table.CheckRecent(&s, nowMs)
		if !execute {
			t.Fatalf("id %d: %v", id, answer.Status)
		}
		answer.Status, answer.Receipt.Sequence = session.Executed, sequence
		table.Record(answer, &s.Transition)
		table.Ack(reference, sequence, nowMs)
		return answer.Code
	}
	const last = session.MaxUsed + 1
	for id := uint64(1); id <= last; id++ {
		if code := place(id); code != state.Accepted {
			t.Fatalf("id %d: %v", id, code)
		}
	}
	if newer, oldest := place(last/2), place(1); newer != state.DuplicateClientID || oldest != state.Accepted {
		t.Errorf("a newer id is %v, and the oldest %v", newer, oldest)
	}
}
