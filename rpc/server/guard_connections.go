package server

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

// gRPC keeps a request in memory until a handler takes it, and an answer until the caller has read it, even after the handler
// has returned. It does not report these bytes. So the server follows the frames of each connection, and counts their bytes
// for the calls (guard_calls.go). Closing a connection frees all of them. The client then opens another one.

const (
	// MaxConnections is how many connections may be open at a time. Further ones are closed at once.
	MaxConnections = 4096
	// CallerConnections is how many of them one identity may have. Without TLS it applies to each host.
	CallerConnections = MaxConnections / 2

	// freeMemoryInterval is the least time between two returns of memory to the system. Each takes a whole garbage collection.
	freeMemoryInterval = 30 * time.Second
	readBuffer         = 16 << 10
)

// connections are all open gRPC connections.
type connections struct {
	budget *budget

	mu       sync.Mutex // guards the fields below
	open     map[*meteredConn]struct{}
	byCaller map[string]int
}

func newConnections(log *slog.Logger) *connections {
	return &connections{budget: newBudget(log), open: map[*meteredConn]struct{}{}, byCaller: map[string]int{}}
}

// add meters conn, which runs over raw. To end it the server closes raw, because TLS would wait to send its close_notify.
func (c *connections) add(conn, raw net.Conn, who string) (*meteredConn, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.open) >= MaxConnections {
		return nil, fmt.Errorf("accept %s: %d connections are open", conn.RemoteAddr(), MaxConnections)
	}
	if c.byCaller[who] >= CallerConnections {
		return nil, fmt.Errorf("accept %s: %s has %d connections open", conn.RemoteAddr(), who, CallerConnections)
	}
	metered := &meteredConn{
		Conn: conn, all: c, holder: c.budget.join(who, conn.RemoteAddr().String(), func() { _ = raw.Close() }),
		reader: bufio.NewReaderSize(conn, readBuffer), in: frameScanner{skip: prefaceBytes}, calls: map[uint32]*meteredCall{},
	}
	c.open[metered] = struct{}{}
	c.byCaller[who]++
	return metered, nil
}

func (c *connections) remove(conn *meteredConn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, open := c.open[conn]; !open {
		return
	}
	delete(c.open, conn)
	who := conn.holder.caller.who
	if c.byCaller[who]--; c.byCaller[who] == 0 {
		delete(c.byCaller, who)
	}
}

// run closes connections whose callers take too long, and returns their memory to the system, until ctx ends. It measures
// their time in ticks, not by the clock, so that a pause of the replica does not count against its callers.
func (c *connections) run(ctx context.Context) error {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	var last time.Time
	for {
		select {
		case <-ctx.Done():
			return nil
		case now := <-tick.C:
			c.budget.tick()
			c.mu.Lock()
			open := slices.Collect(maps.Keys(c.open))
			c.mu.Unlock()
			for _, conn := range open {
				conn.tick()
			}
			if now.Sub(last) > freeMemoryInterval && c.budget.freed.Swap(false) {
				last = now
				debug.FreeOSMemory()
			}
		}
	}
}

// meteredCredentials meter every connection after its handshake.
type meteredCredentials struct {
	credentials.TransportCredentials
	conns *connections
}

// ServerHandshake implements credentials.TransportCredentials.
func (m meteredCredentials) ServerHandshake(raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	conn, info, err := m.TransportCredentials.ServerHandshake(raw)
	if err != nil {
		return nil, nil, err
	}
	who := hostOf(conn.RemoteAddr())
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

// meteredConn follows the frames that gRPC reads and writes.
type meteredConn struct {
	net.Conn
	all    *connections
	holder *holder

	// gRPC's reading goroutine alone uses these. The buffer is here and gRPC has none, so when gRPC begins a call, the last
	// frame that was scanned is of that call.
	reader *bufio.Reader
	in     frameScanner
	newest uint32 // the stream of the last frame

	out frameScanner // gRPC's writing goroutine alone uses it

	mu    sync.Mutex              // guards calls and the fields of each; never held while the connection is read or written
	calls map[uint32]*meteredCall // by stream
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
	c.holder.leave()
	c.all.remove(c)
	return c.Conn.Close()
}

// LocalAddr implements net.Conn. gRPC puts the address into each call's context, and beginCall finds the connection by it.
func (c *meteredConn) LocalAddr() net.Addr { return meteredAddr{c.Conn.LocalAddr(), c} }

type meteredAddr struct {
	net.Addr
	conn *meteredConn
}
