// Package readindex finds the log index that a linearizable read must wait for, and confirms leadership.
//
//	reader := readindex.New("node1", r, leader, gate, set, tasks)
//	index, err := reader.Index(ctx)   // on any replica; read once index.Commit is applied
//	index, err = reader.Confirm(ctx)  // on the leader, before an effect outside the cluster
//
// It follows the ReadIndex scheme (Ongaro's thesis, section 6.4), with its own confirmation. hashicorp/raft's
// VerifyLeader counts heartbeat responses that were sent before the call, and so can succeed on a leader that has been
// replaced.
//
// # Why it is safe
//
// The leader of term T has committed a term marker, so its commit index covers all earlier terms. It reads that index,
// and then asks the voters for their current term. A voter raises its term before it votes. If a majority, the leader
// included, is still at a term of at most T after the question was sent, no later leader had been elected at that time.
// So the index covers every write that was acknowledged, and every state that was read, before the call. A voter that
// may have lost its vote does not answer, and an answer counts only after the two replicas have compared their records
// (package admission). Nothing rests on the speed of a clock.
//
// Concurrent reads share a round, but only one that begins after they arrived. An index is never reused for a retry.
package readindex

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

// roundTimeout bounds one round of confirmation.
const roundTimeout = time.Second

// Index is a commit index that a quorum has confirmed, and the term of its leader.
type Index struct{ Commit, Term uint64 }

// Raft is what a reader needs of the consensus instance.
type Raft interface {
	Leads() bool
	LeadsIn(term uint64) bool
	LeaderID() string
	CurrentTerm() uint64
	CommitIndex() uint64
	Voters() []string
}

// Leader tells whether this replica has finished taking over.
type Leader interface {
	// ReadyTerm returns the term whose marker this leader has applied, or 0.
	ReadyTerm() uint64
	// NotLeader returns the error that sends a caller to the leader.
	NotLeader() error
}

// Gate tells whose answers count.
type Gate interface {
	// Compare returns an error unless this replica has compared records with a peer since a time. It may call the peer.
	Compare(id string, since time.Time) error
}

// connection is the one over which a voter last answered.
type connection struct {
	local string    // this replica's end
	since time.Time // of the first answer
}

// Reader obtains read indexes. It is safe for concurrent use.
type Reader struct {
	self       string
	raft       Raft
	leader     Leader
	gate       Gate
	peers      *peers.Set
	tasks      *task.Group
	confirm    *rounds[Index] // of this replica as the leader
	remote     *rounds[Index] // asked of the leader
	unanswered atomic.Uint64  // see Unanswered

	mu    sync.Mutex            // guards conns; nothing blocks under it
	conns map[string]connection // by voter
}

// New returns the reader of replica self.
func New(self string, r Raft, leader Leader, gate Gate, set *peers.Set, tasks *task.Group) *Reader {
	rd := &Reader{
		self: self, raft: r, leader: leader, gate: gate, peers: set, tasks: tasks, conns: map[string]connection{},
	}
	rd.confirm = &rounds[Index]{run: rd.runConfirm, timeout: roundTimeout, spawn: tasks.Go}
	rd.remote = &rounds[Index]{run: rd.runRemote, timeout: roundTimeout, spawn: tasks.Go}
	return rd
}

// Confirm has a quorum confirm that this replica was the leader after the call began.
func (rd *Reader) Confirm(ctx context.Context) (Index, error) { return rd.confirm.do(ctx) }

// Unanswered returns the term of this replica's last confirmation if too few voters have replied to it, and otherwise 0.
// It then asks them again in the background, so the result does not depend on who else wants a confirmation.
func (rd *Reader) Unanswered() uint64 {
	term := rd.unanswered.Load()
	if term != 0 {
		rd.confirm.join()
	}
	return term
}

// Index makes one attempt to get a read index, from this replica or from the leader.
func (rd *Reader) Index(ctx context.Context) (Index, error) {
	if rd.raft.Leads() {
		return rd.confirm.do(ctx)
	}
	return rd.remote.do(ctx)
}

