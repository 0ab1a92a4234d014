// Package failover starts an election at once when the leader's process dies, instead of after Raft's timeout.
//
//	d := &failover.Detector{Self: "node1", Raft: r, Peers: set, Campaign: timeoutNowToSelf, ...}
//	go d.Watch(ctx, peer, hold)      // for each other member
//	resp := d.LeaderGone(ctx, req)   // serves the other replicas' detectors
//
// A short heartbeat timeout finds a dead leader soon, but also deposes one that is only busy. A dead process can be
// told apart: its kernel closes its connections and refuses new ones. So each replica holds an idle connection to every
// other. When the leader's breaks and a new one is refused, the replica asks the other voters whether they are refused
// too. If a majority of all voters is, the one with the longest log, then the smallest id, campaigns. That takes a few
// round trips, and no timer. Every other failure, such as a lost host, a partition or a paused process, is left to
// Raft's timers.
//
// As with those timers, a member without a vote never campaigns. So if only the member itself has the entry that took
// its vote, and the others need that vote, no leader is elected until the old one returns.
//
// # Why it is safe
//
// The detector only makes an ordinary election start earlier. Raft's rules still decide who wins, so a wrong suspicion
// costs an election and no data. Such elections are rare too: silence is never evidence, and one replica with a broken
// path to the leader is no majority.
package failover

import (
	"context"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

const (
	redialPause    = 100 * time.Millisecond
	consultTimeout = 500 * time.Millisecond
)

// Raft is what a detector needs of the consensus instance.
type Raft interface {
	LeaderID() string
	CurrentTerm() uint64
	LastIndex() uint64
	Voters() []string
}

// Detector notices that the leader's process has died. Its fields must not change once it is in use.
type Detector struct {
	Self             string
	HeartbeatTimeout time.Duration
	Raft             Raft
	Peers            *peers.Set
	Refuses          func(ctx context.Context, addr string) bool // whether a host refuses connections
	Campaign         func() error                                // makes this replica a candidate
	Tasks            *task.Group
	Logger           *slog.Logger

	consulting atomic.Bool // campaignIfGone is running
}

// Watch watches one member until ctx is cancelled. hold opens a connection to the member and returns when that breaks,
// or returns an error if it cannot connect.
func (d *Detector) Watch(ctx context.Context, p peers.Peer, hold func(context.Context, peers.Peer) error) {
	for ctx.Err() == nil {
		err := hold(ctx, p)
		if d.Raft.LeaderID() == p.ID && d.Refuses(ctx, p.Addr) {
			d.campaignIfGone(p.ID) // again at each redial until there is another leader: a voter may have noticed late
		}
		if err != nil {
			task.Sleep(ctx, redialPause)
		}
	}
}

// campaignIfGone campaigns if this replica votes, a majority finds the leader gone, and no voter that answers is a
// better candidate.
func (d *Detector) campaignIfGone(leader string) {
	if !d.consulting.CompareAndSwap(false, true) {
		return
	}
	defer d.consulting.Store(false)
	// If a better candidate answers too late, both campaign and may split the vote. Then only the election timer helps,
	// so the longer that is, the longer it pays to wait for the answers.
	ctx, cancel := context.WithTimeout(d.Tasks.Context(), max(consultTimeout, d.HeartbeatTimeout/4))
	defer cancel()
	term, last, voters := d.Raft.CurrentTerm(), d.Raft.LastIndex(), d.Raft.Voters()
	if !slices.Contains(voters, d.Self) { // it is no part of a majority, and no candidate
		return
	}
	type answer struct{ gone, better bool }
	answers := make(chan answer, len(voters))
	asked, agree, best := 0, 1, true
	for _, id := range voters {
		if id == d.Self || id == leader {
			continue
		}
		asked++
		d.Tasks.Go(func() {
			resp, err := d.askGone(ctx, id, leader, term)
			answers <- answer{resp.GetGone(), err == nil && betterCandidate(resp.GetLastIndex(), id, last, d.Self)}
		})
	}
	for range asked {
		a := <-answers // each arrives, bounded by ctx
		if a.gone {
			agree++
		}
		if a.better { // even if it disagrees: it may be a candidate already, and two would split the vote
			best = false
		}
	}
	if agree < peers.Quorum(len(voters)) || !best || d.Raft.CurrentTerm() != term || d.Raft.LeaderID() != leader {
		return
	}
	d.Logger.Info("the leader's process is gone, standing for election",
		slog.String("leader", leader), slog.Uint64("term", term))
	if err := d.Campaign(); err != nil {
		d.Logger.Warn("not standing for election", slog.Any("error", err))
	}
}

func (d *Detector) askGone(ctx context.Context, id, leader string, term uint64) (*peerv1.LeaderGoneResponse, error) {
	client, err := d.Peers.Client(id)
	if err != nil {
		return nil, err
	}
	return client.LeaderGone(ctx, &peerv1.LeaderGoneRequest{Node: d.Self, Leader: leader, Term: term})
}

// betterCandidate ranks candidates: the longer log, then the smaller id.
func betterCandidate(indexA uint64, idA string, indexB uint64, idB string) bool {
	if indexA != indexB {
		return indexA > indexB
	}
	return idA < idB
}

// LeaderGone answers another replica's suspicion. A replica that agrees consults the voters itself, because it may be a
// better candidate than the caller.
func (d *Detector) LeaderGone(ctx context.Context, req *peerv1.LeaderGoneRequest) *peerv1.LeaderGoneResponse {
	resp := &peerv1.LeaderGoneResponse{LastIndex: d.Raft.LastIndex()}
	leader, member := d.Peers.Peer(req.GetLeader())
	if !member || d.Raft.CurrentTerm() != req.GetTerm() || d.Raft.LeaderID() != leader.ID {
		return resp
	}
	if resp.Gone = d.Refuses(ctx, leader.Addr); resp.GetGone() {
		d.Tasks.Go(func() { d.campaignIfGone(leader.ID) })
	}
	return resp
}
