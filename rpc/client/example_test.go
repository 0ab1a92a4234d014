package client_test

import (
	"context"
	"fmt"
	"os"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// A session's transitions take effect once, however often the client has to repeat them.
func Example() {
	ctx := context.Background()
	endpoints, stop := serve() // a replica in this process; yours are those of a cluster
	defer stop()

	c, err := client.New(client.Config{Endpoints: endpoints})
	check(err)
	defer func() { check(c.Close()) }()
	session, err := c.OpenSession(ctx, "sequencer")
	check(err)

	for _, t := range []command.Transition{
		{Kind: command.RegisterAsset, Asset: 1, Decimals: 6, Address: command.Address{1}},
		{Kind: command.RegisterAsset, Asset: 2, Decimals: 6, Address: command.Address{2}},
		{Kind: command.CreateMarket, Market: 1, Asset: 2, Quote: 1, Tick: 1000, Lot: 1000},
		{Kind: command.ImportAccount, Account: 7, Address: command.Address{7}},
		{Kind: command.ImportBalance, Account: 7, Asset: 1, Amount: 10_000_000},
		{Kind: command.Place, Market: 1, Account: 7, Side: command.Bid, Price: 2_000_000, Size: 3_000_000, ClientID: 1},
		{Kind: command.Place, Market: 1, Account: 7, Side: command.Bid, Price: 9_000_000, Size: 3_000_000, ClientID: 2},
	} {
		receipt, failed := session.Submit(ctx, t)
		check(failed)
		fmt.Println(t.Kind, state.Code(receipt.GetCode()))
	}

	account, err := client.Ask(ctx, c, pb.NewStateServiceClient, pb.StateServiceClient.ListBalances, &pb.ListBalancesRequest{Account: 7})
	check(err)
	fmt.Println("available", account.GetBalances()[0].GetAvailable(), "locked", account.GetBalances()[0].GetLocked())
	// Output:
	// register_asset accepted
	// register_asset accepted
	// create_market accepted
	// import_account accepted
	// import_balance accepted
	// place accepted
	// place insufficient_balance
	// available 4000000 locked 6000000
}

// A stream sends groups without waiting. Their receipts come back in order, each once.
func ExampleSession_Stream() {
	ctx := context.Background()
	endpoints, stop := serve() // a replica in this process; yours are those of a cluster
	defer stop()
	c, err := client.New(client.Config{Endpoints: endpoints})
	check(err)
	defer func() { check(c.Close()) }()
	session, err := c.OpenSession(ctx, "sequencer")
	check(err)

	stream := session.Stream(ctx, client.StreamConfig{}, func(r client.Result) {
		for _, receipt := range r.Receipts {
			for _, fill := range receipt.GetFills() {
				fmt.Println("traded", fill.GetSize(), "at", fill.GetPrice())
			}
		}
	})
	check(stream.Send(ctx, setup())) // a market and two accounts
	check(stream.Send(ctx, []command.Transition{ask(101, 2, 1), ask(102, 5, 2)}))
	check(stream.Send(ctx, []command.Transition{bid(102, 3, 1)}))
	check(stream.Close(ctx)) // waits for all receipts
	// Output:
	// traded 2 at 101
	// traded 1 at 102
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

// serve starts a cluster of one replica, and returns its address.
func serve() (endpoints []string, stop func()) {
	tb := &exampleTB{}
	g := startGroup(tb, options{replicas: 1})
	return []string{g.replicas[0].rpc}, tb.end
}

// exampleTB is the part of testing.TB that startGroup needs.
type exampleTB struct {
	testing.TB
	cleanups []func()
}

func (*exampleTB) Helper()                           {}
func (*exampleTB) Fatal(args ...any)                 { panic(fmt.Sprint(args...)) }
func (*exampleTB) Errorf(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }
func (*exampleTB) Context() context.Context          { return context.Background() }
func (tb *exampleTB) Cleanup(f func())               { tb.cleanups = append(tb.cleanups, f) }

func (tb *exampleTB) TempDir() string {
	dir, err := os.MkdirTemp("", "holdfast-example")
	check(err)
	tb.Cleanup(func() { check(os.RemoveAll(dir)) })
	return dir
}

func (tb *exampleTB) end() {
	for i := range tb.cleanups {
		tb.cleanups[len(tb.cleanups)-1-i]()
	}
}
