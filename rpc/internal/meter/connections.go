package meter

import (
	"bufio"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
)

const (
	// MaxConnections is how many connections may be open at a time. Further ones are closed at once.
	MaxConnections = 4096
	// CallerConnections is how many of them one identity may have. Without TLS it applies to each host.
	CallerConnections = MaxConnections / 2

	// freeMemoryInterval is the least time between two returns of memory to the system. Each takes a whole garbage
	// collection.
	freeMemoryInterval = 30 * time.Second
	readBuffer         = 16 << 10
)

// Meter has the usage of all callers, and their open gRPC connections.
type Meter struct {
	budget *budget

	mu       sync.Mutex // guards the fields below
	open     map[*meteredConn]struct{}
	byCaller map[string]int
}

// New returns a meter that logs each connection that it closes.
func New(log *slog.Logger) *Meter {
	return &Meter{budget: newBudget(log), open: map[*meteredConn]struct{}{}, byCaller: map[string]int{}}
}

// Usage returns the open calls and the held bytes of all callers.
func (m *Meter) Usage() (calls, bytes int64) { return m.budget.calls.Load(), m.budget.bytes.Load() }

// add meters conn, which runs over raw. To end it the server closes raw, because TLS would wait to send its
// close_notify.
func (m *Meter) add(conn, raw net.Conn, who string) (*meteredConn, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.open) >= MaxConnections {
		return nil, fmt.Errorf("accept %s: %d connections are open", conn.RemoteAddr(), MaxConnections)
	}
	if m.byCaller[who] >= CallerConnections {
		return nil, fmt.Errorf("accept %s: %s has %d connections open", conn.RemoteAddr(), who, CallerConnections)
	}
	metered := &meteredConn{
		Conn: conn, all: m, holder: m.Join(who, conn.RemoteAddr().String(), func() { _ = raw.Close() }),
		reader: bufio.NewReaderSize(conn, readBuffer), in: frameScanner{skip: prefaceBytes}, calls: map[uint32]*Call{},
	}
	m.open[metered] = struct{}{}
	m.byCaller[who]++
	return metered, nil
}

func (m *Meter) remove(conn *meteredConn) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, open := m.open[conn]; !open {
		return
	}
	delete(m.open, conn)
	who := conn.holder.caller.who
	if m.byCaller[who]--; m.byCaller[who] == 0 {
		delete(m.byCaller, who)
	}
}

// Run closes connections whose callers take too long, and returns their memory to the system, until ctx ends.
func (m *Meter) Run(ctx context.Context) error {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	var last time.Time
	for {
		select {
		case <-ctx.Done():
			return nil
		case now := <-tick.C:
			m.budget.tick()
			m.mu.Lock()
			open := slices.Collect(maps.Keys(m.open))
			m.mu.Unlock()
			for _, conn := range open {
				conn.tick()
			}
			if now.Sub(last) > freeMemoryInterval && m.budget.freed.Swap(false) {
				last = now
				debug.FreeOSMemory()
			}
		}
	}
}

// Credentials returns transport credentials that meter every connection after its handshake.
func (m *Meter) Credentials(transport credentials.TransportCredentials) credentials.TransportCredentials {
	return meteredCredentials{TransportCredentials: transport, conns: m}
}

type meteredCredentials struct {
	credentials.TransportCredentials
	conns *Meter
}

// ServerHandshake implements credentials.TransportCredentials.
func (m meteredCredentials) ServerHandshake(raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	conn, info, err := m.TransportCredentials.ServerHandshake(raw)
	if err != nil {
		return nil, nil, err
	}
	who := Host(conn.RemoteAddr())
	if p, ok := mtls.PeerOf(peer.NewContext(context.Background(), &peer.Peer{AuthInfo: info})); ok {
		who = p.String()
	}
	metered, err := m.conns.add(conn, raw, who)
	if err != nil {
		_ = conn.Close()
		return nil, nil, err
	}
	return metered, info, nil
}

// Clone implements credentials.TransportCredentials.
func (m meteredCredentials) Clone() credentials.TransportCredentials { return m }

// Host names a caller that has no identity.
func Host(addr net.Addr) string {
	host, _, err := net.SplitHostPort(addr.String())
	if err != nil {
		return addr.Network()
	}
	return host
}

// meteredConn follows the frames that gRPC reads and writes.
type meteredConn struct {
	net.Conn
	all    *Meter
	holder *Holder

	// gRPC's reading goroutine alone uses these. The buffer is here and gRPC has none, so when gRPC begins a call, the
	// last frame that was scanned is of that call.
	reader *bufio.Reader
	in     frameScanner
	newest uint32 // the stream of the last frame

	out frameScanner // gRPC's writing goroutine alone uses it

	mu    sync.Mutex       // guards calls and the fields of each; never held while the connection is read or written
	calls map[uint32]*Call // by stream
}

// Read implements net.Conn.
func (c *meteredConn) Read(p []byte) (int, error) {
	n, err := c.reader.Read(p)
	c.in.scan(p[:n], c.received)
	return n, err
}

// Write implements net.Conn.
func (c *meteredConn) Write(p []byte) (int, error) {
	c.out.scan(p, c.sent) // first, so that a call has ended here before its caller can begin the next one
	return c.Conn.Write(p)
}

// Close implements net.Conn.
func (c *meteredConn) Close() error {
	c.holder.Leave()
	c.all.remove(c)
	return c.Conn.Close()
}

// LocalAddr implements net.Conn. gRPC puts the address into each call's context, and BeginCall finds the connection by
// it.
func (c *meteredConn) LocalAddr() net.Addr { return meteredAddr{c.Conn.LocalAddr(), c} }

type meteredAddr struct {
	net.Addr
	conn *meteredConn
}
