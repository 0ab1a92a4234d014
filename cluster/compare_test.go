package cluster

import (
	"context"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/transport"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

// route is the dialler of a connection, the address that it dialled, and the kind that its hello names.
type route struct {
	from, to string
	kind     transport.Kind
}

// firewall breaks the plaintext connections that its rule matches, at their next write.
type firewall struct {
	mu   sync.Mutex
	rule func(route) bool
}

func (f *firewall) block(rule func(route) bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.rule = rule
}

func (f *firewall) tune(c *Config) {
	from := c.NodeID
	c.Seams.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
		if err != nil {
			return nil, err
		}
		return &filteredConn{Conn: conn, firewall: f, route: route{from: from, to: addr}}, nil
	}
}

type filteredConn struct {
	net.Conn
	firewall *firewall
	route    route
}

func (c *filteredConn) Write(p []byte) (int, error) {
	c.firewall.mu.Lock()
	if c.route.kind == 0 {
		c.route.kind = transport.Kind(p[0])
	}
	blocked := c.firewall.rule != nil && c.firewall.rule(c.route)
	c.firewall.mu.Unlock()
	if blocked {
		_ = c.Close()
	}
	return c.Conn.Write(p)
}

func peerService(r route) bool { return r.kind == transport.KindGRPC }

// askPreVote returns nil if a request of one replica reaches the other's Raft.
func askPreVote(via raft.WithPreVote, from, to *replica) error {
	q := &raft.RequestPreVoteRequest{RPCHeader: (&fakePeer{r: from}).header()}
	return via.RequestPreVote(raft.ServerID(to.id), raft.ServerAddress(to.cfg.Bind), q, new(raft.RequestPreVoteResponse))
}

// Invariants 6 and 11: a restored volume cannot ask the replica that remembers its later run, but Raft's connections
// pass. The two are a majority, and both lack an acknowledged write.
func TestNoMessageComesBeforeTheComparison(t *testing.T) {
	t.Parallel()
	for name, restarts := range map[string]bool{"the witness runs": false, "the witness restarts": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := &firewall{}
			g := newTCP(t, 3, f.tune)
			holder, witness, restored := g.replicas[0], g.replicas[1], g.replicas[2]
			g.submitIn(t, 1)
			g.crash(restored)
			volume := copyDirectory(t, restored.cfg.DataDir)
			g.open(restored)
			g.awaitRunNoted(t, restored)
			addr := witness.cfg.Bind
			f.block(func(r route) bool { return r.from == witness.id || r.to == addr })
			g.submitIn(t, 2)
			g.crash(holder)
			g.crash(restored)
			putBack(t, restored, volume)
			restored.cfg.AwaitVoters = AwaitNever // a volume shows no sign of being a copy
			f.block(peerService)
			if g.open(restored); restarts {
				g.restart(witness)
			}
			eventually(t, "the copy to start", restored.node.gate.Whole)
			eventually(t, "the witness to start", witness.node.gate.Whole)
			for from, to := range map[*replica]*replica{witness: restored, restored: witness} {
				if askPreVote(from.node.network, from, to) == nil {
					t.Errorf("%s answers a candidate", to.id)
				}
			}
			confirm := &peerv1.ConfirmTermRequest{Node: witness.id}
			if _, err := restored.node.PeerServer().ConfirmTerm(t.Context(), confirm); err == nil {
				t.Error("the copy confirms its term")
			}
			f.block(nil)
			awaitAmnesia(t, restored)
			g.open(holder)
			g.awaitRefilled(t, restored)
			g.awaitApplied(t, 1, 2)
		})
	}
}

// A process of an older release waits for no comparison. That its predecessor was compared says nothing about its disk.
func TestANewProcessIsComparedAgain(t *testing.T) {
	t.Parallel()
	f := &firewall{}
	g := newTCP(t, 3, all(steady, f.tune))
	g.handOver(g.replicas[0])
	witness, other := g.replicas[1], g.replicas[2]
	eventually(t, "a comparison", func() bool { return witness.node.gate.Compare(other.id, time.Time{}) == nil })
	f.block(peerService)
	g.crash(other)
	eventually(t, "its status to expire", func() bool { _, ok := witness.node.peers.Present(other.id); return !ok })
	older := newFakePeer(t, other, witness)
	reached := func() bool { return askPreVote(witness.node.network, witness, other).Error() == errFakePeer.Error() }
	if askPreVote(older, other, witness) == nil {
		t.Error("the witness answers it")
	}
	if reached() {
		t.Error("the witness asks for its vote")
	}
	f.block(nil)
	eventually(t, "messages both ways", func() bool { return askPreVote(older, other, witness) == nil && reached() })
}

// A comparison waits for no periodic status exchange, and needs connections in one direction only.
func TestAnElectionBringsItsOwnComparison(t *testing.T) {
	t.Parallel()
	f := &firewall{}
	g := newTCP(t, 3, f.tune)
	g.submitIn(t, 1)
	g.awaitEqual()
	f.block(func(route) bool { return true })
	g.crash(g.replicas[0])
	for _, r := range g.replicas[1:] {
		r.cfg.ExchangeInterval = time.Hour
		g.restart(r)
		eventually(t, r.id+" to start", r.node.gate.Whole)
	}
	behind := g.replicas[1]
	if other := g.replicas[2]; other.node.stores.End().Compare(behind.node.stores.End()) < 0 {
		behind = other
	}
	f.block(func(r route) bool { return r.from == behind.id })
	g.submitIn(t, 2)
	if _, err := g.leader().node.ReadBarrier(oneMinute(t)); err != nil {
		t.Error(err)
	}
}

// A caller that replaces Raft's transport alone has no peer service, over which records could be compared.
func TestATransportWithoutAPeerServiceElects(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		newMeshGroup(t, 3, func(c *Config) {
			c.Seams.DialPeer = nil
			c.Seams.Dial = func(context.Context, string) (net.Conn, error) { return nil, errCut }
		}).submitIn(t, 1)
	})
}

// Invariant 11: a copy learns of two new members from one of them, and only the other remembers its later run.
func TestACopyAsksTheMembersThatItLearnsOf(t *testing.T) {
	t.Parallel()
	f := &firewall{}
	s := newAbsence(t, all(steady, f.tune))
	volume := copyDirectory(t, s.c.cfg.DataDir)
	witness, candidate := s.replaceBoth()
	s.crash(candidate)
	s.open(s.c)
	s.awaitRunNotedBy(t, s.c, witness)
	s.crash(s.c)
	putBack(t, s.c, volume)
	// The copy gets no entries, which would name the members too.
	f.block(func(r route) bool { return r.from == witness.id || r.kind == transport.KindRaft })
	s.c.cfg.AwaitVoters = AwaitNever
	s.open(s.c)
	eventually(t, "the copy to start", s.c.node.gate.Whole)
	s.open(candidate)
	awaitAmnesia(t, s.c)
}
