package layer1

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/ethereum/go-ethereum/common/lru"
	"github.com/ethereum/go-ethereum/rpc"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1/internal/bundle"
	"github.com/holdfast-rollup/holdfast/sync/layer1/internal/distrust"
)

const defaultRequestTimeout = 5 * time.Second

// defaultStall is for callers that have no setting for the timeout, such as a user's commands. It is as long as geth
// itself works on a request.
const defaultStall = 30 * time.Second

// ClientConfig says which chain to talk to and where.
type ClientConfig struct {
	// Endpoints are JSON-RPC URLs (http or https), in order of preference.
	Endpoints []string
	// ChainID that every endpoint must state.
	ChainID uint64
	// Quorum is how many endpoints must state the same before a block, a log or a state
	// counts; 0 means a [Majority]. With 1 the answer of any one endpoint is enough.
	Quorum int
	// Timeout is how long a request to one endpoint may make no progress. 0 means 5 s, and 30 s for an answer that no
	// other endpoint can replace.
	Timeout time.Duration
	// Transport carries the requests to all endpoints; nil means a connection pool for each.
	Transport http.RoundTripper
	// Logger; nil discards.
	Logger *slog.Logger
}

// Majority returns the default quorum of so many endpoints. Of two it is both, because nothing tells which of them is
// right if they differ.
func Majority(endpoints int) int { return endpoints/2 + 1 }

func (c *ClientConfig) quorum() int { return cmp.Or(c.Quorum, Majority(len(c.Endpoints))) }

// Validate reports everything that is wrong with the configuration.
func (c *ClientConfig) Validate() error {
	var errs []error
	if len(c.Endpoints) == 0 {
		errs = append(errs, errors.New("no endpoint"))
	}
	for i, e := range c.Endpoints {
		if _, ok := distrust.ParseURL(e); !ok {
			errs = append(errs, fmt.Errorf("endpoint %d is not an http or https URL", i))
		}
		if first := slices.Index(c.Endpoints, e); first < i && c.quorum() > 1 {
			errs = append(errs, fmt.Errorf("endpoint %d repeats endpoint %d, which would agree with itself", i, first))
		}
	}
	if c.ChainID == 0 {
		errs = append(errs, errors.New("chain id is 0"))
	}
	if c.Quorum < 0 || c.Quorum > len(c.Endpoints) {
		errs = append(errs, fmt.Errorf("a quorum of %d among %d endpoints", c.Quorum, len(c.Endpoints)))
	}
	if c.Timeout < 0 {
		errs = append(errs, fmt.Errorf("timeout %s is negative", c.Timeout))
	}
	return errors.Join(errs...)
}

// Client talks to the L1 over JSON-RPC with failover between endpoints. It may be used concurrently.
type Client struct {
	router   *router
	close    context.CancelFunc
	heads    heads
	bundles  bundles
	carriers cache[[32]byte, minedTx] // the transactions of recent commits, by hash
	blocks   cache[[32]byte, Block]   // by hash
	states   cache[stateKey, stateAnswer]
	commits  cache[commitKey, CommitEvent]   // of finalized batches, and from NewCommits
	final    atomic.Pointer[cursor.BlockRef] // the finalized block that was last read
	codes    cache[[32]byte, []byte]         // by their hash
	osaka    atomic.Bool                     // a quorum has shown that fork
	receipts cache[[32]byte, paidReceipt]
	// rewinds has, by the hash of a former head, the number of the first older head that was seen after it.
	rewinds cache[[32]byte, uint64]
}

// cache is an lru.Cache. With that type in a field, every package that uses a Client would compile its methods again.
type cache[K comparable, V any] interface {
	Add(key K, value V) (evicted bool)
	Get(key K) (value V, ok bool)
	Peek(key K) (value V, ok bool)
	Remove(key K) (present bool)
	Purge()
}

// NewClient makes a client without sending a request. If the L1 is down, the
// first request reports it.
func NewClient(cfg ClientConfig) (*Client, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("L1 client configuration: %w", err)
	}
	r := &router{
		chainID: cfg.ChainID, quorum: cfg.quorum(), timeout: cmp.Or(cfg.Timeout, defaultRequestTimeout),
		stall: cmp.Or(cfg.Timeout, defaultStall), log: cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler)),
	}
	for _, raw := range cfg.Endpoints {
		u, _ := distrust.ParseURL(raw) // Validate has accepted it
		e := &endpoint{name: u.Host, secrets: secretsOf(u)}
		transport := cfg.Transport
		if transport == nil {
			transport = &http.Transport{
				Proxy: http.ProxyFromEnvironment, MaxIdleConnsPerHost: maxLanes, IdleConnTimeout: time.Minute,
			}
		}
		client := distrust.Client(&http.Client{Transport: retryAfterTransport{stallTransport{transport, r}, e}})
		var err error
		e.rpc, err = rpc.DialOptions(context.Background(), raw, rpc.WithHTTPClient(client))
		if err != nil {
			return nil, fmt.Errorf("L1 client: endpoint %s: %w", u.Host, distrust.WithoutURL(err))
		}
		r.endpoints = append(r.endpoints, e)
	}
	c := &Client{
		router: r, blocks: lru.NewCache[[32]byte, Block](cached), states: lru.NewCache[stateKey, stateAnswer](cached),
		rewinds: lru.NewCache[[32]byte, uint64](cached), commits: lru.NewCache[commitKey, CommitEvent](cached),
	}
	c.heads.looking, c.carriers = make(chan struct{}, 1), lru.NewCache[[32]byte, minedTx](cachedCarriers)
	c.bundles.recent, c.bundles.blocks = map[bundle.Call]recurring{}, lru.NewCache[[32]byte, *bundledBlock](bundledBlocks)
	c.codes, c.receipts = lru.NewCache[[32]byte, []byte](cachedCodes), lru.NewCache[[32]byte, paidReceipt](cached)
	r.ranking = r.endpoints
	r.open, c.close = context.WithCancel(context.Background())
	return c, nil
}

// Close releases the connections.
func (c *Client) Close() {
	c.close()
	for _, e := range c.router.endpoints {
		e.rpc.Close()
	}
}

// ChainID returns the chain id that every endpoint must state.
func (c *Client) ChainID() uint64 { return c.router.chainID }

// CheckChain asks every endpoint for its chain id. It returns nil if at least
// one states the expected one and none states another.
func (c *Client) CheckChain(ctx context.Context) error {
	return c.router.withBackoff(ctx, func() error { return c.checkChainOnce(ctx) })
}

func (c *Client) checkChainOnce(ctx context.Context) error {
	b := newBallot(c.router, func(ctx context.Context, e *endpoint) (struct{}, error) {
		ctx, cancel := context.WithTimeout(ctx, c.router.longest())
		defer cancel()
		return struct{}{}, c.router.identify(ctx, e)
	})
	b.askAll(ctx, nil)
	for _, v := range b.votes {
		if is[*WrongChainError](v.err) {
			return v.err
		}
	}
	if b.heard > 0 {
		return nil
	}
	_, err := (&question[struct{}]{method: "eth_chainId"}).failure(ctx, b, 1, false)
	return err
}

// Tag names the block at which a request reads the chain.
type Tag string

// Tags of JSON-RPC.
const (
	Latest    Tag = "latest"
	Safe      Tag = "safe"
	Finalized Tag = "finalized"
)

// AtNumber names a block by its number.
func AtNumber(n uint64) Tag { return Tag("0x" + strconv.FormatUint(n, 16)) }

// Doubt says that the last answer was doubtful, so that later requests prefer another endpoint.
func (c *Client) Doubt() { c.router.rotate() }
