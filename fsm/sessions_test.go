package fsm_test

import (
	"errors"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// If a session refuses used client ids, an order that is sent again after a timeout buys once, whichever session sends it. A
// restored replica agrees, and a rollback frees the ids of the orders that it removes.
func TestUsedClientIDIsRefused(t *testing.T) {
	h := newHarness(t, testConfig())
	h.minVersion = fsm.SessionOwners
	f := h.begin(batch.PayloadTransitions)
	h.seal()
	guarded := func(nonce byte) *flow {
		body := command.SessionOpen{Nonce: [16]byte{nonce}, Owner: "sequencer", TimeMs: h.now()}.Append(nil)
		return &flow{session: h.must(command.TypeSessionOpen, fsm.RefuseUsed(body, 60_000)).Session}
	}
	buy := func(h *harness, f *flow, clientID uint64) session.Receipt {
		t.Helper()
		return h.submit(f.submission(command.Transition{
			Kind: command.Place, Market: 1, Account: 1, Side: command.Bid, TIF: command.IOC, Price: 1000, Size: 10, ClientID: clientID,
		})).Receipts[0]
	}
	h.submit(f.submission(command.Transition{Kind: command.Place, Market: 1, Account: 2, Side: command.Ask, Price: 1000, Size: 100}))
	first := guarded(2)
	bought := buy(h, first, 77)
	if bought.Code != state.Accepted || bought.Filled != 10 {
		t.Fatalf("the first order got %+v", bought)
	}
	other := guarded(3)
	for name, x := range map[string]*harness{"running": h, "restored": h.restart(testConfig())} {
		for _, session := range []*flow{first, other} {
			again := *session
			if r := buy(x, &again, 77); r.Code != state.DuplicateClientID || r.Order != bought.Order || r.Filled != 0 {
				t.Errorf("%s: the order sent again got %+v", name, r)
			}
		}
	}
	if r := buy(h, f, 77); r.Code != state.Accepted {
		t.Errorf("a session that did not ask got %+v", r)
	}
	if r := h.rollback(1); r.Err != nil {
		t.Fatal(r.Err)
	}
	h.submit(command.Submission{Session: f.session, Sequence: f.next + 1, Transition: command.Transition{Kind: command.Place, Market: 1, Account: 2, Side: command.Ask, Price: 1000, Size: 100}})
	if r := buy(h, guarded(4), 77); r.Code != state.Accepted || r.Filled != 10 {
		t.Errorf("after a rollback the id got %+v", r)
	}
}

// Below the minimum version no session can refuse used client ids, so the log of an older release keeps its results.
func TestRefusalNeedsItsVersion(t *testing.T) {
	h := newHarness(t, testConfig())
	h.minVersion = 1
	h.begin(batch.PayloadTransitions)
	body := command.SessionOpen{Nonce: [16]byte{2}, Owner: "sequencer", TimeMs: h.now()}.Append(nil)
	if r := h.apply(command.TypeSessionOpen, fsm.RefuseUsed(body, 60_000)); !errors.Is(r.Err, fsm.ErrActivation) {
		t.Errorf("below the version: %+v", r)
	}
	h.must(command.TypeActivate, command.Activate{MinVersion: fsm.SessionOwners, ProgramVersion: 1, AtBatch: 2, TimeMs: h.now()}.Append(nil))
	opened := h.must(command.TypeSessionOpen, fsm.RefuseUsed(body, 60_000)).Session
	id, _ := session.Split(opened)
	resume := command.SessionResume{Session: id, TimeMs: h.now()}.Append(nil)
	if r := h.must(command.TypeSessionResume, fsm.RefuseUsed(resume, 1000)); r.Session == opened {
		t.Errorf("resumed as %d again", r.Session)
	}
}

// An operator's limit holds from its minimum version on, in a restored replica too. A spare session ignores it.
func TestSessionLimitIsChanged(t *testing.T) {
	h := newHarness(t, testConfig())
	h.minVersion = 1
	h.begin(batch.PayloadTransitions) // opens one session
	body := func(nonce byte) []byte {
		return command.SessionOpen{Nonce: [16]byte{9, nonce}, Owner: "sequencer", TimeMs: h.now()}.Append(nil)
	}
	one := cursor.Configured{Setting: cursor.SettingSessions, Value: 1}
	for _, r := range []*fsm.Result{
		h.apply(command.TypeCursor, cursor.Append(nil, one)), h.apply(command.TypeSessionOpen, fsm.Spare(body(1))),
		h.apply(command.TypeCursor, cursor.Append(nil, cursor.Concluded{Index: 1, Outcome: "done"})),
	} {
		if !errors.Is(r.Err, fsm.ErrActivation) {
			t.Errorf("below the version: %+v", r)
		}
	}
	h.must(command.TypeActivate, command.Activate{MinVersion: fsm.Settings, ProgramVersion: 1, AtBatch: 2, TimeMs: h.now()}.Append(nil))
	h.must(command.TypeCursor, cursor.Append(nil, one))
	for name, x := range map[string]*harness{"running": h, "restored": h.restart(testConfig())} {
		if r := x.apply(command.TypeSessionOpen, body(2)); !errors.Is(r.Err, session.ErrTooManySessions) {
			t.Errorf("%s: beyond the limit: %+v", name, r)
		}
		x.must(command.TypeSessionOpen, fsm.Spare(body(3)))
		x.must(command.TypeSessionOpen, fsm.Spare(fsm.RefuseUsed(body(4), 1)))
		x.must(command.TypeCursor, cursor.Append(nil, cursor.Configured{Setting: cursor.SettingSessions, Unset: true}))
		x.must(command.TypeSessionOpen, body(5))
	}
}

// A session that has expired stays so when an operator makes the expiry longer.
func TestLongerExpiryRevivesNoSession(t *testing.T) {
	h := newHarness(t, testConfig())
	h.minVersion = fsm.Settings
	f := h.begin(batch.PayloadTransitions)
	expiry := testLimits().SessionExpiryMs
	h.must(command.TypeEntry, batch.EncodeEntry(nil, &command.Entry{TimeMs: h.now() + expiry + 1}))
	h.must(command.TypeCursor, cursor.Append(nil, cursor.Configured{Setting: cursor.SettingSessionExpiry, Value: uint64(10 * expiry)}))
	if r := h.submit(f.submission(command.Transition{Kind: command.CancelAll, Account: 1})).Receipts[0]; r.Status != session.Expired {
		t.Errorf("got %+v", r)
	}
}

// From the minimum version Cores on, a fenced opener that repeats its command gets its own reference again, and changes
// nothing. Below it, the command keeps the effect that older replicas compute.
func TestAFencedOpenerStaysFenced(t *testing.T) {
	for _, version := range []uint32{fsm.Cores - 1, fsm.Cores} {
		h := newHarness(t, testConfig())
		h.minVersion = version
		opened := h.begin(batch.PayloadTransitions).session
		id, _ := session.Split(opened)
		h.must(command.TypeSessionResume, command.SessionResume{Session: id, TimeMs: h.now()}.Append(nil))
		again := h.openSession(1)
		_ = h.m.Read(func(r *fsm.Reader) error {
			info, _ := r.Session(id)
			if fenced := version >= fsm.Cores; (again == opened) != fenced || (info.LastActiveMs < h.ms) != fenced {
				t.Errorf("version %d: opened as %x, then as %x at %d: %+v", version, opened, again, h.ms, info)
			}
			return nil
		})
	}
}

// A session that asked for it stops when a rollback removes one of its submissions, on a restored replica too. Only its
// owner's acknowledgement of the newest such rollback lets it continue. What it submitted meanwhile never runs.
func TestASessionStopsOnARollback(t *testing.T) {
	h := newHarness(t, testConfig())
	h.minVersion = fsm.Cores - 1
	plain := h.begin(batch.PayloadTransitions)
	loser, bystander := &flow{session: h.openSession(2)}, &flow{session: h.openSession(3)}
	rule := func(h *harness, c command.SessionRollback) error {
		return h.apply(command.TypeSessionRollback, c.Append(nil)).Err
	}
	if err := rule(h, command.SessionRollback{Session: loser.session, Stop: true}); !errors.Is(err, fsm.ErrActivation) {
		t.Errorf("below the version: %v", err)
	}
	h.must(command.TypeActivate, command.Activate{
		MinVersion: fsm.Cores, ProgramVersion: 1, AtBatch: 2,
		TimeMs: h.now(),
	}.Append(nil))
	h.seal()
	order := limitOrder(1, command.Bid, 10, 0)
	for _, f := range []*flow{loser, bystander} {
		h.must(command.TypeSessionRollback, command.SessionRollback{Session: f.session, Stop: true}.Append(nil))
	}
	for range 2 {
		h.submit(plain.submission(order), loser.submission(order))
		if r := h.rollback(1); r.Err != nil {
			t.Fatal(r.Err)
		}
	}
	id, _ := session.Split(loser.session)
	stopped, others := loser.submission(order), []command.Submission{
		plain.submission(order), bystander.submission(order),
	}
	next := loser.submission(order)
	for name, x := range map[string]*harness{"running": h, "restored": h.restart(testConfig())} {
		for want, c := range map[error]command.SessionRollback{
			session.ErrStopped:     {Session: loser.session, Acknowledged: 1},
			fsm.ErrUnknownRollback: {Session: loser.session, Acknowledged: 3},
			session.ErrFenced:      {Session: session.Reference(id, 2), Acknowledged: 2},
			session.ErrUnknown:     {Session: 99, Acknowledged: 2},
		} {
			if err := rule(x, c); !errors.Is(err, want) {
				t.Errorf("%s: %+v: %v, want %v", name, c, err, want)
			}
		}
		x.must(command.TypeCursor, cursor.Append(nil, cursor.RevertedAcked{Rollback: 2})) // by another reader
		before := x.submit(stopped, others[0], others[1]).Receipts
		x.must(command.TypeSessionRollback,
			command.SessionRollback{Session: loser.session, Acknowledged: 2}.Append(nil))
		want := []state.Code{
			state.RollbackUnacknowledged, state.Accepted, state.Accepted, state.RollbackUnacknowledged, state.Accepted,
		}
		for i, r := range append(before, x.submit(stopped, next).Receipts...) {
			if r.Code != want[i] || (r.Order != 0) != (want[i] == state.Accepted) {
				t.Errorf("%s: receipt %d is %+v, want %v", name, i, r, want[i])
			}
		}
	}
}
