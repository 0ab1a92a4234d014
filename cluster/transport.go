package cluster

import (
	"io"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// Every Raft message passes a transport, in both directions. It changes five things that hashicorp/raft does.
//
//   - A follower commits entries only up to the last one that the leader's message compares with its log. Raft would
//     commit up to the end of the follower's log, and a returning leader's log can end in entries that were never
//     committed.
//   - A heartbeat takes Raft's fast path only while it cannot change term or state (storage.TermFence).
//   - A sender never hangs in a pipeline. Raft's sender and the reader of a follower's answers are two goroutines. The
//     reader leaves at the first answer that is no success. The network's pipeline takes no request while its answers
//     are unread, so that a sender in AppendEntries would wait for ever: the leader keeps its heartbeats, replicates
//     nothing to this follower, and cannot be closed (hashicorp/raft #612).
//   - A member gets a vote although this replica has not learned of its promotion yet (candidateID).
//   - No heartbeat is at work after Close. Raft's shutdown does not wait for the fast path, and the stores are closed
//     next.

// Wire is a network between replicas, as Raft uses it.
type Wire interface {
	raft.Transport
	raft.WithPreVote
	raft.WithClose
}

type transport struct {
	Wire
	incoming  chan raft.RPC // for Raft's main goroutine
	node      atomic.Pointer[localRaft]
	terms     storage.TermFence
	retention storage.Keeper
	hooks     atomic.Pointer[transportHooks]
	full      int // entries in a full request
	done      chan struct{}
	once      sync.Once
}

// localRaft answers a transport's questions about its replica.
type localRaft struct {
	followsIn func(term uint64) bool // whether it follows in a term
	servers   func() []raft.Server   // of its newest configuration
	snapshots *storage.ConfigWatch
}

// attach is called when Raft has started. Before, nothing takes the fast path.
func (t *transport) attach(r *raft.Raft, snapshots *storage.ConfigWatch) {
	in := func(term uint64) bool { return r.CurrentTerm() == term && r.State() == raft.Follower }
	servers := func() []raft.Server { return r.GetConfiguration().Configuration().Servers }
	t.node.Store(&localRaft{in, servers, snapshots})
}

// newTransport takes over the messages that arrive on the wire, until Close. Raft sends at most full entries in a
// request.
func newTransport(wire Wire, full int) *transport {
	t := &transport{Wire: wire, full: full, incoming: make(chan raft.RPC), done: make(chan struct{})}
	go t.receive()
	return t
}

func (t *transport) receive() {
	for {
		select {
		case rpc := <-t.Wire.Consumer():
			t.deliver(rpc)
		case <-t.done:
			return
		}
	}
}

// Consumer implements raft.Transport.
func (t *transport) Consumer() <-chan raft.RPC { return t.incoming }

// deliver hands a message to Raft's main goroutine.
func (t *transport) deliver(rpc raft.RPC) {
	if err := t.admit(rpc.Command); err != nil {
		rpc.Respond(nil, err)
		return
	}
	switch q := rpc.Command.(type) {
	case *raft.AppendEntriesRequest:
		t.noteLeaderLog(q)
		rpc.Command = t.sanitize(q)
	case *raft.RequestPreVoteRequest:
		own := *q
		own.ID, rpc.Command = t.candidateID(q.ID), &own
	case *raft.RequestVoteRequest:
		own := *q
		own.ID, rpc.Command = t.candidateID(q.ID), &own
	}
	select {
	case t.incoming <- rpc:
	case <-t.done:
	}
}

// candidateID returns the id under which Raft sees a candidate: a voter's, if the candidate is a member without a vote
// here.
//
// Raft refuses such a candidate. If this replica missed the promotion and the leader is gone, neither of the two could
// then be elected, although they are a majority. A vote does not depend on the voter's configuration (Ongaro's thesis,
// section 4.1). Raft uses the id for this check alone, and records the vote by address. A member that missed its own
// demotion still gets no vote, because its log is behind.
func (t *transport) candidateID(id []byte) []byte {
	n := t.node.Load()
	if n == nil {
		return id
	}
	servers := n.servers()
	voteless := slices.ContainsFunc(servers, func(s raft.Server) bool { return string(s.ID) == string(id) && s.Suffrage != raft.Voter })
	if voter := slices.IndexFunc(servers, func(s raft.Server) bool { return s.Suffrage == raft.Voter }); voteless && voter >= 0 {
		return []byte(servers[voter].ID)
	}
	return id
}

// sanitize returns the request as Raft may take it: a copy if something changes, because the sender may still use its
// own.
func (t *transport) sanitize(q *raft.AppendEntriesRequest) *raft.AppendEntriesRequest {
	continues := t.continuesSnapshot(q)
	if !continues && q.LeaderCommitIndex <= lastCompared(q) {
		return q
	}
	own := *q
	limitCommit(&own)
	if continues {
		own.PrevLogEntry, own.PrevLogTerm = 0, 0 // Raft then compares nothing
	}
	return &own
}

// continuesSnapshot reports whether a request's entries follow the newest snapshot. Raft would compare the entry before
// them with this replica's log, which may hold another one there that was never committed (storage/contiguouslog.go).
func (t *transport) continuesSnapshot(q *raft.AppendEntriesRequest) bool {
	n := t.node.Load()
	if n == nil || q.PrevLogEntry == 0 {
		return false
	}
	end := n.snapshots.Restored()
	return end != nil && *end == storage.LogPoint{Index: q.PrevLogEntry, Term: q.PrevLogTerm}
}

// lastCompared is the last index at which a follower that accepts the request has the leader's log.
func lastCompared(q *raft.AppendEntriesRequest) uint64 {
	return q.PrevLogEntry + uint64(len(q.Entries))
}

// SetHeartbeatHandler implements raft.Transport.
func (t *transport) SetHeartbeatHandler(handle func(raft.RPC)) {
	t.Wire.SetHeartbeatHandler(func(rpc raft.RPC) {
		if !t.tryFastPath(rpc, handle) {
			t.deliver(rpc)
		}
	})
}

// tryFastPath lets a heartbeat take the fast path if this replica already follows in the heartbeat's term.
func (t *transport) tryFastPath(rpc raft.RPC, handle func(raft.RPC)) bool {
	beat, ok := rpc.Command.(*raft.AppendEntriesRequest)
	if !ok || t.excluded() != nil || !t.terms.Enter(beat.Term) {
		return false
	}
	defer t.terms.Leave()
	if n := t.node.Load(); n == nil || !n.followsIn(beat.Term) {
		return false
	}
	handle(rpc)
	return true
}

// Close implements raft.WithClose: Raft's shutdown calls it last. It waits for the heartbeats on the fast path and lets
// no more in.
func (t *transport) Close() error {
	err := t.Wire.Close()
	t.terms.Close()
	t.once.Do(func() { close(t.done) })
	return err //nolint:wrapcheck // Raft's own
}

// AppendEntries implements raft.Transport.
func (t *transport) AppendEntries(id raft.ServerID, target raft.ServerAddress, q *raft.AppendEntriesRequest, p *raft.AppendEntriesResponse) error {
	if err := t.excluded(); err != nil {
		return err
	}
	limitCommit(q)
	err := t.Wire.AppendEntries(id, target, q, p)
	if err == nil && p.Success && q.PrevLogEntry > 0 { // no heartbeat
		t.noteFollowerLog(id, q)
	}
	return err //nolint:wrapcheck // Raft's own
}

// restoreScale is the part of a snapshot, in bytes, for which Raft gives the receiver the time of one call: 2 s by
// default, so 9 hours for 1 MiB. The follower answers only when it has restored the snapshot. With just enough time for
// the bytes, the leader would give up before that and send the snapshot again. A connection on which no byte moves ends
// much earlier (idletimeout.go).
const restoreScale = 64

// InstallSnapshot implements raft.Transport. It returns when the member has restored the snapshot.
func (t *transport) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, q *raft.InstallSnapshotRequest, p *raft.InstallSnapshotResponse, data io.Reader) error {
	if err := t.excluded(); err != nil {
		return err
	}
	t.retention.Begin(id, q.LastLogIndex)
	defer t.retention.End(id)
	return t.Wire.InstallSnapshot(id, target, q, p, data) //nolint:wrapcheck // Raft's own
}

