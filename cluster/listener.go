package cluster

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// No byte of Raft or of the peer service is exchanged before both ends know
// that they belong to the same cluster and, as far as known, to the same
// lineage.

const (
	helloVersion  = 1
	kindRaft      = 'R'
	kindGRPC      = 'G'
	kindLiveness  = 'V'
	tlsHandshake  = 22 // first byte of a TLS connection
	helloFixed    = 1 + 1 + 16 + 16 + 1
	helloDeadline = 3 * time.Second
	// maxHandshakes limits the connections that have not identified themselves yet.
	maxHandshakes = 64
	// peerProtocol is the name of this protocol in TLS (ALPN), so that no connection meant for the API ends up
	// here.
	peerProtocol = "holdfast-peer/1"
)

// Answers to a hello. Wire-stable.
const (
	helloAccept uint8 = iota
	helloOtherCluster
	helloOtherLineage
	helloNotMember
	helloOtherVersion
	helloNeedsTLS // sent in plaintext, to a hello in plaintext
)

// errNotMember says that a member refused a connection because this replica is no member.
var errNotMember = errors.New("cluster: this replica is no member there")

var errListenerClosed = fmt.Errorf("cluster: listener: %w", net.ErrClosed)

type hello struct {
	kind    byte
	cluster [16]byte
	lineage [16]byte
	node    string
}

func clusterID(name string) [16]byte {
	sum := sha256.Sum256([]byte(name))
	return [16]byte(sum[:16])
}

func (h hello) encode() []byte {
	dst := []byte{h.kind, helloVersion}
	dst = append(dst, h.cluster[:]...)
	dst = append(dst, h.lineage[:]...)
	dst = append(dst, byte(len(h.node)))
	return append(dst, h.node...)
}

var errHelloVersion = errors.New("cluster: hello of another version")

func readHello(r io.Reader) (hello, error) {
	var fixed [helloFixed]byte
	if _, err := io.ReadFull(r, fixed[:]); err != nil {
		return hello{}, fmt.Errorf("cluster: read hello: %w", err)
	}
	h := hello{kind: fixed[0], cluster: [16]byte(fixed[2:18]), lineage: [16]byte(fixed[18:34])}
	if h.kind == tlsHandshake {
		return hello{}, errors.New("cluster: the peer speaks TLS and this node has no credentials")
	}
	if h.kind != kindRaft && h.kind != kindGRPC && h.kind != kindLiveness {
		return hello{}, fmt.Errorf("cluster: connection begins with byte %#x, which is no kind of hello", h.kind)
	}
	if fixed[1] != helloVersion {
		return hello{}, fmt.Errorf("%w: %d", errHelloVersion, fixed[1])
	}
	if fixed[34] == 0 {
		return hello{}, errors.New("cluster: hello without a node id")
	}
	node := make([]byte, fixed[34])
	if _, err := io.ReadFull(r, node); err != nil {
		return hello{}, fmt.Errorf("cluster: read hello: %w", err)
	}
	h.node = string(node)
	return h, nil
}

// identity makes a node's own hello, and checks the hellos of its peers.
type identity struct {
	node    string
	cluster string
	lineage func() [16]byte
	member  func(id string) bool
	// uninvited nodes take no Raft connection.
	uninvited func() bool
	// at is the id of the member at an address, and tls the credentials; without them connections are plaintext.
	at  func(addr string) (id string, ok bool)
	tls *mtls.Store
	// foreign is told about each refusal because of another lineage, with the
	// peer's address or id.
	foreign func(peer string, err *storage.ForeignError)
}

