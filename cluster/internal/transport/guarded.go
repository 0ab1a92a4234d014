package transport

import (
	"errors"
	"io"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// Wire is a network between replicas, as Raft uses it.
type Wire interface {
	raft.Transport
	raft.WithPreVote
	raft.WithClose
}

// Guard decides which messages a replica exchanges, and records the acks and votes that it receives.
type Guard interface {
	// Excluded reports whether the replica must neither send nor receive a message.
	Excluded() bool
	// Compare returns an error unless the replica has compared records with a peer since a time. It may call the peer.
	Compare(id string, since time.Time) error
	// MayVote returns an error if the replica must not vote, not even for itself.
	MayVote() error
	// MayFollow returns an error if the replica must take no entries, or no snapshot, from a leader.
	MayFollow(leader string, snapshot bool) error
	// MayTake returns an error if the replica must neither send nor take a message of this term. candidate is the end
	// of the log that the message asks a vote for, and nil for a leader's message.
	MayTake(term uint64, candidate *storage.LogPoint) error
	// NoteLogEnd records that a replica holds the log of term's leader up to index.
	NoteLogEnd(id string, term, index uint64)
	// NoteVote records that a replica voted for this one.
	NoteVote(id string, term uint64)
}

// ErrExcluded says that a message or a connection was refused because this replica takes no part in Raft.
var ErrExcluded = errors.New("cluster: this replica takes no part: the others have not confirmed its state")

var errNoVote = errors.New("cluster: this member has no vote, so it does not stand for election")

var errPastTerm = errors.New("cluster: the request is of a past term")

// Guarded is a Wire with the safeguards that the package comment lists.
type Guarded struct {
	Wire
	Terms     storage.TermFence // the stable store raises it
	Retention storage.Keeper    // the log store keeps the entries that it asks for

	guard    Guard
	full     int           // entries in a full request
	incoming chan raft.RPC // for Raft's main goroutine
	node     atomic.Pointer[localRaft]
	done     chan struct{}
	once     sync.Once
}

// localRaft answers the transport's questions about its replica.
type localRaft struct {
	id        string
	term      func() uint64
	followsIn func(term uint64) bool
	stale     func() raft.ServerAddress // the leader that Raft has on record although it is a candidate
	servers   func() []raft.Server      // of the latest configuration
	snapshots *storage.ConfigWatch
	durable   func(index uint64) error
}

func (n *localRaft) isOwnVote(s raft.Server) bool {
	return string(s.ID) == n.id && s.Suffrage == raft.Voter
}

// NewGuarded consumes the messages that arrive on wire, until Close. full is Raft's MaxAppendEntries.
func NewGuarded(wire Wire, guard Guard, full int) *Guarded {
	t := &Guarded{Wire: wire, guard: guard, full: full, incoming: make(chan raft.RPC), done: make(chan struct{})}
	go t.receive()
	return t
}

// Attach connects the transport to the Raft that has started on it. Until then, nothing takes the fast path,
// and the log must be written synchronously. durable waits until the log is on the disk up to an index.
func (t *Guarded) Attach(id string, r *raft.Raft, snapshots *storage.ConfigWatch, durable func(index uint64) error) {
	in := func(term uint64) bool { return r.CurrentTerm() == term && r.State() == raft.Follower }
	servers := func() []raft.Server { return r.GetConfiguration().Configuration().Servers }
	stale := func() raft.ServerAddress {
		if leader, _ := r.LeaderWithID(); r.State() == raft.Candidate { // in this order: a candidate may win in between
			return leader
		}
		return ""
	}
	t.node.Store(&localRaft{id, r.CurrentTerm, in, stale, servers, snapshots, durable})
}

func (t *Guarded) receive() {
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
func (t *Guarded) Consumer() <-chan raft.RPC { return t.incoming }

// deliver hands a message to Raft's main goroutine.
func (t *Guarded) deliver(rpc raft.RPC) {
	if err := t.admit(senderOf(rpc.Command), rpc.Command); err != nil {
		rpc.Respond(nil, err)
		return
	}
	switch q := rpc.Command.(type) {
	case *raft.AppendEntriesRequest:
		if q.PrevLogEntry > 0 { // not a heartbeat; a leader may send entries before they are on its own disk
			t.guard.NoteLogEnd(string(q.ID), q.Term, q.LeaderCommitIndex)
		}
		rpc.Command = t.sanitize(q)
	case *raft.RequestPreVoteRequest:
		own := *q
		own.ID, rpc.Command = t.candidateID(q.ID), &own
		if leader := t.staleLeader(); leader != "" {
			own.Addr = []byte(leader) // Raft only compares it with its leader's, and logs it
		}
	case *raft.RequestVoteRequest:
		own := *q
		own.ID, rpc.Command = t.candidateID(q.ID), &own
		own.LeadershipTransfer = q.LeadershipTransfer || t.staleLeader() != ""
	}
	select {
	case t.incoming <- rpc:
	case <-t.done:
	}
}

// mayTalk returns an error if this replica exchanges no message with a peer.
func (t *Guarded) mayTalk(peer raft.ServerID) error {
	if t.guard.Excluded() {
		return ErrExcluded
	}
	return t.guard.Compare(string(peer), time.Time{})
}

// mayReplicate is mayTalk for a leader's request. A deposed leader's goroutine may have read the request's entries
// while its successor replaced them, and so may have joined two logs. The term rises before any entry is replaced.
func (t *Guarded) mayReplicate(peer raft.ServerID, term uint64) error {
	if n := t.node.Load(); n != nil && n.term() > term {
		return errPastTerm
	}
	return t.mayTalk(peer)
}

// senderOf returns the replica that a request comes from.
func senderOf(request any) raft.ServerID {
	if q, ok := request.(raft.WithRPCHeader); ok {
		return raft.ServerID(q.GetRPCHeader().ID)
	}
	return ""
}

// admit returns an error if this replica does not exchange a message with a peer.
func (t *Guarded) admit(peer raft.ServerID, message any) error {
	if err := t.mayTalk(peer); err != nil {
		return err
	}
	switch q := message.(type) {
	case *raft.AppendEntriesRequest:
		return errors.Join(t.guard.MayTake(q.Term, nil), t.guard.MayFollow(string(q.ID), false))
	case *raft.InstallSnapshotRequest:
		return errors.Join(t.guard.MayTake(q.Term, nil), t.guard.MayFollow(string(q.ID), true))
	case *raft.RequestPreVoteRequest: // in any term: it promises nothing, and a candidate's term rises only after one
		return t.guard.MayTake(math.MaxUint64, &storage.LogPoint{Index: q.LastLogIndex, Term: q.LastLogTerm})
	case *raft.RequestVoteRequest:
		return t.guard.MayTake(q.Term, &storage.LogPoint{Index: q.LastLogIndex, Term: q.LastLogTerm})
	case *raft.TimeoutNowRequest:
		return t.mustBeVoter()
	}
	return nil
}

// mustBeVoter returns an error if this member has no vote in its latest configuration.
func (t *Guarded) mustBeVoter() error {
	if n := t.node.Load(); n != nil && !slices.ContainsFunc(n.servers(), n.isOwnVote) {
		return errNoVote
	}
	return nil
}

// mayAskForVotes returns an error if this replica must not send its request for a vote or a pre-vote. A candidate votes
// for itself. It can have lost its vote although it took TimeoutNow, if Raft was storing the demotion at that moment.
func (t *Guarded) mayAskForVotes(peer raft.ServerID, request any) error {
	return errors.Join(t.admit(peer, request), t.guard.MayVote(), t.mustBeVoter())
}

// candidateID returns the id under which Raft sees a candidate: always a voter's.
//
// Raft refuses a candidate that is no voter in this replica's configuration. If this replica missed the candidate's
// addition or promotion and the leader is gone, neither of the two could then be elected, although they are a majority.
// Raft uses the id for this check alone, and records the vote by address.
func (t *Guarded) candidateID(id []byte) []byte {
	n := t.node.Load()
	if n == nil {
		return id
	}
	for _, s := range n.servers() {
		if s.Suffrage == raft.Voter {
			return []byte(s.ID)
		}
	}
	return id
}

// staleLeader returns the address of a leader for whose sake Raft would refuse votes, although it is a candidate.
//
// A candidate stays one when its term's leader sends it a snapshot, or anything at all after TimeoutNow. Raft records
// the sender as its leader nonetheless, and forgets a leader only when its state changes. If that leader is gone and
// the candidate's log is too short to win, it would refuse every other candidate for ever.
func (t *Guarded) staleLeader() raft.ServerAddress {
	if n := t.node.Load(); n != nil {
		return n.stale()
	}
	return ""
}

// sanitize returns the request as Raft may take it: a copy if something changes, because the sender may still use its
// own.
func (t *Guarded) sanitize(q *raft.AppendEntriesRequest) *raft.AppendEntriesRequest {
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
func (t *Guarded) continuesSnapshot(q *raft.AppendEntriesRequest) bool {
	n := t.node.Load()
	if n == nil || q.PrevLogEntry == 0 {
		return false
	}
	end := n.snapshots.Restored()
	return end != nil && *end == storage.LogPoint{Index: q.PrevLogEntry, Term: q.PrevLogTerm}
}

func isHeartbeat(q *raft.AppendEntriesRequest) bool {
	return q.PrevLogEntry == 0 && len(q.Entries) == 0
}

// lastCompared is the last index at which a follower that accepts the request has the leader's log.
func lastCompared(q *raft.AppendEntriesRequest) uint64 {
	return q.PrevLogEntry + uint64(len(q.Entries))
}

// reachesOwnTerm reports whether a follower that accepts the request holds an entry of the request's term. Only then is
// its ack a promise. A leader commits nothing on other acks, and they may need no write, so they can come from a
// follower that has failed to write the term and is about to exit.
func reachesOwnTerm(q *raft.AppendEntriesRequest) bool {
	if n := len(q.Entries); n > 0 {
		return q.Entries[n-1].Term == q.Term
	}
	return q.PrevLogTerm == q.Term
}

// SetHeartbeatHandler implements raft.Transport.
func (t *Guarded) SetHeartbeatHandler(handle func(raft.RPC)) {
	t.Wire.SetHeartbeatHandler(func(rpc raft.RPC) {
		if !t.tryFastPath(rpc, handle) {
			t.deliver(rpc)
		}
	})
}

// tryFastPath lets a heartbeat take the fast path if this replica already follows in the heartbeat's term.
//
// Unlike admit, it does not ask MayFollow. A heartbeat commits nothing, and votes do not compare histories, so this
// replica would depose and elect a leader with another history again and again, until the operator stops that leader.
func (t *Guarded) tryFastPath(rpc raft.RPC, handle func(raft.RPC)) bool {
	beat, ok := rpc.Command.(*raft.AppendEntriesRequest)
	if !ok || t.mayTalk(senderOf(beat)) != nil || t.guard.MayTake(beat.Term, nil) != nil || !t.Terms.Enter(beat.Term) {
		return false
	}
	defer t.Terms.Leave()
	if n := t.node.Load(); n == nil || !n.followsIn(beat.Term) {
		return false
	}
	handle(rpc)
	return true
}

// Close implements raft.WithClose: Raft's shutdown calls it last. It waits for the heartbeats on the fast path and lets
// no more in.
func (t *Guarded) Close() error {
	err := t.Wire.Close()
	t.Terms.Close()
	t.once.Do(func() { close(t.done) })
	return err
}

// AppendEntries implements raft.Transport.
func (t *Guarded) AppendEntries(
	id raft.ServerID, target raft.ServerAddress, q *raft.AppendEntriesRequest, p *raft.AppendEntriesResponse,
) error {
	if err := t.mayReplicate(id, q.Term); err != nil {
		return err
	}
	full := t.full
	if limitBytes(q) {
		full = len(q.Entries)
	}
	limitCommit(q)
	err := t.Wire.AppendEntries(id, target, q, p)
	if err != nil || !p.Success || isHeartbeat(q) { // a heartbeat says nothing about logs
		return err
	}
	t.Retention.Confirmed(id, q, full)
	if reachesOwnTerm(q) {
		t.guard.NoteLogEnd(string(id), q.Term, lastCompared(q))
	}
	if n := t.node.Load(); n != nil {
		return n.durable(lastCompared(q))
	}
	return nil
}

// AppendEntriesPipeline implements raft.Transport. There is no pipeline: a follower syncs each request on its own, so
// entries commit sooner if all that arrived during one sync form the next request. A follower that merges requests is
// no faster: an order still waits for the sync that has begun, and each request costs CPU time. Raft's pipeline can
// also block its sender for ever (hashicorp/raft #612).
func (t *Guarded) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

// InstallSnapshot implements raft.Transport. It returns when the member has restored the snapshot.
func (t *Guarded) InstallSnapshot(
	id raft.ServerID, target raft.ServerAddress,
	q *raft.InstallSnapshotRequest, p *raft.InstallSnapshotResponse, data io.Reader,
) error {
	if err := t.mayReplicate(id, q.Term); err != nil {
		return err
	}
	t.Retention.Begin(id, q.LastLogIndex)
	defer t.Retention.End(id)
	return t.Wire.InstallSnapshot(id, target, q, p, data)
}

// fullRequest is the number of bytes from which a request takes no further entry. Raft counts only entries, and gives
// every request the same time, so a follower behind a slow link would never receive a large one.
const fullRequest = 512 << 10

// limitBytes cuts a request, and reports whether it is full. Raft reads from the request what the follower has got.
func limitBytes(q *raft.AppendEntriesRequest) bool {
	sum := 0
	for i, e := range q.Entries {
		if sum += len(e.Data); sum >= fullRequest {
			q.Entries = q.Entries[:i+1]
			return true
		}
	}
	return false
}

// limitCommit lowers the commit index of a request to the last entry that the request matches.
func limitCommit(q *raft.AppendEntriesRequest) {
	if last := lastCompared(q); q.LeaderCommitIndex > last {
		q.LeaderCommitIndex = last
	}
}

// RequestPreVote implements raft.WithPreVote.
func (t *Guarded) RequestPreVote(
	id raft.ServerID, target raft.ServerAddress, q *raft.RequestPreVoteRequest, p *raft.RequestPreVoteResponse,
) error {
	if err := t.mayAskForVotes(id, q); err != nil {
		return err
	}
	return t.Wire.RequestPreVote(id, target, q, p)
}

// RequestVote implements raft.Transport.
func (t *Guarded) RequestVote(
	id raft.ServerID, target raft.ServerAddress, q *raft.RequestVoteRequest, p *raft.RequestVoteResponse,
) error {
	if err := t.mayAskForVotes(id, q); err != nil {
		return err
	}
	err := t.Wire.RequestVote(id, target, q, p)
	if err == nil && p.Granted {
		t.guard.NoteVote(string(id), q.Term)
	}
	return err
}

// TimeoutNow implements raft.Transport.
func (t *Guarded) TimeoutNow(
	id raft.ServerID, target raft.ServerAddress, q *raft.TimeoutNowRequest, p *raft.TimeoutNowResponse,
) error {
	if err := t.mayTalk(id); err != nil {
		return err
	}
	return t.Wire.TimeoutNow(id, target, q, p)
}

// TimeoutNow tells a member to start an election at once.
func TimeoutNow(via Wire, self storage.Peer, to raft.Server) error {
	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(self.ID), Addr: []byte(self.Addr)}
	return via.TimeoutNow(to.ID, to.Address, &raft.TimeoutNowRequest{RPCHeader: header}, &raft.TimeoutNowResponse{})
}
