package layer1_test

import (
	"context"
	"errors"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/anchoring"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// The steps at which a transaction manager or a follower may die.
var (
	managerSteps  = []anchoring.Step{anchoring.StepChosen, anchoring.StepSigned, anchoring.StepRecorded, anchoring.StepFenced, anchoring.StepSent}
	followerSteps = []anchoring.Step{anchoring.StepObserved, anchoring.StepFound}
)

// once calls do at the first arrival at a step.
func once(step anchoring.Step, do func() error) anchoring.Failpoint {
	done := false
	return func(s anchoring.Step) error {
		if s != step || done {
			return nil
		}
		done = true
		return do()
	}
}

func withFailpoint(f anchoring.Failpoint) func(*anchoring.TxConfig) {
	return func(c *anchoring.TxConfig) { c.Failpoint = f }
}

// advance does one round of a leader's duties, and mines a block.
func (r *rig) advance() {
	r.t.Helper()
	r.lead()
	r.mine(1)
}

// lead does one round of a leader's duties.
func (r *rig) lead() {
	r.t.Helper()
	r.poll()
	r.maintain()
	cur := r.rep.cursors()
	if first, limit := cur.NextAnchor(cursor.Commit); first <= cur.Heads().Published && r.commits.Free() > 0 {
		r.mustCommit(first, min(cur.Heads().Published, limit))
	}
	if first, limit := cur.NextAnchor(cursor.Verify); first <= cur.Heads().Committed && r.verifies.Free() > 0 {
		if err := r.verify(first, min(cur.Heads().Committed, limit)); err != nil {
			r.t.Fatalf("verify: %v", err)
		}
	}
}

// finish drives a healthy leader until every batch is proven. Then it checks that each batch took effect once, with our content
// (invariant 5), and that every transaction of the accounts had an intent.
func (r *rig) finish() {
	r.t.Helper()
	last := uint64(len(r.rep.headers))
	for round := 0; r.rep.cursors().Heads().Proven < last; round++ {
		if round > 60 {
			r.t.Fatalf("does not finish: heads %+v, in flight %s, alarms %v", r.rep.cursors().Heads(), describe(r.rep.cursors()), r.alarms)
		}
		r.advance()
	}
	r.poll()
	r.exactlyOnce()
}

func (r *rig) exactlyOnce() {
	r.t.Helper()
	last := uint64(len(r.rep.headers))
	r.checkContract(last)
	events, err := layer1.NewContract(r.client, r.contract).Commits(r.t.Context(), 0, r.chain.Head().Number)
	if err != nil {
		r.t.Fatal(err)
	}
	if uint64(len(events)) != last {
		r.t.Errorf("%d commits on L1 for %d batches", len(events), last)
	}
	for i, e := range events {
		if e.Number != uint64(i)+1 || e.HeaderHash != r.rep.headers[i].Hash() {
			r.t.Errorf("commit %d on L1 is of batch %d, header %x", i+1, e.Number, e.HeaderHash)
		}
	}
	if used := r.nonce(submitterKey) + r.nonce(proverKey); used > uint64(r.rep.intents) {
		r.t.Errorf("%d transactions on L1, %d intents", used, r.rep.intents)
	}
}

// operations are the calls of a transaction manager that go through all steps, each with its preparation.
var operations = []struct {
	name string
	// prepare brings the rig to the state that act needs.
	prepare func(r *rig)
	act     func(r *rig) error
}{
	{
		"commit", func(*rig) {},
		func(r *rig) error {
			first, _ := r.rep.cursors().NextAnchor(cursor.Commit)
			return r.commit(first, uint64(len(r.rep.headers)))
		},
	},
	{
		"verify",
		func(r *rig) {
			n := uint64(len(r.rep.headers))
			r.mustCommit(r.rep.cursors().Heads().Committed+1, n)
			r.settle("committed", committed(n))
		},
		func(r *rig) error {
			first, _ := r.rep.cursors().NextAnchor(cursor.Verify)
			return r.verify(first, uint64(len(r.rep.headers)))
		},
	},
	{
		"replacement",
		func(r *rig) {
			r.mustCommit(r.rep.cursors().Heads().Committed+1, uint64(len(r.rep.headers)))
		},
		func(r *rig) error { return r.commits.Maintain(r.t.Context()) },
	},
	{
		"cancellation",
		func(r *rig) {
			n := uint64(len(r.rep.headers))
			r.mustCommit(r.rep.cursors().Heads().Committed+1, n)
			r.rollBack(n - 1)
			r.rep.seal(r.t, 1)
		},
		func(r *rig) error { return r.commits.Maintain(r.t.Context()) },
	},
}

// Invariant 5: after a crash of the manager at any step, the next leader finishes the work, exactly once.
func TestCrashAtEveryStep(t *testing.T) {
	t.Parallel()
	for _, op := range operations {
		t.Run(op.name, func(t *testing.T) {
			r := newRig(t)
			for _, step := range managerSteps {
				r.rep.seal(t, 2)
				op.prepare(r)
				crash := withFailpoint(once(step, func() error { return errCrash }))
				r.failover(crash)
				if op.name == "replacement" {
					r.makeLate(crash)
				}
				if err := op.act(r); !errors.Is(err, errCrash) {
					t.Fatalf("%s: %v, want the crash", step, err)
				}
				r.failover(nil)
				r.finish()
			}
		})
	}
}

// makeLate makes a manager whose next Maintain replaces the oldest anchor.
func (r *rig) makeLate(edit func(*anchoring.TxConfig)) {
	r.t.Helper()
	r.commits = r.newManager(cursor.Commit, submitterKey, func(c *anchoring.TxConfig) { c.ReplaceAfter = 1; edit(c) })
	f := r.fence
	r.setFence(func() error { return errCrash }) // sees the oldest attempt, sends nothing
	if err := r.commits.Maintain(r.t.Context()); err != nil && !errors.Is(err, anchoring.ErrFenced) {
		r.t.Fatal(err)
	}
	r.setFence(f)
	r.mineEmpty(1)
}

// Invariant 5: leadership changes at every step. The new leader does all its work, and then the old one goes on as if it still
// led.
func TestLeaderChangeAtEveryStep(t *testing.T) {
	t.Parallel()
	for _, op := range operations {
		t.Run(op.name, func(t *testing.T) {
			r := newRig(t)
			for _, step := range managerSteps {
				r.rep.seal(t, 2)
				op.prepare(r)
				takeover := withFailpoint(once(step, func() error {
					commits, verifies := r.commits, r.verifies
					r.rep.mu.Lock()
					r.rep.newEpoch(0)
					r.rep.mu.Unlock()
					r.failover(nil)
					r.advance()
					r.advance()
					r.commits, r.verifies = commits, verifies
					return nil
				}))
				r.failover(takeover)
				if op.name == "replacement" {
					r.makeLate(takeover)
				}
				var illegal *cursor.IllegalError
				if err := op.act(r); err != nil && !errors.As(err, &illegal) {
					t.Fatalf("%s: %v", step, err)
				}
				r.failover(nil)
				r.finish()
			}
		})
	}
}

// If a follower dies between two records, the next one finishes its work.
func TestFollowerCrashAtEveryStep(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	dying := func(step anchoring.Step) {
		t.Helper()
		healthy := r.follower
		defer func() { r.follower = healthy }()
		r.follower = r.newFollowerWith(func(c *anchoring.FollowerConfig) {
			c.Failpoint = once(step, func() error { return errCrash })
		})
		if err := r.follower.Poll(t.Context()); !errors.Is(err, errCrash) {
			t.Fatalf("%s: %v, want the crash", step, err)
		}
	}
	for _, step := range followerSteps {
		r.rep.seal(t, 1)
		n := uint64(len(r.rep.headers))
		r.mustCommit(n, n)
		r.mine(1)
		dying(step) // included
		r.poll()
		r.mine(depth)
		dying(step) // at depth
		r.finish()
	}
	r.rep.seal(t, 1)
	n := uint64(len(r.rep.headers))
	r.mustCommit(n, n)
	r.mine(1)
	r.poll()
	if _, err := r.chain.Reorg(1, 2); err != nil {
		t.Fatal(err)
	}
	dying(anchoring.StepReorged)
	if got := r.rep.reorgs; got != 1 {
		t.Errorf("%d reorganizations recorded", got)
	}
	r.finish()
}

// Invariant 5: two replicas believe that they lead, and one acts at every step of the other.
func TestTwoLeadersInterleaved(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	for _, step := range managerSteps {
		r.rep.seal(t, 2)
		other := r.newManager(cursor.Commit, submitterKey, nil)
		first, _ := r.rep.cursors().NextAnchor(cursor.Commit)
		r.failover(withFailpoint(once(step, func() error {
			err := other.Maintain(context.WithoutCancel(t.Context()))
			mine := r.commits
			r.commits = other
			next, _ := r.rep.cursors().NextAnchor(cursor.Commit)
			if next <= uint64(len(r.rep.headers)) {
				err = errors.Join(err, r.commit(next, next))
			}
			r.commits = mine
			return err
		})))
		var illegal *cursor.IllegalError
		if err := r.commit(first, first); err != nil && !errors.As(err, &illegal) {
			t.Fatalf("%s: %v", step, err)
		}
		r.failover(nil)
		r.finish()
	}
}
