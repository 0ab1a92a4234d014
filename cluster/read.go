package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

// Each read uses an index that was taken after the read began. The leader hands
// an index out only after a majority has confirmed that it had reached no later
// term when it was asked, and it asks after it has taken the index. See the
// package comment for the argument.

// readIndex is a confirmed commit index.
type readIndex struct {
	index, term uint64
}

const (
	readRoundTimeout = time.Second // for one round of confirmation
	readBackoffMin   = 5 * time.Millisecond
	readBackoffMax   = 50 * time.Millisecond
)

// readBarriers finds the index that a linearizable read waits for.
type readBarriers struct {
	node    *Node
	confirm *rounds[readIndex] // rounds of this node as leader
	remote  *rounds[readIndex] // rounds asked of the leader
}

// ConfirmLeadership returns the term in which this node was the leader after
// the call began. By then it had applied every entry of earlier terms. It is
// the fence before an effect outside the cluster.
func (n *Node) ConfirmLeadership(ctx context.Context) (term uint64, err error) {
	r, err := n.reads.confirm.do(ctx)
	return r.term, err
}

// ReadBarrier returns once the local state machine holds everything that was
// acknowledged, or seen by any other linearizable read, before the call. It
// works on any member and waits for a leader until ctx ends. A removed replica
// gets no entries any more, and returns a [NotLeaderError].
func (n *Node) ReadBarrier(ctx context.Context) (index uint64, err error) {
	backoff := readBackoffMin
	for {
		if n.links.Removed() {
			return 0, n.writes.NotLeader()
		}
		r, err := n.reads.askIndex(ctx)
		if err == nil {
			return r.index, n.reads.waitApplied(ctx, r.index)
		}
		if n.tasks.Closing() {
			return 0, ErrClosed
		}
		select {
		case <-time.After(backoff):
		case <-n.tasks.Done():
			return 0, ErrClosed
		case <-ctx.Done():
			return 0, fmt.Errorf("cluster: read barrier: %w", errors.Join(context.Cause(ctx), err))
		}
		backoff = min(2*backoff, readBackoffMax)
	}
}

func (rb *readBarriers) waitApplied(ctx context.Context, index uint64) error {
	if err := rb.node.machine.WaitApplied(ctx, index); err != nil {
		return fmt.Errorf("cluster: wait for index %d: %w", index, err)
	}
	return nil
}

func (rb *readBarriers) askIndex(ctx context.Context) (readIndex, error) {
	if rb.node.raft.State() == raft.Leader {
		return rb.confirm.do(ctx)
	}
	return rb.remote.do(ctx)
}

// runRemote asks the leader for an index, once.
func (rb *readBarriers) runRemote(ctx context.Context) (readIndex, error) {
	n := rb.node
	_, id := n.raft.LeaderWithID()
	if id == "" || string(id) == n.cfg.NodeID {
		return readIndex{}, n.writes.NotLeader()
	}
	client, err := n.peers.Client(string(id))
	if err != nil {
		return readIndex{}, err
	}
	resp, err := client.ReadIndex(ctx, &peerv1.ReadIndexRequest{Node: n.cfg.NodeID})
	if err != nil {
		return readIndex{}, fmt.Errorf("cluster: read index from %s: %w", id, err)
	}
	return readIndex{index: resp.GetIndex(), term: resp.GetTerm()}, nil
}

// runConfirm runs one round of confirmation on the leader.
func (rb *readBarriers) runConfirm(ctx context.Context) (readIndex, error) {
	n := rb.node
	term := n.writes.ready.Load()
	if term == 0 || !n.raft.LeadsIn(term) {
		return readIndex{}, n.writes.NotLeader()
	}
	// The index is taken before the question. So it covers every entry that was
	// committed, and could be seen, before this round began.
	r := readIndex{index: n.raft.CommitIndex(), term: term}
	voters := n.raft.Voters()
	need, left := peers.Quorum(len(voters)), len(voters)
	answers := make(chan error, len(voters))
	for _, id := range voters {
		if id == n.cfg.NodeID {
			need, left = need-1, left-1
			continue
		}
		n.tasks.Go(func() { answers <- rb.askTerm(ctx, id, term) })
	}
	var errs []error
	for need > 0 {
		if left < need {
			return readIndex{}, fmt.Errorf("cluster: leadership not confirmed: %w", errors.Join(append(errs, n.writes.NotLeader())...))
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
			return readIndex{}, fmt.Errorf("cluster: leadership not confirmed: %w", errors.Join(append(errs, context.Cause(ctx))...))
		}
	}
	if n.raft.CurrentTerm() != term {
		return readIndex{}, n.writes.NotLeader()
	}
	return r, nil
}

// askTerm asks a voter for its term, and returns nil if that is at most term.
func (rb *readBarriers) askTerm(ctx context.Context, id string, term uint64) error {
	client, err := rb.node.peers.Client(id)
	if err != nil {
		return err
	}
	resp, err := client.ConfirmTerm(ctx, &peerv1.ConfirmTermRequest{Node: rb.node.cfg.NodeID, Term: term})
	if err != nil {
		return fmt.Errorf("cluster: confirm term with %s: %w", id, err)
	}
	if resp.GetTerm() > term {
		return fmt.Errorf("cluster: %s is at term %d, beyond %d", id, resp.GetTerm(), term)
	}
	return nil
}

// ConfirmTerm serves the peer service. A replica that may have forgotten a vote
// does not answer with a term.
func (s *peerServer) ConfirmTerm(context.Context, *peerv1.ConfirmTermRequest) (*peerv1.ConfirmTermResponse, error) {
	if err := s.node.gate.MayConfirm(); err != nil {
		return nil, status.Error(codes.FailedPrecondition, err.Error())
	}
	return &peerv1.ConfirmTermResponse{Term: s.node.raft.CurrentTerm()}, nil
}

// ReadIndex serves the peer service.
func (s *peerServer) ReadIndex(ctx context.Context, _ *peerv1.ReadIndexRequest) (*peerv1.ReadIndexResponse, error) {
	r, err := s.node.reads.confirm.do(ctx)
	if err != nil {
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	return &peerv1.ReadIndexResponse{Index: r.index, Term: r.term}, nil
}
