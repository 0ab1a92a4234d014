package cluster

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// A member's status does not show whether this leader reaches the member: the status also arrives while the leader's
// own calls go to a wrong address or end at a firewall. So a member counts for a majority only if it answers
// AppendEntries and its log keeps up. Both are observed here.

// replication is Raft's transport, and remembers how each member answers this replica's AppendEntries.
type replication struct {
	Wire
	last        func() uint64                                              // newest index in this replica's log
	currentAddr func(raft.ServerID, raft.ServerAddress) raft.ServerAddress // a member's present address, given the one in Raft's configuration

	// limit is how long a member may be silent or behind. It spans several heartbeats, because only their answers count
	// while entries go through a pipeline.
	limit time.Duration

	muted   atomic.Bool // nothing is sent to followers any more
	mu      sync.Mutex  // guards members; nothing blocks under it
	members map[raft.ServerID]*progress
}

// progress is how far one member follows this replica.
type progress struct {
	term     uint64    // in which this replica leads, or led
	answered time.Time // newest answer
	// At the time kept, this replica's log ended at an entry that the member has by now. The next comparison is with
	// nextIndex, where the log ended at the time next.
	keptUp, next time.Time
	nextIndex    uint64
}

var errMuted = errors.New("cluster: this replica's disk does not answer, so it no longer leads")

func newReplication(n *Node) *replication {
	return &replication{
		Wire: n.network, last: n.stores.LastIndex, currentAddr: n.peers.Resolve,
		limit:   max(n.peers.PresenceTimeout(), n.cfg.HeartbeatTimeout),
		members: map[raft.ServerID]*progress{},
	}
}

// AppendEntries implements raft.Transport. Heartbeats pass here as well, many times in each heartbeat timeout, and each
// answer says where the member's log ends.
func (r *replication) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if r.muted.Load() {
		return errMuted
	}
	err := r.Wire.AppendEntries(id, r.addressOf(id, target), args, resp)
	if err == nil && resp.Term <= args.Term {
		r.note(id, args.Term, resp.LastLog, time.Now())
	}
	return err //nolint:wrapcheck // Raft's own
}

func (r *replication) note(id raft.ServerID, term, lastLog uint64, now time.Time) {
	end := r.last()
	r.mu.Lock()
	defer r.mu.Unlock()
	f := r.members[id]
	if f == nil || f.term != term {
		f = &progress{term: term, keptUp: now, next: now, nextIndex: end}
		r.members[id] = f
	}
	f.answered = now
	if lastLog >= f.nextIndex {
		f.keptUp, f.next, f.nextIndex = f.next, now, end
	}
}

// silence says for how long a member has not answered this leader; it is empty if the member answers.
func (r *replication) silence(id string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	f := r.members[raft.ServerID(id)]
	switch {
	case f == nil:
		return "does not answer the leader"
	case time.Since(f.answered) >= r.limit:
		return fmt.Sprintf("has not answered the leader for %v", time.Since(f.answered).Round(time.Millisecond))
	}
	return ""
}

// keepsUp reports whether a member has by now the entries that this leader's log held the limit ago.
func (r *replication) keepsUp(id string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	f := r.members[raft.ServerID(id)]
	return f != nil && time.Since(f.keptUp) < r.limit
}

// AppendEntriesPipeline implements raft.Transport.
func (r *replication) AppendEntriesPipeline(id raft.ServerID, target raft.ServerAddress) (raft.AppendPipeline, error) {
	if r.muted.Load() {
		return nil, errMuted
	}
	p, err := r.Wire.AppendEntriesPipeline(id, r.addressOf(id, target))
	if err != nil {
		return nil, err //nolint:wrapcheck // Raft compares it
	}
	return &mutedPipeline{AppendPipeline: p, muted: &r.muted}, nil
}

// mutedPipeline sends nothing any more once its replica is muted.
type mutedPipeline struct {
	raft.AppendPipeline
	muted *atomic.Bool
}

// AppendEntries implements raft.AppendPipeline.
func (p *mutedPipeline) AppendEntries(args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if p.muted.Load() {
		return nil, errMuted
	}
	return p.AppendPipeline.AppendEntries(args, resp) //nolint:wrapcheck // Raft's own
}

// RequestPreVote implements raft.WithPreVote.
func (r *replication) RequestPreVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	return r.Wire.RequestPreVote(id, r.addressOf(id, target), args, resp) //nolint:wrapcheck // Raft's own
}

// RequestVote implements raft.Transport.
func (r *replication) RequestVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	return r.Wire.RequestVote(id, r.addressOf(id, target), args, resp) //nolint:wrapcheck // Raft's own
}

// InstallSnapshot implements raft.Transport.
func (r *replication) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	return r.Wire.InstallSnapshot(id, r.addressOf(id, target), args, resp, data) //nolint:wrapcheck // Raft's own
}

// TimeoutNow implements raft.Transport.
func (r *replication) TimeoutNow(id raft.ServerID, target raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	return r.Wire.TimeoutNow(id, r.addressOf(id, target), args, resp) //nolint:wrapcheck // Raft's own
}

func (r *replication) addressOf(id raft.ServerID, target raft.ServerAddress) raft.ServerAddress {
	return r.currentAddr(id, target)
}
