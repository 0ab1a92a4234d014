package client_test

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// A sequencer in checked mode: its core matches each order first, and Holdfast acknowledges the order only if it has
// the same result. A standby runs the same code with Standby set.
func ExampleClient_RunCore() {
	tb := &exampleTB{}
	defer tb.end()
	endpoints := startGroup(tb, options{replicas: 1, minVersion: fsm.Version}).endpoints() // yours are those of a cluster
	c, err := client.New(client.Config{Endpoints: endpoints})
	check(err)
	defer func() { check(c.Close()) }()

	orders := make(chan command.Transition, 3) // from the traders
	orders <- ask(101, 2, 1)
	orders <- bid(101, 1_000_000_000, 1)
	orders <- bid(102, 3, 2)
	close(orders)

	trade := func(ctx context.Context, t *client.Tenure) error {
		if t.Granted.GetMark().GetSequence() == 0 {
			check(t.Submit(setup(), nil)) // a market and two accounts
		}
		for {
			select {
			case <-ctx.Done(): // the lease has ended; RunCore recovers, and may call trade again
				return nil
			case order, open := <-orders:
				if !open {
					return nil // hands over to the standby
				}
				err := t.Submit([]command.Transition{order}, func(r client.Result) {
					fmt.Println(r.Outcome(0), state.Code(r.Receipts[0].GetCode()), "filled", r.Receipts[0].GetFilled())
				})
				if err != nil {
					fmt.Println("not sent:", err)
				}
			}
		}
	}
	check(c.RunCore(context.Background(), &nativeCore{}, client.CoreConfig{Name: "primary", Checked: true, Trade: trade}))
	// Output:
	// acknowledged accepted filled 0
	// rejected insufficient_balance filled 0
	// acknowledged accepted filled 2
}

// nativeCore stands for your matching engine. It is Holdfast's own.
type nativeCore struct {
	store  *state.Native
	orders []*pb.RestingOrder // of the snapshot that is being loaded
}

func (n *nativeCore) Load(page *pb.Records, sequence uint64) error {
	if page.GetFirst() {
		*n = nativeCore{store: state.NewNative(1)}
	}
	for _, a := range page.GetAssets() {
		n.store.PutAsset(a.GetId(), state.Asset{Decimals: uint8(a.GetDecimals()), Supply: a.GetSupply()})
	}
	for _, m := range page.GetMarkets() {
		n.Match(command.Transition{
			Kind: command.CreateMarket, Market: m.GetId(), Asset: m.GetBase(), Quote: m.GetQuote(), Tick: m.GetTick(),
			Lot: m.GetLot(), MakerFee: uint16(m.GetMakerFee()), TakerFee: uint16(m.GetTakerFee()),
			Status: command.MarketStatus(m.GetStatus() - 1),
		})
	}
	for _, a := range page.GetAccounts() {
		n.store.PutAccount(a.GetId(), state.Account{Address: command.Address(a.GetAddress())})
	}
	for _, b := range page.GetBalances() {
		held := b.GetBalance()
		balance := state.Balance{Available: held.GetAvailable(), Locked: held.GetLocked()}
		n.store.PutBalance(b.GetAccount(), held.GetAsset(), balance)
	}
	if n.orders = append(n.orders, page.GetOrders()...); page.GetMore() {
		return n.store.Err()
	}
	slices.SortFunc(n.orders, func(a, b *pb.RestingOrder) int {
		return cmp.Compare(a.GetOrder().GetId(), b.GetOrder().GetId())
	})
	for _, r := range n.orders {
		o := r.GetOrder()
		n.store.InsertOrder(
			state.OrderKey{Market: o.GetMarket(), Side: command.Side(o.GetSide() - 1), Price: o.GetPrice(), ID: o.GetId()},
			state.Order{
				Account: o.GetAccount(), Remaining: o.GetRemaining(), ClientID: o.GetClientOrderId(), PostOnly: o.GetPostOnly(),
				FeeCap: uint16(r.GetFeeCap()),
			})
	}
	n.store.PutCounters(state.Counters{Sequence: sequence})
	n.store.PutInbox(state.Inbox{Next: page.GetNextInbox()})
	return n.store.Err()
}

func (n *nativeCore) Apply(_ uint64, t command.Transition) error {
	_ = state.Version2.Replay(n.store, []command.Transition{t}) // the checksums will show a rejection
	return n.store.Err()
}

func (n *nativeCore) Checksums() *pb.Checksums { return wire.Checksums(n.store.Checksums()) }

func (n *nativeCore) Match(t command.Transition) bool {
	var r state.Receipt
	state.Version2.Apply(n.store, &t, &r, nil)
	return r.Code == state.Accepted
}

func (n *nativeCore) Account(address command.Address) uint64 { return 1000 + uint64(address[0]) }
