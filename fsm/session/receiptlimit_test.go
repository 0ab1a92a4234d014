package session_test

import (
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// The unacknowledged receipts of all sessions are bounded. At the bound, sessions that hold many get no more, and the others
// go on. Idle sessions expire early, the largest first. A table that was loaded from a snapshot does the same.
func TestHeldReceiptsAreBounded(t *testing.T) {
	const most, minute = 8 << 10, 60_000
	bounded := session.Limits{MaxInFlight: most, MaxSessions: 200, ExpiryMs: 1 << 40, MaxHeld: most}
	table := session.New(bounded)
	next := map[uint64]uint64{}
	submit := func(id uint64, n, fills int, now int64) (done int) {
		for range n {
			s := command.Submission{Session: id, Sequence: next[id] + 1}
			answer, execute := table.Check(&s, now)
			if !execute {
				if answer.Status != session.WindowFull {
					t.Fatalf("session %d was answered %v", id, answer.Status)
				}
				return done
			}
			answer.Status, answer.Fills = session.Executed, make([]state.Fill, fills)
			table.Record(answer, &s.Transition)
			next[id]++
			done++
		}
		return done
	}
	small, large, filled, steady := open(t, table, 1, 0), open(t, table, 2, 0), open(t, table, 3, 0), open(t, table, 4, 0)
	submit(small, 1, 0, 0)
	if n := submit(filled, 1000, 2, 0); n != 1000 {
		t.Errorf("%d receipts with fills", n)
	}
	if n := submit(large, most, 0, 0); n != most-3001 {
		t.Errorf("a session got %d receipts, want those that were left", n)
	}
	if n := submit(steady, most, 0, minute); n != 1024 {
		t.Errorf("at the bound another session got %d receipts", n)
	}
	table.Ack(steady, 1000, minute)
	if n := submit(steady, 100, 0, minute); n != 100 {
		t.Errorf("a session that acknowledges got %d more", n)
	}
	loader := session.NewLoader(bounded)
	for _, b := range recordList(t, table.Capture()) {
		if err := loader.Add(b); err != nil {
			t.Fatal(err)
		}
	}
	loaded, err := loader.Finish()
	if err != nil {
		t.Fatal(err)
	}
	for name, now := range map[string]*session.Table{"the table": table, "a loaded table": loaded} {
		now.Sweep(minute)
		if now.Len() != 4 {
			t.Errorf("%s let go of a session too early", name)
		}
		now.Sweep(minute + 1)
		_, gone := now.Info(large)
		_, kept := now.Info(filled)
		if gone || !kept || now.Len() != 3 {
			t.Errorf("%s has %d sessions, the largest: %t", name, now.Len(), gone)
		}
	}
	if table.Digest() != loaded.Digest() {
		t.Error("the tables differ")
	}
	if n := submit(steady, 2000, 0, minute+1); n != 2000 {
		t.Errorf("with room again a session got %d", n)
	}
	for nonce := range byte(100) {
		if submit(open(t, table, 5+nonce, minute+1), 1024, 0, minute+1) == 0 {
			t.Fatal("a new session got no receipt")
		}
	}
	if table.Held() > 3*most+100 {
		t.Errorf("a hundred more sessions keep %d receipts", table.Held())
	}
}
