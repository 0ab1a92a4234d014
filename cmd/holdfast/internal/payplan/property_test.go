package payplan

// These lists have elements that differ, so a rule that is applied to only one of them fails.

import (
	"errors"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

var anAccount, anAsset = rapid.Uint64Range(0, 3), rapid.Uint32Range(1, 4)

func holdingOf(b Balance) holding { return holding{b.Account, b.Asset} }

func drawBalances(t *rapid.T, least uint64) []Balance {
	return rapid.SliceOfDistinct(rapid.Custom(func(t *rapid.T) Balance {
		return Balance{anAccount.Draw(t, "account"), anAsset.Draw(t, "asset"), rapid.Uint64Range(least, 9).Draw(t, "n")}
	}), holdingOf).Draw(t, "balances")
}

func TestEachBalanceIsSelectedByItself(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		all, listed := drawBalances(t, 0), rapid.SliceOfN(anAsset, 0, 3).Draw(t, "listed")
		f := Filter{anAccount.Draw(t, "account"), rapid.Uint32Range(0, 2).Draw(t, "asset")}
		funded, _ := Statement{Balances: all}.Under(nil)
		payable, unlisted := f.Select(all, listed)
		once := Requestable(slices.Concat(all, all))
		for _, b := range all {
			selected := (f.Account == 0 || f.Account == b.Account) && (f.Asset == 0 || f.Asset == b.Asset)
			pays, at := slices.Contains(listed, b.Asset), slices.Index(once, b)
			if slices.Contains(payable, b) != (selected && pays) ||
				slices.Contains(unlisted, b) != (selected && !pays) {
				t.Fatalf("%v: payable %v, unlisted %v", b, payable, unlisted)
			}
			if slices.Contains(funded, b) != (b.Amount > 0) {
				t.Fatalf("%v: funded %v", b, funded)
			}
			if (at < 0) != (b.Account == state.FeeAccount) || slices.Contains(once[at+1:], b) {
				t.Fatalf("%v: requestable %v", b, once)
			}
		}
	})
}

func TestEachEntryOfTheQueueCounts(t *testing.T) {
	entry := rapid.Custom(func(t *rapid.T) cursor.Deposit {
		return cursor.Deposit{
			Address: rapid.SampledFrom([][20]byte{alice, bob}).Draw(t, "owner"), Account: anAccount.Draw(t, "account"),
			Asset: anAsset.Draw(t, "asset"), DeadlineMs: rapid.Int64Range(0, 4).Draw(t, "deadline"),
		}
	})
	rapid.Check(t, func(t *rapid.T) {
		queue, wanted := rapid.SliceOf(entry).Draw(t, "queue"), drawBalances(t, 1)
		due, found := FirstDue(queue)
		requested := map[holding]bool{}
		for _, e := range queue {
			if e.IsExit() && (!found || !due.IsExit() || e.DeadlineMs < due.DeadlineMs) {
				t.Fatalf("%v is due before %v", e, due)
			}
			if slices.Contains(Deposits(queue, alice), e) != (!e.IsExit() && e.Address == alice) {
				t.Fatalf("%v: deposits %v", e, Deposits(queue, alice))
			}
			if e.IsExit() && e.Address == alice {
				requested[holding{e.Account, e.Asset}] = true
			}
		}
		send, queued := Filter{}.Requests(wanted, queue, alice)
		for _, b := range wanted {
			if slices.Contains(send, b) == requested[holdingOf(b)] || len(send)+len(queued) != len(wanted) {
				t.Fatalf("%v: send %v, queued %v", b, send, queued)
			}
		}
	})
}

func TestSweepChecksAndMovesEachAsset(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		balances, odd := drawBalances(t, 1), rapid.Uint32Range(1, 3).Draw(t, "odd asset")
		f := sweepFacts()
		f.BookSupply, f.TakesDeposits = map[uint32]uint64{}, map[uint32]bool{1: false, 2: false, 3: false}
		want := map[holding]uint64{}
		for _, b := range balances {
			if f.BookSupply[b.Asset] += b.Amount; b.Asset <= 3 {
				want[holdingOf(b)] = b.Amount
			}
		}
		s, err := NewSweep(f)
		if err != nil || s.Check(balances, nil) != nil {
			t.Fatalf("a sound sweep is refused: %v", err)
		}
		f.TakesDeposits[odd] = true
		if _, err = NewSweep(f); !errors.Is(err, ErrOpenDeposits) {
			t.Fatalf("with open deposits: %v", err)
		}
		s.Collector = collector
		withdrawn := map[Payee]uint64{{alice, odd}: 1}
		if e, ok := errors.AsType[*SupplyError](s.Check(balances, withdrawn)); !ok || e.Asset != odd {
			t.Fatalf("with another supply: %v", e)
		}
		if _, _, err = s.Book(balances, withdrawn, 0); !errors.Is(err, ErrWithdrewBefore) {
			t.Fatalf("after a withdrawal: %v", err)
		}
		if _, _, err = s.Book(append(balances, Balance{collector, odd, 1}), nil, 0); !errors.Is(err, ErrCollector) {
			t.Fatalf("with money that the sweep has not collected: %v", err)
		}
		moved := map[holding]uint64{}
		for _, move := range s.Plan(balances) {
			moved[holding{move.Account, move.Asset}] += move.Amount
			if move.Recipient() != collector ||
				(move.Status == command.FromFees) != (move.Account == state.FeeAccount) {
				t.Fatalf("%+v", move)
			}
		}
		if !maps.Equal(moved, want) {
			t.Fatalf("moves %v, want %v", moved, want)
		}
	})
}

func TestBookKeepsEachOrderWhoseFundsStayed(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		records := []step{{Kind: command.CreateMarket, Market: 1, Asset: 1, Quote: 2}}
		var now []Balance
		var want, got []uint64
		for i, left := range rapid.SliceOf(rapid.Uint64Range(1, 2)).Draw(r, "units left of 2") {
			id := uint64(i + 1)
			records = append(records, step{Kind: command.ImportBalance, Account: id, Asset: 1, Amount: 2},
				step{Kind: command.ImportOrder, Market: 1, Account: id, Order: id, Side: command.Ask})
			if now = append(now, Balance{id, 1, left}); left == 2 {
				want = append(want, id)
			}
		}
		written, dropped, err := newSweep(t, collector, records...).Book(now, nil, 0)
		for _, w := range written {
			if w.Transition.Kind == command.ImportOrder {
				got = append(got, w.Transition.Order)
			}
		}
		if err != nil || !slices.Equal(got, want) || dropped != len(now)-len(want) {
			r.Fatalf("keeps %v and drops %d, want %v: %v", got, dropped, want, err)
		}
	})
}
