package fsm_test

import (
	"errors"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// abandoned returns a machine whose lease has expired, with orders in market 1, and one in the halted market 2.
func abandoned(t *testing.T, dms command.DeadMansSwitch, orders int) (h *harness, reference uint64) {
	t.Helper()
	h = newHarness(t, testConfig())
	h.minVersion, h.limits.SessionInFlight = fsm.Cores, 4096
	h.begin(batch.PayloadTransitions)
	holder, halted := h.lead("primary", command.Attested, dms), restingBid
	halted.Market = 2
	subs := []command.Submission{
		holder.submission(command.Transition{
			Kind: command.CreateMarket, Market: 2, Asset: 1, Quote: 2, Tick: 10,
			Lot: 10,
		}),
		holder.submission(halted),
		holder.submission(command.Transition{Kind: command.UpdateMarket, Market: 2, Status: command.Halted}),
	}
	for i := range uint64(orders) {
		order := limitOrder(i%accounts+1, command.Side(i%2), 10, 0)
		order.Price += i % 2 * 10
		subs = append(subs, holder.submission(order))
	}
	h.submit(subs...)
	h.seal()
	if err := h.changeLease(command.LeaseSwitch, holder.session, 0); !errors.Is(err, fsm.ErrStaleTimer) {
		t.Fatalf("the switch of a lease that is held: %v", err)
	}
	h.mustChangeLease(command.LeaseExpire, holder.session, h.lease().Renewed)
	return h, holder.session
}

func (h *harness) market(id uint32) (m state.Market, orders int) {
	_ = h.m.Read(func(r *fsm.Reader) error {
		m, _ = r.Market(id)
		bids, _ := r.AppendBook(nil, id, command.Bid, 1<<20)
		asks, _ := r.AppendBook(nil, id, command.Ask, 1<<20)
		orders = len(bids) + len(asks)
		return nil
	})
	return m, orders
}

func TestSwitchCancelsAllInSteps(t *testing.T) {
	h, reference := abandoned(t, command.SwitchCancelAll, 2100)
	for _, left := range []int{1076, 52, 0} {
		h = h.restart(testConfig()) // any replica continues
		h.mustChangeLease(command.LeaseSwitch, reference, 0)
		l := h.lease()
		if _, orders := h.market(1); orders != left || l.SwitchPending() != (left > 0) {
			t.Fatalf("%d orders are left, want %d; lease %+v", orders, left, l)
		}
	}
	_ = h.m.Read(func(r *fsm.Reader) error {
		journal := r.Journal()
		if changes := journal.After(0); len(changes) != 1 || len(changes[0].Orders) != 52 {
			t.Errorf("watchers of the book got %+v", changes)
		}
		return nil
	})
	if _, orders := h.market(2); orders != 1 {
		t.Errorf("the halted market has %d orders", orders)
	}
	h.seal()
	h.rollback(1) // the orders are back
	h.must(command.TypeHalt, command.Halt{Scope: command.ScopeIntake, Reason: "test"}.Append(nil))
	if err := h.changeLease(command.LeaseSwitch, reference, 0); !errors.Is(err, fsm.ErrIntakeHalted) {
		t.Errorf("the switch after a rollback, during a halt: %v", err)
	}
}

func TestSwitchMakesOpenMarketsCancelOnly(t *testing.T) {
	h, reference := abandoned(t, command.SwitchCancelOnly, 2)
	want, _ := h.market(1)
	want.Status = command.CancelOnly
	h.mustChangeLease(command.LeaseSwitch, reference, 0)
	if got, orders := h.market(1); got != want || orders != 2 || h.lease().SwitchPhase != fsm.SwitchDone {
		t.Errorf("market %+v with %d orders, lease %+v", got, orders, h.lease())
	}
	if halted, _ := h.market(2); halted.Status != command.Halted {
		t.Errorf("the halted market is %s", halted.Status)
	}
	h.expect(h.lead("standby", command.Attested, command.SwitchOff).submission(restingBid), session.Executed,
		state.MarketCancelOnly)
}

func TestSuccessorOrReleaseStopsTheSwitch(t *testing.T) {
	for what, stop := range map[string]func(h *harness){
		"a release":   func(h *harness) { h.mustChangeLease(command.LeaseRelease, 0, 0) },
		"a successor": func(h *harness) { h.lead("standby", command.Attested, command.SwitchCancelAll) },
		"a successor that resigned": func(h *harness) {
			h.mustChangeLease(command.LeaseResign,
				h.lead("standby", command.Attested, command.SwitchCancelAll).session, 0)
		},
	} {
		h, reference := abandoned(t, command.SwitchCancelAll, 2)
		stop(h)
		err := h.changeLease(command.LeaseSwitch, reference, 0)
		if _, orders := h.market(1); !errors.Is(err, fsm.ErrStaleTimer) || orders != 2 {
			t.Errorf("after %s: %v, %d orders", what, err, orders)
		}
	}
}
