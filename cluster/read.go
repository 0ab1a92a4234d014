package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"
)

const (
	readBackoffMin = 5 * time.Millisecond
	readBackoffMax = 50 * time.Millisecond
)

// ConfirmLeadership returns the term in which this node was the leader after
// the call began. By then it had applied every entry of earlier terms. It is
// the fence before an effect outside the cluster.
func (n *Node) ConfirmLeadership(ctx context.Context) (term uint64, err error) {
	r, err := n.reads.Confirm(ctx)
	return r.Term, err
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
		r, err := n.reads.Index(ctx)
		if err == nil {
			if err = n.machine.WaitApplied(ctx, r.Commit); err != nil {
				err = fmt.Errorf("cluster: wait for index %d: %w", r.Commit, err)
			}
			return r.Commit, err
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
