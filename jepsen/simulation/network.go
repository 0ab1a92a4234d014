package simulation

import (
	"context"
	"errors"
	"reflect"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/jepsen/loopback"
)

// A message may be lost on its way there or back: an error never says whether the other side acted. A process without
// power sends and receives nothing.

var errLost = errors.New("simulation: message lost")

const (
	// lossNoticed is how long a caller waits for a message that is lost.
	lossNoticed = 30 * time.Millisecond
	// tcpGivesUp is how long a connection stays silent after the network has forgotten it.
	tcpGivesUp = 2 * time.Minute
)

// filter sees each request between two replicas, and reports whether it passes. It may hold the request back.
type filter func(from, to *replica, request any) bool

type network struct {
	random *random

	mu                sync.Mutex // guards the fields below
	listeners         map[string]*process
	dropsIn, dropsOut map[*replica]bool
	filter            filter
	forgot            time.Time // connections from before are silent
}

func newNetwork(d *random) *network {
	return &network{random: d, listeners: map[string]*process{}, dropsIn: map[*replica]bool{}, dropsOut: map[*replica]bool{}}
}

func (n *network) listen(addr string, p *process) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.listeners[addr] = p
}

// cut says whether a replica loses the messages that come in, and those that go out.
func (n *network) cut(r *replica, in, out bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.dropsIn[r], n.dropsOut[r] = in, out
}

func (n *network) isolate(r *replica) { n.cut(r, true, true) }

func (n *network) rejoin(r *replica) { n.cut(r, false, false) }

// pass lets only the requests through that f accepts; all if f is nil.
func (n *network) pass(f filter) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.filter = f
}

// forget drops all connections of the peer service, and tells neither end.
func (n *network) forget() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.forgot = time.Now()
}

func (n *network) forgotten(dialled time.Time) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return dialled.Before(n.forgot) && time.Since(n.forgot) < tcpGivesUp
}

// delivers is one direction of a call. It reports whether the message arrives.
func (n *network) delivers(from, to *process) bool {
	n.mu.Lock()
	cut := n.dropsOut[from.replica] || n.dropsIn[to.replica] || from.isOff()
	n.mu.Unlock()
	delay := 100 * time.Microsecond // never zero: messages that go round in circles must take time
	if n.random.faulty.Load() {
		delay += n.random.upTo(8 * time.Millisecond)
	}
	time.Sleep(delay)
	from.sim.trace.step("message", from.replica.id, to.replica.id, cut)
	return !cut && !to.isOff() && !n.random.faultOneIn(50)
}

// route returns the process that a request goes to; nil if none does.
func (n *network) route(from *process, addr string, request any) *process {
	n.mu.Lock()
	to, passes := n.listeners[addr], n.filter
	n.mu.Unlock()
	if to == nil || passes != nil && !passes(from.replica, to.replica, request) {
		return nil
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.listeners[addr] // the replica may have started again while the filter held the request
}

// carry brings a request to the process that listens at an address, and its answer back.
func (n *network) carry(from *process, addr string, request any, serve func(to *process) error) error {
	from.calls.Add(1)
	from.sim.trace.step("call", from.replica.id, addr, reflect.TypeOf(request))
	from.step()
	if to := n.route(from, addr, request); to != nil && n.delivers(from, to) {
		if err := serve(to); n.delivers(to, from) {
			from.step()
			return err
		}
	}
	time.Sleep(lossNoticed)
	return errLost
}

// connection is a connection of the peer service.
type connection struct {
	loopback.Conn
	net     *network
	dialled time.Time
}

func (n *network) dial(from *process, addr string) peerv1.PeerServiceClient {
	conn := loopback.Conn{Service: &peerv1.PeerService_ServiceDesc, Carry: func(call func(any) error) error {
		return n.carry(from, addr, nil, func(to *process) error { return call(to.node.PeerServer()) })
	}}
	return peerv1.NewPeerServiceClient(connection{conn, n, time.Now()})
}

// Invoke implements grpc.ClientConnInterface.
func (c connection) Invoke(ctx context.Context, method string, request, response any, _ ...grpc.CallOption) error {
	if c.net.forgotten(c.dialled) {
		<-ctx.Done()
	} else if err := c.Conn.Invoke(ctx, method, request, response); ctx.Err() == nil {
		return err
	}
	return status.FromContextError(ctx.Err()).Err()
}
