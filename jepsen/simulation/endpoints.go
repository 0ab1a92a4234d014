package simulation

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"hash/crc32"
	"io"
	"net"
	"net/http"
	"slices"
	"syscall"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/params"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/chain"
)

// Everybody has the same JSON-RPC endpoints. The duties reach them through their process's HTTP transport, and all other
// readers through a server.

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

// serveEndpoints starts the endpoints' servers, which run until the end of the run.
func (l *l1) serveEndpoints() error {
	outside := l.sim.outside
	for range l.sim.endpoints {
		socket, err := outside.listen("127.0.0.1:0")
		if err != nil {
			return err
		}
		l.hosts = append(l.hosts, socket.Addr().String())
		server := &http.Server{Handler: l1Transport{outside}, ReadHeaderTimeout: runLimit}
		go func() { _ = server.Serve(socket) }()
	}
	return nil
}

// ServeHTTP implements http.Handler.
func (t l1Transport) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var q chain.Request
	if json.NewDecoder(r.Body).Decode(&q) != nil {
		panic(http.ErrAbortHandler)
	}
	status, body, err := t.exchange(r.Context(), r.Host, q)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	w.WriteHeader(status)
	_, _ = w.Write(body) // the client may be gone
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
	fault := s.drawFault(3, l1Hang, l1LateAnswer, l1LostAnswer, l1Unavailable, l1RateLimit,
		l1OtherBackend, l1OtherBackend, l1Pruned)
	if t.lacksL1.Load() {
		fault = l1Unavailable
	} else if bad := s.l1.dishonest.Load(); bad != nil && bad.host == host {
		fault = bad.fault
		s.count(fault)
	}
	switch fault {
	case l1Unavailable:
		return http.StatusServiceUnavailable, nil, nil
	case l1RateLimit:
		return http.StatusTooManyRequests, nil, nil
	case l1Hang: // the request arrives after its sender has given up
		time.AfterFunc(l1Timeout+s.random.upTo(3*time.Second), func() { _, _ = s.l1.serve(host, q, fault) })
		return 0, nil, t.wait(ctx, runLimit)
	default:
	}
	body, err = s.l1.serve(host, q, fault)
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
func (l *l1) serve(host string, q chain.Request, fault event) ([]byte, error) {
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
	if fault == l1OtherBackend { // of a load balancer: it lags, or is stuck on the newest orphan
		head = pick(l.sim.random, head.Ancestor(1), head.Ancestor(3), cmp.Or(l.orphan, head))
	}
	head = cmp.Or(l.syncedTo, head)
	if other := l.sim.day.otherChain.Load(); other != nil {
		return json.Marshal(other.Serve(other.Head(), q))
	}
	if held := l.states[head]; held != nil && !slices.Contains(l.shown, &held.Contract) {
		l.shown = append(l.shown, &held.Contract)
	}
	r := l.distort(l.chain.Serve(head, q), head, fault)
	if r.Error != nil && r.Error.Code == chain.CodeNoMethod {
		l.sim.checks.fail("the simulated chain lacks a method: %w", r.Error)
	}
	if l.deploying && q.Method == sendMethod {
		l.chain.Mine(func(*chain.Tx) bool { return true })
	}
	if l.dropping && q.Method == sendMethod {
		l.dropAnchors()
	}
	return json.Marshal(r)
}

// misbehaviour is what one endpoint does to every request for a while.
type misbehaviour struct {
	host  string
	fault event
}

// distort turns a true answer into that of a node that has pruned its history, or lies.
func (l *l1) distort(r chain.Response, head *chain.Block, fault event) chain.Response {
	switch result := r.Result.(type) {
	case hexutil.Bytes:
		if fault == l1Pruned {
			r.Error = &chain.Error{Code: -32000, Message: "missing trie node"}
		} else if fault == l1FalseState && len(result) >= 32 {
			result = bytes.Clone(result)
			result[32*l.sim.random.below(len(result)/32)+31] ^= 1
			r.Result = result
		}
	case []*types.Log:
		if fault == l1Pruned {
			r.Result = result[:0]
		} else if last := len(result) - 1; fault == l1FalseLog && last >= 0 {
			result[last] = l.inflated(result[last], head)
		}
	}
	return r
}

// inflated returns the log of a deposit with a larger amount, and with the hash that the queue would then have.
func (l *l1) inflated(log *types.Log, head *chain.Block) *types.Log {
	e, err := holdfast.UnpackDepositedEvent(log)
	if err != nil {
		return log
	}
	before, err := l.chain.Call(head, user, l.address, holdfast.PackInboxHashes(e.Index))
	l.sim.must(err)
	forged := *log
	d := cursor.Deposit{
		Index: e.Index,
		Token: command.Address(e.Token), Address: command.Address(e.Account), Amount: 1000 * e.Amount,
	}
	hash := d.Extend(common.BytesToHash(before))
	forged.Data = slices.Concat(log.Data[:56], binary.BigEndian.AppendUint64(nil, d.Amount), hash[:])
	return &forged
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
	liar := l.hosts[max(0, d.below(2*s.endpoints)-s.endpoints)] // mostly the one that is asked first
	for harness.Sleep(ctx, d.upTo(6*time.Second)) {
		switch d.below(3 * s.quorum) {
		default: // the others are a quorum
			l.dishonest.Store(&misbehaviour{liar, pick(d, l1FalseLog, l1FalseLog, l1FalseState, l1Pruned, l1Hang)})
			harness.Sleep(ctx, d.upTo(8*time.Second))
			l.dishonest.Store(nil)
		case 0: // an endpoint stays at its head, which a reorganization may orphan
			host := pick(d, l.hosts...)
			l.with(func() { l.stalled[host] = l.chain.Head() })
			harness.Sleep(ctx, d.upTo(5*time.Second))
			l.with(func() { delete(l.stalled, host) })
		case 1:
			l.drop(true)
			harness.Sleep(ctx, d.upTo(3*time.Second))
			l.drop(false)
		case 2: // the anchors in flight pay too little, for longer than the transaction manager waits
			l.spikeFees(ctx, d.chance(40))
		}
	}
}

// spikeFees raises the base fee for a few blocks. A long spike lasts until a pending commit is replaced and mined.
func (l *l1) spikeFees(ctx context.Context, long bool) {
	l.with(func() { l.chain.BaseFee = 10 * params.GWei })
	harness.Sleep(ctx, 7*blockTime)
	l.with(func() {
		if l.pricedOut = (long || l.pricedOut) && slices.ContainsFunc(l.chain.Pending(), commits); l.pricedOut {
			l.sim.count(longFeeSpike)
		} else {
			l.chain.BaseFee = params.GWei
		}
	})
}

// endSpikeForGovernor ends a long spike if a reorg has returned a transaction of the guardian or the owner to the pool.
// Its command has exited, so nobody raises its fee. The cluster may be halted until it is mined, and then replaces no
// commit either, so the spike would never end.
func (l *l1) endSpikeForGovernor() {
	l.with(func() {
		if l.pricedOut && slices.ContainsFunc(l.chain.Pending(), governs) {
			l.pricedOut, l.chain.BaseFee = false, params.GWei
		}
	})
}
