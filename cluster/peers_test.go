package cluster

import (
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/jepsen/loopback"
)

// blackholeProxy is a relay in front of one replica. It can forget all connections that it has: their bytes go nowhere, and
// neither end learns of it, as when a firewall loses its state. New connections pass.
type blackholeProxy struct {
	listener net.Listener
	target   string
	lost     atomic.Int64 // connections up to this number are forgotten
	next     atomic.Int64
	wg       sync.WaitGroup

	mu    sync.Mutex // guards conns
	conns []net.Conn
}

func newBlackholeProxy(t *testing.T, target string) *blackholeProxy {
	t.Helper()
	l, err := loopback.Listen()
	if err != nil {
		t.Fatal(err)
	}
	w := &blackholeProxy{listener: l, target: target}
	w.wg.Go(func() {
		for {
			in, err := l.Accept()
			if err != nil {
				return
			}
			out, err := net.Dial("tcp", target)
			if err != nil {
				_ = in.Close()
				continue
			}
			w.mu.Lock()
			w.conns = append(w.conns, in, out)
			w.mu.Unlock()
			number := w.next.Add(1)
			w.wg.Go(func() { w.pass(number, out, in) })
			w.wg.Go(func() { w.pass(number, in, out) })
		}
	})
	return w
}

func (w *blackholeProxy) forget() { w.lost.Store(w.next.Load()) }

func (w *blackholeProxy) pass(number int64, to io.WriteCloser, from io.Reader) {
	buffer := make([]byte, 32<<10)
	for {
		n, err := from.Read(buffer)
		if number <= w.lost.Load() {
			if err != nil {
				return // the other end is not told
			}
			continue
		}
		if n > 0 {
			_, err = to.Write(buffer[:n])
		}
		if err != nil {
			_ = to.Close()
			return
		}
	}
}

func (w *blackholeProxy) close() {
	_ = w.listener.Close()
	w.mu.Lock()
	for _, c := range w.conns {
		_ = c.Close()
	}
	w.mu.Unlock()
	w.wg.Wait()
}

// Reads come back soon after a network has silently dropped every connection.
func TestReadsSurviveAForgetfulNetwork(t *testing.T) {
	t.Parallel()
	var taps []*blackholeProxy
	var peers []Peer
	listeners := map[string]net.Listener{}
	for _, id := range ids(3) {
		l, err := loopback.Listen()
		if err != nil {
			t.Fatal(err)
		}
		listeners[id] = l
		tap := newBlackholeProxy(t, l.Addr().String())
		taps = append(taps, tap)
		peers = append(peers, Peer{ID: id, Addr: tap.listener.Addr().String(), RPCAddr: "rpc-" + id})
	}
	t.Cleanup(func() {
		for _, tap := range taps {
			tap.close()
		}
	})
	g := newTCP(t, 3, func(c *Config) {
		_ = c.Listener.Close()
		c.Listener, c.Peers = listeners[c.NodeID], peers
		c.Bind, c.TransportTimeout = listeners[c.NodeID].Addr().String(), time.Second
	})
	c := &client{g: g, session: 1}
	c.commit(t)
	if _, err := g.leader().node.ReadBarrier(oneMinute(t)); err != nil {
		t.Fatal(err)
	}
	for _, tap := range taps {
		tap.forget()
	}
	for _, r := range g.replicas {
		if _, err := r.node.ReadBarrier(oneMinute(t)); err != nil {
			t.Errorf("no read at %s after a minute: %v", r.id, err)
		}
	}
	c.commit(t)
}
