package fsm_test

import (
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// The fill and the move are in one entry, so nobody could have read the size between them.
func TestAMovedOrderKeepsWhatRemains(t *testing.T) {
	type move = command.Transition
	const ask = 6 // its client id
	for name, c := range map[string]struct {
		version   uint32
		change    func(m *move, id uint64)
		want      state.Code
		remaining uint64
	}{
		"by client id":      {fsm.KeptSizes, func(*move, uint64) {}, state.Accepted, 60},
		"by id":             {5, func(m *move, id uint64) { m.Order, m.ClientID = id, 0 }, state.Accepted, 60},
		"of another":        {5, func(m *move, id uint64) { m.Order, m.Account = id, 2 }, state.UnknownOrder, 0},
		"unknown":           {5, func(m *move, _ uint64) { m.ClientID++ }, state.UnknownOrder, 0},
		"to the same price": {5, func(m *move, _ uint64) { m.Price = 0 }, state.NoChange, 0},
		"into its own bid":  {5, func(m *move, _ uint64) { m.Price = 900 }, state.Accepted, 50},
		"as 0.4.0 does":     {4, func(*move, uint64) {}, state.Malformed, 0},
	} {
		h := newHarness(t, testConfig())
		h.minVersion = c.version
		f := h.begin(batch.PayloadTransitions)
		place := func(account uint64, side command.Side, price, size, client uint64) command.Submission {
			return f.submission(command.Transition{
				Kind: command.Place, Market: 1, Account: account, Side: side, Price: price, Size: size,
				ClientID: client,
			})
		}
		id := h.submit(place(1, command.Ask, 1000, 100, ask), place(1, command.Bid, 900, 10, 0)).Receipts[0].Order
		m := move{
			Kind: command.Amend, Account: 1, ClientID: ask, Price: 1010, STP: command.STPDecrement | command.KeepSize,
		}
		c.change(&m, id)
		got := h.submit(place(2, command.Bid, 1000, 40, 0), f.submission(m)).Receipts[1]
		if got.Code != c.want || got.Remaining != c.remaining || got.Filled != 0 {
			t.Errorf("%s: %v with %d remaining and %d filled", name, got.Code, got.Remaining, got.Filled)
		}
		if again := h.restart(testConfig()); again.m.Position() != h.m.Position() { // it replays the normalized form
			t.Errorf("%s: a restart has %v instead of %v", name, again.m.Position(), h.m.Position())
		}
	}
}

// The fill and the amend are in one entry, so not even the leader could have read the size between them.
func TestAnAmendDoesNotOfferAFillAgain(t *testing.T) {
	for name, c := range map[string]struct {
		version uint32
		status  command.MarketStatus
		want    state.Code
	}{
		"by default":      {fsm.BoundedAmends, 0, session.AmendAddsSize},
		"if it says so":   {fsm.BoundedAmends, command.AddSize, state.Accepted},
		"in an older log": {fsm.BoundedAmends - 1, 0, state.Accepted},
	} {
		h := newHarness(t, testConfig())
		h.minVersion = c.version
		f := h.begin(batch.PayloadTransitions)
		ask := command.Transition{
			Kind: command.Place, Market: 1, Account: 1, Side: command.Ask, Price: 1000, Size: 100, ClientID: 6,
		}
		bid := command.Transition{Kind: command.Place, Market: 1, Account: 2, Price: 1000, Size: 60}
		cut := command.Transition{Kind: command.Amend, Account: 1, ClientID: 6, Size: 80, Status: c.status}
		if got := h.submit(f.submission(ask), f.submission(bid), f.submission(cut)).Receipts[2]; got.Code != c.want {
			t.Errorf("%s: %v with %d remaining", name, got.Code, got.Remaining)
		}
	}
}
