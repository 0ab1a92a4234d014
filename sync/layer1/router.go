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
	"slices"
	"sync/atomic"
	"time"

	"github.com/ethereum/go-ethereum/common/hexutil"
)

// firstPause is the pause before the client repeats a request that every endpoint refused for a rate limit. Each further pause
// is twice as long.
const firstPause = 250 * time.Millisecond

// router chooses the endpoints that get a request: the preferred one with failover, one alone, or all of them for a quorum or a
// send. The Client makes the requests and decodes the answers. A router may be used concurrently.
type router struct {
	chainID   uint64
	quorum    int
	timeout   time.Duration
	log       *slog.Logger
	endpoints []*endpoint
	preferred atomic.Int64 // index of the endpoint that answered last
}

// call asks the endpoints in turn until one answers. If all of them refuse the request for their rate limits, call repeats it
// after a pause, as long as the pauses together stay within the time of one request.
func (r *router) call(ctx context.Context, result any, method string, args ...any) error {
	return r.withBackoff(ctx, func() error { return r.failover(ctx, result, method, args...) })
}

// withBackoff repeats a request that the endpoints refuse only for their rate limits. It repeats a request once after HTTP
// status 503, because a gateway may lack its node for a moment.
func (r *router) withBackoff(ctx context.Context, request func() error) error {
	next, unavailable := firstPause, false
	for waited := time.Duration(0); ; next *= 2 {
		err := request()
		pause := pauseAfter(err, next)
		if status, ok := errors.AsType[httpError](err); ok && status == http.StatusServiceUnavailable && pause == 0 && !unavailable {
			pause, unavailable = firstPause, true
		}
		if waited += pause; pause == 0 || waited > min(r.timeout, defaultRequestTimeout) {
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
	if ok && answer.rateLimited() && !containsAny(answer.Message, "daily", "month", "quota", "credit", "payment") {
		return next
	}
	return 0
}

// failover asks each endpoint once at most, and returns the first answer. An endpoint that reports trouble of its own counts as
// silent while another one may answer. If no endpoint answers, failover returns the first such report that is no rate limit, or
// else a [*TransportError].
func (r *router) failover(ctx context.Context, result any, method string, args ...any) error {
	failed := &TransportError{Method: method}
	var broken error
	first := int(r.preferred.Load())
	for i := range r.endpoints {
		index := (first + i) % len(r.endpoints)
		err := r.askOrWait(ctx, r.endpoints[index], result, method, args...)
		var answer *AnswerError
		if err == nil || errors.As(err, &answer) && !answer.unhealthy() {
			if index != first {
				r.prefer(index)
			}
			return err
		}
		if broken == nil && answer != nil && !answer.rateLimited() {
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

// askOrWait asks one endpoint. If the next one in turn is suspect, it waits out a rate limit. Otherwise each refusal would bring
// back the suspect one, and a search longer than the limit allows at once would never end.
func (r *router) askOrWait(ctx context.Context, e *endpoint, result any, method string, args ...any) error {
	ask := func() error { return r.ask(ctx, e, result, method, args...) }
	if next := r.endpoints[(slices.Index(r.endpoints, e)+1)%len(r.endpoints)]; next.suspect.Load() {
		return r.withBackoff(ctx, ask)
	}
	return ask()
}

// ask sends one request to one endpoint.
func (r *router) ask(ctx context.Context, e *endpoint, result any, method string, args ...any) error {
	ctx, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()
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

// oneEndpoint returns a function that asks one endpoint. It waits for that endpoint's rate limit only if there is no other
// endpoint, so that the answers of the others are not held up.
func (r *router) oneEndpoint(ctx context.Context, e *endpoint) requester {
	return func(result any, method string, args ...any) error {
		if len(r.endpoints) > 1 {
			return r.ask(ctx, e, result, method, args...)
		}
		return r.withBackoff(ctx, func() error { return r.ask(ctx, e, result, method, args...) })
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
		if answered(err) {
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

// prefer makes an endpoint the first one to be asked.
func (r *router) prefer(index int) {
	r.endpoints[index].suspect.Store(false)
	if int(r.preferred.Swap(int64(index))) != index {
		r.log.Warn("L1 endpoint changed", "endpoint", r.endpoints[index].name)
	}
}

// rotate prefers the next endpoint, because the present one lags, stands still, or contradicts itself.
func (r *router) rotate() {
	if n := len(r.endpoints); n > 1 {
		present := int(r.preferred.Load())
		r.endpoints[present].suspect.Store(true)
		r.prefer((present + 1) % n)
	}
}

// allOnWrongChain says whether every endpoint that was asked states another chain id.
func (r *router) allOnWrongChain(err error) bool {
	silent, ok := errors.AsType[*TransportError](err)
	other := func(cause error) bool { return !is[*WrongChainError](cause) }
	return ok && len(silent.Causes) == len(r.endpoints) && !slices.ContainsFunc(silent.Causes, other)
}
