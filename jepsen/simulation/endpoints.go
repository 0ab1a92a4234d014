package simulation

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"hash/crc32"
	"io"
	"net"
	"net/http"
	"syscall"
	"time"

	"github.com/ethereum/go-ethereum/params"

	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/chain"
)

// Every replica has the same two JSON-RPC endpoints. Their names are never resolved: a process's HTTP transport calls
// the chain.

var endpointHosts = []string{"first.invalid", "second.invalid"}

const (
	l1Timeout  = 1500 * time.Millisecond // of one request
	sendMethod = "eth_sendRawTransaction"
)

// l1Transport is a process's way to the endpoints. It implements http.RoundTripper.
type l1Transport struct{ *process }

// RoundTrip implements http.RoundTripper.
func (t l1Transport) RoundTrip(r *http.Request) (*http.Response, error) {
	var q chain.Request
	if err := errors.Join(json.NewDecoder(r.Body).Decode(&q), r.Body.Close()); err != nil {
		return nil, err
	}
	ctx := r.Context()
	if t.isOff() || ctx.Err() != nil {
		return nil, net.ErrClosed
	}
	if q.Method == sendMethod {
		t.sim.must(t.checkSend(ctx, q))
	}
	status, body, err := t.exchange(ctx, r.URL.Host, q)
	if err != nil {
		return nil, err
	}
	if q.Method != sendMethod && q.Method != "eth_chainId" { // these two come after the fence
		t.observe(ctx)
	}
	return &http.Response{StatusCode: status, Body: io.NopCloser(bytes.NewReader(body)), Request: r}, nil
}

// exchange brings a request to an endpoint, and its answer back.
func (t l1Transport) exchange(ctx context.Context, host string, q chain.Request) (status int, body []byte, err error) {
	s := t.sim
	if err = t.wait(ctx, time.Millisecond+s.random.upTo(4*time.Millisecond)); err != nil {
		return 0, nil, err
	}
	if hold := t.holdLookup.Load(); hold != nil && q.Method == "eth_getTransactionByHash" && inAnchorDuty(ctx) {
		(*hold)()
	}
	fault := s.drawFault(3, l1Hang, l1LateAnswer, l1LostAnswer, l1Unavailable, l1RateLimit)
	switch fault {
	case l1Unavailable:
		return http.StatusServiceUnavailable, nil, nil
	case l1RateLimit:
		return http.StatusTooManyRequests, nil, nil
	case l1Hang: // the request arrives after its sender has given up
		time.AfterFunc(l1Timeout+s.random.upTo(3*time.Second), func() { _, _ = s.l1.serve(host, q) })
		return 0, nil, t.wait(ctx, runLimit)
	default:
	}
	body, err = s.l1.serve(host, q)
	s.trace.step("l1", t.replica.id, host, q.Method, crc32.ChecksumIEEE(body))
	switch {
	case err != nil:
	case fault == l1LostAnswer:
		err = syscall.ECONNRESET
	case fault == l1LateAnswer: // the chain has moved since
		err = t.wait(ctx, s.random.upTo(l1Timeout))
	}
	return http.StatusOK, body, err
}

// serve answers a request at an endpoint.
func (l *l1) serve(host string, q chain.Request) ([]byte, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.unreachable {
		l.sim.count(l1Refused)
		return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
	}
	head := l.chain.Head()
	if old := l.stalled[host]; old != nil && old != head {
		l.sim.count(l1StaleHead)
		head = old
	}
	r := l.chain.Serve(head, q)
	if r.Error != nil && r.Error.Code == chain.CodeNoMethod {
		l.sim.checks.fail("the simulated chain lacks a method: %w", r.Error)
	}
	if l.dropping && q.Method == sendMethod {
		l.dropAnchors()
	}
	return json.Marshal(r)
}

// dropAnchors evicts the cluster's transactions from the pool. mu is held.
func (l *l1) dropAnchors() {
	if l.chain.Evict(isAnchor) > 0 {
		l.sim.count(anchorDropped)
	}
}

// drop begins or ends a time in which the pool drops the cluster's transactions.
func (l *l1) drop(on bool) {
	l.with(func() {
		if l.dropping = on; on {
			l.dropAnchors()
		}
	})
}

// disturbL1 has one trouble of L1 follow the other until ctx ends, whatever happens to the cluster meanwhile.
func (s *simulation) disturbL1(ctx context.Context) {
	l, d := s.l1, newRandom(s.seed<<32)
	for harness.Sleep(ctx, d.upTo(6*time.Second)) {
		switch d.below(3) {
		case 0: // an endpoint stays at its head, which a reorganization may orphan
			host := endpointHosts[d.below(len(endpointHosts))]
			l.with(func() { l.stalled[host] = l.chain.Head() })
			harness.Sleep(ctx, d.upTo(5*time.Second))
			l.with(func() { delete(l.stalled, host) })
		case 1:
			l.drop(true)
			harness.Sleep(ctx, d.upTo(3*time.Second))
			l.drop(false)
		case 2: // the anchors in flight pay too little, for longer than the transaction manager waits
			l.with(func() { l.chain.BaseFee = 10 * params.GWei })
			harness.Sleep(ctx, 7*blockTime)
			l.with(func() { l.chain.BaseFee = params.GWei })
		}
	}
}
