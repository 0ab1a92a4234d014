package layer1

// A request ends in exactly one of three ways: a node answered (result), a
// node answered with an error (*AnswerError: definite), or no endpoint answered
// (*TransportError: unknown). The client sends an endpoint no other request
// before the endpoint has stated the expected chain id.

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/rpc"
)

const (
	defaultRequestTimeout = 5 * time.Second
	maxAnswerBytes        = 16 << 20
	// firstPause is the pause before the client repeats a request that every endpoint refused for a rate limit. Each further
	// pause is twice as long.
	firstPause = 250 * time.Millisecond
)

// ClientConfig says which chain to talk to and where.
type ClientConfig struct {
	// Endpoints are JSON-RPC URLs (http or https), in order of preference.
	Endpoints []string
	// ChainID that every endpoint must state.
	ChainID uint64
	// Quorum is how many endpoints must state the same hash before a block
	// counts; with 0 or 1 the answer of one endpoint is enough.
	Quorum int
	// Timeout of one request to one endpoint; 0 means 5 s.
	Timeout time.Duration
	// Logger; nil discards.
	Logger *slog.Logger
}

// Validate reports everything that is wrong with the configuration.
func (c *ClientConfig) Validate() error {
	var errs []error
	if len(c.Endpoints) == 0 {
		errs = append(errs, errors.New("no endpoint"))
	}
	for i, e := range c.Endpoints {
		if _, ok := webURL(e); !ok {
			errs = append(errs, fmt.Errorf("endpoint %d is not an http or https URL", i))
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

// webURL parses an http or https URL. It returns no error, because that would repeat the URL, which may carry a secret.
func webURL(raw string) (u *url.URL, ok bool) {
	u, err := url.Parse(raw)
	return u, err == nil && u.Host != "" && (u.Scheme == "http" || u.Scheme == "https")
}

// Client talks to the L1 over JSON-RPC with failover between endpoints. It may
// be used concurrently.
type Client struct {
	chainID   uint64
	quorum    int
	timeout   time.Duration
	log       *slog.Logger
	endpoints []*endpoint
	preferred atomic.Int64 // index of the endpoint that answered last
}

type endpoint struct {
	name    string // host alone: paths and user info may be secrets
	secrets []string
	rpc     *rpc.Client
	span    span        // how many blocks one query of logs covers
	doubted atomic.Bool // the client has turned away from its answers
	known   atomic.Bool // it has stated the expected chain id since its last transport failure

	mu    sync.Mutex // guards rests
	rests time.Time  // until when it wants no requests
}

// NewClient makes a client without sending a request. If the L1 is down, the
// first request reports it.
func NewClient(cfg ClientConfig) (*Client, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("L1 client configuration: %w", err)
	}
	c := &Client{
		chainID: cfg.ChainID, quorum: cfg.Quorum, timeout: cmp.Or(cfg.Timeout, defaultRequestTimeout), log: orDiscard(cfg.Logger),
	}
	for _, raw := range cfg.Endpoints {
		u, _ := webURL(raw) // Validate has accepted it
		e := &endpoint{name: u.Host, secrets: secretsOf(u)}
		transport := &http.Transport{Proxy: http.ProxyFromEnvironment, MaxIdleConnsPerHost: maxLanes, IdleConnTimeout: time.Minute}
		var err error
		e.rpc, err = rpc.DialOptions(context.Background(), raw, rpc.WithHTTPClient(strict(&http.Client{Transport: polite{transport, e}})))
		if err != nil {
			return nil, fmt.Errorf("L1 client: endpoint %s: %w", u.Host, withoutURL(err))
		}
		c.endpoints = append(c.endpoints, e)
	}
	return c, nil
}

func orDiscard(log *slog.Logger) *slog.Logger { return cmp.Or(log, slog.New(slog.DiscardHandler)) }

// Close releases the connections.
func (c *Client) Close() {
	for _, e := range c.endpoints {
		e.rpc.Close()
	}
}

// ChainID returns the chain id that every endpoint must state.
func (c *Client) ChainID() uint64 { return c.chainID }

// strict returns a copy of client that reads answers up to a limit and follows no redirects: a server must not choose which
// other server this machine asks.
func strict(client *http.Client) *http.Client {
	c := *client
	c.Transport = bounded{cmp.Or(c.Transport, http.DefaultTransport)}
	if c.CheckRedirect == nil {
		c.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	}
	return &c
}

// bounded ends the reading of an answer after maxAnswerBytes with an error.
type bounded struct{ next http.RoundTripper }

func (b bounded) RoundTrip(r *http.Request) (*http.Response, error) {
	resp, err := b.next.RoundTrip(r)
	if err == nil {
		resp.Body = http.MaxBytesReader(nil, resp.Body, maxAnswerBytes)
	}
	return resp, err
}

// call asks the endpoints in turn until one answers. If all of them refuse the request for their rate limits, call repeats it
// after a pause, as long as the pauses together stay within the time of one request.
func (c *Client) call(ctx context.Context, result any, method string, args ...any) error {
	return c.paced(ctx, func() error { return c.inTurn(ctx, result, method, args...) })
}

// paced repeats a request that the endpoints refuse only for their rate limits. It repeats a request once after HTTP status 503,
// because a gateway may lack its node for a moment.
func (c *Client) paced(ctx context.Context, request func() error) error {
	next, unavailable := firstPause, false
	for waited := time.Duration(0); ; next *= 2 {
		err := request()
		pause := pauseAfter(err, next)
		if status, ok := errors.AsType[httpError](err); ok && status == http.StatusServiceUnavailable && pause == 0 && !unavailable {
			pause, unavailable = firstPause, true
		}
		if waited += pause; pause == 0 || waited > min(c.timeout, defaultRequestTimeout) {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(pause):
		}
	}
}

// pauseAfter is how long to wait before repeating a request that ended with err: as long as the endpoint stated, or next if it
// refused the rate of requests without a time. 0 means that a short pause does not help.
func pauseAfter(err error, next time.Duration) time.Duration {
	if resting, ok := errors.AsType[*RestingError](err); ok {
		return resting.For
	}
	answer, ok := errors.AsType[*AnswerError](err)
	if ok && answer.limited() && !says(answer.Message, "daily", "month", "quota", "credit", "payment") {
		return next
	}
	return 0
}

// inTurn asks each endpoint once at most, and returns the first answer. An endpoint that reports trouble of its own counts as
// silent while another one may answer. If no endpoint answers, inTurn returns the first such report that is no rate limit, or
// else a [*TransportError].
func (c *Client) inTurn(ctx context.Context, result any, method string, args ...any) error {
	failed := &TransportError{Method: method}
	var broken error
	first := int(c.preferred.Load())
	for i := range c.endpoints {
		index := (first + i) % len(c.endpoints)
		err := c.askOrWait(ctx, c.endpoints[index], result, method, args...)
		var answer *AnswerError
		if err == nil || errors.As(err, &answer) && !answer.outOfOrder() {
			if index != first {
				c.prefer(index)
			}
			return err
		}
		if broken == nil && answer != nil && !answer.limited() {
			broken = err
		}
		failed.Causes = append(failed.Causes, err)
		if ctx.Err() != nil {
			break
		}
	}
	if broken != nil {
		return broken
	}
	return failed
}

// askOrWait asks one endpoint. If the next one in turn is doubted, it waits out a rate limit. Otherwise each refusal would bring
// back the doubted one, and a search longer than the limit allows at once would never end.
func (c *Client) askOrWait(ctx context.Context, e *endpoint, result any, method string, args ...any) error {
	ask := func() error { return c.ask(ctx, e, result, method, args...) }
	if next := c.endpoints[(slices.Index(c.endpoints, e)+1)%len(c.endpoints)]; next.doubted.Load() {
		return c.paced(ctx, ask)
	}
	return ask()
}

// ask sends one request to one endpoint.
func (c *Client) ask(ctx context.Context, e *endpoint, result any, method string, args ...any) error {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	if err := e.rested(); err != nil {
		return &unaskedError{err}
	}
	if err := c.identify(ctx, e); err != nil {
		return &unaskedError{err}
	}
	var raw json.RawMessage
	if err := e.rpc.CallContext(ctx, &raw, method, args...); err != nil {
		return e.classify(method, err)
	}
	if method == "eth_call" && string(raw) == "null" { // ethrex's answer where other nodes give an error
		return &AnswerError{Endpoint: e.name, Method: method, Code: codeUnavailable, Message: "the node does not have that block"}
	}
	return e.classify(method, json.Unmarshal(raw, result))
}

// asking sends a request to one endpoint or to all in turn, as its maker chose.
type asking func(result any, method string, args ...any) error

// anybody returns a function that asks the endpoints in turn, like call.
func (c *Client) anybody(ctx context.Context) asking {
	return func(result any, method string, args ...any) error { return c.call(ctx, result, method, args...) }
}

// only returns a function that asks one endpoint. It waits for that endpoint's rate limit only if there is no other endpoint,
// so that the answers of the others are not held up.
func (c *Client) only(ctx context.Context, e *endpoint) asking {
	return func(result any, method string, args ...any) error {
		if len(c.endpoints) > 1 {
			return c.ask(ctx, e, result, method, args...)
		}
		return c.paced(ctx, func() error { return c.ask(ctx, e, result, method, args...) })
	}
}

// identify checks the chain id of an endpoint before its first use and again
// after each failure: another node may answer there now.
func (c *Client) identify(ctx context.Context, e *endpoint) error {
	if e.known.Load() {
		return nil
	}
	var id hexutil.Uint64
	if err := e.classify("eth_chainId", e.rpc.CallContext(ctx, &id, "eth_chainId")); err != nil {
		if answered(err) {
			// The answer says nothing about the request that is to follow. Without
			// the type, no caller takes it for that request's definite answer.
			return fmt.Errorf("endpoint %s does not state its chain id: %s", e.name, err.Error())
		}
		return err
	}
	if uint64(id) != c.chainID {
		return &WrongChainError{Endpoint: e.name, Want: c.chainID, Got: uint64(id)}
	}
	e.known.Store(true)
	return nil
}

// classify returns an [*AnswerError] for a node's answer, which may come with any HTTP status, and another error for silence.
func (e *endpoint) classify(method string, err error) error {
	if err == nil {
		return nil
	}
	var answer *AnswerError
	status, failed := errors.AsType[rpc.HTTPError](err)
	if answered, ok := errors.AsType[rpc.Error](err); ok {
		answer = &AnswerError{Code: answered.ErrorCode(), Message: answered.Error()}
		if withData, ok := errors.AsType[rpc.DataError](err); ok {
			answer.Data = revertData(withData.ErrorData())
		}
	} else if failed {
		answer = answerIn(status)
	}
	if answer != nil {
		answer.Endpoint, answer.Method, answer.Message = e.name, method, e.redact(answer.Message)
		return answer
	}
	e.known.Store(false)
	if failed {
		err = httpError(status.StatusCode)
		if status.StatusCode == http.StatusTooManyRequests || status.StatusCode == http.StatusPaymentRequired {
			return &AnswerError{Endpoint: e.name, Method: method, Code: status.StatusCode, Status: status.StatusCode, Message: err.Error()}
		}
	}
	return fmt.Errorf("endpoint %s: %w", e.name, withoutURL(err))
}

// CheckChain asks every endpoint for its chain id. It returns nil if at least
// one states the expected one and none states another.
func (c *Client) CheckChain(ctx context.Context) error {
	failed := &TransportError{Method: "eth_chainId"}
	for _, e := range c.endpoints {
		askCtx, cancel := context.WithTimeout(ctx, c.timeout)
		err := c.identify(askCtx, e)
		cancel()
		if is[*WrongChainError](err) {
			return err
		}
		if err != nil {
			failed.Causes = append(failed.Causes, err)
		}
	}
	if len(failed.Causes) == len(c.endpoints) {
		return failed
	}
	return nil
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
