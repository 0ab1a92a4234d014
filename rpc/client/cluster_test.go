package client_test

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/inprocess"
	"github.com/holdfast-rollup/holdfast/jepsen/loopback"
	"github.com/holdfast-rollup/holdfast/jepsen/simtime"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	"github.com/holdfast-rollup/holdfast/rpc/server"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/layer1/anchor"
)

// TestMain lets four tests run at a time, unless the command line says otherwise: a group of three mostly waits for its
// election.
func TestMain(m *testing.M) {
	if err := flag.Set("test.parallel", "4"); err != nil {
		panic(err)
	}
	simtime.Main(m, // parses the command line
		"TestClientWithoutL1LinksNoEthereum",  // starts a process
		"TestAnswersAreAsLargeAsWhatHappened", // has a thousand contexts in one map
	)
}

// replica is one server over one real node, in this process.
type replica struct {
	id      string
	machine *fsm.Machine
	node    *cluster.Node
	rpc     string
	api     *server.Server
	grpc    *grpc.Server
	stop    func() error
}

// group is a real cluster with real TCP and real disks.
type group struct {
	t        testing.TB
	nodes    *inprocess.Cluster
	replicas []*replica // in the order of nodes; nil once killed
}

type options struct {
	minVersion uint32 // of the genesis; 0 for the lowest at which a leader serves
	replicas   int
	limits     command.Limits
	server     func(*server.Config)
	cluster    func(*cluster.Config)
}

func listener(tb testing.TB) net.Listener {
	tb.Helper()
	l, err := loopback.Listen()
	if err != nil {
		tb.Fatal(err)
	}
	return l
}

// limits returns limits with a session's window, the number of sessions, and their idle time.
func limits(window, sessions uint32, expiryMs int64) command.Limits {
	return command.Limits{
		SessionInFlight: window, Sessions: sessions, SessionExpiryMs: expiryMs, RecentVersions: 8, RetainedBytes: 1 << 26,
	}
}

func startGroup(tb testing.TB, o options) *group {
	tb.Helper()
	if o.limits == (command.Limits{}) {
		o.limits = limits(4096, 64, 3_600_000)
	}
	o.minVersion = cmp.Or(o.minVersion, fsm.KeptSizes)
	var ids, addrs []string
	listeners := map[string]net.Listener{}
	for i := range o.replicas {
		id := fmt.Sprint("n", i+1)
		listeners[id] = listener(tb)
		ids, addrs = append(ids, id), append(addrs, listeners[id].Addr().String())
	}
	g := &group{t: tb}
	var err error
	g.nodes, err = inprocess.Start(inprocess.Options{
		IDs: ids, RPCAddrs: addrs, Genesis: command.Genesis{Limits: o.limits, MinVersion: o.minVersion}, Configure: o.cluster,
		OnFatal: func(id string, err error) { tb.Errorf("replica %s: %v", id, err) },
		Attach:  func(on *inprocess.Replica) (func(), error) { return g.serve(on, listeners[on.ID], o.server) },
	})
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		if err := g.nodes.Close(); err != nil {
			tb.Error(err)
		}
	})
	g.leader()
	g.catchUp()
	return g
}

// catchUp waits until every replica knows the leader and has applied all committed entries. An acknowledgement shows that only
// for the leader.
func (g *group) catchUp() {
	g.t.Helper()
	for _, r := range g.replicas {
		if _, err := r.node.ReadBarrier(within(g.t, time.Minute)); err != nil {
			g.t.Fatal(r.id, ": ", err)
		}
	}
}

// serve puts the API on a replica.
func (g *group) serve(on *inprocess.Replica, l net.Listener, tune func(*server.Config)) (stop func(), err error) {
	r := &replica{id: on.ID, rpc: on.RPCAddr, machine: on.Machine, node: on.Node, stop: on.Stop}
	config := server.Config{
		NodeID: r.id, Cluster: r.node, Machine: r.machine, ProofPolicy: "execution", ConfigYAML: "node: {}\n", Version: "test",
	}
	if tune != nil {
		tune(&config)
	}
	if r.api, err = server.New(config); err != nil {
		return nil, err
	}
	r.grpc = grpc.NewServer(r.api.Options()...)
	r.api.Register(r.grpc)
	g.replicas = append(g.replicas, r)
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() { _ = r.api.Run(ctx) })
	wg.Go(func() { _ = r.grpc.Serve(l) })
	return func() {
		r.grpc.Stop()
		cancel()
		wg.Wait()
	}, nil
}

