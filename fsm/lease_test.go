package fsm_test

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// beginCores is begin at the minimum version of leases.
func beginCores(tb testing.TB) (*harness, *flow) {
	tb.Helper()
	h := newHarness(tb, testConfig())
	h.minVersion = fsm.Cores
	return h, h.begin(batch.PayloadTransitions)
}

func (h *harness) lease() fsm.Lease { return h.m.Status().Lease }

// leadCommand returns the Lead of a core that has read the present epoch.
func (h *harness) leadCommand(holder string) command.Lead {
	return command.Lead{
		ExpectedEpoch: h.lease().Epoch, Nonce: [16]byte{holder[0]}, Owner: "client/" + holder, TimeMs: h.now(),
		Terms: command.LeaseTerms{Holder: holder, DurationMs: 2000, GraceMs: 10_000},
	}
}

// lead takes the lease, and returns the flow of its session.
func (h *harness) lead(holder string, mode command.CoreMode, dms command.DeadMansSwitch) *flow {
	h.t.Helper()
	c := h.leadCommand(holder)
	c.Terms.Mode, c.Terms.Switch = mode, dms
	return &flow{session: h.must(command.TypeLead, c.Append(nil)).Lease.Session}
}

func (h *harness) changeLease(action command.LeaseAction, reference, seen uint64) error {
	c := command.LeaseChange{Action: action, Session: reference, Seen: seen, TimeMs: h.now()}
	return h.apply(command.TypeLeaseChange, c.Append(nil)).Err
}

func (h *harness) mustChangeLease(action command.LeaseAction, reference, seen uint64) {
	h.t.Helper()
	if err := h.changeLease(action, reference, seen); err != nil {
		h.t.Fatalf("action %d on the lease: %v", action, err)
	}
}

// expect submits one submission, and checks its status and code.
func (h *harness) expect(s command.Submission, status session.Status, code state.Code) session.Receipt {
	h.t.Helper()
	r := h.submitClaimed(s).Receipts[0]
	if r.Status != status || r.Code != code {
		h.t.Fatalf("%s, sequence %d: %s and %s, want %s and %s", s.Transition.Kind, s.Sequence, r.Status, r.Code,
			status, code)
	}
	return r
}

func (h *harness) expectEnd(cause fsm.EndCause) {
	h.t.Helper()
	if l := h.lease(); l.State != fsm.LeaseEnded || l.Cause != cause {
		h.t.Fatalf("the lease is %+v, want it ended by %s", l, cause)
	}
}

var restingBid = limitOrder(1, command.Bid, 10, 0)

