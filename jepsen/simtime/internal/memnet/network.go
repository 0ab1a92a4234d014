// Package memnet is the loopback network of one machine, in memory, so that a synctest bubble's clock can advance while
// goroutines wait for it.
//
//	n := memnet.New()
//	l, err := n.Listen("127.0.0.1:0")
//	c, err := n.Dial(ctx, l.Addr().String())
//
// It fails as TCP on Linux does, with the same errors; the tests run against both. It loses nothing, and resolves no
// name but localhost.
package memnet

import (
	"context"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"strconv"
	"sync"
	"syscall"
	"time"
)

const (
	firstEphemeralPort = 32768
	backlog            = 4096 // connections that wait for Accept
)

var localhost = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// Network holds the ports that are in use.
type Network struct {
	mu        sync.Mutex // guards the fields below
	listeners map[netip.AddrPort]*listener
	udp       map[netip.AddrPort]bool
	ephemeral uint16 // counts the ports that the network has chosen
}

// New returns a network on which nobody listens.
func New() *Network {
	return &Network{listeners: map[netip.AddrPort]*listener{}, udp: map[netip.AddrPort]bool{}}
}

// latency is never zero: the clock would stand still while messages go back and forth.
func latency() time.Duration { return 200*time.Microsecond + rand.N(time.Millisecond) }

func failure(op string, at netip.AddrPort, cause error) error {
	if errno, ok := cause.(syscall.Errno); ok { //nolint:errorlint // it is not wrapped yet
		cause = os.NewSyscallError(op, errno)
	}
	return &net.OpError{Op: op, Net: "tcp", Addr: net.TCPAddrFromAddrPort(at), Err: cause}
}

func resolve(address string) (netip.AddrPort, error) {
	host, portText, err := net.SplitHostPort(address)
	if err != nil {
		return netip.AddrPort{}, err
	}
	port, err := strconv.ParseUint(portText, 10, 16)
	if err != nil {
		return netip.AddrPort{}, &net.AddrError{Err: "invalid port", Addr: portText}
	}
	ip, err := netip.ParseAddr(host)
	switch {
	case host == "localhost":
		ip = localhost
	case host == "" || ip.IsUnspecified():
		ip = netip.IPv6Unspecified()
	case err != nil:
		return netip.AddrPort{}, &net.DNSError{Err: "no such host", Name: host, IsNotFound: true}
	}
	return netip.AddrPortFrom(ip, uint16(port)), nil
}

// listenerAt returns the listener that serves an address, or nil. mu is held.
func (n *Network) listenerAt(at netip.AddrPort) *listener {
	for bound, l := range n.listeners {
		if bound == at || bound.Port() == at.Port() && (bound.Addr().IsUnspecified() || at.Addr().IsUnspecified()) {
			return l
		}
	}
	return nil
}

// freePort returns an address of ip at which nobody listens. mu is held.
func (n *Network) freePort(ip netip.Addr) netip.AddrPort {
	for {
		n.ephemeral++
		if at := netip.AddrPortFrom(ip, firstEphemeralPort|n.ephemeral); n.listenerAt(at) == nil {
			return at
		}
	}
}

// Listen is net.Listen for TCP.
func (n *Network) Listen(address string) (net.Listener, error) {
	at, err := resolve(address)
	if err != nil {
		return nil, failure("listen", at, err)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if at.Port() == 0 {
		at = n.freePort(at.Addr())
	}
	if n.listenerAt(at) != nil {
		return nil, failure("listen", at, syscall.EADDRINUSE)
	}
	n.listeners[at] = &listener{network: n, at: at, incoming: make(chan *conn, backlog)}
	return n.listeners[at], nil
}

// Dial is net.Dial for TCP. It succeeds before the listener accepts.
func (n *Network) Dial(ctx context.Context, address string) (net.Conn, error) {
	at, err := resolve(address)
	if err != nil {
		return nil, failure("dial", at, err)
	}
	if time.Sleep(latency()); ctx.Err() != nil {
		return nil, failure("dial", at, ctx.Err())
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	l := n.listenerAt(at)
	if l == nil {
		return nil, failure("dial", at, syscall.ECONNREFUSED)
	}
	client, server := connect(n.freePort(localhost), at)
	select {
	case l.incoming <- server:
		return client, nil
	default:
		return nil, failure("dial", at, syscall.ETIMEDOUT)
	}
}

type listener struct {
	network  *Network
	at       netip.AddrPort
	incoming chan *conn // closed with the listener
}

func (l *listener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.at) }

func (l *listener) Accept() (net.Conn, error) {
	if c, open := <-l.incoming; open {
		return c, nil
	}
	return nil, failure("accept", l.at, net.ErrClosed)
}

func (l *listener) Close() error {
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	if l.network.listeners[l.at] != l {
		return failure("close", l.at, net.ErrClosed)
	}
	delete(l.network.listeners, l.at)
	close(l.incoming)
	for c := range l.incoming {
		c.out.reset()
		_ = c.Close()
	}
	return nil
}

// ListenPacket takes a UDP port, which is how package loopback reserves the TCP port of that number. The result can
// only be closed.
func (n *Network) ListenPacket(address string) (net.PacketConn, error) {
	at, err := resolve(address)
	if err != nil {
		return nil, failure("listen", at, err)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.udp[at] {
		return nil, failure("listen", at, syscall.EADDRINUSE)
	}
	n.udp[at] = true
	return &reservation{network: n, at: at}, nil
}

type reservation struct {
	net.UDPConn // the methods of the zero value return EINVAL
	network     *Network
	at          netip.AddrPort
}

func (r *reservation) Close() error {
	r.network.mu.Lock()
	defer r.network.mu.Unlock()
	delete(r.network.udp, r.at)
	return nil
}
