package peers

import (
	"context"
	"fmt"
	"io"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

const (
	// ExchangeTimeout bounds one status exchange.
	ExchangeTimeout = time.Second
	// MaxStatusAge is the age beyond which Recent considers a peer silent.
	MaxStatusAge = 5 * time.Second
	// oldConnGrace is how much longer than a new connection an old one may take to answer.
	oldConnGrace = 250 * time.Millisecond
)

// Conn is a connection to a peer's service.
type Conn struct {
	peerv1.PeerServiceClient
	Closer io.Closer // nil if there is nothing to close
	addr   string
}

// Heard is the last status of a peer.
type Heard struct {
	Status  *peerv1.NodeStatus
	At      time.Time // when it arrived
	Applied uint64    // this replica's applied index at that time
}

// Lag returns by how many applied entries the peer was behind this replica when its status arrived.
func (h Heard) Lag() uint64 { return h.Applied - min(h.Applied, h.Status.GetAppliedIndex()) }

// Set keeps one connection and the last status for each replica of a book. It is safe for concurrent use.
type Set struct {
	*Book
	interval time.Duration
	dial     func(id, addr string) (Conn, error)

	mu    sync.Mutex // guards the maps
	conns map[string]*Conn
	last  map[string]Heard

	closingMu sync.Mutex // keeps closing from growing while Close waits for it
	closing   sync.WaitGroup
}

// NewSet returns an empty set. Statuses are exchanged once per interval. dial must not block.
func NewSet(book *Book, interval time.Duration, dial func(id, addr string) (Conn, error)) *Set {
	return &Set{Book: book, interval: interval, dial: dial, conns: map[string]*Conn{}, last: map[string]Heard{}}
}

// Client returns a client for the peer's current address. It connects in the background.
func (s *Set) Client(id string) (*Conn, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p, ok := s.Peer(id)
	if !ok {
		return nil, fmt.Errorf("cluster: no address for peer %q", id)
	}
	if old := s.conns[id]; old != nil {
		if old.addr == p.Addr {
			return old, nil
		}
		s.discard(old) // a non-member has no link, so nothing else closes it
	}
	c, err := s.connect(id, p.Addr)
	if err != nil {
		return nil, err
	}
	s.conns[id] = c
	return c, nil
}

func (s *Set) connect(id, addr string) (*Conn, error) {
	c, err := s.dial(id, addr)
	if err != nil {
		return nil, fmt.Errorf("cluster: dial peer %s: %w", id, err)
	}
	c.addr = addr
	return &c, nil
}

// discard closes a connection in the background, because gRPC waits up to five seconds for one whose data is not
// getting through.
func (s *Set) discard(c *Conn) {
	s.closingMu.Lock()
	defer s.closingMu.Unlock()
	if c != nil && c.Closer != nil {
		s.closing.Go(func() { _ = c.Closer.Close() }) // it fails only if it is closed already
	}
}

// Probe returns the status of the process at an address, which need not be a member's.
func (s *Set) Probe(ctx context.Context, id, addr string) (*peerv1.NodeStatus, error) {
	c, err := s.connect(id, addr)
	if err != nil {
		return nil, err
	}
	defer s.discard(c)
	ctx, cancel := context.WithTimeout(ctx, ExchangeTimeout)
	defer cancel()
	resp, err := c.Exchange(ctx, &peerv1.ExchangeRequest{Status: &peerv1.NodeStatus{Node: s.self, Unproven: true}})
	if err != nil {
		return nil, fmt.Errorf("cluster: call %s at %s: %w", id, addr, err)
	}
	return resp.GetStatus(), nil
}

// Poll calls a peer once per interval, each time with ExchangeTimeout, until ctx is cancelled. After a timeout it also
// tries a new connection, so call may run twice concurrently.
func (s *Set) Poll(ctx context.Context, id string, call func(context.Context, *Conn) error) {
	tick := time.NewTicker(s.interval)
	defer tick.Stop()
	silent := false
	for {
		if silent {
			silent = !s.Reach(ctx, id, call)
		} else if c, err := s.Client(id); err == nil {
			silent = status.Code(bounded(ctx, c, call)) == codes.DeadlineExceeded
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// bounded makes one call with ExchangeTimeout.
func bounded(ctx context.Context, c *Conn, call func(context.Context, *Conn) error) error {
	ctx, cancel := context.WithTimeout(ctx, ExchangeTimeout)
	defer cancel()
	return call(ctx, c)
}

// Reach calls a peer over its current connection and over a new one, and reports whether it answered at all. If only
// the new one answers, that replaces the old one. A peer that was merely busy answers on both; the old connection then
// stays, because long calls may be in flight on it.
func (s *Set) Reach(ctx context.Context, id string, call func(context.Context, *Conn) error) bool {
	old, err := s.Client(id)
	if err != nil {
		return false
	}
	fresh, err := s.connect(id, old.addr)
	if err != nil {
		return false
	}
	answered := make(chan bool, 1)
	var asking sync.WaitGroup
	defer asking.Wait() // a call on a replaced connection fails when that closes
	asking.Go(func() { answered <- bounded(ctx, old, call) == nil })
	if bounded(ctx, fresh, call) != nil {
		s.discard(fresh)
		return <-answered
	}
	dead := true
	select {
	case ok := <-answered:
		dead = !ok
	case <-time.After(oldConnGrace):
	}
	if !dead || !s.replace(id, old, fresh) {
		s.discard(fresh)
	}
	return true
}

// replace swaps a peer's connection. It reports false if the old one has been replaced already.
func (s *Set) replace(id string, old, fresh *Conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.conns[id] != old {
		return false
	}
	s.conns[id] = fresh
	s.discard(old)
	return true
}

// Forget closes the connection to a peer and drops its last status.
func (s *Set) Forget(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.discard(s.conns[id])
	delete(s.conns, id)
	delete(s.last, id)
}

// Record stores a peer's status, together with this replica's applied index. It drops the status of an unknown replica.
func (s *Set) Record(reported *peerv1.NodeStatus, applied uint64) {
	id := reported.GetNode()
	s.setRPCAddr(id, reported.GetRpcAddress())
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, known := s.Peer(id); known {
		s.last[id] = Heard{Status: reported, At: time.Now(), Applied: applied}
	}
}

// Last returns a peer's last status, however old it is.
func (s *Set) Last(id string) (Heard, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	h, ok := s.last[id]
	return h, ok
}

// Recent returns a peer's last status, unless that is older than MaxStatusAge.
func (s *Set) Recent(id string) (*peerv1.NodeStatus, bool) {
	h, ok := s.Last(id)
	if !ok || time.Since(h.At) > MaxStatusAge {
		return nil, false
	}
	return h.Status, true
}

// Present returns a peer's last status, and whether that arrived within the presence timeout.
func (s *Set) Present(id string) (Heard, bool) {
	h, ok := s.Last(id)
	return h, ok && time.Since(h.At) < s.PresenceTimeout()
}

// PresenceTimeout returns how long a peer counts as present after its last status. It allows for one failed exchange.
func (s *Set) PresenceTimeout() time.Duration { return 2*s.interval + ExchangeTimeout }

// Close closes all connections, and waits for that.
func (s *Set) Close() {
	s.mu.Lock()
	for _, c := range s.conns {
		s.discard(c)
	}
	clear(s.conns)
	s.mu.Unlock()
	s.closingMu.Lock()
	defer s.closingMu.Unlock()
	s.closing.Wait()
}
