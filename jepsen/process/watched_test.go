//go:build linux

package process_test

// A watched cluster has a slow flow of orders, node1 as its first leader, and the means for the faults of incidents.

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math/big"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/ethclient"
	"golang.org/x/sys/unix"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

type watched struct {
	*cluster
	node1, node2, node3 *replica

	pager     *pager
	endpoints []*faultyServer // of L1, one for each replica
	altDA     *faultyServer   // nil unless the incident starts one
	eth       *ethclient.Client
}

// Development accounts on L1, by their numbers.
const (
	submitterKey = 0
	proverKey    = 1
	strangerKey  = 3
)

// watchedBlockInterval is a second, because the timestamps of a faster L1 would run ahead of the clock.
const watchedBlockInterval = time.Second

func watch(t *testing.T, x *incident) *watched {
	t.Helper()
	o := x.options
	o.chain, o.shipped, o.guarded = startL1(t, watchedBlockInterval), true, true
	o.env = append([]string{
		"HOLDFAST_BATCHES_MAX_AGE=2s", "HOLDFAST_L1_POLL_INTERVAL=1s",
		"HOLDFAST_RAFT_HEARTBEAT_TIMEOUT=2s", "HOLDFAST_RAFT_ELECTION_TIMEOUT=2s", "HOLDFAST_DISK_SLOW_LIMIT=10s", // node1 stays leader on a busy machine
	}, o.env...)
	if x.book {
		o.init = append(o.init, "--book", writeWatchedBook(t))
	}
	w := &watched{cluster: initCluster(t, o)}
	w.node1, w.node2, w.node3 = w.replicas[0], w.replicas[1], w.replicas[2]
	var err error
	w.eth, err = ethclient.Dial(w.l1.URL())
	must(t, err)
	t.Cleanup(w.eth.Close)
	for _, r := range w.replicas {
		endpoint := newFaultyServer(t, proxyTo(t, w.l1))
		w.endpoints = append(w.endpoints, endpoint)
		r.env = append(r.env, "HOLDFAST_L1_ENDPOINTS="+endpoint.url)
	}
	if x.prepare != nil {
		x.prepare(w)
	}
	w.startAll()
	if w.awaitLeader() != w.node1 {
		w.operate("cluster leader transfer --member node1")
	}
	w.trade(x.book)
	w.pager = w.monitor()
	w.awaitHeads("a committed batch", func(h *pb.Heads) bool { return h.GetCommitted() > 0 })
	return w
}

func (w *watched) awaitHeads(what string, ok func(*pb.Heads) bool) {
	w.t.Helper()
	awaitEvery(w.t, 250*time.Millisecond, what, func(ctx context.Context) error {
		s, err := w.status(ctx, w.node1)
		if err == nil && !ok(s.GetHeads()) {
			err = fmt.Errorf("the heads are %v", s.GetHeads())
		}
		return err
	})
}

// restart restarts all replicas with these variables. undo restarts them without.
func (w *watched) restart(env ...string) (undo func()) {
	w.killAll()
	for _, r := range w.replicas {
		usual := r.env
		r.env = slices.Concat(usual, env)
		w.start(r)
		r.env = usual
	}
	return func() { w.restart() }
}

// The flow leaves one account alone, whose balance can be found in a replica's memory.
const (
	markedAccount = 7
	markedBalance = 0x5a17_c3e9_1b42
)

func smallOrder(account uint64) command.Transition {
	return command.Transition{Kind: command.Place, Market: probeMarket, Account: account, Price: probeTick, Size: probeTick}
}

// submit submits transitions one by one, in a new session.
func (w *watched) submit(owner string, all ...command.Transition) {
	w.t.Helper()
	s, err := w.client.OpenSession(w.t.Context(), owner)
	must(w.t, err)
	for _, transition := range all {
		receipt, refused := s.Submit(w.t.Context(), transition)
		if must(w.t, refused); !client.Accepted(receipt) {
			w.t.Fatalf("%+v is rejected: %v", transition, receipt)
		}
	}
}

// trade makes a market, and places four orders a second until the test ends.
func (w *watched) trade(book bool) {
	setup := []command.Transition{
		{Kind: command.RegisterAsset, Asset: quoteAsset, Decimals: 9},
		{Kind: command.RegisterAsset, Asset: quoteAsset + 1, Decimals: 8, Address: command.Address{2}},
		{Kind: command.CreateMarket, Market: probeMarket, Asset: quoteAsset + 1, Quote: quoteAsset, Tick: probeTick, Lot: probeTick},
		{Kind: command.ImportAccount, Account: probeAccount, Address: command.Address{0xee}},
		{Kind: command.ImportBalance, Account: probeAccount, Asset: quoteAsset, Amount: funds},
		{Kind: command.ImportAccount, Account: markedAccount, Address: command.Address{0xef}},
		{Kind: command.ImportBalance, Account: markedAccount, Asset: quoteAsset, Amount: markedBalance},
		{Kind: command.EndImport},
	}
	if book {
		setup = setup[1:3]
	}
	w.submit("setup", setup...)
	ctx := w.t.Context()
	var flow sync.WaitGroup
	w.t.Cleanup(flow.Wait)
	flow.Go(func() {
		var s *client.Session
		for tick := time.Tick(250 * time.Millisecond); ctx.Err() == nil; <-tick {
			if s == nil {
				s, _ = w.client.OpenSession(ctx, "flow") // faults refuse it for a while
			} else if _, err := s.Submit(ctx, smallOrder(probeAccount)); err != nil {
				s = nil
			}
		}
	})
}

