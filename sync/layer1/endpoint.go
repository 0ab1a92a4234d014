package layer1

// Each endpoint has secrets in its URL, which no error or log message repeats, and may state how long it wants no requests.

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ethereum/go-ethereum/rpc"

	"github.com/holdfast-rollup/holdfast/sync/internal/deadline"
	"github.com/holdfast-rollup/holdfast/sync/layer1/internal/distrust"
)

// maxRetryAfter bounds how long the client leaves an endpoint alone, because its operator may raise the limits earlier.
const maxRetryAfter = 10 * time.Minute

// shortestSecret is the length from which a part of a URL may be a key.
const shortestSecret = 4

// endpoint is one JSON-RPC URL, with the facts that the router has learned about it.
type endpoint struct {
	name    string // host alone: paths and user info may be secrets
	secrets []string
	rpc     *rpc.Client
	span    span         // how many blocks one query of logs covers
	suspect atomic.Bool  // the client has switched away because of its answers
	known   atomic.Bool  // it has stated the expected chain id since its last transport failure
	byHash  atomic.Bool  // it has answered a request that names its block by hash
	latency atomic.Int64 // nanoseconds that its last request took

	mu      sync.Mutex // guards retryAt
	retryAt time.Time  // the endpoint wants no requests before this time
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
	return fmt.Errorf("endpoint %s: %w", e.name, distrust.WithoutURL(err))
}

// secretsOf returns the parts of an endpoint's URL that may be keys. Providers repeat them in their answers.
func secretsOf(u *url.URL) []string {
	var out []string
	add := func(parts ...string) {
		for _, p := range parts {
			if len(p) >= shortestSecret {
				out = append(out, p, url.PathEscape(p), url.QueryEscape(p))
			}
		}
	}
	add(strings.Split(u.Path, "/")...)
	for _, values := range u.Query() {
		add(values...)
	}
	if password, ok := u.User.Password(); ok && password != "" {
		out = append(out, password)
	}
	add(u.User.Username())
	return out
}

// redact replaces the endpoint's secrets in a text by "***".
func (e *endpoint) redact(text string) string {
	for _, secret := range e.secrets {
		text = strings.ReplaceAll(text, secret, "***")
	}
	return text
}

// stallTransport ends a request that makes no progress. A large transaction or answer gets the time that it needs.
type stallTransport struct {
	next http.RoundTripper
	of   *router
}

func (s stallTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	return deadline.Do(r, s.of.stall, s.next.RoundTrip)
}

// retryAfterTransport notes an endpoint's Retry-After, so that the client sends it nothing before that.
type retryAfterTransport struct {
	next http.RoundTripper
	of   *endpoint
}

func (p retryAfterTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	resp, err := p.next.RoundTrip(r)
	if err == nil && (resp.StatusCode == http.StatusTooManyRequests || resp.StatusCode == http.StatusServiceUnavailable) {
		p.of.setRetryAfter(retryAfter(resp.Header.Get("Retry-After"), time.Now()))
	}
	return resp, err
}

// retryAfter reads the header (RFC 9110, section 10.2.3): seconds, or a date; 0 if there is none.
func retryAfter(header string, now time.Time) time.Duration {
	if seconds, err := strconv.ParseUint(header, 10, 31); err == nil {
		return time.Duration(seconds) * time.Second
	}
	if date, err := http.ParseTime(header); err == nil {
		return max(0, date.Sub(now))
	}
	return 0
}

func (e *endpoint) setRetryAfter(after time.Duration) {
	if after > 0 {
		e.mu.Lock()
		e.retryAt = time.Now().Add(min(after, maxRetryAfter))
		e.mu.Unlock()
	}
}

// checkRetryAfter returns a [*RestingError] while the endpoint wants no requests.
func (e *endpoint) checkRetryAfter() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if left := time.Until(e.retryAt); left > 0 {
		return &RestingError{Endpoint: e.name, For: left}
	}
	return nil
}

// RestingError is an endpoint that limits requests and stated when it takes the next one (Retry-After).
type RestingError struct {
	Endpoint string
	For      time.Duration
}

func (e *RestingError) Error() string {
	return fmt.Sprintf("endpoint %s limits the rate of requests and takes the next one in %s", e.Endpoint, e.For.Round(time.Second/10))
}
