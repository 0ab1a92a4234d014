package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// A command other than an entry of transitions is a Raft entry of its own, outside the group commit (submit.go). Every
// proposal ends as applied, definitely not applied, or unknown.

// proposer hands single commands to Raft, and turns Raft's answers into outcomes.
type proposer struct {
	*writeGate
	self     string
	maxBytes int
	machine  Machine
	records  recordQueue
	latency  atomic.Int64 // of the group commit's entries, smoothed, in nanoseconds
}

// Propose commits one command other than an entry and returns the state machine's result. If the state machine refuses
// the command, the result's Err says why.
func (n *Node) Propose(ctx context.Context, t command.Type, body []byte) (*fsm.Result, error) {
	if !n.writes.accepting() {
		return nil, n.writes.refusal()
	}
	if why := n.diskWatch.Refusal(); why != "" && (t == command.TypeSessionOpen || n.disk.Status().Full) {
		return nil, newDiskError(n.cfg.NodeID, why) // the duties may use the reserve, down to its floor
	}
	return n.proposer.propose(ctx, t, body)
}

// propose commits a command without the checks of Propose, so a leader can use it before it takes writes.
func (pr *proposer) propose(ctx context.Context, t command.Type, body []byte) (*fsm.Result, error) {
	frame := command.EncodeFrame(nil, t, body)
	if len(frame) > pr.maxBytes {
		return nil, &TooLargeError{What: "bytes", Size: len(frame), Limit: pr.maxBytes}
	}
	if isRecord(t, body) {
		future, err := pr.records.join(ctx, frame, time.Duration(pr.latency.Load()))
		if err != nil {
			return nil, err
		}
		if future != nil {
			return pr.awaitResult(ctx, future)
		}
	}
	pr.awaitRelease(ctx)
	timeout := enqueueTimeout
	if deadline, ok := ctx.Deadline(); ok {
		timeout = max(min(timeout, time.Until(deadline)), time.Nanosecond)
	}
	return pr.awaitResult(ctx, pr.raft.Apply(frame, timeout))
}

// Commit is propose for callers that need no result: a refusal by the state machine is an error too.
func (pr *proposer) Commit(ctx context.Context, t command.Type, body []byte) error {
	result, err := pr.propose(ctx, t, body)
	if err != nil {
		return err
	}
	return result.Err
}

// RecordAction adds an action of this leader to the audit trail, before the leader takes it.
func (pr *proposer) RecordAction(ctx context.Context, method, subject string) error {
	action := cursor.OperatorAction{Who: "node/" + pr.self, Method: method, Subject: subject}
	_, err := pr.propose(ctx, command.TypeCursor, cursor.Append(nil, action))
	return err
}

// Await waits for a future and classifies its error. It gives up when ctx is cancelled or the node closes, because Raft
// may never answer.
func (pr *proposer) Await(ctx context.Context, future raft.Future) error {
	switch answered, err := pr.tasks.Await(ctx, future); {
	case err == nil:
		return nil
	case answered:
		return pr.classify(err)
	case ctx.Err() != nil:
		return &UnknownOutcomeError{Cause: context.Cause(ctx)}
	default:
		return &UnknownOutcomeError{Cause: ErrClosed}
	}
}

// awaitResult waits for the state machine's result of a command.
func (pr *proposer) awaitResult(ctx context.Context, future raft.ApplyFuture) (*fsm.Result, error) {
	if err := pr.Await(ctx, future); err != nil {
		return nil, err
	}
	// A state machine that panicked still answers, but not with a result.
	result, ok := future.Response().(*fsm.Result)
	if !ok || result == nil {
		return nil, &UnknownOutcomeError{Cause: fmt.Errorf("cluster: the state machine answered %T", future.Response())}
	}
	if err := pr.machine.Fatal(); err != nil {
		return nil, &UnknownOutcomeError{Cause: err}
	}
	return result, nil
}

// classify says what an error of Raft's Apply means for the caller.
func (pr *proposer) classify(err error) error {
	switch {
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return errors.Join(pr.NotLeader(), fmt.Errorf("%w: %w", ErrNotApplied, err))
	case errors.Is(err, raft.ErrEnqueueTimeout):
		return &OverloadError{RetryAfter: pr.retryAfter(), Reason: "the log does not take more"}
	case errors.Is(err, raft.ErrAbortedByRestore), errors.Is(err, storage.ErrDiskFull):
		return fmt.Errorf("%w: %w", ErrNotApplied, err)
	default:
		return &UnknownOutcomeError{Cause: err}
	}
}

// observe adds the latency of one entry to the moving average.
func (pr *proposer) observe(d time.Duration) {
	old := pr.latency.Load()
	pr.latency.Store(old + (int64(d)-old)/8)
}

// retryAfter returns the delay that an overloaded node asks its callers for.
func (pr *proposer) retryAfter() time.Duration {
	return min(max(time.Duration(pr.latency.Load()), minRetry), maxRetry)
}
