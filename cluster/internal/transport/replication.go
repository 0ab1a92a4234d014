package transport

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// Replication is the Wire that Raft uses. It sends to each member's current address, and tracks how the members answer.
//
// A member's status does not show whether this leader reaches it: the status also arrives while the leader's own calls
// go to a wrong address or end at a firewall. So a member counts as healthy only if it answers AppendEntries and its
// log keeps up.
type Replication struct {
	Wire
	lastIndex func() uint64
	resolve   Resolver
	timeout   time.Duration

	raft     atomic.Pointer[raft.Raft] // nil until Attach
	aside    atomic.Pointer[pause]     // of the last StandAside
	muted    atomic.Bool               // nothing is sent to followers any more
	mu       sync.Mutex                // guards the maps; nothing blocks under it
	members  map[raft.ServerID]*progress
	failures map[raft.ServerID]failures
}

// Resolver returns a member's current address, given its address in Raft's configuration.
type Resolver func(raft.ServerID, raft.ServerAddress) raft.ServerAddress

// progress is how well one member follows this leader.
type progress struct {
	term     uint64    // in which this replica leads, or led
	answered time.Time // of the latest response
	// The member now has all entries that this leader had at the time keptUp. When it reaches nextIndex, where the
	// leader's log ended at the time next, keptUp advances to next.
	keptUp, next time.Time
	nextIndex    uint64

	lastLog uint64    // where its log ends
	grown   time.Time // when that last changed
}

var errMuted = errors.New("cluster: this replica's disk does not respond, so it no longer leads")

// NewReplication wraps wire. lastIndex returns the end of this replica's log. timeout is how long a member may be
// silent or behind. It must span several heartbeats, because an idle leader sends little else.
func NewReplication(wire Wire, lastIndex func() uint64, resolve Resolver, timeout time.Duration) *Replication {
	return &Replication{
		Wire: wire, lastIndex: lastIndex, resolve: resolve, timeout: timeout, members: map[raft.ServerID]*progress{},
		failures: map[raft.ServerID]failures{},
	}
}

// Attach tells the replication of the Raft that has started on it.
func (r *Replication) Attach(started *raft.Raft) { r.raft.Store(started) }

// StandAside stops all requests of a term, and all pre-votes, so that the others elect one of themselves.
func (r *Replication) StandAside(term uint64, d time.Duration) {
	r.aside.Store(&pause{term, time.Now().Add(d)})
}

type pause struct {
	term  uint64
	until time.Time
}

var errAside = errors.New("cluster: this replica has given up leadership, and leaves the election to the others")

func (r *Replication) standsAside() bool {
	p := r.aside.Load()
	return p != nil && time.Now().Before(p.until)
}

func (r *Replication) standsAsideIn(term uint64) bool {
	return r.standsAside() && r.aside.Load().term == term
}

// Mute stops all heartbeats and entries for good, so that the followers elect another leader.
func (r *Replication) Mute() { r.muted.Store(true) }

// Muted reports whether Mute was called.
func (r *Replication) Muted() bool { return r.muted.Load() }

// AppendEntries implements raft.Transport. Heartbeats pass here as well, many times in each heartbeat timeout, and each
// answer says where the member's log ends.
func (r *Replication) AppendEntries(
	id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) error {
	for {
		if r.muted.Load() {
			return errMuted
		}
		if r.standsAsideIn(args.Term) {
			return errAside
		}
		err := r.Wire.AppendEntries(id, r.resolve(id, target), args, resp)
		if err == nil && resp.Term <= args.Term {
			r.note(id, args.Term, resp.LastLog, time.Now())
		}
		failed := err != nil || !resp.Success && !resp.NoRetryBackoff && resp.Term <= args.Term // as on a full disk
		if isHeartbeat(args) || !r.keepsFailing(id, args.Term, failed) || !r.awaitHeartbeat(id, target, args.Term) {
			return err
		}
	}
}

func (r *Replication) note(id raft.ServerID, term, lastLog uint64, now time.Time) {
	end := r.lastIndex()
	r.mu.Lock()
	defer r.mu.Unlock()
	f := r.members[id]
	if f == nil || f.term != term {
		f = &progress{term: term, keptUp: now, next: now, nextIndex: end, lastLog: lastLog}
		r.members[id] = f
	}
	if f.answered = now; lastLog != f.lastLog {
		f.lastLog, f.grown = lastLog, now
	}
	if lastLog >= f.nextIndex {
		f.keptUp, f.next, f.nextIndex = f.next, now, end
	}
	if lastLog == end { // it lacks nothing, however long ago its previous answer was
		f.keptUp = now
	}
}

// Silence says for how long a member has not answered this leader; it is empty if the member answers.
func (r *Replication) Silence(id string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	f := r.members[raft.ServerID(id)]
	switch {
	case f == nil:
		return "does not answer the leader"
	case time.Since(f.answered) >= r.timeout:
		return fmt.Sprintf("has not answered the leader for %v", time.Since(f.answered).Round(time.Millisecond))
	}
	return ""
}

// LogEnd returns where a member's log ends, and whether the member is behind but catches up.
func (r *Replication) LogEnd(id string) (index uint64, catchesUp bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f := r.members[raft.ServerID(id)]
	if f == nil {
		return 0, false
	}
	return f.lastLog, time.Since(f.keptUp) >= r.timeout && time.Since(f.grown) < r.timeout
}

// KeepsUp reports whether a member has the entries that this leader's log held one timeout ago.
func (r *Replication) KeepsUp(id string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	f := r.members[raft.ServerID(id)]
	return f != nil && time.Since(f.keptUp) < r.timeout
}

// RequestPreVote implements raft.WithPreVote.
func (r *Replication) RequestPreVote(
	id raft.ServerID, target raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse,
) error {
	if r.standsAside() {
		return errAside
	}
	return r.Wire.RequestPreVote(id, r.resolve(id, target), args, resp)
}

// RequestVote implements raft.Transport.
func (r *Replication) RequestVote(
	id raft.ServerID, target raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse,
) error {
	return r.Wire.RequestVote(id, r.resolve(id, target), args, resp)
}

// InstallSnapshot implements raft.Transport.
func (r *Replication) InstallSnapshot(
	id raft.ServerID, target raft.ServerAddress,
	args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader,
) error {
	if r.standsAsideIn(args.Term) {
		return errAside
	}
	err := r.Wire.InstallSnapshot(id, r.resolve(id, target), args, resp, data)
	if r.keepsFailing(id, args.Term, err != nil) {
		r.awaitHeartbeat(id, target, args.Term)
	}
	return err
}

// TimeoutNow implements raft.Transport.
func (r *Replication) TimeoutNow(
	id raft.ServerID, target raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse,
) error {
	return r.Wire.TimeoutNow(id, r.resolve(id, target), args, resp)
}
