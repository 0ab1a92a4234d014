package simulation

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
)

// A client never gives a transition up and never changes its sequence or key.

// record is one acknowledged transition.
type record struct {
	submission command.Submission
	receipt    session.Receipt
}

// client has one session.
type client struct {
	sim     *simulation
	session uint64
	next    uint64 // sequence
	keys    int    // how many idempotency keys it has used
	leased  bool   // its session is that of a lease, so it may be fenced
}

// acknowledged collects the receipts of all clients.
type acknowledged struct {
	mu      sync.Mutex
	records []record
	unknown int
	index   uint64 // highest Raft index of a receipt
}

// leaderDo runs call at the leader until it succeeds.
func (c *client) leaderDo(ctx context.Context, call func(n *cluster.Node) error) error {
	for {
		for _, r := range c.sim.replicas {
			p := r.current()
			if p.isOff() || !p.node.IsLeader() {
				continue
			}
			err := call(p.node)
			var unknown *cluster.UnknownOutcomeError
			switch {
			case err == nil:
				return nil
			case errors.As(err, &unknown):
				c.sim.acked.mu.Lock()
				c.sim.acked.unknown++
				c.sim.acked.mu.Unlock()
			case !retryable(err):
				return err
			}
		}
		if !harness.Sleep(ctx, c.sim.random.upTo(40*time.Millisecond)+time.Millisecond) {
			return fmt.Errorf("session %d, sequence %d: %w", c.session, c.next, context.Cause(ctx))
		}
	}
}

// retryable reports whether a call may succeed at the next leader, or later.
func retryable(err error) bool {
	return errors.As(err, new(*cluster.NotLeaderError)) || errors.As(err, new(*cluster.OverloadError)) ||
		errors.As(err, new(*cluster.DiskError)) || errors.Is(err, context.Canceled) ||
		errors.Is(err, context.DeadlineExceeded) || errors.Is(err, cluster.ErrClosed) || errors.Is(err, cluster.ErrNotApplied)
}

// propose commits a command that is safe to repeat. Its refusal is the error.
func (c *client) propose(ctx context.Context, t command.Type, body func(nowMs int64) []byte) (r *fsm.Result, err error) {
	err = c.leaderDo(ctx, func(n *cluster.Node) error {
		attempt, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		if r, err = n.Propose(attempt, t, body(n.TimeMs())); err != nil {
			return err
		}
		return r.Err
	})
	return r, err
}

func (c *client) open(ctx context.Context, nonce byte) error {
	r, err := c.propose(ctx, command.TypeSessionOpen, func(nowMs int64) []byte {
		return command.SessionOpen{Nonce: [16]byte{nonce}, Owner: "simulation", TimeMs: nowMs}.Append(nil)
	})
	if err == nil {
		c.session, c.next = r.Session, 1
	}
	return err
}

// read makes linearizable reads at any replica until ctx ends. Each must see all that was acknowledged before it began.
func (s *simulation) read(ctx context.Context) {
	for ctx.Err() == nil {
		time.Sleep(s.random.upTo(400 * time.Millisecond))
		s.acked.mu.Lock()
		acked := s.acked.index
		s.acked.mu.Unlock()
		p := s.replicas[s.random.below(len(s.replicas))].current()
		if p.probeRead() == nil && p.machine.AppliedIndex() < acked {
			s.checks.fail("a linearizable read at %s lacks entry %d, which was acknowledged before", p.replica.id, acked)
		}
	}
}

// number gives transitions the session's next sequences.
func (c *client) number(ts []command.Transition) []command.Submission {
	subs := make([]command.Submission, len(ts))
	for i, t := range ts {
		subs[i] = command.Submission{Session: c.session, Sequence: c.next + uint64(i), Transition: t}
	}
	c.next += uint64(len(ts))
	return subs
}

// withKeys gives transitions new idempotency keys instead.
func (c *client) withKeys(ts []command.Transition) []command.Submission {
	subs := make([]command.Submission, len(ts))
	for i, t := range ts {
		c.keys++
		subs[i] = command.Submission{Key: session.NewKey(fmt.Sprint(c.session), fmt.Sprint(c.keys)), Transition: t}
	}
	return subs
}

// send has a group of submissions answered, and records those that were executed.
func (c *client) send(ctx context.Context, subs []command.Submission) ([]session.Receipt, error) {
	receipts, err := c.receipts(ctx, subs)
	if err != nil {
		return nil, err
	}
	c.sim.acked.mu.Lock()
	defer c.sim.acked.mu.Unlock()
	for i := range subs {
		if receipts[i].Status == session.Reverted || receipts[i].Status == session.Fenced {
			continue // removed before the client had its receipt, or never executed
		}
		c.sim.acked.records = append(c.sim.acked.records, record{subs[i], receipts[i]})
		c.sim.acked.index = max(c.sim.acked.index, receipts[i].Index)
	}
	return receipts, nil
}

func (c *client) receipts(ctx context.Context, subs []command.Submission) (receipts []session.Receipt, err error) {
	err = c.leaderDo(ctx, func(n *cluster.Node) error {
		attempt, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		var position fsm.Position
		receipts, position, err = n.Submit(attempt, subs, nil)
		if err != nil {
			return err
		}
		for i, r := range receipts {
			executed := r.Status == session.Executed || r.Status == session.Duplicate || r.Status == session.Reverted
			if !executed && (!c.leased || r.Status != session.Fenced) {
				return fmt.Errorf("session %d, sequence %d at index %d: status %v", c.session, subs[i].Sequence, position.Index, r.Status)
			}
		}
		return nil
	})
	return receipts, err
}
