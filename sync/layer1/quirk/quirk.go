// Package quirk simulates L1 endpoints with faults, for tests. An [Endpoint] stands before the JSON-RPC of a chain and answers
// like a node that lags, lies, forgets, or loses transactions. Package embedded has the faults of connections.
package quirk

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
)

// plainMethods are the methods that a plain Ethereum node serves over HTTP (ethrex's list): no filters, no accounts, no method of
// debug, txpool or admin, and none that only one client has.
var plainMethods = []string{ //nolint:gochecknoglobals // a constant
	"eth_chainId", "eth_blockNumber", "eth_syncing", "eth_getBlockByNumber", "eth_getBlockByHash", "eth_getTransactionByHash",
	"eth_getTransactionReceipt", "eth_getTransactionCount", "eth_getBalance", "eth_getCode", "eth_getStorageAt", "eth_getLogs",
	"eth_call", "eth_estimateGas", "eth_gasPrice", "eth_maxPriorityFeePerGas", "eth_feeHistory", "eth_blobBaseFee",
	"eth_getProof", "eth_sendRawTransaction", "net_version", "web3_clientVersion",
	"eth_getTransactionByBlockHashAndIndex",
}

// Request is a call of a method.
type Request struct {
	Method string
	Params []json.RawMessage
}

// Param returns a parameter's text, without its quotes; empty if there is none.
func (q Request) Param(i int) string {
	if i >= len(q.Params) {
		return ""
	}
	return strings.Trim(string(q.Params[i]), `"`)
}

// Answer is a result or an error, as JSON.
type Answer struct {
	Result, Error json.RawMessage

	Status int         // HTTP status; 0 means 200
	Header http.Header // in addition to the content type
	Page   string      // instead of JSON-RPC
}

// With returns the answer with an HTTP status.
func (a Answer) With(status int) *Answer {
	a.Status = status
	return &a
}

// Result makes an answer with a result.
func Result(text string) *Answer { return &Answer{Result: json.RawMessage(text)} }

// Error makes an answer with an error (JSON-RPC 2.0, section 5.1).
func Error(code int, message string) *Answer {
	text, _ := json.Marshal(map[string]any{"code": code, "message": message})
	return &Answer{Error: text}
}

// Ask answers a request. If the result is nil, the endpoint cuts the connection.
type Ask func(ctx context.Context, q Request) *Answer

// Quirk wraps next and changes how requests are answered.
type Quirk func(next Ask) Ask

// Instead answers requests by answer. If that returns nil, the request goes to next.
func Instead(answer func(q Request) *Answer) Quirk {
	return func(next Ask) Ask {
		return func(ctx context.Context, q Request) *Answer {
			if a := answer(q); a != nil {
				return a
			}
			return next(ctx, q)
		}
	}
}

// Silent takes every request and never answers.
func Silent(Ask) Ask {
	return func(ctx context.Context, _ Request) *Answer {
		<-ctx.Done()
		return nil
	}
}

// Edited changes the results of a method.
func Edited(method string, edit func(q Request, result []byte) []byte) Quirk {
	return func(next Ask) Ask {
		return func(ctx context.Context, q Request) *Answer {
			a := next(ctx, q)
			if q.Method == method && a != nil && a.Error == nil {
				a.Result = edit(q, a.Result)
			}
			return a
		}
	}
}

// Endpoint stands before a chain's JSON-RPC. It refuses methods that a plain node lacks, and fails its test if one was called. Its
// methods may be called concurrently, and it calls quirks concurrently.
type Endpoint struct {
	URL string
	to  string
	// client does not use the default transport: each httptest.Server closes that one's connections when it ends, and so cuts
	// requests of other tests.
	client *http.Client

	mu      sync.Mutex // guards the fields below
	quirks  []*Quirk   // the last one gets a request first
	asked   map[string]int
	refused []string
}

// Before starts an Endpoint before the one at a URL. It ends with the test.
func Before(tb testing.TB, to string) *Endpoint {
	tb.Helper()
	e := &Endpoint{to: to, client: &http.Client{Transport: &http.Transport{}}, asked: map[string]int{}}
	s := httptest.NewServer(e)
	e.URL = s.URL
	tb.Cleanup(func() {
		s.Close()
		e.client.CloseIdleConnections()
		if refused := e.Refused(); len(refused) > 0 {
			tb.Errorf("methods that a plain node lacks were called: %v", refused)
		}
	})
	return e
}

// With applies a quirk until mend is called.
func (e *Endpoint) With(q Quirk) (mend func()) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.quirks = append(e.quirks, &q)
	return func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.quirks = slices.DeleteFunc(e.quirks, func(x *Quirk) bool { return x == &q })
	}
}

// Mend removes all quirks.
func (e *Endpoint) Mend() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.quirks = nil
}

// Asked counts the calls of a method.
func (e *Endpoint) Asked(method string) int {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.asked[method]
}

// Refused returns the called methods that a plain node lacks, and clears their list.
func (e *Endpoint) Refused() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	refused := e.refused
	e.refused = nil
	return refused
}

func (e *Endpoint) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var request struct {
		ID json.RawMessage
		Request
	}
	if err := json.NewDecoder(r.Body).Decode(&request); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	answer := e.asks(request.Method)(r.Context(), request.Request)
	if answer == nil {
		panic(http.ErrAbortHandler)
	}
	w.Header().Set("Content-Type", "application/json")
	maps.Copy(w.Header(), answer.Header)
	if answer.Status != 0 {
		w.WriteHeader(answer.Status)
	}
	if answer.Page != "" {
		_, _ = io.WriteString(w, answer.Page)
		return
	}
	member, value := "result", answer.Result
	if answer.Error != nil {
		member, value = "error", answer.Error
	}
	_, _ = fmt.Fprintf(w, `{"jsonrpc":"2.0","id":%s,"%s":%s}`, request.ID, member, value)
}

// asks counts a call, and returns the function that answers it.
func (e *Endpoint) asks(method string) Ask {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.asked[method]++
	if !slices.Contains(plainMethods, method) {
		e.refused = append(e.refused, method)
		return func(context.Context, Request) *Answer { return Error(-32601, "the method does not exist") }
	}
	next := Ask(e.forward)
	for _, q := range e.quirks {
		next = (*q)(next)
	}
	return next
}

func (e *Endpoint) forward(ctx context.Context, q Request) *Answer {
	body, err := json.Marshal(map[string]any{"jsonrpc": "2.0", "id": 0, "method": q.Method, "params": q.Params})
	if err != nil {
		return nil
	}
	post, err := http.NewRequestWithContext(ctx, http.MethodPost, e.to, bytes.NewReader(body))
	if err != nil {
		return nil
	}
	post.Header.Set("Content-Type", "application/json")
	resp, err := e.client.Do(post)
	if err != nil {
		return nil
	}
	body, err = io.ReadAll(resp.Body)
	var answer Answer
	if errors.Join(err, resp.Body.Close(), json.Unmarshal(body, &answer)) != nil {
		return nil // also HTTP errors, whose bodies are text
	}
	return &answer
}
