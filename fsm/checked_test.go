package fsm_test

import (
	"errors"
	"fmt"
	"reflect"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

func claimedEntry(timeMs int64, subs ...command.Submission) []byte {
	return batch.EncodeEntry(command.AppendClaims(nil, subs), &command.Entry{TimeMs: timeMs, Submissions: subs})
}

func (h *harness) submitClaimed(subs ...command.Submission) *fsm.Result {
	h.t.Helper()
	return h.must(command.TypeClaimedEntry, claimedEntry(h.now(), subs...))
}

// checkedCore holds a lease in checked mode, and makes its claims on a store of its own.
type checkedCore struct {
	*flow
	store *state.Native
}

// beginChecked returns a machine with the setup's state, the flow of an ordinary session, and the holder.
func beginChecked(tb testing.TB) (*harness, *flow, *checkedCore) {
	tb.Helper()
	h, other := beginCores(tb)
	core := &checkedCore{flow: h.lead("primary", command.Checked, command.SwitchOff), store: state.NewNative(0)}
	if err := state.Version1.Replay(core.store, setup()); err != nil {
		tb.Fatal(err)
	}
	return h, other, core
}

// claimed executes a transition in the core, and returns its submission.
func (c *checkedCore) claimed(t command.Transition) command.Submission {
	var r state.Receipt
	state.Version1.Apply(c.store, &t, &r, nil)
	s, sums := c.submission(t), c.store.Checksums()
	s.Claim = command.Claim{
		Covers: command.OrdersAndFunds, Accepted: r.Code == state.Accepted, Orders: sums.Orders, Funds: sums.Funds,
	}
	return s
}

// visible returns all that readers can learn about the transitions so far.
func (h *harness) visible(events *fsm.Subscription) (seen []any) {
	for len(events.C()) > 0 {
		if fills, ok := (<-events.C()).(fsm.Fills); ok {
			seen = append(seen, fills)
		}
	}
	_ = h.m.Read(func(r *fsm.Reader) error {
		journal := r.Journal()
		trades, _ := r.Trades()
		seen = append(seen, journal.After(0), trades, r.StreamEnd())
		return nil
	})
	return append(seen, h.fingerprint(), h.m.Stats().Accepted)
}

// A machine that has undone a disputed transition shows the same as one that never got it, and seals the same batch.
func TestDisputedTransitionLeavesNoTrace(t *testing.T) {
	lies := []func(c *command.Claim){
		func(c *command.Claim) { c.Orders++ },
		func(c *command.Claim) { c.Funds++ },
		func(c *command.Claim) { c.Accepted = !c.Accepted },
		func(c *command.Claim) { *c = command.Claim{} },
	}
	withFills := 0
	for seed := range uint64(120) {
		h, _, core := beginChecked(t)
		twin, _, _ := beginChecked(t)
		events, twinEvents := h.m.Subscribe(64), twin.m.Subscribe(64)
		var subs []command.Submission
		for i := range 52 - seed%8 {
			subs = append(subs, core.claimed(core.transition(number(seed, i))))
		}
		disputed, last := len(subs)-3, 30+int(seed%13)
		subs[0].Claim.Covers = command.OrdersOnly
		lies[seed%4](&subs[disputed].Claim)
		for _, m := range []*harness{h, twin} {
			m.submitClaimed(subs[:last]...)
			if seed%3 == 0 {
				m.cut()
			}
		}
		twin.submitClaimed(subs[last:disputed]...)
		receipts := h.submitClaimed(subs[last:]...).Receipts[disputed-last:]
		if r := receipts[0]; r.Status != session.Executed || r.Code != state.ClaimDiffers || r.Receipt.Sequence != 0 ||
			receipts[1].Status != session.Fenced || receipts[2].Status != session.Fenced {
			t.Fatalf("seed %d: receipts %+v", seed, receipts)
		}
		h.expectEnd(fsm.EndClaimDiffers)
		withFills += min(len(receipts[0].Fills), 1)
		if got, want := h.visible(events), twin.visible(twinEvents); !reflect.DeepEqual(got, want) {
			t.Fatalf("seed %d: readers see\n%+v\nwant\n%+v", seed, got, want)
		}
		if got, want := h.lease().Confirmed, twin.m.Status().Heads.Applied; got != want {
			t.Fatalf("seed %d: confirmed up to %d, want %d", seed, got, want)
		}
		restored := h.restart(testConfig())
		for _, m := range []*harness{h, twin, restored} {
			for !m.m.Status().AllSealed() {
				m.seal()
			}
			if m.m.Position() != h.m.Position() || m.seals[0].HeaderHash != h.seals[0].HeaderHash {
				t.Fatalf("seed %d: sealed %+v and %+v", seed, m.seals, h.seals)
			}
		}
		again := restored.expect(subs[disputed], session.Duplicate, state.ClaimDiffers)
		if fmt.Sprint(again.Receipt) != fmt.Sprint(receipts[0].Receipt) {
			t.Fatalf("seed %d: the retry got %+v, the first try %+v", seed, again, receipts[0])
		}
	}
	if withFills < 10 {
		t.Errorf("only %d disputed transitions had fills", withFills)
	}
}

func TestAnotherWriterEndsACheckedLease(t *testing.T) {
	h, other, core := beginChecked(t)
	order := h.expect(core.claimed(restingBid), session.Executed, state.Accepted).Order
	cancel := command.Transition{Kind: command.Cancel, Account: 1, Order: order}
	withClaim := other.submission(cancel)
	withClaim.Claim.Covers = command.OrdersOnly
	h.expect(withClaim, session.Executed, state.Malformed)
	h.expect(other.submission(restingBid), session.Executed, state.LeaseRequired)
	h.mustChangeLease(command.LeaseRenew, core.session, 0) // rejections change nothing
	receipts := h.submitClaimed(other.submission(cancel), core.claimed(restingBid)).Receipts
	if receipts[0].Code != state.Accepted || receipts[1].Status != session.Fenced {
		t.Errorf("receipts %+v", receipts)
	}
	h.expectEnd(fsm.EndOtherSession)
	if confirmed := h.lease().Confirmed; confirmed != order {
		t.Errorf("confirmed up to %d, the holder's last transition is %d", confirmed, order)
	}
	h.rollback(0)
	if confirmed := h.lease().Confirmed; confirmed != 0 {
		t.Errorf("confirmed up to %d after a rollback to the empty state", confirmed)
	}
}

// The holder chooses when a deposit is credited, and to which new account. It cannot choose anything else, even if its
// claim fits its own version of the deposit.
func TestHolderSubmitsOnlyTheQueuesDeposits(t *testing.T) {
	deposit := command.Transition{
		Kind: command.Deposit, Account: 77, Asset: 1, Amount: 109,
		Address: command.Address{9},
	}
	for what, forge := range map[string]func(t *command.Transition){
		"":                       func(*command.Transition) {},
		"another amount":         func(t *command.Transition) { t.Amount++ },
		"another asset":          func(t *command.Transition) { t.Asset = 2 },
		"another address":        func(t *command.Transition) { t.Address[0]++ },
		"somebody's account":     func(t *command.Transition) { t.Account = 1 },
		"an entry out of turn":   func(t *command.Transition) { t.Inbox = 1 },
		"an entry far ahead":     func(t *command.Transition) { t.Inbox = 1<<64 - 1 },
		"an entry that may fall": nil,
	} {
		h, _, core := beginChecked(t)
		chain, submitted := &l1{h: h}, deposit
		chain.mine(0, 9, 9)
		if forge != nil {
			chain.mine(1)
			forge(&submitted)
		}
		s := core.claimed(submitted)
		if s.Claim.Accepted = true; what != "" {
			if r := h.submitClaimed(s).Receipts[0]; r.Code != state.ClaimDiffers || h.m.Status().Deposits != 0 {
				t.Errorf("%s: %s, %d deposits", what, r.Code, h.m.Status().Deposits)
			}
			continue
		}
		if err := h.credit(0, 1); !errors.Is(err, fsm.ErrHolderCredits) {
			t.Errorf("the leader's credit: %v", err)
		}
		h.expect(s, session.Executed, state.Accepted)
		if err := h.changeLease(command.LeaseCredit, core.session, 1); !errors.Is(err, fsm.ErrStaleTimer) {
			t.Errorf("the timer of a deposit that the holder has submitted: %v", err)
		}
		h.mustChangeLease(command.LeaseCredit, core.session, 2)
		h.expectEnd(fsm.EndDepositIgnored)
		if have := h.balance(77); have != 2*109 {
			t.Errorf("the holder's account has %d", have)
		}
	}
}

func TestDepositsInAttestedModeStayWithTheLeader(t *testing.T) {
	h, _ := beginCores(t)
	holder, chain := h.lead("primary", command.Attested, command.SwitchOff), &l1{h: h}
	chain.mine(0, 9)
	chain.mine(1)
	deposit := command.Transition{
		Kind: command.Deposit, Account: 77, Asset: 1, Amount: 109,
		Address: command.Address{9},
	}
	h.expect(holder.submission(deposit), session.Executed, state.NotSubmittable)
	if err := h.changeLease(command.LeaseCredit, holder.session, 1); !errors.Is(err, fsm.ErrStaleTimer) {
		t.Errorf("the timer that an earlier lease in checked mode began: %v", err)
	}
	if err := h.credit(0, 1); err != nil || h.lease().State != fsm.LeaseHeld {
		t.Errorf("credit: %v, lease %+v", err, h.lease())
	}
}