func TestLeadIsACompareAndSwap(t *testing.T) {
	h, _ := beginCores(t)
	first, rival := h.leadCommand("primary"), h.leadCommand("standby")
	granted := *h.must(command.TypeLead, first.Append(nil)).Lease
	if granted.Epoch != 1 || granted.Start.Sequence != uint64(len(setup())) || granted.Start.Checksums.Funds == 0 {
		t.Fatalf("granted %+v", granted)
	}
	holder := &flow{session: granted.Session}
	h.expect(holder.submission(restingBid), session.Executed, state.Accepted)
	if again := h.must(command.TypeLead, first.Append(nil)).Lease; again.Session != granted.Session ||
		again.Start != granted.Start {
		t.Fatalf("a retry got %+v, the first try %+v", again, granted)
	}
	staleTakeOver, otherOwner, otherTerms, otherNonce := rival, first, first, first
	staleTakeOver.TakeOver, otherOwner.Owner, otherTerms.Terms.Holder, otherNonce.Nonce[1] = true, "x", "x", 1
	for what, c := range map[string]command.Lead{
		"a stale epoch": rival, "a takeover at a stale epoch": staleTakeOver, "a held lease": h.leadCommand("standby"),
		"the nonce of another owner": otherOwner, "the nonce with other terms": otherTerms, "another nonce": otherNonce,
	} {
		if r := h.apply(command.TypeLead, c.Append(nil)); !errors.Is(r.Err, fsm.ErrFenced) || h.lease().Epoch != 1 {
			t.Errorf("%s: %v, epoch %d", what, r.Err, h.lease().Epoch)
		}
	}
	rival.ExpectedEpoch, rival.TakeOver = 1, true
	successor := &flow{session: h.must(command.TypeLead, rival.Append(nil)).Lease.Session}
	h.expect(holder.submission(restingBid), session.Fenced, 0)
	h.expect(successor.submission(restingBid), session.Executed, state.Accepted)
	h.mustChangeLease(command.LeaseResign, holder.session, 0) // not its lease any more
	if err := h.changeLease(command.LeaseRenew, holder.session, 0); !errors.Is(err, fsm.ErrFenced) ||
		h.lease().State != fsm.LeaseHeld {
		t.Errorf("the fenced holder renews: %v, lease %+v", err, h.lease())
	}
	h.mustChangeLease(command.LeaseResign, successor.session, 0)
	if r := h.apply(command.TypeLead, rival.Append(nil)); !errors.Is(r.Err, fsm.ErrFenced) {
		t.Errorf("a retry after the lease's end: %v", r.Err)
	}
	var trail []string
	entries, _, _ := h.m.Cursor().Audit()
	for _, e := range entries {
		if e.Kind == cursor.AuditLease {
			trail = append(trail, e.Subject+": "+e.Detail)
		}
	}
	want := `primary: epoch 1 taken by client/primary in attested mode, at sequence 16
primary: epoch 1 ended, taken_over: standby took it over
standby: epoch 2 taken by client/standby in attested mode, at sequence 17
standby: epoch 2 ended, resigned: its holder resigned`
	if got := strings.Join(trail, "\n"); got != want {
		t.Errorf("audit trail:\n%s", got)
	}
}

func TestLeaseNeedsItsVersion(t *testing.T) {
	h := newHarness(t, testConfig())
	h.minVersion = fsm.Cores - 1
	f := h.begin(batch.PayloadTransitions)
	for kind, body := range map[command.Type][]byte{
		command.TypeLead:         h.leadCommand("primary").Append(nil),
		command.TypeLeaseChange:  command.LeaseChange{Action: command.LeaseRelease}.Append(nil),
		command.TypeClaimedEntry: claimedEntry(h.now(), f.submission(restingBid)),
	} {
		if r := h.apply(kind, body); !errors.Is(r.Err, fsm.ErrActivation) || h.lease() != (fsm.Lease{}) {
			t.Errorf("%s: %v, lease %+v", kind, r.Err, h.lease())
		}
	}
}

func TestOthersOnlyCancelAndAdminister(t *testing.T) {
	h, other := beginCores(t)
	holder := h.lead("primary", command.Attested, command.SwitchOff)
	first := h.expect(holder.submission(restingBid), session.Executed, state.Accepted).Order
	h.expect(holder.submission(restingBid), session.Executed, state.Accepted)
	excluded := func() {
		t.Helper()
		for _, tr := range []command.Transition{
			restingBid,
			{Kind: command.Amend, Account: 1, Order: first + 1, Size: 20},
			{Kind: command.Withdraw, Account: 1, Asset: 1, Amount: 1, Address: command.Address{9}},
		} {
			h.expect(other.submission(tr), session.Executed, state.LeaseRequired)
		}
	}
	excluded()
	h.expect(other.submission(command.Transition{Kind: command.Cancel, Account: 1, Order: first}), session.Executed, 0)
	h.expect(other.submission(command.Transition{Kind: command.UpdateMarket, Market: 1}), session.Executed, 0)
	h.mustChangeLease(command.LeaseRenew, holder.session, 0) // in attested mode they do not end it
	h.mustChangeLease(command.LeaseResign, holder.session, 0)
	excluded()
	h.mustChangeLease(command.LeaseRelease, 0, 0)
	h.expect(other.submission(restingBid), session.Executed, state.Accepted)
	h.expect(holder.submission(restingBid), session.Fenced, 0)
}

