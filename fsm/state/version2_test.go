package state_test

import (
	"errors"
	"math"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/state/internal/flow"
)

// Every transition of version 1 has the same receipt, payload and root under version 2.
func TestVersion2OnlyAdds(t *testing.T) {
	for seed := range uint64(10) {
		old, w, f := newWorld(), newWorld(), flow.New(seed, state.Version1)
		for range 1000 {
			in := f.Next()
			if state.Version2.Allows(in.Kind) && !state.Version1.Allows(in.Kind) {
				continue // the flow meant it as an unknown kind
			}
			old.payload = state.Version1.Apply(old.store, &in, &old.receipt, old.payload)
			if got := w.apply(in); !sameReceipt(got, &old.receipt) {
				t.Fatalf("%+v: %+v, under version 1 %+v", in, got, old.receipt)
			}
			f.Observe(&in, &old.receipt)
		}
		if w.tree.Root() != old.tree.Root() || !slices.Equal(w.payload, old.payload) {
			t.Fatalf("seed %d: the versions give different roots or payloads", seed)
		}
	}
}

// An exit pays its sender everything once nothing is locked, and is consumed without effect if the account is not the
// sender's. A payload cannot state another amount than the balance.
func TestExitWithdrawsEverything(t *testing.T) {
	w := exchange(t)
	exit := func(inbox, account uint64, sender command.Address) command.Transition {
		return command.Transition{Kind: command.InboxExit, Inbox: inbox, Account: account, Asset: btc, Address: sender}
	}
	owner := command.Address{9, 0}
	for i, in := range []command.Transition{exit(0, bob, owner), exit(1, 77, owner), exit(2, 0, command.Address{})} {
		if accept(t, w, in); w.payload[len(w.payload)-1].Withdraws() || w.store.Inbox().Next != uint64(i)+1 {
			t.Errorf("%+v is recorded as %+v", in, w.payload[len(w.payload)-1])
		}
	}
	if w.store.Counters().ImportEnded {
		t.Error("a stranger's exit request has ended the import")
	}
	ask := accept(t, w, order(alice, command.Ask, 5000, 300)).Order
	expect(t, w, exit(3, alice, owner), state.FundsLocked)
	accept(t, w, command.Transition{Kind: command.Cancel, Account: alice, Order: ask})
	accept(t, w, exit(3, alice, owner))
	owns(t, w, alice, btc, 0, 0)
	owns(t, w, alice, usd, 1_000_000, 0)
	last := &w.payload[len(w.payload)-1]
	if asset, _ := w.store.Asset(btc); last.Amount != 1000 || asset.Supply != 2000 {
		t.Errorf("%d were paid, and the supply is %d", last.Amount, asset.Supply)
	}
	last.Amount--
	if err := state.Version2.Replay(newWorld().store, w.payload); !errors.Is(err, state.ErrNotNormalized) {
		t.Errorf("a payload with another amount: %v", err)
	}
}

// Exactly one of Deposit and Return takes an entry of the queue, and both give the queue the same hash.
func TestDepositIsCreditedOrReturned(t *testing.T) {
	to := command.Address{9, 0}
	for name, c := range map[string]struct {
		asset  uint32
		token  command.Address
		amount uint64
		want   state.Code
	}{
		"creditable":         {btc, command.Address{1}, math.MaxUint64 - 3000, state.Creditable},
		"too large a supply": {btc, command.Address{1}, math.MaxUint64 - 2999, state.Accepted},
		"another token":      {btc, command.Address{0: 1, 19: 1}, 5, state.Accepted},
		"no such asset":      {7, command.Address{1}, 5, state.Accepted},
	} {
		t.Run(name, func(t *testing.T) {
			w := exchange(t)
			if expect(t, w, command.NewReturn(0, c.asset, c.token, to, c.amount), c.want).Code != state.Accepted {
				accept(t, w, command.Transition{
					Kind: command.Deposit, Account: alice, Asset: c.asset, Amount: c.amount, Address: to,
				})
			} else {
				owns(t, w, alice, btc, 1000, 0)
			}
			want := state.Inbox{Next: 1, Hash: state.InboxHash([32]byte{}, 0, c.token, to, c.amount)}
			if got := w.store.Inbox(); got != want {
				t.Errorf("the queue is at %x, want %x", got, want)
			}
		})
	}
}

// A replay accepts a repeated client id, as the zkVM program does. In both stores the id then names the lowest live
// order, also after a rollback and after loading, and intake refuses it until the last of them has left.
func TestRepeatedClientIDNamesTheLowestOrder(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		p := newPair(1)
		for _, in := range exchange(t).payload {
			p.apply(rt, in)
		}
		replay := func(in command.Transition) {
			payload := []command.Transition{in}
			replay := state.Version1.Replay
			if err := errors.Join(replay(p.native, payload), replay(p.ref.store, payload)); err != nil {
				rt.Fatalf("%+v: %v", in, err)
			}
		}
		p.seal(rt, nil)
		rt.Repeat(map[string]func(*rapid.T){
			"place": func(rt *rapid.T) {
				in := order(alice, command.Bid, 100*rapid.Uint64Range(1, 3).Draw(rt, "price"), 1)
				in.ClientID = rapid.Uint64Range(1, 2).Draw(rt, "client id")
				replay(in)
			},
			"cancel": func(rt *rapid.T) {
				if ids := p.native.AccountOrders(alice); len(ids) > 0 {
					replay(command.Transition{Kind: command.Cancel, Order: rapid.SampledFrom(ids).Draw(rt, "order")})
				}
			},
			"seal":   func(rt *rapid.T) { p.seal(rt, nil) },
			"rewind": func(rt *rapid.T) { p.rewind(rt, rapid.IntRange(0, len(p.versions)-1).Draw(rt, "to")) },
			"":       func(rt *rapid.T) { checkClientIDs(rt, p) },
		})
		p.seal(rt, nil)
		var err error
		if p.native, err = state.LoadNative(2, p.tree); err != nil {
			rt.Fatal(err)
		}
		checkClientIDs(rt, p)
	})
}

func checkClientIDs(t *rapid.T, p *pair) {
	for client := uint64(1); client <= 2; client++ {
		var want uint64
		for _, id := range slices.Backward(p.native.AccountOrders(alice)) {
			if _, o, _ := p.native.Order(id); o.ClientID == client {
				want = id
			}
		}
		for _, s := range []state.Store{p.native, p.ref.store} {
			if got, ok := s.ClientOrder(alice, client); got != want || ok != (want != 0) {
				t.Fatalf("%T: client id %d names order %d, want %d", s, client, got, want)
			}
		}
		again := order(alice, command.Bid, 100, 1)
		if again.ClientID = client; want != 0 && p.apply(t, again).Code != state.DuplicateClientID {
			t.Fatalf("intake accepts client id %d of order %d", client, want)
		}
	}
}

// More orders can share a client id than a segment of a table holds.
func TestManyOrdersWithOneClientID(t *testing.T) {
	in := order(alice, command.Bid, 100, 1)
	in.ClientID = 7
	n := state.NewNative(1)
	payload := append(exchange(t).payload, slices.Repeat([]command.Transition{in}, 3000)...)
	if err := state.Version1.Replay(n, payload); err != nil {
		t.Fatal(err)
	}
	if id, _ := n.ClientOrder(alice, 7); id != 13 || n.Audit() != nil {
		t.Errorf("the client id names order %d, want 13; audit: %v", id, n.Audit())
	}
}