// checkHello returns the answer to a hello and, if it is a refusal, why.
func (id *identity) checkHello(h hello) (uint8, error) {
	ours := id.lineage()
	switch {
	case h.cluster != clusterID(id.cluster):
		return helloOtherCluster, &storage.ForeignError{
			Where: "peer " + h.node, What: "cluster",
			Ours: id.cluster, Theirs: hex.EncodeToString(h.cluster[:]),
		}
	case !id.member(h.node):
		return helloNotMember, fmt.Errorf("cluster: peer %q is not a member", h.node)
	case h.kind == kindRaft && id.uninvited():
		return helloNotMember, errExcluded
	case ours != ([16]byte{}) && h.lineage != ([16]byte{}) && ours != h.lineage:
		return helloOtherLineage, storage.OtherLineage("peer "+h.node, ours, h.lineage)
	}
	return helloAccept, nil
}

// dial connects and shakes hands; the deadline of ctx bounds both.
func (id *identity) dial(ctx context.Context, kind byte, addr string) (_ net.Conn, err error) {
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, conn.Close())
		}
	}()
	deadline, ok := ctx.Deadline()
	if !ok {
		deadline = time.Now().Add(helloDeadline)
	}
	if err = conn.SetDeadline(deadline); err != nil {
		return nil, err
	}
	if conn, err = id.dialTLS(ctx, conn, addr); err != nil {
		return nil, err
	}
	ours := id.lineage()
	h := hello{kind: kind, cluster: clusterID(id.cluster), lineage: ours, node: id.node}
	if _, err := conn.Write(h.encode()); err != nil {
		return nil, err
	}
	var answer [17]byte
	if _, err := io.ReadFull(conn, answer[:]); err != nil {
		return nil, fmt.Errorf("cluster: peer %s did not answer the hello: %w", addr, err)
	}
	switch answer[0] {
	case helloAccept:
		return conn, conn.SetDeadline(time.Time{})
	case helloOtherLineage:
		foreign := storage.OtherLineage("peer "+addr, ours, [16]byte(answer[1:]))
		id.foreign(addr, foreign)
		return nil, foreign
	case helloOtherCluster:
		return nil, &storage.ForeignError{Where: "peer " + addr, What: "cluster", Ours: id.cluster, Theirs: "another name"}
	case helloNeedsTLS:
		return nil, fmt.Errorf("%w: peer %s speaks TLS and this node has no credentials", ErrPlaintext, addr)
	case helloNotMember:
		return nil, fmt.Errorf("%w: %s", errNotMember, addr)
	default:
		return nil, fmt.Errorf("cluster: peer %s refused the connection with status %d", addr, answer[0])
	}
}

// dialTLS authenticates both ends by TLS if this node has credentials. With an error it returns the connection
// that the caller must close.
func (id *identity) dialTLS(ctx context.Context, raw net.Conn, addr string) (net.Conn, error) {
	if id.tls == nil {
		return raw, nil
	}
	want, ok := id.at(addr)
	if !ok {
		return raw, fmt.Errorf("cluster: no member has the address %s", addr)
	}
	conn, _, err := id.tls.Dial(ctx, raw, peerProtocol, mtls.IsNode(want))
	if err != nil {
		return raw, fmt.Errorf("cluster: peer %s: %w", addr, err)
	}
	return conn, nil
}

// acceptTLS is the accepting side of dialTLS. It also returns the name in the peer's certificate.
func (id *identity) acceptTLS(ctx context.Context, raw net.Conn) (net.Conn, string, error) {
	conn, peer, err := id.tls.Accept(ctx, raw, peerProtocol, mtls.IsAnyNode)
	if err != nil {
		return raw, "", fmt.Errorf("cluster: %w", err)
	}
	return conn, peer.Name, nil
}

// mux accepts on one listener and hands connections over by their kind.
type mux struct {
	inner      net.Listener
	id         *identity
	refuse     func(remote string, err error)
	raft       chan net.Conn
	grpc       chan net.Conn
	handshakes *mtls.Lobby
	life       context.Context //nolint:containedctx // the mux's own, ends with close
	end        context.CancelFunc
	wg         sync.WaitGroup
}

func newMux(inner net.Listener, id *identity, refuse func(string, error)) *mux {
	m := &mux{
		inner: inner, id: id, refuse: refuse, raft: make(chan net.Conn), grpc: make(chan net.Conn),
		handshakes: mtls.NewLobby(maxHandshakes),
	}
	m.life, m.end = context.WithCancel(context.Background())
	m.wg.Go(m.run)
	return m
}