// retryWithoutLeader repeats a call while no leader is known: on a busy machine an election may come at any time.
func retryWithoutLeader(call func() error) error {
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		if err := call(); wire.ErrorDetails(err).Reason != wire.ReasonNotLeader || time.Now().After(deadline) {
			return err
		}
	}
}

// leader waits for a leader that takes writes.
func (g *group) leader() *replica {
	g.t.Helper()
	l, err := g.nodes.Leader(context.Background())
	if err != nil {
		g.t.Fatal(err)
	}
	return g.replicas[slices.Index(g.nodes.Replicas, l)]
}

func (g *group) follower() *replica {
	g.t.Helper()
	l := g.leader()
	for _, r := range g.replicas {
		if r != nil && r != l {
			return r
		}
	}
	g.t.Fatal("no follower")
	return nil
}

// kill stops a replica without handing leadership over first: its API goes with it.
func (g *group) kill(r *replica) {
	for i := range g.replicas {
		if g.replicas[i] == r {
			g.replicas[i] = nil
		}
	}
	if err := r.stop(); err != nil {
		g.t.Error(err)
	}
}

func (g *group) endpoints() []string {
	var out []string
	for _, r := range g.replicas {
		if r != nil {
			out = append(out, r.rpc)
		}
	}
	return out
}

// patientTry is the time for one try. No replica of these tests hangs, and a call at one given replica has no second try.
const patientTry = time.Minute

func (g *group) client(l1 client.AnchorReader, endpoints ...string) *client.Client {
	g.t.Helper()
	if len(endpoints) == 0 {
		endpoints = g.endpoints()
	}
	c, err := client.New(client.Config{Endpoints: endpoints, L1: l1, TryTimeout: patientTry})
	if err != nil {
		g.t.Fatal(err)
	}
	g.t.Cleanup(func() { _ = c.Close() })
	return c
}

// seal seals the open batch and returns it.
func (g *group) seal() *fsm.SealedBatch {
	g.t.Helper()
	l := g.leader()
	now := l.machine.Status()
	n := now.Open.Number
	body := command.Seal{Number: n, TimeMs: time.Now().UnixMilli(), ProgramVersion: now.ProgramVersion}.Append(nil)
	r, err := l.node.Propose(g.t.Context(), command.TypeSeal, body)
	if err != nil || r.Err != nil {
		g.t.Fatalf("seal batch %d: %v %v", n, err, r)
	}
	b, err := l.machine.Sealed(n)
	if err != nil {
		g.t.Fatal(err)
	}
	return b
}

// setup is an exchange of one market and two rich accounts.
func setup() []command.Transition {
	return []command.Transition{
		{Kind: command.RegisterAsset, Asset: 1, Decimals: 6, Address: command.Address{1}},
		{Kind: command.RegisterAsset, Asset: 2, Decimals: 0, Address: command.Address{2}},
		{Kind: command.CreateMarket, Market: 1, Asset: 2, Quote: 1, Tick: 1, Lot: 1},
		{Kind: command.ImportAccount, Account: 1, Address: command.Address{0xa}},
		{Kind: command.ImportAccount, Account: 2, Address: command.Address{0xb}},
		{Kind: command.ImportBalance, Account: 1, Asset: 1, Amount: 1_000_000_000},
		{Kind: command.ImportBalance, Account: 2, Asset: 2, Amount: 1_000_000_000},
		{Kind: command.EndImport},
	}
}

func bid(price, size, clientID uint64) command.Transition {
	return command.Transition{Kind: command.Place, Market: 1, Account: 1, Side: command.Bid, Price: price, Size: size, ClientID: clientID}
}

func ask(price, size, clientID uint64) command.Transition {
	return command.Transition{Kind: command.Place, Market: 1, Account: 2, Side: command.Ask, Price: price, Size: size, ClientID: clientID}
}

// scriptedL1 is the client's own view of L1.
type scriptedL1 struct {
	mu      sync.Mutex // guards batches
	batches map[uint64]anchor.Batch
}

func (l *scriptedL1) put(b *fsm.SealedBatch) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.batches == nil {
		l.batches = map[uint64]anchor.Batch{}
	}
	l.batches[b.Header.Number] = anchor.Batch{Number: b.Header.Number, HeaderHash: b.Hash, PostRoot: b.Header.PostRoot, Level: anchor.Latest, BlockNumber: 1}
}

func (l *scriptedL1) Batch(_ context.Context, n uint64, _ anchor.Level) (anchor.Batch, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	b, ok := l.batches[n]
	if !ok {
		return b, anchor.ErrNotAnchored
	}
	return b, nil
}