// writeWatchedBook writes a book with the account that trades, and returns its path.
func writeWatchedBook(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "book.txt")
	must(t, os.WriteFile(path, fmt.Appendf(nil,
		"holdfast book 1\nasset,%d,9,eth,%d\naccount,%d,0x%040x\nbalance,%[3]d,%[1]d,%[2]d\nend,3\n",
		quoteAsset, funds, probeAccount, 0xee), 0o600))
	return path
}

// faultyServer is a server whose handler a fault can wrap or replace.
type faultyServer struct {
	url     string
	usual   http.Handler
	instead atomic.Pointer[faultyHandler]
}

type faultyHandler func(w http.ResponseWriter, r *http.Request, usual http.Handler)

func newFaultyServer(t *testing.T, usual http.Handler) *faultyServer {
	t.Helper()
	f := &faultyServer{usual: usual}
	server := httptest.NewServer(f)
	t.Cleanup(func() { server.CloseClientConnections(); server.Close() })
	f.url = server.URL
	return f
}

func (f *faultyServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if instead := f.instead.Load(); instead != nil {
		(*instead)(w, r, f.usual)
	} else {
		f.usual.ServeHTTP(w, r)
	}
}

// override makes the servers answer with another handler until heal is called.
func override(servers []*faultyServer, instead faultyHandler) (heal func()) {
	for _, f := range servers {
		f.instead.Store(&instead)
	}
	return func() {
		for _, f := range servers {
			f.instead.Store(nil)
		}
	}
}

func proxyTo(t *testing.T, chain *embedded.Chain) http.Handler {
	t.Helper()
	target, err := url.Parse(chain.URL())
	must(t, err)
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
	return proxy
}

// anotherChain has endpoints serve a chain with the same id and height, and without the contract.
func (w *watched) anotherChain(endpoints ...*faultyServer) (heal func()) {
	chain := startL1(w.t, watchedBlockInterval)
	_, err := chain.Mine(int(w.l1.Head().Number))
	must(w.t, err)
	other := proxyTo(w.t, chain)
	return override(endpoints, func(out http.ResponseWriter, r *http.Request, _ http.Handler) { other.ServeHTTP(out, r) })
}

// stopFinality has the endpoints answer requests about the finalized block with the one that is finalized now.
func (w *watched) stopFinality() (heal func()) {
	final := fmt.Appendf(nil, `"%#x"`, w.l1.Head().Number-2)
	return override(w.endpoints, func(out http.ResponseWriter, r *http.Request, usual http.Handler) {
		body, _ := io.ReadAll(r.Body) // the chain refuses a part of a request
		body = bytes.ReplaceAll(body, []byte(`"finalized"`), final)
		r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
		usual.ServeHTTP(out, r)
	})
}

func gwei(n int64) *big.Int { return big.NewInt(n * 1e9) }

func account(key int) common.Address { return embedded.DevAddress(key) }

// send sends a transaction from a development account, behind those that it has pending.
func (w *watched) send(key int, tx types.LegacyTx) {
	w.t.Helper()
	raw := embedded.DevKey(key)
	private, err := crypto.ToECDSA(raw[:])
	must(w.t, err)
	signer := types.LatestSignerForChainID(new(big.Int).SetUint64(w.l1.ChainID()))
	await(w.t, "L1 to take a transaction", func(ctx context.Context) (unsent error) {
		if tx.Nonce, unsent = w.eth.PendingNonceAt(ctx, account(key)); unsent != nil {
			return unsent
		}
		return w.eth.SendTransaction(ctx, types.MustSignNewTx(private, signer, &tx))
	})
}

const (
	transferGas   = 21_000
	transferPrice = 20 // gwei
)

func (w *watched) transfer(from, to int, wei *big.Int) {
	w.t.Helper()
	w.send(from, types.LegacyTx{To: new(account(to)), Value: wei, Gas: transferGas, GasPrice: gwei(transferPrice)})
}

// settledBalance returns an account's balance once L1 has included the transactions that it had pending.
func (w *watched) settledBalance(key int) *big.Int {
	w.t.Helper()
	_, err := w.l1.Mine(2)
	must(w.t, err)
	balance, err := w.eth.BalanceAt(w.t.Context(), account(key), nil)
	must(w.t, err)
	return balance
}

// mountSmall puts a file system of this size at a directory.
func (w *watched) mountSmall(dir, size string) {
	w.t.Helper()
	must(w.t, os.MkdirAll(dir, 0o700))
	must(w.t, unix.Mount("tmpfs", dir, "tmpfs", 0, "mode=700,size="+size))
	w.t.Cleanup(func() {
		for _, r := range w.replicas { // a replica that loses its directory ends by itself
			if r.process != nil {
				w.kill(r)
			}
		}
		must(w.t, unix.Unmount(dir, unix.MNT_DETACH))
	})
}

// fill fills a directory's file system until only leave bytes are free.
func (w *watched) fill(dir string, leave int64) (heal func()) {
	w.t.Helper()
	file, err := os.Create(filepath.Join(dir, "filler"))
	must(w.t, err)
	await(w.t, "the file system to fill", func(context.Context) error { // the replicas write meanwhile
		var on unix.Statfs_t
		must(w.t, unix.Statfs(dir, &on))
		return unix.Fallocate(int(file.Fd()), 0, 0, int64(on.Bavail)*on.Bsize-leave)
	})
	must(w.t, file.Close())
	return func() { must(w.t, os.Remove(file.Name())) }
}