func (m *mux) run() {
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
func (m *mux) admit(raw net.Conn, leave func()) {
	stop := context.AfterFunc(m.life, func() { _ = raw.Close() })
	defer stop()
	conn, h, err := m.answerHello(raw)
	leave()
	if err != nil {
		m.refuse(raw.RemoteAddr().String(), err)
		_ = conn.Close()
		return
	}
	if h.kind == kindLiveness {
		m.wg.Go(func() { holdOpen(m.life, conn) })
		return
	}
	to := m.raft
	if h.kind == kindGRPC {
		to, conn = m.grpc, &namedConn{Conn: conn, node: h.node}
	}
	select {
	case to <- conn:
	case <-m.life.Done():
		_ = conn.Close()
	}
}

// answerHello reads and answers the hello. The caller goes on with the connection that answerHello returns, or closes
// it.
func (m *mux) answerHello(raw net.Conn) (conn net.Conn, h hello, err error) {
	conn = raw
	if err = raw.SetDeadline(time.Now().Add(helloDeadline)); err != nil {
		return conn, h, err
	}
	var proven string
	if m.id.tls != nil {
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
	if err == nil && m.id.tls != nil && h.node != proven {
		status, err = helloNotMember, fmt.Errorf("cluster: %w: the certificate of node %q says hello as %q", mtls.ErrIdentity, proven, h.node)
	}
	lineage := m.id.lineage()
	_, werr := conn.Write(append([]byte{status}, lineage[:]...))
	return conn, h, errors.Join(err, werr, conn.SetDeadline(time.Time{}))
}

// namedConn is a connection whose hello was accepted: node is a member, and
// with TLS it has proven to be that one.
type namedConn struct {
	net.Conn
	node string
}

// holdOpen keeps a liveness connection open until either end closes it, or ctx ends.
func holdOpen(ctx context.Context, conn net.Conn) {
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	_, _ = io.Copy(io.Discard, conn)
	_ = conn.Close()
}

func (m *mux) close() error {
	m.end()
	err := m.inner.Close()
	m.wg.Wait()
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

// muxListener is one kind's side of the mux.
type muxListener struct {
	mux    *mux
	from   chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func newMuxListener(m *mux, from chan net.Conn) *muxListener {
	return &muxListener{mux: m, from: from, closed: make(chan struct{})}
}

func (l *muxListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.from:
		return c, nil
	case <-l.closed:
		return nil, errListenerClosed
	case <-l.mux.life.Done():
		return nil, errListenerClosed
	}
}

// Close leaves the shared listener open: its owner is the node.
func (l *muxListener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

func (l *muxListener) Addr() net.Addr { return l.mux.inner.Addr() }

// streamLayer is Raft's side of the mux.
type streamLayer struct {
	*muxListener
	advertise string
	idleLimit time.Duration   // how long nothing may move in the middle of a message
	leaving   context.Context //nolint:containedctx // ends when Raft begins to stop, which ends all calls
}

// Accept implements net.Listener.
func (s *streamLayer) Accept() (net.Conn, error) {
	conn, err := s.muxListener.Accept()
	if err != nil {
		return nil, err
	}
	return &incomingConn{Conn: conn, limit: s.idleLimit}, nil
}

func (s *streamLayer) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(s.mux.life, min(timeout, helloDeadline))
	defer cancel()
	conn, err := s.mux.id.dial(ctx, kindRaft, string(address))
	if err != nil {
		return nil, err
	}
	return &outgoingConn{Conn: endWith(s.leaving, conn), limit: s.idleLimit}, nil
}

// Addr is the address at which the members know this node, not the one that it is bound to.
func (s *streamLayer) Addr() net.Addr { return staticAddr(s.advertise) }

type staticAddr string

func (staticAddr) Network() string  { return "tcp" }
func (a staticAddr) String() string { return string(a) }