// Every end of a lease fences its session, within the command that causes it and across a snapshot.
func TestEndsOfALease(t *testing.T) {
	for cause, end := range map[fsm.EndCause]func(h *harness){
		fsm.EndExpired: func(h *harness) {
			h.mustChangeLease(command.LeaseExpire, h.lease().Session, h.lease().Renewed)
		},
		fsm.EndResigned: func(h *harness) { h.mustChangeLease(command.LeaseResign, h.lease().Session, 0) },
		fsm.EndReleased: func(h *harness) { h.mustChangeLease(command.LeaseRelease, 0, 0) },
		fsm.EndRollback: func(h *harness) { h.rollback(2) },
		fsm.EndAdoption: func(h *harness) {
			twin := h.restart(testConfig())
			twin.submit(command.Submission{Session: twin.lease().Session, Sequence: 2, Transition: restingBid})
			twin.seal()
			b, _ := twin.m.Sealed(3)
			h.ms = twin.ms
			h.adopt(header(b.Header), b.Payload, len(b.Payload))
		},
		fsm.EndRecovery: func(h *harness) {
			if err := h.m.Renew(fsm.Standing{Lineage: [16]byte{9}, FirstSession: 100, KeepSessions: true}); err != nil {
				h.t.Fatal(err)
			}
		},
	} {
		t.Run(string(cause), func(t *testing.T) {
			h, _ := beginCores(t)
			h.seal()
			holder := h.lead("primary", command.Attested, command.SwitchOff)
			placed := holder.submission(restingBid)
			first := h.expect(placed, session.Executed, state.Accepted)
			h.seal()
			events := h.m.Subscribe(16)
			defer events.Close()
			end(h)
			if l := h.lease(); l.State == fsm.LeaseHeld || l.Cause != cause {
				t.Fatalf("lease %+v", l)
			}
			if announced := leaseEvents(events); cause != fsm.EndRecovery &&
				(len(announced) != 1 || announced[0] != h.lease()) {
				t.Errorf("events %+v", announced)
			}
			restored := h.restart(testConfig())
			if restored.lease() != h.lease() {
				t.Fatalf("restored %+v, was %+v", restored.lease(), h.lease())
			}
			cancel := command.Transition{Kind: command.Cancel, Account: 1, Order: first.Order}
			restored.expect(holder.submission(cancel), session.Fenced, 0)
			restored.expect(holder.submission(cancel), session.Fenced, 0) // not a gap, which clients retry
			if again := restored.expect(placed, session.Duplicate, state.Accepted); again.Order != first.Order {
				t.Errorf("the retry got order %d, the first try %d", again.Order, first.Order)
			}
		})
	}
}

func leaseEvents(s *fsm.Subscription) (leases []fsm.Lease) {
	for len(s.C()) > 0 {
		if changed, ok := (<-s.C()).(fsm.LeaseChanged); ok {
			leases = append(leases, changed.Lease)
		}
	}
	return leases
}

// A checkpoint has the lease. The cluster that is recovered from it has none that is held, and it begins at the
// base version or above.
func TestLeaseAfterARecoveryFromACheckpoint(t *testing.T) {
	h, _ := beginCores(t)
	h.lead("primary", command.Attested, command.SwitchOff)
	h.seal()
	for _, minVersion := range []uint32{0, fsm.Cores, fsm.Version} {
		p, err := fsm.ReplayFrom(testConfig(), bytes.NewReader(h.snapshot()))
		if err != nil {
			t.Fatal(err)
		}
		genesis := h.m.Status().Genesis
		genesis.Lineage, genesis.MinVersion = [16]byte{9}, minVersion
		var out bytes.Buffer
		standing := fsm.Standing{Lineage: genesis.Lineage, FirstSession: 100}
		recovered := newHarness(t, testConfig())
		err = p.WriteSnapshot(&out, fsm.Handover{Genesis: genesis, Index: 1, Standing: standing})
		if err = errors.Join(err, recovered.m.Restore(io.NopCloser(&out))); err != nil {
			t.Fatal(err)
		}
		l, got := recovered.lease(), recovered.m.Status().MinVersion
		if l.State != fsm.LeaseEnded || l.Epoch != 1 || got != max(minVersion, fsm.BaseVersion) {
			t.Errorf("minimum version %d became %d: %+v", minVersion, got, l)
		}
	}
}