// limitCommit helps followers that do not limit the commit index themselves.
func limitCommit(q *raft.AppendEntriesRequest) {
	if last := lastCompared(q); q.LeaderCommitIndex > last {
		q.LeaderCommitIndex = last
	}
}

// AppendEntriesPipeline implements raft.Transport.
func (t *transport) AppendEntriesPipeline(id raft.ServerID, target raft.ServerAddress) (raft.AppendPipeline, error) {
	p, err := t.Wire.AppendEntriesPipeline(id, target)
	if err != nil {
		return nil, err //nolint:wrapcheck // Raft compares it
	}
	d := &drainedPipeline{AppendPipeline: p, member: id, network: t, answers: make(chan raft.AppendFuture), closed: make(chan struct{})}
	go d.drain()
	return d, nil
}

// drainedPipeline takes each answer from the network's pipeline at once and keeps it until Raft reads it. The number of
// unanswered requests stays limited. The number of kept answers is limited by the requests that the sender still makes
// after the reader has left.
type drainedPipeline struct {
	raft.AppendPipeline
	member  raft.ServerID
	network *transport
	answers chan raft.AppendFuture
	closed  chan struct{}
	once    sync.Once
}

// AppendEntries implements raft.AppendPipeline.
func (d *drainedPipeline) AppendEntries(q *raft.AppendEntriesRequest, p *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if err := d.network.excluded(); err != nil {
		return nil, err
	}
	limitCommit(q)
	return d.AppendPipeline.AppendEntries(q, p) //nolint:wrapcheck // Raft's own
}

// Consumer implements raft.AppendPipeline.
func (d *drainedPipeline) Consumer() <-chan raft.AppendFuture { return d.answers }

// Close implements raft.AppendPipeline.
func (d *drainedPipeline) Close() error {
	d.once.Do(func() { close(d.closed) })
	return d.AppendPipeline.Close() //nolint:wrapcheck // Raft's own
}

func (d *drainedPipeline) drain() {
	var kept []raft.AppendFuture
	for {
		var next raft.AppendFuture
		var answers chan raft.AppendFuture // nil, which takes nothing, while nothing is kept
		if len(kept) > 0 {
			next, answers = kept[0], d.answers
		}
		select {
		case f := <-d.AppendPipeline.Consumer():
			if f.Error() == nil && f.Response().Success {
				d.network.noteFollowerLog(d.member, f.Request())
			}
			kept = append(kept, f)
		case answers <- next:
			kept = kept[1:]
		case <-d.closed:
			return
		}
	}
}
