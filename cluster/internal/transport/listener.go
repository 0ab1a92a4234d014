package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/mtls"
)

var errListenerClosed = fmt.Errorf("cluster: listener: %w", net.ErrClosed)

// Listener accepts all of a replica's connections on one port, and routes them by their kind.
type Listener struct {
	inner      net.Listener
	id         *Identity
	refuse     func(remote string, err error)
	raft       chan net.Conn
	grpc       chan net.Conn
	handshakes *mtls.Lobby
	life       context.Context //nolint:containedctx // cancelled by Close
	end        context.CancelFunc
	wg         sync.WaitGroup
	trickle    trickle
}

// Trickles reports whether a Raft message is arriving too slowly to wait for, or has stopped halfway.
func (m *Listener) Trickles() bool { return m.trickle.lasts() }

// Listen accepts connections from inner until Close. It calls refuse with the reason for each that it turns away.
func Listen(inner net.Listener, id *Identity, refuse func(remote string, err error)) *Listener {
	m := &Listener{
		inner: inner, id: id, refuse: refuse, raft: make(chan net.Conn), grpc: make(chan net.Conn),
		handshakes: mtls.NewLobby(maxHandshakes),
	}
	m.life, m.end = context.WithCancel(context.Background())
	m.wg.Go(m.run)
	return m
}

func (m *Listener) run() {
	for {
		conn, err := m.inner.Accept()
		if err != nil {
			if errors.Is(err, net.ErrClosed) || m.life.Err() != nil {
				return
			}
			m.refuse(m.inner.Addr().String(), fmt.Errorf("cluster: accept: %w", err))
			task.Sleep(m.life, 50*time.Millisecond) // out of descriptors, most likely
			continue
		}
		leave := m.handshakes.Enter(conn)
		m.wg.Go(func() { m.admit(conn, leave) })
	}
}

// admit answers the hello; every path hands the connection over or closes it. It calls leave as soon as the
// hello is answered or has failed.
func (m *Listener) admit(raw net.Conn, leave func()) {
	stop := context.AfterFunc(m.life, func() { _ = raw.Close() })
	defer stop()
	connected := time.Now()
	conn, h, err := m.answerHello(raw)
	leave()
	if err == nil && h.kind == KindRaft {
		err = m.id.Compare(h.node, connected)
	}
	if err != nil {
		m.refuse(raw.RemoteAddr().String(), err)
		_ = conn.Close()
		return
	}
	if h.kind == KindLiveness {
		m.wg.Go(func() { HoldOpen(m.life, conn) })
		return
	}
	to := m.raft
	if h.kind == KindGRPC {
		to = m.grpc
	}
	known := func() bool { _, ok := m.id.Members.Peer(h.node); return ok }
	select {
	case to <- &namedConn{Conn: conn, hello: helloInfo{node: h.node, known: known}}:
	case <-m.life.Done():
		_ = conn.Close()
	}
}

// answerHello reads and answers the hello. The caller continues with the connection that answerHello returns, or closes
// it.
func (m *Listener) answerHello(raw net.Conn) (conn net.Conn, h hello, err error) {
	conn = raw
	if err = raw.SetDeadline(time.Now().Add(helloDeadline)); err != nil {
		return conn, h, err
	}
	var proven string
	if m.id.TLS != nil {
		if conn, proven, err = m.id.acceptTLS(m.life, raw); err != nil {
			if plain, ok := errors.AsType[tls.RecordHeaderError](err); ok && plain.Conn != nil {
				_, werr := raw.Write(append([]byte{helloNeedsTLS}, make([]byte, 16)...))
				err = errors.Join(fmt.Errorf("%w: the peer sent plaintext to a listener with TLS", ErrPlaintext), werr)
			}
			return conn, h, err
		}
	}
	if h, err = readHello(conn); err != nil && !errors.Is(err, errHelloVersion) {
		return conn, h, err
	}
	status := helloOtherVersion
	if err == nil {
		status, err = m.id.checkHello(h)
	}
	if err == nil && m.id.TLS != nil && h.node != proven {
		status = helloNotMember
		err = fmt.Errorf("cluster: %w: the certificate of node %q says hello as %q", mtls.ErrIdentity, proven, h.node)
	}
	detail := m.id.Lineage()
	if status == helloAccept {
		detail = nodeTag(m.id.Node)
	}
	_, werr := conn.Write(append([]byte{status}, detail[:]...))
	return conn, h, errors.Join(err, werr, conn.SetDeadline(time.Time{}))
}

