package engine_test

import (
	"errors"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/jepsen/engine"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// An engine that matches and one that follows both agree with fsm/state after every transition. Funds are scarce, fees
// change, and every now and then both engines begin again from a snapshot.
func TestAgreesWithTheStateMachine(t *testing.T) {
	seen := map[state.Code]bool{}
	for seed := range uint64(20) {
		f := &flow{Rand: rand.New(rand.NewPCG(seed, 0)), store: state.NewNative(seed)}
		matcher, follower := engine.New(), engine.New()
		var r state.Receipt
		for i := range 3000 {
			next, before := f.next(i), f.store.Counters().Sequence
			for j, accepted := range state.Version2.Apply(f.store, &next, &r, nil) {
				check(t, follower.Apply(before+1+uint64(j), accepted))
			}
			seen[r.Code] = true
			want := f.store.Checksums()
			if got := matcher.Match(next); got != (r.Code == state.Accepted) || sums(matcher) != want {
				t.Fatalf("seed %d: %+v is %v; the matcher says %v, with %v for %v", seed, next, r.Code, got, sums(matcher), want)
			}
			if sums(follower) != want {
				t.Fatalf("seed %d: after %+v the follower has %v, want %v", seed, next, sums(follower), want)
			}
			if i%500 == 499 {
				page, sequence := snapshot(f.store), f.store.Counters().Sequence
				check(t, errors.Join(matcher.Load(page, sequence), follower.Load(page, sequence)))
			}
		}
	}
	for _, code := range []state.Code{
		state.InsufficientBalance, state.Overflow, state.Unfillable, state.SelfTrade, state.WouldCross, state.MarketHalted,
		state.AddressMismatch, state.ImportClosed, state.InvalidMarket, state.DuplicateClientID, state.UnknownAccount,
		state.FundsLocked, state.AccountExists,
	} {
		if !seen[code] {
			t.Errorf("no transition was rejected with %v", code)
		}
	}
}

func sums(e *engine.Engine) state.Checksums {
	c := e.Checksums()
	return state.Checksums{Orders: c.GetOrders(), Funds: c.GetFunds()}
}

// A batch from L1 may repeat a client id. The engine follows it, and then cancels the lowest order first, as Holdfast
// does.
func TestFollowsARepeatedClientID(t *testing.T) {
	payload := []command.Transition{
		{Kind: command.RegisterAsset, Asset: 1},
		{Kind: command.RegisterAsset, Asset: 2},
		{Kind: command.CreateMarket, Market: 1, Asset: 1, Quote: 2, Tick: 1, Lot: 1},
		{Kind: command.ImportAccount, Account: 1},
		{Kind: command.ImportBalance, Account: 1, Asset: 2, Amount: 100},
	}
	for price := range uint64(3) {
		payload = append(payload, command.Transition{
			Kind: command.Place, Market: 1, Account: 1, Price: 1 + price, Size: 1, ClientID: 7,
		})
	}
	e, store := engine.New(), state.NewNative(1)
	check(t, state.Version1.Replay(store, payload))
	for i, accepted := range payload {
		check(t, e.Apply(uint64(i+1), accepted))
	}
	for range 3 {
		cancel := command.Transition{Kind: command.Cancel, Account: 1, ClientID: 7}
		state.Version1.Apply(store, &cancel, &state.Receipt{}, nil)
		if !e.Match(cancel) || sums(e) != store.Checksums() {
			t.Fatalf("with %d orders left the engine has %v, want %v", store.Len(), sums(e), store.Checksums())
		}
	}
}

func TestAccountOfAnAddress(t *testing.T) {
	e := engine.New()
	for id, address := range map[uint64]byte{1: 'a', 2: 'b', 7: 'b'} {
		e.Match(command.Transition{Kind: command.ImportAccount, Account: id, Address: command.Address{address}})
	}
	if known, unknown := e.Account(command.Address{'b'}), e.Account(command.Address{'c'}); known != 2 || unknown != 3 {
		t.Errorf("accounts %d and %d, want 2 and 3", known, unknown)
	}
}

// BenchmarkApply follows the devnet's default flow.
func BenchmarkApply(b *testing.B) {
	generator, err := workload.Generator(1, workload.Options{})
	check(b, err)
	accepted, err := workload.Accepted(generator, b.N)
	check(b, err)
	e, setup := engine.New(), generator.Setup()
	for _, t := range setup {
		e.Match(t)
	}
	b.ResetTimer()
	for i, t := range accepted {
		if err = e.Apply(uint64(len(setup)+i+1), t); err != nil {
			b.Fatal(err)
		}
	}
}

func check(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

// flow draws transitions in a small world, valid and invalid ones.
type flow struct {
	*rand.Rand
	store *state.Native
}

// number returns 1 to n steps, and rarely a value that is no multiple of the step or is huge.
func (f *flow) number(n, step uint64) uint64 {
	switch f.IntN(60) {
	case 0:
		return f.Uint64N(n * step)
	case 1:
		return math.MaxUint64 / (1 + f.Uint64N(1000)) / step * step
	default:
		return (1 + f.Uint64N(n)) * step
	}
}

func (f *flow) next(i int) command.Transition {
	t := command.Transition{
		Account: f.Uint64N(6), Market: 1 + f.Uint32N(2), Asset: 1 + f.Uint32N(3), Quote: 1 + f.Uint32N(3),
		Side: command.Side(f.IntN(2)), STP: command.STP(f.IntN(5)), ClientID: f.Uint64N(12),
		Price: f.number(8, 50), Size: f.number(30, 2), Amount: f.number(900, 1), Inbox: f.store.Inbox().Next,
		MakerFee: uint16(f.Uint32()), TakerFee: uint16(f.Uint32()), Decimals: uint8(f.IntN(3)), Tick: 50, Lot: 2,
	}
	t.Address[0] = byte(t.Account + 1 + f.Uint64N(30)/29)
	if f.IntN(8) == 0 {
		t.Status = command.MarketStatus(f.IntN(3))
	}
	kinds := []command.Kind{
		command.Place, command.Place, command.Place, command.Place, command.Place, command.Place, command.Cancel,
		command.Amend, command.Amend, command.Deposit, command.Withdraw, command.UpdateMarket,
	}
	if i < 150 || i < 400 && f.IntN(10) == 0 { // before the first snapshot, which does not tell of the import's end
		kinds = []command.Kind{
			command.RegisterAsset, command.CreateMarket, command.ImportAccount, command.ImportBalance, command.ImportOrder,
		}
	} else if f.IntN(10) == 0 {
		return f.version2(t)
	} else if f.IntN(100) == 0 {
		kinds, t.Market = []command.Kind{command.CancelAll}, f.Uint32N(3)
	}
	if t.Kind = kinds[f.IntN(len(kinds))]; t.Kind == command.Place && f.IntN(2) == 0 {
		t.Type, t.TIF = command.OrderType(f.IntN(2)), command.TIF(f.IntN(4))
	}
	if ids := f.store.AccountOrders(t.Account); len(ids) > 0 && f.IntN(2) == 0 {
		t.Order = ids[f.IntN(len(ids))]
	}
	if t.Kind == command.Amend && f.IntN(2) == 0 {
		t.Price = 0
	}
	return t
}

// version2 turns a drawn transition into one of the kinds that program version 2 adds.
func (f *flow) version2(t command.Transition) command.Transition {
	switch f.IntN(8) {
	case 0:
		t.Kind = command.OpenAccount
	case 1:
		return command.NewReturn(t.Inbox, 4, command.Address{4}, t.Address, t.Amount)
	case 2, 3:
		t.Kind = command.InboxExit
	default:
		return command.NewTransfer(t.Account, f.Uint64N(7), t.Asset, t.Amount)
	}
	return t
}

// snapshot returns the state as one page.
func snapshot(s *state.Native) *pb.Records {
	page := &pb.Records{First: true}
	for id := range uint32(6) {
		if a, ok := s.Asset(id); ok {
			page.Assets = append(page.Assets, &pb.Asset{Id: id, Decimals: uint32(a.Decimals), Supply: a.Supply})
		}
		if m, ok := s.Market(id); ok {
			page.Markets = append(page.Markets, &pb.Market{
				Id: id, Base: m.Base, Quote: m.Quote, Tick: m.Tick, Lot: m.Lot,
				MakerFee: uint32(m.MakerFee), TakerFee: uint32(m.TakerFee), Status: wire.StatusProto(m.Status),
			})
		}
		account := uint64(id)
		if a, ok := s.Account(account); ok {
			page.Accounts = append(page.Accounts, &pb.Account{Id: account, Address: a.Address[:]})
		}
		for asset := range uint32(4) {
			b := s.Balance(account, asset)
			held := &pb.Balance{Asset: asset, Available: b.Available, Locked: b.Locked}
			page.Balances = append(page.Balances, &pb.AccountBalance{Account: account, Balance: held})
		}
		state.AscendAccountOrders(s, account, 0, func(k state.OrderKey, o state.Order) bool {
			page.Orders = append(page.Orders, &pb.RestingOrder{FeeCap: uint32(o.FeeCap), Order: &pb.Order{
				Id: k.ID, Market: k.Market, Side: wire.SideProto(k.Side), Price: k.Price, Account: account,
				Remaining: o.Remaining, ClientOrderId: o.ClientID, PostOnly: o.PostOnly,
			}})
			return true
		})
	}
	return page
}
