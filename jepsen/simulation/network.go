package simulation

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"net"
	"sync"
	"time"
)

// Replicas and clients talk over TCP. A connection that they dial passes through a relay, which holds the data back
// while the way is cut, as TCP's retransmissions do. An error never says whether the other side acted. A process without
// power sends and receives nothing.

var errLost = errors.New("simulation: message lost")

const (
	// retransmission is how often TCP tries again.
	retransmission = 40 * time.Millisecond
	// tcpGivesUp is how long a connection stays silent after the network has forgotten it.
	tcpGivesUp = 2 * time.Minute
)

// filter sees each of Raft's requests, and reports whether it passes. It may hold the request back.
type filter func(from, to *replica, request any) bool

// capacity limits one direction of each connection between two replicas. Zero is no limit.
type capacity struct {
	packet int // a longer write is lost, however often TCP repeats it
	rate   int // in bytes a second
}

type network struct {
	random *random

	mu                sync.Mutex // guards the fields below
	listeners         map[string]*process
	dropsIn, dropsOut map[*replica]bool
	filter            filter
	firewall          func(dialler, listener *replica) bool // reports whether it blocks their connections
	capacities        map[[2]*replica]capacity              // by sender and receiver
	deaf              bool                                  // no answer reaches a client
	forgot            time.Time                             // connections between replicas from before are silent
}

func newNetwork(d *random) *network {
	return &network{
		random: d, listeners: map[string]*process{}, dropsIn: map[*replica]bool{}, dropsOut: map[*replica]bool{},
		capacities: map[[2]*replica]capacity{},
	}
}

func (n *network) with(do func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	do()
}

// cut says whether a replica loses what comes in from other replicas, and what goes out to them.
func (n *network) cut(r *replica, in, out bool) {
	n.with(func() { n.dropsIn[r], n.dropsOut[r] = in, out })
}

func (n *network) isolate(r *replica) { n.cut(r, true, true) }

func (n *network) rejoin(r *replica) { n.cut(r, false, false) }

func (n *network) limit(from, to *replica, c capacity) {
	n.with(func() { n.capacities[[2]*replica{from, to}] = c })
}

// pass lets only the requests through that f accepts; all if f is nil.
func (n *network) pass(f filter) { n.with(func() { n.filter = f }) }

// block installs a firewall; none if f is nil.
func (n *network) block(f func(dialler, listener *replica) bool) { n.with(func() { n.firewall = f }) }

// forget drops all connections between replicas, and tells neither end.
func (n *network) forget() { n.with(func() { n.forgot = time.Now() }) }

// at returns the newest process that has listened at an address; nil if none has.
func (n *network) at(addr string) (p *process) {
	n.with(func() { p = n.listeners[addr] })
	return p
}

// listener closes itself and its connections when the power goes.
type listener struct {
	net.Listener
	process *process
}

func (p *process) listen(addr string) (net.Listener, error) {
	l, err := new(net.ListenConfig).Listen(p.power, "tcp", addr)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(p.power, func() { _ = l.Close() })
	p.sim.net.with(func() { p.sim.net.listeners[addr] = p })
	return listener{l, p}, nil
}

func (l listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return l.process.own(c), nil
}

// socket is a process's end of a connection.
type socket struct {
	net.Conn
	process *process
	release func() bool
}

func (p *process) own(c net.Conn) net.Conn {
	return &socket{c, p, context.AfterFunc(p.power, func() { _ = c.Close() })}
}

func (s *socket) Write(data []byte) (int, error) {
	if s.process.isOff() {
		return 0, net.ErrClosed
	}
	return s.Conn.Write(data)
}

func (s *socket) Close() error {
	s.release()
	return s.Conn.Close()
}

// link is a connection between two processes.
type link struct {
	*network
	dialler, listener *process
	dialled           time.Time
}

// passes reports whether data gets from one end to the other now.
func (l link) passes(from, to *process) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if from.isSilent() || l.dialler == from.sim.outside {
		return !from.isSilent() && (!l.deaf || from == l.dialler)
	}
	return !l.dropsOut[from.replica] && !l.dropsIn[to.replica] &&
		(l.firewall == nil || !l.firewall(l.dialler.replica, l.listener.replica)) &&
		(!l.dialled.Before(l.forgot) || time.Since(l.forgot) > tcpGivesUp)
}

func (l link) capacity(from, to *process) (c capacity) {
	l.with(func() { c = l.capacities[[2]*replica{from.replica, to.replica}] })
	return c
}

// dial connects a process to an address.
func (p *process) dial(ctx context.Context, addr string) (net.Conn, error) {
	n := p.sim.net
	l := link{n, p, n.at(addr), time.Now()}
	for p.isOff() || l.listener != nil && (!l.passes(p, l.listener) || !l.passes(l.listener, p)) {
		if err := p.wait(ctx, retransmission); err != nil {
			return nil, err
		}
		l.listener, l.dialled = n.at(addr), time.Now()
	}
	far, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	end, near := net.Pipe()
	l.listener = n.at(addr)
	go l.relay(near, far, p, l.listener)
	go l.relay(far, near, l.listener, p)
	return p.own(end), nil
}

// packet is the data of one write. The last one of a direction has none.
type packet struct {
	data    []byte
	arrives time.Time
}

// relay carries one direction of a connection. While the run is faulty it delays data, and now and then breaks the
// connection.
func (l link) relay(in, out net.Conn, from, to *process) {
	inFlight := make(chan packet, 64)
	defer close(inFlight)
	go func() {
		lost := false // TCP delivers nothing after a gap
		for x := range inFlight {
			if rate := l.capacity(from, to).rate; rate > 0 {
				time.Sleep(time.Duration(len(x.data)) * time.Second / time.Duration(rate))
			}
			fits := func() bool { return len(x.data) <= cmp.Or(l.capacity(from, to).packet, len(x.data)) }
			for time.Sleep(time.Until(x.arrives)); (!l.passes(from, to) || !fits()) && !to.isOff(); {
				time.Sleep(retransmission)
			}
			lost = lost || from.isOff() && time.Since(x.arrives) >= retransmission // nobody sends it again
			if x.data == nil {
				_ = out.Close()
			} else if !lost {
				from.sim.trace.step("message", from.replica.id, to.replica.id)
				_, _ = out.Write(x.data) // the other direction notices the end
			}
		}
	}()
	for buffer := make([]byte, 8<<10); ; {
		n, err := in.Read(buffer)
		x := packet{arrives: time.Now()}
		if l.random.faulty.Load() {
			x.arrives = x.arrives.Add(l.random.upTo(8 * time.Millisecond))
		}
		if err != nil || l.random.faultOneIn(500) {
			inFlight <- x
			return
		}
		if from == l.dialler {
			from.sent.Add(1)
		}
		x.data = bytes.Clone(buffer[:n])
		inFlight <- x
	}
}