func TestExpiryLosesToARenewal(t *testing.T) {
	h, other := beginCores(t)
	lead := h.leadCommand("primary")
	holder := &flow{session: h.must(command.TypeLead, lead.Append(nil)).Lease.Session}
	h.must(command.TypeHalt, command.Halt{Scope: command.ScopeIntake, Reason: "test"}.Append(nil))
	for what, renew := range map[string]func(){
		"Renew":               func() { h.mustChangeLease(command.LeaseRenew, holder.session, 0) },
		"a repeated Lead":     func() { h.must(command.TypeLead, lead.Append(nil)) },
		"a halted submission": func() { h.expect(holder.submission(restingBid), session.Halted, 0) },
	} {
		seen := h.lease().Renewed
		renew()
		if err := h.changeLease(command.LeaseExpire, holder.session, seen); !errors.Is(err, fsm.ErrStaleTimer) {
			t.Fatalf("an expiry after %s: %v", what, err)
		}
	}
	seen := h.lease().Renewed
	h.submit(other.submission(restingBid)) // renews nothing
	h.mustChangeLease(command.LeaseExpire, holder.session, seen)
	h.expectEnd(fsm.EndExpired)
}

func TestLeasedSessionAnswersOnlyToItsHolder(t *testing.T) {
	h, _ := beginCores(t)
	for n := range byte(testLimits().Sessions - 1) {
		h.openSession(n + 2)
	}
	holder := h.lead("primary", command.Attested, command.SwitchOff) // in a full table
	h = h.restart(testConfig())
	id, _ := session.Split(holder.session)
	h.expect(command.Submission{Session: id, Sequence: 1, Transition: restingBid}, session.Fenced, 0)
	refused := func(kind command.Type, reference uint64) {
		t.Helper()
		body := command.SessionClose{Session: reference, TimeMs: h.now()}.Append(nil)
		if r := h.apply(kind, body); !errors.Is(r.Err, session.ErrLeased) {
			t.Errorf("%s of %d: %v", kind, reference, r.Err)
		}
	}
	refused(command.TypeSessionResume, id)
	refused(command.TypeSessionClose, id)
	refused(command.TypeSessionClose, holder.session)
	h.ms += 2 * testLimits().SessionExpiryMs
	h.seal() // removes the expired sessions
	h.expect(holder.submission(restingBid), session.Executed, state.Accepted)
	for _, nonce := range [][16]byte{{}, {'p'}} {
		open := command.SessionOpen{Nonce: nonce, Owner: "client/primary", TimeMs: h.now()}
		if h.must(command.TypeSessionOpen, open.Append(nil)).Session == holder.session {
			t.Errorf("the nonce %x opens the lease's session", nonce)
		}
	}
	h.mustChangeLease(command.LeaseResign, holder.session, 0)
	refused(command.TypeSessionResume, id)
	refused(command.TypeSessionClose, id)
	h.must(command.TypeSessionClose, command.SessionClose{Session: holder.session, TimeMs: h.now()}.Append(nil))

	before := h.m.Status().Sessions
	for range 2 * session.MaxLeased {
		h.mustChangeLease(command.LeaseResign, h.lead("primary", command.Attested, command.SwitchOff).session, 0)
	}
	if kept := h.restart(testConfig()).m.Status().Sessions - before; kept != session.MaxLeased {
		t.Errorf("%d sessions of leases are kept", kept)
	}
}

func TestLeaseIsInTheDigest(t *testing.T) {
	digests := map[[32]byte]bool{}
	for _, dms := range []command.DeadMansSwitch{command.SwitchOff, command.SwitchCancelAll} {
		h, _ := beginCores(t)
		h.lead("primary", command.Attested, dms)
		h.seal()
		digests[h.seals[0].Digest] = true
	}
	if len(digests) != 2 {
		t.Error("two leases have one digest")
	}
}
