package production_test

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/prover"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/jepsen/loopback"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/counterpart"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
	"github.com/holdfast-rollup/holdfast/sync/manager"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof/develop"
)

const slot = 12 * time.Second

// Development accounts.
const ownerKey, submitterKey, proverKey, guardianKey, userKey = 0, 1, 2, 3, 4

// exchange is a contract with tokens, and the programs that run next to it until the test ends.
type exchange struct {
	t        *testing.T
	chain    counterpart.Chain
	contract *layer1.Contract // read past the providers
	tokens   map[uint32][20]byte
	dir      string
	replicas []*node.Replica
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func devSigner(key int) layer1.Signer { return must(signer.NewKey(embedded.DevKey(key))) }

func deploy(t *testing.T, kind counterpart.Kind, c embedded.Config, tokens uint32) *exchange {
	t.Helper()
	ctx, owner := t.Context(), devSigner(ownerKey)
	x := &exchange{t: t, chain: must(counterpart.Start(ctx, kind, c)), dir: t.TempDir()}
	t.Cleanup(func() { _ = x.chain.Close() })
	l1 := x.dial(1, x.chain.URL())
	deployed := must(layer1.Deploy(ctx, l1, owner, layer1.DeployParams{
		Owner: owner.Address(), Submitter: embedded.DevAddress(submitterKey), Prover: embedded.DevAddress(proverKey),
		Guardian: embedded.DevAddress(guardianKey), ProgramVersion: 2, ContractVersion: 2, Rollup: true,
		ExitDeadline: layer1.DefaultExitDeadline,
		Verifier:     must(layer1.DeployDevelopmentVerifier(ctx, l1, owner, develop.Program(must(zkvm.ID(2))))),
	}))
	var assets []layer1.DevelopmentAsset
	for i := range tokens {
		assets = append(assets, layer1.DevelopmentAsset{Asset: i + 1, Decimals: 6, Supply: 1e12})
	}
	x.contract = layer1.NewContract(l1, deployed.Contract)
	x.tokens = must(x.contract.StockDevelopmentAssets(ctx, owner, assets))
	return x
}

func (x *exchange) dial(quorum int, urls ...string) *layer1.Client {
	c := must(layer1.NewClient(layer1.ClientConfig{Endpoints: urls, Quorum: quorum, ChainID: x.chain.ChainID()}))
	x.t.Cleanup(c.Close)
	return c
}

// providers returns three endpoints of the chain, each with a quirk of its own.
func (x *exchange) providers(of func(i int) quirk.Quirk) (urls []string) {
	for i := range 3 {
		e := quirk.Before(x.t, x.chain.URL())
		e.With(of(i))
		urls = append(urls, e.URL)
	}
	return urls
}

func (x *exchange) settings(urls []string) *config.Config {
	c := config.ProductionDefault()
	for _, url := range urls {
		c.L1.Endpoints = append(c.L1.Endpoints, config.Endpoint(url))
	}
	c.L1.Quorum, c.L1.Contract = 2, fmt.Sprintf("%#x", x.contract.Address())
	c.DA.Primary, c.DA.Beacon = "blob", []config.Endpoint{config.Endpoint(x.chain.BeaconURL())}
	c.ZKVM.Proofs, c.ZKVM.GenesisVersion = config.ProofsDevelopment, 2
	return &c
}

// run runs a program until the test ends.
func (x *exchange) run(program func(context.Context) error) {
	var running sync.WaitGroup
	x.t.Cleanup(running.Wait)
	running.Go(func() {
		if err := program(x.t.Context()); x.t.Context().Err() == nil {
			panic(fmt.Errorf("a program has ended: %w", err))
		}
	})
}

func (x *exchange) logger() *slog.Logger {
	return slog.New(slog.NewTextHandler(x.t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn}))
}

func (x *exchange) keyFile(key int) string {
	path := filepath.Join(x.dir, fmt.Sprint(key, ".key"))
	return must(path, os.WriteFile(path, fmt.Appendf(nil, "%x", embedded.DevKey(key)), 0o600))
}

