package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

// Calls between replicas fail fast, and the caller's context bounds them. A peer that is down or paused blocks only the
// goroutine that calls it.

const (
	exchangeTimeout = time.Second
	// oldConnGrace is how much longer than a new connection an old one may take to answer.
	oldConnGrace = 250 * time.Millisecond
)

// peerServer serves the peer service for its node.
type peerServer struct {
	peerv1.UnimplementedPeerServiceServer
	node *Node
}

// PeerServer returns the node's implementation of the peer service, for simulated networks.
func (n *Node) PeerServer() peerv1.PeerServiceServer { return &peerServer{node: n} }

// peerSet keeps one client per peer.
type peerSet struct {
	dial func(id, addr string) (*peerClient, error)
	addr func(id string) (string, bool)

	mu      sync.Mutex // guards the maps
	clients map[string]*peerClient
	last    map[string]lastStatus
}

// peerClient is a connection to a peer.
type peerClient struct {
	peerv1.PeerServiceClient
	addr string
	conn *grpc.ClientConn // nil in a simulated network
}

func (c *peerClient) close() error {
	if c.conn == nil {
		return nil
	}
	return c.conn.Close()
}

// lastStatus is a peer's last status, when it came, and the index that this node had applied by then.
type lastStatus struct {
	status  *peerv1.NodeStatus
	at      time.Time
	applied uint64
}

func newPeerSet(cfg Config, members *addressBook, id *identity) *peerSet {
	p := &peerSet{clients: map[string]*peerClient{}, last: map[string]lastStatus{}}
	p.addr = func(node string) (string, bool) {
		peer, ok := members.peer(node)
		return peer.Addr, ok
	}
	p.dial = func(_, addr string) (*peerClient, error) { return dialTCP(id, addr) }
	if cfg.Seams.DialPeer != nil {
		p.dial = func(node, addr string) (*peerClient, error) {
			c, err := cfg.Seams.DialPeer(node, addr)
			return &peerClient{PeerServiceClient: c, addr: addr}, err
		}
	}
	return p
}

// client returns a client of the peer's present address; connecting happens in the background.
func (p *peerSet) client(id string) (*peerClient, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	addr, ok := p.addr(id)
	if !ok {
		return nil, fmt.Errorf("cluster: no address for peer %q", id)
	}
	if old := p.clients[id]; old != nil {
		if old.addr == addr {
			return old, nil
		}
		_ = old.close() // a replica that is no member has no link, whose end would have closed it
	}
	c, err := p.dial(id, addr)
	if err != nil {
		return nil, fmt.Errorf("cluster: dial peer %s: %w", id, err)
	}
	p.clients[id] = c
	return c, nil
}

func dialTCP(id *identity, addr string) (*peerClient, error) {
	conn, err := grpc.NewClient("passthrough:///"+addr,
		// Encryption, where there is any, is below the hello.
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, target string) (net.Conn, error) {
			return id.dial(ctx, kindGRPC, target)
		}),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: 20 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: 250 * time.Millisecond},
			MinConnectTimeout: time.Second,
		}),
	)
	if err != nil {
		return nil, err
	}
	return &peerClient{PeerServiceClient: peerv1.NewPeerServiceClient(conn), addr: addr, conn: conn}, nil
}

// renew calls a peer whose last call timed out, over its connection and over a new one. If only the new one answers, it
// replaces the other: a network can drop a connection without telling either end, and TCP retries it for minutes. A busy
// peer answers on both, and long calls run on the old one. renew reports whether the peer answered at all.
func (p *peerSet) renew(id string, call func(*peerClient) error) bool {
	old, err := p.client(id)
	if err != nil {
		return false
	}
	fresh, err := p.dial(id, old.addr)
	if err != nil {
		return false
	}
	answered := make(chan bool, 1)
	var asking sync.WaitGroup
	defer asking.Wait() // a call on a connection that was replaced ends at once
	asking.Go(func() { answered <- call(old) == nil })
	if call(fresh) != nil {
		_ = fresh.close()
		return <-answered
	}
	silent := true
	select {
	case ok := <-answered:
		silent = !ok
	case <-time.After(oldConnGrace):
	}
	if !silent || !p.replace(id, old, fresh) {
		_ = fresh.close()
	}
	return true
}

// replace puts a new connection in the place of the old one. It reports false if the peer has another connection by now.
func (p *peerSet) replace(id string, old, fresh *peerClient) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.clients[id] != old {
		return false
	}
	p.clients[id] = fresh
	_ = old.close()
	return true
}

// forget closes the connection to a peer and drops the peer's last status.
func (p *peerSet) forget(id string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if c := p.clients[id]; c != nil {
		_ = c.close()
	}
	delete(p.clients, id)
	delete(p.last, id)
}

func (p *peerSet) setStatus(s *peerv1.NodeStatus, applied uint64) {
	if s.GetNode() == "" {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if _, member := p.addr(s.GetNode()); member {
		p.last[s.GetNode()] = lastStatus{status: s, at: time.Now(), applied: applied}
	}
}

func (p *peerSet) lastHeard(id string) (lastStatus, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	h, ok := p.last[id]
	return h, ok
}

func (p *peerSet) close() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	var errs []error
	for _, c := range p.clients {
		errs = append(errs, c.close())
	}
	clear(p.clients)
	return errors.Join(errs...)
}
