package layer1

// A request ends in exactly one of three ways: a node answered (result), a node answered with an error (*AnswerError: definite),
// or no endpoint answered (*TransportError: unknown). The router sends an endpoint no other request before the endpoint has
// stated the expected chain id.

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ethereum/go-ethereum/common/hexutil"
)

// firstPause is the pause before the client repeats a request that every endpoint refused for a rate limit. Each further pause
// is twice as long.
const firstPause = 250 * time.Millisecond

// maxTurns is how often a request waits for a rate limit that the client's other requests use up.
const maxTurns = 120

// router chooses the endpoints that get a request. The Client makes the requests and decodes the answers. A router may
// be used concurrently.
type router struct {
	chainID   uint64
	quorum    int           // at least 1
	timeout   time.Duration // an endpoint that takes longer counts as silent if the others suffice
	stall     time.Duration // a request fails after so long without progress; at least timeout
	log       *slog.Logger
	endpoints []*endpoint
	open      context.Context //nolint:containedctx // requests outlive their callers, but not the client
	served    atomic.Uint64   // counts the requests that were answered

	mu      sync.Mutex  // guards ranking
	ranking []*endpoint // in order of preference; replaced, never changed
}

// grace is how long an endpoint may take before the others are used without it.
func (r *router) grace() time.Duration { return r.timeout / 10 }

// longest bounds a request that keeps advancing, so that a dishonest endpoint cannot drag one out.
func (r *router) longest() time.Duration { return 12 * r.timeout }

// call returns the first answer of any endpoint, for requests that no decision rests on. An endpoint that reports
// trouble of its own counts as silent while another one may answer.
func (r *router) call(ctx context.Context, result any, method string, args ...any) error {
	raw, err := agreed(ctx, r, question[json.RawMessage]{
		method: method,
		ask: func(ctx context.Context, e *endpoint) (raw json.RawMessage, err error) {
			if err = r.oneEndpoint(ctx, e)(&raw, method, args...); err == nil { // a malformed answer is no answer
				err = e.classify(method, json.Unmarshal(raw, reflect.New(reflect.TypeOf(result).Elem()).Interface()))
			}
			return raw, err
		},
		definite: func(err error) bool {
			answer, ok := errors.AsType[*AnswerError](err)
			return ok && !answer.unhealthy() && !answer.lacksBlock()
		},
	})
	if err != nil {
		return err
	}
	return json.Unmarshal(raw, result)
}

// withBackoff repeats a request that the endpoints refuse only for their rate limits, as long as the pauses together
// stay within the time of one request. Pauses in which other requests were answered do not count. It repeats a request
// once after HTTP status 503, because a gateway may lack its node for a moment.
func (r *router) withBackoff(ctx context.Context, request func() error) error {
	next, unavailable, turns := firstPause, false, 0
	for waited := time.Duration(0); ; next *= 2 {
		err := request()
		if err == nil {
			r.served.Add(1)
		}
		pause := pauseAfter(err, next)
		if status, ok := errors.AsType[httpError](err); ok && status == http.StatusServiceUnavailable && pause == 0 && !unavailable {
			pause, unavailable = firstPause, true
		}
		if waited += pause; pause == 0 || waited > min(r.timeout, defaultRequestTimeout) {
			return err
		}
		before := r.served.Load()
		select {
		case <-ctx.Done():
			return err
		case <-time.After(pause):
		}
		if turns++; turns < maxTurns && r.served.Load() != before {
			waited, next = 0, firstPause/2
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
	if ok && answer.rateLimited() && !containsAny(answer.Message, "daily", "month", "quota", "credit", "payment") {
		return next
	}
	return 0
}

// ask sends one request to one endpoint.
func (r *router) ask(ctx context.Context, e *endpoint, result any, method string, args ...any) error {
	if wanted, ok := ctx.Value(wantedKey{}).(context.Context); ok && wanted.Err() != nil {
		return &notSentError{wanted.Err()}
	}
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, r.longest())
	defer cancel()
	defer func() {
		if !errors.Is(ctx.Err(), context.Canceled) && method != "eth_getLogs" { // a wide query is slow anywhere
			e.latency.Store(int64(time.Since(began)))
		}
	}()
	if err := e.checkRetryAfter(); err != nil {
		return &notSentError{err}
	}
	if err := r.identify(ctx, e); err != nil {
		return &notSentError{err}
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

// requester sends a request, either to one endpoint or to all in turn.
type requester func(result any, method string, args ...any) error

// anyEndpoint returns a function that asks the endpoints in turn, like call.
func (r *router) anyEndpoint(ctx context.Context) requester {
	return func(result any, method string, args ...any) error { return r.call(ctx, result, method, args...) }
}

// oneEndpoint returns a function that asks one endpoint. If the next one in turn is suspect, it waits out a rate limit.
// Otherwise each refusal would bring back the suspect one, and a search longer than the limit allows would never end.
func (r *router) oneEndpoint(ctx context.Context, e *endpoint) requester {
	return func(result any, method string, args ...any) error {
		ask := func() error { return r.ask(ctx, e, result, method, args...) }
		if all := r.ranked(); r.quorum == 1 && all[(slices.Index(all, e)+1)%len(all)].suspect.Load() {
			return r.withBackoff(ctx, ask)
		}
		return ask()
	}
}

// identify checks the chain id of an endpoint before its first use and again
// after each failure: another node may answer there now.
func (r *router) identify(ctx context.Context, e *endpoint) error {
	if e.known.Load() {
		return nil
	}
	var id hexutil.Uint64
	if err := e.classify("eth_chainId", e.rpc.CallContext(ctx, &id, "eth_chainId")); err != nil {
		if IsAnswer(err) {
			// The answer says nothing about the request that is to follow. Without
			// the type, no caller takes it for that request's definite answer.
			return fmt.Errorf("endpoint %s does not state its chain id: %s", e.name, err.Error())
		}
		return err
	}
	if uint64(id) != r.chainID {
		return &WrongChainError{Endpoint: e.name, Want: r.chainID, Got: uint64(id)}
	}
	e.known.Store(true)
	return nil
}

// ranked returns the endpoints in order of preference.
func (r *router) ranked() []*endpoint {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.ranking
}

// demote moves some endpoints behind all others.
func (r *router) demote(worse func(*endpoint) bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	was, groups := r.ranking[0], map[bool][]*endpoint{}
	for _, e := range r.ranking {
		groups[worse(e)] = append(groups[worse(e)], e)
	}
	if r.ranking = slices.Concat(groups[false], groups[true]); r.ranking[0] != was {
		r.ranking[0].suspect.Store(false)
		r.log.Warn("L1 endpoint changed", "endpoint", r.ranking[0].name)
	}
}

// rotate prefers the next endpoint, because the present one contradicts itself.
func (r *router) rotate() {
	if all := r.ranked(); len(all) > 1 {
		all[0].suspect.Store(true)
		r.demote(func(e *endpoint) bool { return e == all[0] })
	}
}

// AllOnWrongChain says whether every endpoint that was asked states another chain id.
func (c *Client) AllOnWrongChain(err error) bool {
	silent, ok := errors.AsType[*TransportError](err)
	other := func(cause error) bool { return !is[*WrongChainError](cause) }
	return ok && len(silent.Causes) == len(c.router.endpoints) && !slices.ContainsFunc(silent.Causes, other)
}
