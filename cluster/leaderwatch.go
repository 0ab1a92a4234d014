package cluster

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/internal/transport"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

// A liveness connection is an idle connection to a peer, which breaks when the peer's process dies. It can only make an
// election earlier: it does not decide which replica wins. A replica acts when a majority of the voters find that the
// leader's host refuses connections, never on silence.

const (
	livenessRedial = 100 * time.Millisecond
	livenessDial   = time.Second
	consultLimit   = 500 * time.Millisecond
)

// leaderWatch notices that the leader's process has died, and starts an election at once.
type leaderWatch struct {
	node       *Node
	consulting atomic.Bool // campaignIfGone is running
}

// watchPeer holds a liveness connection to a peer. When the connection to the leader breaks, this node consults the
// other voters.
func (lw *leaderWatch) watchPeer(life context.Context, p Peer) {
	for life.Err() == nil {
		ctx, cancel := context.WithTimeout(life, livenessDial)
		conn, err := lw.node.id.Dial(ctx, transport.KindLiveness, p.Addr)
		cancel()
		if err == nil {
			transport.HoldOpen(life, conn)
		}
		lw.node.links.ObserveDial(p.ID, errors.Is(err, transport.ErrNotMember))
		if lw.leads(p.ID) && peers.RefusesConnections(life, p.Addr) {
			lw.campaignIfGone(p) // again at each redial until there is another leader: a peer may have noticed too late
		}
		if err != nil {
			task.Sleep(life, livenessRedial)
		}
	}
}

// leads reports whether this node takes the peer for the leader.
func (lw *leaderWatch) leads(id string) bool {
	_, leader := lw.node.raft.LeaderWithID()
	return string(leader) == id
}

// campaignIfGone makes this node a candidate if a majority finds the leader gone and
// no voter that answers is a better candidate.
func (lw *leaderWatch) campaignIfGone(gone Peer) {
	n := lw.node
	if !lw.consulting.CompareAndSwap(false, true) {
		return
	}
	defer lw.consulting.Store(false)
	// If a better candidate answers too late, both campaign and may split the votes. Then only the election timer
	// helps, so the longer that is, the longer it pays to wait for the answers.
	ctx, cancel := context.WithTimeout(n.tasks.Context(), max(consultLimit, n.cfg.HeartbeatTimeout/4))
	defer cancel()
	term, last := n.raft.CurrentTerm(), n.raft.LastIndex()
	voters := n.raft.Voters()
	type answer struct{ heard, gone, better bool }
	answers := make(chan answer, len(voters))
	asked, agree, best := 0, 1, true
	for _, id := range voters {
		if id == n.cfg.NodeID || id == gone.ID {
			continue
		}
		asked++
		n.tasks.Go(func() {
			resp, err := lw.askGone(ctx, id, gone.ID, term)
			answers <- answer{
				heard: err == nil, gone: resp.GetGone(),
				better: betterCandidate(resp.GetLastIndex(), id, last, n.cfg.NodeID),
			}
		})
	}
	for range asked {
		a := <-answers // each comes, bounded by ctx
		if a.gone {
			agree++
		}
		if a.heard && a.better { // also if it does not agree: it may be a candidate already, and two would split the votes
			best = false
		}
	}
	if agree < peers.Quorum(len(voters)) || !best || n.raft.CurrentTerm() != term || !lw.leads(gone.ID) {
		return
	}
	n.logger.Info("the leader's process is gone, standing for election", slog.String("leader", gone.ID), slog.Uint64("term", term))
	self := raft.Server{ID: raft.ServerID(n.cfg.NodeID), Address: raft.ServerAddress(n.self().Addr)}
	if err := transport.TimeoutNow(n.network, n.self(), self); err != nil {
		n.logger.Warn("not standing for election", slog.Any("error", err))
	}
}

func (lw *leaderWatch) askGone(ctx context.Context, id, leader string, term uint64) (*peerv1.LeaderGoneResponse, error) {
	client, err := lw.node.peers.Client(id)
	if err != nil {
		return nil, err
	}
	return client.LeaderGone(ctx, &peerv1.LeaderGoneRequest{Node: lw.node.cfg.NodeID, Leader: leader, Term: term})
}

// betterCandidate orders candidates: the longer log, then the smaller id.
func betterCandidate(indexA uint64, idA string, indexB uint64, idB string) bool {
	if indexA != indexB {
		return indexA > indexB
	}
	return idA < idB
}

// LeaderGone serves the peer service. A replica that agrees consults the voters itself, because it may be a better
// candidate than the caller.
func (s *peerServer) LeaderGone(ctx context.Context, req *peerv1.LeaderGoneRequest) (*peerv1.LeaderGoneResponse, error) {
	n := s.node
	resp := &peerv1.LeaderGoneResponse{LastIndex: n.raft.LastIndex()}
	peer, member := n.peers.Peer(req.GetLeader())
	if !member || n.mux == nil || n.raft.CurrentTerm() != req.GetTerm() || !n.leaderWatch.leads(peer.ID) {
		return resp, nil
	}
	if resp.Gone = peers.RefusesConnections(ctx, peer.Addr); resp.Gone {
		n.tasks.Go(func() { n.leaderWatch.campaignIfGone(peer) })
	}
	return resp, nil
}
