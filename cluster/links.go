package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/internal/transport"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

// membersInterval is how often a replica polls Raft's configuration. Raft reports a change only to the leader.
const membersInterval = 100 * time.Millisecond

// lineagePause is the time between two attempts to reach the configured peers.
const lineagePause = 250 * time.Millisecond

// livenessTimeout bounds the dial of a liveness connection.
const livenessTimeout = time.Second

// link starts what this replica runs for another member until ctx is cancelled: the status exchange, the root exchange,
// and a liveness connection.
func (n *Node) link(ctx context.Context, p Peer) {
	n.tasks.Go(func() { n.pollStatus(ctx, p.ID) })
	if n.cfg.Seals != nil {
		n.roots.Link(ctx, p.ID)
	}
	if n.mux != nil {
		n.tasks.Go(func() { n.failover.Watch(ctx, p, n.holdLiveness) })
	}
}

// pollStatus keeps a member's status and clock reading fresh until ctx is cancelled.
func (n *Node) pollStatus(ctx context.Context, id string) {
	n.peers.Poll(ctx, id, func(call context.Context, client *peers.Conn) error {
		sent := time.Now()
		resp, err := n.exchangeStatus(call, id, client)
		if err == nil {
			n.clock.ObserveVoter(id, resp.GetStatus().GetWallClockMs(), sent, time.Now())
		}
		if resp.GetRemoved() {
			n.links.Leave(id)
		}
		return err
	})
}

// holdLiveness opens a liveness connection to a member, and returns when it breaks.
func (n *Node) holdLiveness(ctx context.Context, p Peer) error {
	dial, cancel := context.WithTimeout(ctx, livenessTimeout)
	conn, err := n.id.Dial(dial, transport.KindLiveness, p.Addr)
	cancel()
	n.links.ObserveDial(p.ID, errors.Is(err, transport.ErrNotMember))
	if err == nil {
		transport.HoldOpen(ctx, conn)
	}
	return err
}

// learnMembers takes the members from a peer whose log is ahead. A replica with a leader is merely catching up, and has
// been compared with the others' records all along.
func (n *Node) learnMembers(s *peerv1.NodeStatus) {
	n.peers.Learn(s, n.stores.End(), func() {
		if n.peers.Leaderless() {
			n.gate.AskAgain()
		}
	})
}

// followMembers keeps everything that depends on the membership up to date, until the node closes.
func (n *Node) followMembers() {
	tick := time.NewTicker(membersInterval)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-n.tasks.Done():
			return
		}
		n.links.Rejoin()
		end := n.stores.End() // before Refresh, so that the book has the members up to there
		n.links.Refresh()
		n.peers.Follow(end, n.raft.LeaderID() != "" || time.Since(n.raft.LastContact()) < n.peers.PresenceTimeout())
		n.gate.FinishResync()
		n.noteMemory()
		n.peers.Save(n.logger)
		if n.raft.ConfigCommitted() {
			n.peers.FinishMoves(n.raft.Servers(), n.logger)
		}
	}
}

// probeLineage asks the configured peers for their lineage as long as no leader
// is known. The directory may belong to another cluster, and the members that its
// log names would then be those of that cluster.
func (n *Node) probeLineage() {
	for n.tasks.Context().Err() == nil && !n.gate.Uninvited() {
		for _, p := range n.cfg.Peers {
			if member, _ := n.peers.Peer(p.ID); p.ID == n.cfg.NodeID || member.Addr == p.Addr {
				continue // a link does it
			}
			ctx, cancel := context.WithTimeout(n.tasks.Context(), livenessTimeout)
			if conn, err := n.id.Dial(ctx, transport.KindLiveness, p.Addr); err == nil {
				_ = conn.Close()
			}
			cancel()
		}
		task.Sleep(n.tasks.Context(), lineagePause)
		if id, _ := n.Leader(); id != "" {
			return
		}
	}
}