// open starts three replicas, a prover and two traders.
func (x *exchange) open(c *config.Config) {
	c.L1.SubmitterKey.File, c.L1.ProverKey.File = x.keyFile(submitterKey), x.keyFile(proverKey)
	c.DA.Archive, c.HTTP.Bind = "file://"+x.t.TempDir(), ""
	var all [3]node.Options
	var addresses []string
	for i := range all {
		o := &all[i]
		o.Raft, o.RPC = must(loopback.Listen()), must(loopback.Listen())
		peer := config.Peer{ID: fmt.Sprint("n", i), Address: o.Raft.Addr().String(), RPCAddress: o.RPC.Addr().String()}
		c.Raft.Peers, addresses = append(c.Raft.Peers, peer), append(addresses, peer.RPCAddress)
	}
	ready := make(chan *node.Replica)
	for i, o := range all {
		own, peer := *c, c.Raft.Peers[i]
		own.Node.ID, own.Node.DataDir = peer.ID, filepath.Join(x.dir, peer.ID)
		own.Raft.Bind, own.RPC.Bind = peer.Address, peer.RPCAddress
		o.Config, o.Logger, o.Seams = must(&own, own.Validate()), x.logger(), native{}
		o.Ready = func(r *node.Replica) { ready <- r }
		x.run(func(ctx context.Context) error { return node.Run(ctx, o) })
	}
	x.replicas = []*node.Replica{<-ready, <-ready, <-ready}
	api := must(client.New(client.Config{Endpoints: addresses}))
	x.t.Cleanup(func() { _ = api.Close() })
	x.run(func(ctx context.Context) error {
		_, err := prover.Run(ctx, api, prover.Config{Name: "prover", Parallel: 1, Prover: prover.Development{}, Ranges: true})
		return err
	})
	x.run(func(ctx context.Context) error { return x.trade(ctx, api) })
}

func (x *exchange) trade(ctx context.Context, api *client.Client) error {
	session, err := api.OpenSession(ctx, "sequencer")
	submit := func(t command.Transition) {
		if err != nil {
			return
		}
		receipt, failed := session.Submit(ctx, t)
		if err = failed; receipt.GetCode() != 0 {
			err = fmt.Errorf("%s: %s", t.Kind, state.Code(receipt.GetCode()))
		}
	}
	for _, asset := range slices.Sorted(maps.Keys(x.tokens)) {
		submit(command.Transition{Kind: command.RegisterAsset, Asset: asset, Decimals: 6, Address: x.tokens[asset]})
	}
	submit(command.Transition{Kind: command.CreateMarket, Market: 1, Asset: 2, Quote: 1, Tick: 1000, Lot: 1000})
	for _, n := range []uint64{1, 2} {
		submit(command.Transition{Kind: command.ImportAccount, Account: n, Address: command.Address{byte(n)}})
		submit(command.Transition{Kind: command.ImportBalance, Account: n, Asset: uint32(n), Amount: 1e12})
	}
	for n := uint64(0); err == nil; n++ {
		submit(command.Transition{
			Kind: command.Place, Market: 1, Account: 1 + n%2, Side: []command.Side{command.Bid, command.Ask}[n%2],
			Price: 1e6, Size: 1e6, ClientID: n + 1,
		})
		time.Sleep(time.Second)
	}
	return err
}

func (x *exchange) progress() *cursor.Cursor { return x.replicas[0].Machine.Cursor() }

// native runs the guest without WebAssembly, and changes nothing else. It implements node.Seams.
type native struct{}

func (n native) Executor() manager.Executor                              { return n }
func (native) L1(*layer1.ClientConfig)                                   {}
func (native) Machine(*fsm.Config)                                       {}
func (native) Cluster(_ *cluster.Config, m *fsm.Machine) cluster.Machine { return m }
func (native) Manager(*manager.Config)                                   {}

func (native) Execute(_ context.Context, input []byte) (*zkvm.Result, error) {
	output, err := guest.Run(input, guest.Host{})
	if err != nil {
		return nil, err
	}
	journal, err := guest.DecodeJournal(output[:guest.JournalSize])
	return &zkvm.Result{Journal: journal, Diff: output[guest.JournalSize:]}, err
}
