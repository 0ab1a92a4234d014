package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// A command other than an entry of transitions goes to Raft alone, beside the group commit (submit.go). Every proposal
// ends as applied, definitely not applied, or unknown.

// proposer hands single commands to Raft, and turns Raft's answers into outcomes.
type proposer struct{ node *Node }

// Propose commits one command other than an entry and returns the state machine's result. If the state machine refuses
// the command, the result's Err says why.
func (n *Node) Propose(ctx context.Context, t command.Type, body []byte) (*fsm.Result, error) {
	if !n.accepting() {
		return nil, n.refusal()
	}
	if e := n.diskWatch.room(); e != nil && (t == command.TypeSessionOpen || n.disk.Status().Full) {
		return nil, e // the duties' small commands still have room until the floor
	}
	return n.proposer.propose(ctx, t, body)
}

// propose commits a command without the checks of Propose, so a leader can use it before it takes writes.
func (pr *proposer) propose(ctx context.Context, t command.Type, body []byte) (*fsm.Result, error) {
	n := pr.node
	frame := command.EncodeFrame(nil, t, body)
	if len(frame) > n.cfg.MaxEntryBytes {
		return nil, &TooLargeError{What: "bytes", Size: len(frame), Limit: n.cfg.MaxEntryBytes}
	}
	n.handover.awaitRelease(ctx)
	timeout := enqueueTimeout
	if deadline, ok := ctx.Deadline(); ok {
		timeout = max(min(timeout, time.Until(deadline)), time.Nanosecond)
	}
	return pr.await(ctx, n.raft.Apply(frame, timeout))
}

// recordAction records an action of this leader in the audit trail, before the
// leader takes it.
func (pr *proposer) recordAction(ctx context.Context, method, subject string) error {
	n := pr.node
	action := cursor.OperatorAction{Who: "node/" + n.cfg.NodeID, Method: method, Subject: subject}
	_, err := pr.propose(ctx, command.TypeCursor, cursor.Append(nil, action))
	return err
}

// await waits for a future, but no longer than the context and the node live, because Raft may never answer it.
func (pr *proposer) await(ctx context.Context, future raft.ApplyFuture) (*fsm.Result, error) {
	n := pr.node
	select {
	case err := <-task.Await(future):
		if err != nil {
			return nil, pr.classify(err)
		}
	case <-ctx.Done():
		return nil, &UnknownOutcomeError{Cause: context.Cause(ctx)}
	case <-n.tasks.Done():
		return nil, &UnknownOutcomeError{Cause: ErrClosed}
	}
	// A panicking state machine still answers; only its own result counts.
	result, ok := future.Response().(*fsm.Result)
	if !ok || result == nil {
		return nil, &UnknownOutcomeError{Cause: fmt.Errorf("cluster: the state machine answered %T", future.Response())}
	}
	if err := n.machine.Fatal(); err != nil {
		return nil, &UnknownOutcomeError{Cause: err}
	}
	return result, nil
}

// classify says what an error of Raft's Apply means for the caller.
func (pr *proposer) classify(err error) error {
	n := pr.node
	switch {
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return errors.Join(n.notLeader(), fmt.Errorf("%w: %w", ErrNotApplied, err))
	case errors.Is(err, raft.ErrEnqueueTimeout):
		return &OverloadError{RetryAfter: n.commits.retryAfter(), Reason: "the log does not take more"}
	case errors.Is(err, raft.ErrAbortedByRestore), errors.Is(err, storage.ErrDiskFull):
		return fmt.Errorf("%w: %w", ErrNotApplied, err)
	default:
		return &UnknownOutcomeError{Cause: err}
	}
}
