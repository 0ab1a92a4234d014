package state_test

import (
	"maps"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/effects"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/state/internal/flow"
)

type holding struct {
	account uint64
	asset   uint32
}

// restingOrder is what the changes of an order must say about it.
type restingOrder struct {
	key                          state.OrderKey
	account, clientID, remaining uint64
}

// books are what a reader of effects alone knows.
type books struct {
	totals map[holding]uint64
	orders map[uint64]restingOrder
}

func booksOf(t *testing.T, s *state.Native) books {
	t.Helper()
	b := books{map[holding]uint64{}, map[uint64]restingOrder{}}
	for account := range uint64(flow.Accounts + 3) {
		for asset := range uint32(flow.Assets + 3) {
			if x := s.Balance(account, asset); x != (state.Balance{}) {
				b.totals[holding{account, asset}] = x.Available + x.Locked
			}
		}
	}
	if err := state.AscendOrders(s, func(k state.OrderKey, o state.Order) bool {
		b.orders[k.ID] = restingOrder{k, o.Account, o.ClientID, o.Remaining}
		return true
	}); err != nil {
		t.Fatal(err)
	}
	return b
}

func (b books) add(t *testing.T, e *effects.Effects) {
	t.Helper()
	for _, p := range e.Postings {
		h := holding{p.Account, p.Asset}
		if p.Debit {
			p.Amount = -p.Amount
		}
		if b.totals[h] += p.Amount; b.totals[h] == 0 {
			delete(b.totals, h)
		}
	}
	for _, c := range e.Orders {
		o, known := b.orders[c.Order]
		if c.Event == effects.Placed {
			key := state.OrderKey{Market: c.Market, Side: c.Side, Price: c.Price, ID: c.Order}
			o = restingOrder{key, c.Account, c.ClientID, 2 * c.Size}
		}
		o.remaining -= c.Size
		if known == (c.Event == effects.Placed) || c.Size == 0 || c.Remaining != o.remaining || c.Account != o.account ||
			c.ClientID != o.clientID || c.Side != o.key.Side || c.Market != o.key.Market {
			t.Fatalf("%+v does not follow %+v", c, b.orders[c.Order])
		}
		if b.orders[c.Order] = o; o.remaining == 0 {
			delete(b.orders, c.Order)
		}
	}
}

// The effects of a payload lead from the balances and the orders before each transition to those after it, and so
// across any period. The flow draws every kind of transition.
func TestEffectsExplainEveryPeriod(t *testing.T) {
	seen := map[any]bool{}
	for seed := range uint64(20) {
		f, intake, replayed := flow.New(seed, state.Version2), state.NewNative(1), state.NewNative(2)
		var payload []command.Transition
		var receipt state.Receipt
		for range 2000 {
			next := f.Next()
			payload = state.Version2.Apply(intake, &next, &receipt, payload)
			f.Observe(&next, &receipt)
		}
		known := booksOf(t, replayed)
		var e effects.Effects
		err := state.Version2.ReplayEach(replayed, payload, func(i int, r *state.Receipt) {
			e.Compute(&payload[i], r, replayed)
			known.add(t, &e)
			if want := booksOf(t, replayed); !maps.Equal(known.totals, want.totals) || !maps.Equal(known.orders, want.orders) {
				t.Fatalf("seed %d, %+v has the effects %+v\nthey give %+v\nthe state has %+v", seed, payload[i], e, known, want)
			}
			for _, o := range e.Orders {
				seen[o.Event] = true
			}
			for _, p := range e.Postings {
				seen[p.Reason] = true
			}
			for _, w := range e.Withdrawals {
				if seen[w.Reason] = true; w.Index+1 != replayed.Counters().Withdrawals {
					t.Fatalf("seed %d: %+v, and the state counts %d", seed, w, replayed.Counters().Withdrawals)
				}
			}
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if len(seen) < 16 { // all events and reasons, except match_limit
		t.Errorf("the flows had only %v", seen)
	}
}
