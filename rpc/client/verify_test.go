package client_test

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/anchoring"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/anchor"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
)

// The root comes from your own L1 endpoint, so a replica cannot make up a balance.
func ExampleClient_Balance() {
	ctx := context.Background()
	endpoints, l1URL, contract, stop := serveAnchored() // a replica and an L1 in this process, with batch 1 on it
	defer stop()

	l1, err := anchor.Open(anchor.Config{Endpoints: []string{l1URL}, ChainID: 1337, Contract: contract})
	check(err)
	defer l1.Close()
	c, err := client.New(client.Config{Endpoints: endpoints, L1: l1})
	check(err)
	defer func() { check(c.Close()) }()

	head, err := l1.Head(ctx, anchor.Latest)
	check(err)
	const account, asset = 1, 1
	balance, verified, err := c.Balance(ctx, account, asset, client.At{Batch: head.LastCommitted}, anchor.Latest)
	check(err)
	fmt.Println("batch", verified.Anchor.Number, "available", balance.Available, "locked", balance.Locked)
	// Output: batch 1 available 999999550 locked 450
}

// serveAnchored starts a replica and an L1, and commits a batch with one bid.
func serveAnchored() (endpoints []string, l1URL string, contract [20]byte, stop func()) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	tb := &exampleTB{}
	g := startGroup(tb, options{replicas: 1})
	session, err := g.client(nil).OpenSession(ctx, "sequencer")
	check(err)
	for _, t := range append(setup(), bid(90, 5, 1)) {
		_, err = session.Submit(ctx, t)
		check(err)
	}
	sealed := g.seal()

	chain, err := embedded.Start(tb.Context(), embedded.Config{Interval: 50 * time.Millisecond})
	check(err)
	tb.Cleanup(func() { check(chain.Close()) })
	l1, err := layer1.NewClient(layer1.ClientConfig{
		Endpoints: []string{chain.URL()}, ChainID: chain.ChainID(), Timeout: time.Minute,
	})
	check(err)
	defer l1.Close()
	key, err := signer.NewKey(embedded.DevKey(0))
	check(err)
	deployed, err := layer1.Deploy(ctx, l1, key, layer1.DeployParams{
		Submitter: key.Address(), Prover: embedded.DevAddress(1), Owner: embedded.DevAddress(2), Guardian: embedded.DevAddress(3), ProgramVersion: 1,
	})
	check(err)
	sender, err := anchoring.NewTxManager(anchoring.TxConfig{Kind: cursor.Commit, Contract: deployed.Contract}, l1, key, g.leader().machine.Cursor,
		func(context.Context, cursor.Event) error { return nil }, func(context.Context) error { return nil })
	check(err)
	check(sender.Commit(ctx, 1, []batch.Header{sealed.Header}, da.Cargo{Refs: []cursor.Ref{{Provider: 1}}}))
	for seen := (layer1.Inspection{}); !seen.Committed(); time.Sleep(10 * time.Millisecond) { // blocks come on the real clock
		seen, err = layer1.NewContract(l1, deployed.Contract).Inspect(ctx, 1, layer1.Latest)
		check(err)
	}
	return g.endpoints(), chain.URL(), deployed.Contract, tb.end
}

func TestClientWithoutL1LinksNoEthereum(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", ".").Output()
	if err != nil || strings.Contains(string(out), "ethereum") {
		t.Errorf("%v; the client imports:\n%s", err, out)
	}
}

// A replica cannot hide the best order behind a true proof of another range.
func TestProofOfTheBestPrice(t *testing.T) {
	t.Parallel()
	g, l1 := startGroup(t, options{replicas: 1}), &scriptedL1{}
	c := g.client(l1)
	s := openWith(t, c, append(setup(), bid(90, 5, 1), bid(80, 5, 2), ask(99, 1, 3))...)
	best := state.AppendOrderKey(nil, state.OrderKey{Market: 1, Price: 91, ID: mustAccept(t, s, bid(91, 5, 4)).GetOrderId()})
	l1.put(g.seal())
	ctx := within(t, 5*time.Minute)
	from := state.AppendBookPrefix(nil, 1, command.Bid)
	to := tree.PrefixEnd(from)
	if v, err := c.ProveFirst(ctx, client.At{}, anchor.Latest, from, to); err != nil || len(v.Records) != 1 || string(v.Records[0].Key) != string(best) {
		t.Errorf("%+v, %v", v, err)
	}
	for name, req := range map[string]*pb.ProveRequest{
		"begins behind it": {Range: &pb.KeyRange{From: tree.PrefixEnd(best), To: to}},
		"ends before it":   {Range: &pb.KeyRange{From: from, To: best}},
		"has no end":       {Range: &pb.KeyRange{From: from}},
		"is no range":      {Keys: []*pb.RecordKey{{Record: &pb.RecordKey_Raw{Raw: best}}}},
	} {
		other, err := client.Ask(ctx, c, pb.NewVerifyServiceClient, pb.VerifyServiceClient.Prove, req)
		if err != nil {
			t.Fatal(err)
		}
		liar, l := grpc.NewServer(), listener(t)
		pb.RegisterVerifyServiceServer(liar, &staleVerifier{proof: other.GetProof()})
		go func() { _ = liar.Serve(l) }()
		t.Cleanup(liar.Stop)
		if _, err = g.client(l1, l.Addr().String()).ProveFirst(ctx, client.At{}, anchor.Latest, from, to); !errors.Is(err, client.ErrProofFailed) {
			t.Errorf("a proof that %s: %v", name, err)
		}
	}
}
