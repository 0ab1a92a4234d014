package cluster

import (
	"cmp"
	"context"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/internal/transport"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/simtime"
)

// linkFault is a fault on the way from one replica to another.
type linkFault struct {
	silent  bool
	rate    int           // bytes a second on each connection; 0 for any
	delay   time.Duration // of each write
	mtu     int           // a larger write silences its connection; 0 for none
	leadsTo string        // the address that answers instead
	noCalls bool          // silences only the connections to the peer service
	// forgotten silences Raft's connections from before that time.
	forgotten time.Time
}

// faultyNet is a network with faults below the real transport.
type faultyNet struct {
	routes sync.Map // linkFault by the dialler's id and the listener's address
}

// newFaultyGroup returns a group with the default timers. Its first replica leads, and has the write of session 1.
func newFaultyGroup(t *testing.T, size int, tunes ...func(*Config)) (*group, *faultyNet) {
	t.Helper()
	if !simtime.Active() {
		t.Skip("its limits hold only in simulated time")
	}
	n := &faultyNet{}
	g := newTCP(t, size, all(append(tunes, n.tune)...))
	g.handOver(g.replicas[0])
	g.submitIn(t, 1)
	time.Sleep(2 * time.Second)
	return g, n
}

func (n *faultyNet) tune(c *Config) {
	from := c.NodeID
	c.HeartbeatTimeout = 0
	c.Seams.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
		way := [2]string{from, addr}
		current := func() linkFault { r, _ := n.routes.LoadOrStore(way, linkFault{}); return r.(linkFault) }
		if current().silent {
			time.Sleep(5 * time.Millisecond)
			return nil, errCut
		}
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", cmp.Or(current().leadsTo, addr))
		if err != nil {
			return nil, err
		}
		return &faultyConn{Conn: conn, linkFault: current, dialled: time.Now()}, nil
	}
}

func (n *faultyNet) set(r linkFault, from *replica, to ...*replica) {
	for _, o := range to {
		n.routes.Store([2]string{from.id, o.cfg.Bind}, r)
	}
}

// part silences both directions between a replica and others, or mends them.
func (n *faultyNet) part(silent bool, r *replica, others ...*replica) {
	for _, o := range others {
		n.set(linkFault{silent: silent}, r, o)
		n.set(linkFault{silent: silent}, o, r)
	}
}

type faultyConn struct {
	net.Conn
	linkFault     func() linkFault
	dialled       time.Time
	stuck, closed atomic.Bool
	kind          transport.Kind // from the hello
}

func (c *faultyConn) Write(p []byte) (int, error) {
	r := c.linkFault()
	if c.closed.Load() {
		return 0, net.ErrClosed
	}
	if c.kind == 0 {
		c.kind = transport.Kind(p[0])
	}
	forgotten := c.kind == transport.KindRaft && c.dialled.Before(r.forgotten)
	if r.silent || forgotten || r.noCalls && c.kind == transport.KindGRPC || r.mtu > 0 && len(p) > r.mtu || c.stuck.Load() {
		c.stuck.Store(true)
		return len(p), nil
	}
	if time.Sleep(r.delay); r.rate == 0 {
		return c.Conn.Write(p)
	}
	written := 0
	for part := range slices.Chunk(p, r.rate/10) {
		time.Sleep(time.Duration(len(part)) * time.Second / time.Duration(r.rate))
		n, err := c.Conn.Write(part)
		if written += n; err != nil {
			return written, err
		}
	}
	return written, nil
}

func (c *faultyConn) Close() error {
	if c.closed.Store(true); c.stuck.Load() { // the other end hears nothing
		return c.SetDeadline(time.Now())
	}
	return c.Conn.Close()
}

// acknowledged reports whether one of the replicas acknowledges a write in time.
func acknowledged(limit time.Duration, at ...*replica) bool {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	c := client{g: &group{replicas: at}, session: 2}
	_, err := c.next(ctx)
	return err == nil
}

// bulk returns an entry's worth of orders that do not compress, from a sequence on.
func bulk(from uint64) []command.Submission {
	subs := make([]command.Submission, 4000)
	for i := range subs {
		subs[i] = submission(99, from+uint64(i))
		x := subs[i].Sequence * 0x9e3779b97f4a7c15
		subs[i].Transition.Account, subs[i].Transition.Price, subs[i].Transition.Size = x>>44+1, x>>20&0xfffff+1, x&0xffff+1
	}
	return subs
}
