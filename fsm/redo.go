package fsm

import (
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// From the minimum version Redo on, the batches that a rollback removes wait in a queue until they are settled, and no
// order trades before that. There are two ways:
//
//   - An operator has them executed again, except some transitions (command.Redo). The leader proposes the steps, which
//     find their work in the state alone, so any leader can continue.
//   - Otherwise the first command after which intake is open executes only their protective acts: it removes again what
//     cancels and amends had removed, and halts again the markets that had been halted.
//
// redo_step.go has the rules for each transition, and fates.go records what became of it.
//
// The protective acts wait, because an order that was cancelled at once could not be filled again by the transitions
// that came before its cancel, and because an adoption must begin at a seal.

// Refusals of a redo.
var (
	// ErrNothingToRedo: no removed batch waits, or no redo is running.
	ErrNothingToRedo = errors.New("no removed transition waits: a replay is possible only between a rollback and its resume")
	// ErrRedoRunning: a redo with other exceptions has begun.
	ErrRedoRunning = errors.New("a replay with other exceptions is running")
	// ErrNoReceipts: the payload of a removed batch was released, or its receipts exceed MaxRemovedBytes.
	ErrNoReceipts = errors.New("the replicas do not keep its transitions and receipts")
)

// redoStep is the number of transitions after which a step begins no further batch.
const redoStep = 8192

// revertedID names a removed batch.
type revertedID struct{ rollback, number uint64 }

// marketStatus is the status that the last update of a market had given it.
type marketStatus struct {
	market uint32
	status command.MarketStatus
}

// redoQueue has the removed batches that are not settled. Its slices are replaced, never written.
type redoQueue struct {
	batches  []revertedID        // in the order in which they are settled
	statuses []marketStatus      // after those batches and any update since; sorted by market
	except   *command.Exceptions // nil unless an operator's redo is running
}

// RedoStatus says how far the removed batches are settled.
type RedoStatus struct {
	Waiting int  // batches that are not
	Running bool // an operator has them executed again
}

func (q *redoQueue) status() RedoStatus {
	return RedoStatus{Waiting: len(q.batches), Running: q.except != nil}
}

// awaitRedo puts the batches that the newest rollback has removed into the queue, and ends a running redo. If some have
// no receipts, their protective acts are unknown, and the cluster closes.
func (a *applier) awaitRedo(removed []removal) error {
	r := a.r
	if i := slices.IndexFunc(removed, func(b removal) bool { return !b.HasReceipts() }); i >= 0 {
		r.cursor.HaltFor(cursor.ProtectionsLost(removed[i].Number), "", r.at())
		a.effects.events = append(a.effects.events, Halted{Halts: r.cursor.Halts()})
	}
	var batches []*RevertedBatch
	for _, b := range removed {
		batches = append(batches, b.RevertedBatch)
	}
	r.redo.except = nil
	return r.redo.prepend(batches)
}

// prepend adds batches before those that wait. They are older, or have the cancels that a closed cluster has taken. Those
// name the orders as they were before the waiting batches, so they come first too.
func (q *redoQueue) prepend(batches []*RevertedBatch) error {
	var ids []revertedID
	for _, b := range batches {
		if b.Transitions > 0 {
			ids = append(ids, revertedID{b.Rollback, b.Number})
		}
	}
	q.batches = slices.Concat(ids, q.batches)
	for _, b := range slices.Backward(batches) {
		ts, err := decodeReverted(b)
		if err != nil {
			return err
		}
		for i := range slices.Backward(ts) {
			if t := &ts[i]; t.Kind == command.UpdateMarket {
				if _, later := q.findStatus(t.Market); !later {
					q.noteStatus(t)
				}
			}
		}
	}
	return nil
}

func (q *redoQueue) findStatus(market uint32) (place int, found bool) {
	return slices.BinarySearchFunc(q.statuses, market, func(s marketStatus, id uint32) int {
		return int(int64(s.market) - int64(id))
	})
}

// noteStatus takes a payload's market update as the last one.
func (q *redoQueue) noteStatus(update *command.Transition) {
	i, found := q.findStatus(update.Market)
	after := q.statuses[i:]
	if found {
		after = after[1:]
	}
	q.statuses = slices.Concat(q.statuses[:i], []marketStatus{{update.Market, update.Status}}, after)
}

func (a *applier) applyRedo(c command.Redo, result *Result) (err error) {
	r := a.r
	switch {
	case c.Begins && c.Doubts != r.cursor.Doubts():
		result.Err = cursor.ErrOutdatedConsent
	case c.Begins:
		result.Err = errors.Join(r.checkRedo(c.Except), r.cursor.CheckRemovalIsFinal())
	case r.redo.except == nil:
		result.Err = ErrNothingToRedo
	}
	if result.Err == nil {
		result.Err, err = a.reserve(1, maxTransitionCost)
	}
	if result.Err != nil || err != nil {
		return err
	}
	if r.clamp(c.TimeMs); c.Begins {
		r.redo.except = &c.Except
	}
	return a.settle(redoStep)
}

// checkRedo refuses a redo that cannot run. Repeating the one that is running is no error.
func (r *replica) checkRedo(except command.Exceptions) error {
	if err := r.requireVersion(Redo); err != nil {
		return err
	}
	switch q := &r.redo; {
	case len(q.batches) == 0:
		return ErrNothingToRedo
	case q.except != nil && !q.except.Equal(except):
		return ErrRedoRunning
	case r.cursor.Contract().Frozen:
		return cursor.ErrFrozen
	}
	for _, id := range r.redo.batches {
		if !r.reverted[r.reverted.place(id)].HasReceipts() {
			return fmt.Errorf("batch %d of rollback %d: %w", id.number, id.rollback, ErrNoReceipts)
		}
	}
	return nil
}

// settleIfOpen ends every command. It settles all that waits, unless intake is halted.
func (a *applier) settleIfOpen() error {
	if len(a.r.redo.batches) == 0 || a.r.cursor.Halted(cursor.ScopeIntake) {
		return nil
	}
	return a.settle(unlimited)
}

const unlimited = ^uint64(0)

// settle takes batches from the queue until it has passed a number of transitions.
func (a *applier) settle(transitions uint64) error {
	r, q := a.r, &a.r.redo
	r.endLease(EndRollback, "the transitions that a rollback had removed were settled")
	r.beginRecording()
	r.reverted = slices.Clone(r.reverted)
	run := redoRun{applier: a, except: q.except, rollbacks: r.cursor.Rollbacks(), refuseMs: r.sessions.LongestRefusal()}
	for passed := uint64(0); len(q.batches) > 0 && passed < transitions; q.batches = q.batches[1:] {
		b := r.reverted.beginFate(q.batches[0], uint64(len(run.rollbacks)), q.except != nil)
		if err := run.batch(b); err != nil {
			return fmt.Errorf("redo batch %d of rollback %d: %w", b.Number, b.Rollback, err)
		}
		passed += b.Transitions
	}
	if len(q.batches) == 0 {
		if err := a.restoreStatuses(); err != nil {
			return err
		}
		*q = redoQueue{}
		r.releaseReverted()
	}
	run.publishFills()
	earlier := a.effects.orders
	a.endOwn()
	a.effects.orders = append(earlier, a.effects.orders...) //nolint:gocritic // the command's own changes come first
	return nil
}

// restoreStatuses halts the markets again that had been halted, and those that had taken only cancels. It opens none.
func (a *applier) restoreStatuses() error {
	for _, s := range a.r.redo.statuses {
		m, exists := a.r.store.Market(s.market)
		if exists && m.Status != s.status && m.Status != command.Halted && s.status != command.Open {
			if err := a.execute(statusUpdate(s.market, &m, s.status)); err != nil {
				return fmt.Errorf("restore the status of market %d: %w", s.market, err)
			}
		}
	}
	return nil
}

// statusUpdate returns the transition that gives a market a status, and keeps its fees.
func statusUpdate(id uint32, m *state.Market, status command.MarketStatus) command.Transition {
	return command.Transition{
		Kind: command.UpdateMarket, Market: id, MakerFee: m.MakerFee, TakerFee: m.TakerFee, Status: status,
	}
}