// runRemote asks the leader for an index, once.
func (rd *Reader) runRemote(ctx context.Context) (Index, error) {
	id := rd.raft.LeaderID()
	if id == "" || id == rd.self {
		return Index{}, rd.leader.NotLeader()
	}
	client, err := rd.peers.Client(id)
	if err != nil {
		return Index{}, err
	}
	resp, err := client.ReadIndex(ctx, &peerv1.ReadIndexRequest{Node: rd.self})
	if err != nil {
		return Index{}, fmt.Errorf("cluster: read index from %s: %w", id, err)
	}
	return Index{Commit: resp.GetIndex(), Term: resp.GetTerm()}, nil
}

// runConfirm runs one round of confirmation on the leader.
func (rd *Reader) runConfirm(ctx context.Context) (Index, error) {
	term := rd.leader.ReadyTerm()
	if term == 0 || !rd.raft.LeadsIn(term) {
		return Index{}, rd.leader.NotLeader()
	}
	// The index is taken before the question. So it covers every entry that was
	// committed, and could be seen, before this round began.
	r := Index{Commit: rd.raft.CommitIndex(), Term: term}
	voters := rd.raft.Voters()
	errs := rd.askVoters(ctx, voters, term)
	// A voter that refuses would elect no other leader either. If that leaves too few, this leader is as good as any.
	if errs == nil || len(voters)-1-refusals(errs) < peers.Quorum(len(voters)) {
		rd.unanswered.Store(0)
	} else {
		rd.unanswered.Store(term)
	}
	if errs != nil {
		return Index{}, fmt.Errorf("cluster: leadership not confirmed: %w", errors.Join(errs...))
	}
	if rd.raft.CurrentTerm() != term {
		return Index{}, rd.leader.NotLeader()
	}
	return r, nil
}

// askVoters returns nil once a majority is at most at a term, and otherwise the causes.
func (rd *Reader) askVoters(ctx context.Context, voters []string, term uint64) []error {
	need, left := peers.Quorum(len(voters)), len(voters)
	answers := make(chan error, len(voters))
	for _, id := range voters {
		if id == rd.self {
			need, left = need-1, left-1
			continue
		}
		rd.tasks.Go(func() { answers <- rd.askTerm(ctx, id, term) })
	}
	var errs []error
	for need > 0 {
		if left < need {
			return append(errs, rd.leader.NotLeader())
		}
		select {
		case err := <-answers:
			left--
			if err == nil {
				need--
			} else {
				errs = append(errs, err)
			}
		case <-ctx.Done():
			return append(errs, context.Cause(ctx))
		}
	}
	return nil
}

// askTerm asks a voter for its term, and returns nil if that is at most term.
func (rd *Reader) askTerm(ctx context.Context, id string, term uint64) error {
	client, err := rd.peers.Client(id)
	if err != nil {
		return err
	}
	var via peer.Peer
	resp, err := client.ConfirmTerm(ctx, &peerv1.ConfirmTermRequest{Node: rd.self, Term: term}, grpc.Peer(&via))
	if err == nil {
		err = rd.gate.Compare(id, rd.connectedSince(id, fmt.Sprint(via.LocalAddr)))
	}
	if err != nil {
		return fmt.Errorf("cluster: confirm term with %s: %w", id, err)
	}
	if resp.GetTerm() > term {
		return fmt.Errorf("cluster: %s is at term %d, beyond %d", id, resp.GetTerm(), term)
	}
	return nil
}

// connectedSince returns when a voter first answered over the connection with this local address. gRPC reconnects
// silently, and a new connection may lead to a process that has started on an older copy of the voter's disk.
func (rd *Reader) connectedSince(id, local string) time.Time {
	rd.mu.Lock()
	defer rd.mu.Unlock()
	if rd.conns[id].local != local {
		rd.conns[id] = connection{local: local, since: time.Now()}
	}
	return rd.conns[id].since
}

// refusals counts the voters that have replied that they do not tell their term.
func refusals(errs []error) (n int) {
	for _, err := range errs {
		if status.Code(err) == codes.FailedPrecondition {
			n++
		}
	}
	return n
}
