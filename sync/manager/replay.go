package manager

// What must hold here: a replay begins only with a consent to its withdrawals. Once it has begun, it needs neither its
// operator nor the leader that began it.

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/consent"
	"github.com/holdfast-rollup/holdfast/sync/manager/internal/duty"
	"github.com/holdfast-rollup/holdfast/sync/undone"
)

// ReplayOrder is an operator's command to execute again what rollbacks have removed.
type ReplayOrder struct {
	Except  command.Exceptions
	Consent string
	DryRun  bool
	Wait    time.Duration // until no removed batch can return to L1
}

// Replayed is the result of a Replay.
type Replayed struct {
	Review   undone.Review   // empty if the replay had begun before the call
	Payout   *consent.Payout // nil if no consent is needed
	Obstacle error           // of a dry run: why the replay could not begin now
	Done     bool            // otherwise it was a dry run, or lacks the consent to Payout
}

// ErrReplayStopped says that a further rollback has ended a replay.
var ErrReplayStopped = errors.New("another rollback has stopped the replay, and what had come back has new sequences: " +
	"look them up with `holdfast recover reverted show`, and replay again")

// Replay tries a replay on a copy of the state, and then has it carried out. It returns when the replay has ended. If
// the same replay is running, it only waits.
func (m *Manager) Replay(ctx context.Context, order ReplayOrder, progress Progress) (out Replayed, err error) {
	machine := m.parts.Machine
	begin := command.Redo{Begins: true, Doubts: machine.Cursor().Doubts(), Except: order.Except}
	if order.DryRun || !machine.Status().Redo.Running {
		if out, err = m.reviewReplay(ctx, order, progress); err != nil || order.DryRun {
			return out, err
		}
		if out.Payout != nil && out.Payout.Consent != order.Consent {
			return out, nil
		}
		begin.Doubts = out.Review.Cursor.Doubts()
	}
	begin.TimeMs = m.parts.Cluster.TimeMs()
	if err = m.propose(ctx, command.TypeRedo, begin.Append(nil)); err == nil {
		err = m.awaitReplay(ctx, progress)
	}
	out.Done = err == nil
	return out, err
}

func (m *Manager) reviewReplay(ctx context.Context, order ReplayOrder, progress Progress) (out Replayed, err error) {
	machine := m.parts.Machine
	for began, told := time.Now(), false; ; told = true {
		out.Obstacle = machine.Cursor().CheckRemovalIsFinal()
		if out.Obstacle == nil || order.DryRun || machine.Status().Redo.Waiting == 0 {
			break
		}
		if time.Since(began) >= order.Wait {
			return out, fmt.Errorf("%w; repeat the command later, or with --wait", out.Obstacle)
		}
		if !told {
			progress.tell("wait", 0, 0, "%v", out.Obstacle)
		}
		if duty.Pause(ctx, watchInterval, nil); ctx.Err() != nil {
			return out, context.Cause(ctx)
		}
	}
	progress.tell("review", 0, 0, "trying the replay on a copy of the state")
	if out.Review, err = undone.ReviewReplay(machine, order.Except); err == nil {
		out.Payout = consent.OfReplay(out.Review.Cursor, out.Review.FirstBatch, order.Except, out.Review.Withdrawals)
	}
	return out, err
}

func (m *Manager) awaitReplay(ctx context.Context, progress Progress) error {
	total, told := m.parts.Machine.Status().Redo.Waiting, 0
	for {
		switch s := m.parts.Machine.Status().Redo; {
		case s.Waiting == 0:
			return nil
		case !s.Running:
			return ErrReplayStopped
		case s.Waiting != told:
			told = s.Waiting
			progress.tell("replay", uint64(total-told), uint64(total), "%d removed batches are left", told)
		}
		if duty.Pause(ctx, watchInterval, nil); ctx.Err() != nil {
			return context.Cause(ctx)
		}
	}
}

// replayStep proposes the next step of a replay that has begun.
func (r *replica) replayStep(ctx context.Context) (bool, error) {
	if !r.parts.Machine.Status().Redo.Running {
		return false, nil
	}
	err := r.propose(ctx, command.TypeRedo, command.Redo{TimeMs: r.parts.Cluster.TimeMs()}.Append(nil))
	if err == nil || errors.Is(err, fsm.ErrNothingToRedo) { // a rollback or a resume came first
		return err == nil, nil
	}
	return false, fmt.Errorf("replay the removed transitions: %w", err)
}
