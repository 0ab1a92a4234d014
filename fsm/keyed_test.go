package fsm_test

import (
	"errors"
	"reflect"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

func keyed(key string, t command.Transition) command.Submission {
	return command.Submission{Key: session.NewKey("script", key), Transition: t}
}

func (h *harness) submitKeyed(subs ...command.Submission) *fsm.Result {
	return h.apply(command.TypeKeyedEntry, append(command.AppendKeys(nil, subs), claimedEntry(h.now(), subs...)...))
}

// once submits a transition with a key, and expects a status.
func (h *harness) once(want session.Status, key string, t command.Transition) session.Receipt {
	h.t.Helper()
	r := h.submitKeyed(keyed(key, t))
	if r.Err != nil || r.Receipts[0].Status != want {
		h.t.Fatalf("key %q: %+v, %v; want %s", key, r.Receipts, r.Err, want)
	}
	return r.Receipts[0]
}

// Invariants 6 and 8 for keys: across a halt, a rollback, a snapshot and a recovery that keeps the sessions.
func TestKeyTakesEffectOnce(t *testing.T) {
	h, f := beginCores(t)
	taker := limitOrder(2, command.Bid, 10, 22)
	r := h.submitKeyed(f.submission(limitOrder(1, command.Ask, 10, 11)), keyed("a", taker), keyed("a", taker))
	first := r.Receipts[1]
	if first.Status != session.Executed || len(first.Fills) != 1 || r.Receipts[2].Status != session.Duplicate {
		t.Fatalf("a key twice in an entry: %+v", r.Receipts)
	}
	next := h.submit(f.submission(restingBid), f.submission(restingBid)).Receipts[1] // decoded into the row of a key
	if next.Status != session.Executed || next.Session == first.Session {
		t.Fatalf("a session's submission after a keyed one: %+v", next)
	}
	h.seal()
	lost := h.once(session.Executed, "lost", restingBid)
	if err := h.rollback(1).Err; err != nil {
		t.Fatal(err)
	}
	h.must(command.TypeHalt, command.Halt{Scope: command.ScopeIntake, Reason: "test", TimeMs: h.now()}.Append(nil))
	h.once(session.Halted, "late", restingBid)
	h.once(session.Duplicate, "a", taker)
	h.must(command.TypeResume, command.Resume{Scope: command.ScopeIntake, TimeMs: h.now()}.Append(nil))

	recovered := h.restart(testConfig())
	if err := recovered.m.Renew(fsm.Standing{Lineage: [16]byte{7}, FirstSession: 100, KeepSessions: true}); err != nil {
		t.Fatal(err)
	}
	first.Status = session.Duplicate
	for name, x := range map[string]*harness{"running": h, "restored": h.restart(testConfig()), "recovered": recovered} {
		if again := x.once(session.Duplicate, "a", taker); !reflect.DeepEqual(again, first) {
			t.Errorf("%s: the repetition gets %+v, want %+v", name, again, first)
		}
		x.once(session.Conflict, "a", restingBid)
		if again := x.once(session.Reverted, "lost", restingBid); again.Sequence != lost.Sequence {
			t.Errorf("%s: %+v is reverted, want %+v", name, again, lost)
		}
		// The replicas that were lost may have given out further numbers.
		if late := x.once(session.Executed, "late", restingBid); (late.Sequence > 100) != (x == recovered) {
			t.Errorf("%s: a new key has the number %d", name, late.Sequence)
		}
		x.once(session.Executed, "", restingBid)
		x.once(session.Executed, "", restingBid)
		if st := x.m.Status(); st.Sessions != 1 || st.Keys != 4 {
			t.Errorf("%s: %d sessions, %d keys and fills", name, st.Sessions, st.Keys)
		}
	}
}

// A key runs once whether its session, the activation or the keyed entry comes first.
func TestKeysAcrossTheActivation(t *testing.T) {
	h := newHarness(t, testConfig())
	h.minVersion = fsm.KeyedEntries - 1
	h.begin(batch.PayloadTransitions)
	open := func(owner, key string) *fsm.Result {
		c := command.SessionOpen{Nonce: session.NewKey("script", key).ID, Owner: owner, TimeMs: h.now()}
		return h.apply(command.TypeSessionOpen, c.Append(nil))
	}
	inSession := func(reference uint64) command.Submission {
		return command.Submission{Session: reference, Sequence: 1, Transition: restingBid}
	}
	h.submit(inSession(open("script", "used").Session), inSession(open("stranger", "taken").Session))
	opened := open("script", "opened").Session
	if err := h.submitKeyed(keyed("early", restingBid)).Err; !errors.Is(err, fsm.ErrActivation) {
		t.Errorf("below the version: %v", err)
	}
	h.must(command.TypeActivate, command.Activate{MinVersion: fsm.KeyedEntries, ProgramVersion: 1, AtBatch: 2}.Append(nil))

	h.once(session.Duplicate, "used", restingBid)
	h.once(session.Conflict, "used", limitOrder(1, command.Bid, 20, 0))
	h.once(session.Executed, "taken", restingBid)
	h.once(session.Executed, "opened", restingBid)
	h.expect(inSession(opened), session.Duplicate, state.Accepted)
	h.once(session.Executed, "early", restingBid)
	if err := open("script", "early").Err; !errors.Is(err, session.ErrKeyed) {
		t.Errorf("a delayed call opens the session of a used key: %v", err)
	}
}

// A key is no way around the lease, and shares an entry with the holder's claims.
func TestKeysUnderALease(t *testing.T) {
	h, _, core := beginChecked(t)
	r := h.submitKeyed(core.claimed(restingBid), keyed("a", restingBid))
	if r.Receipts[0].Code != state.Accepted || r.Receipts[1].Code != state.LeaseRequired ||
		h.lease().State != fsm.LeaseHeld {
		t.Fatalf("%+v, lease %+v", r.Receipts, h.lease())
	}
	cancel := command.Transition{Kind: command.CancelAll, Account: 1}
	if got := h.once(session.Executed, "b", cancel); got.Code != state.Accepted || h.lease().State == fsm.LeaseHeld {
		t.Errorf("a cancel-all behind the holder's back: %+v, lease %+v", got, h.lease())
	}
	h.lead("standby", command.Checked, command.SwitchOff)
	if h.once(session.Duplicate, "b", cancel); h.lease().State != fsm.LeaseHeld {
		t.Error("a repetition ends the lease")
	}
}