// namedConn is a connection whose hello was accepted. With TLS, the node has proven to be the one that it named.
type namedConn struct {
	net.Conn
	hello helloInfo
}

// HoldOpen keeps a liveness connection open until either end closes it, or ctx is cancelled.
func HoldOpen(ctx context.Context, conn net.Conn) {
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	_, _ = io.Copy(io.Discard, conn)
	_ = conn.Close()
}

// Close closes the port and the liveness connections, and waits for the handshakes in flight.
func (m *Listener) Close() error {
	m.end()
	err := m.inner.Close()
	m.wg.Wait()
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

// kindListener yields the connections of one kind.
type kindListener struct {
	port   *Listener
	from   chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func newKindListener(m *Listener, from chan net.Conn) *kindListener {
	return &kindListener{port: m, from: from, closed: make(chan struct{})}
}

func (l *kindListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.from:
		return c, nil
	case <-l.closed:
		return nil, errListenerClosed
	case <-l.port.life.Done():
		return nil, errListenerClosed
	}
}

// Close leaves the shared port open.
func (l *kindListener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

func (l *kindListener) Addr() net.Addr { return l.port.inner.Addr() }

// PeerService returns the listener for a server of NewPeerServer.
func (m *Listener) PeerService() net.Listener { return newKindListener(m, m.grpc) }

// WireConfig sets up Raft's side of a listener.
type WireConfig struct {
	Advertise   string        // the address at which the members know this replica
	Timeout     time.Duration // of one Raft RPC
	IdleTimeout time.Duration // how long no byte may move in the middle of a message
	Heartbeat   time.Duration // Raft's heartbeat timeout
	Logger      hclog.Logger
}

// restoreScale is the number of snapshot bytes for which Raft grants the receiver one RPC timeout: at 2 s, 9 hours per
// MiB. A follower answers only when it has restored the snapshot. With just enough time for the transfer, the leader
// would give up before that and send the snapshot again. A stalled connection is closed much earlier (idletimeout.go).
const restoreScale = 64

// RaftWire returns Raft's network over this listener. Cancel ctx when Raft begins to shut down: that aborts the calls
// in flight, for which the shutdown would wait.
func (m *Listener) RaftWire(ctx context.Context, cfg WireConfig) Wire {
	stream := &streamLayer{
		kindListener: newKindListener(m, m.raft), advertise: cfg.Advertise, idleLimit: cfg.IdleTimeout, leaving: ctx,
		heartbeat: cfg.Heartbeat,
	}
	wire := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream: stream, MaxPool: poolSize, Timeout: cfg.Timeout, Logger: cfg.Logger,
		MsgpackUseNewTimeFormat: true, // fixed for the life of a cluster
	})
	wire.TimeoutScale = restoreScale
	return pooledWire{wire, cfg.Heartbeat}
}

// streamLayer implements raft.StreamLayer.
type streamLayer struct {
	*kindListener
	advertise string
	idleLimit time.Duration
	heartbeat time.Duration
	callers   sync.Map        // *caller by node
	leaving   context.Context //nolint:containedctx // cancelled when Raft begins to shut down
}

// Accept implements net.Listener.
func (s *streamLayer) Accept() (net.Conn, error) {
	conn, err := s.kindListener.Accept()
	if err != nil {
		return nil, err
	}
	peer, _ := s.callers.LoadOrStore(conn.(*namedConn).hello.node, new(caller))
	return &incomingConn{
		Conn: conn, limit: s.idleLimit, heartbeat: s.heartbeat,
		peer: peer.(*caller), callers: &s.callers, trickle: &s.port.trickle,
	}, nil
}

func (s *streamLayer) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(s.leaving, min(timeout, helloDeadline))
	defer cancel()
	conn, err := s.port.id.Dial(ctx, KindRaft, string(address))
	if err != nil {
		return nil, err
	}
	node, known := s.port.id.Members.IDAt(string(address))
	if !known {
		return nil, errors.Join(fmt.Errorf("cluster: no member has the address %s", address), conn.Close())
	}
	if err = s.port.id.Compare(node, time.Now()); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return &outgoingConn{Conn: endWith(s.leaving, conn), limit: s.idleLimit}, nil
}

// Addr is the address at which the members know this node, not the one that it is bound to.
func (s *streamLayer) Addr() net.Addr { return staticAddr(s.advertise) }

type staticAddr string

func (staticAddr) Network() string  { return "tcp" }
func (a staticAddr) String() string { return string(a) }
