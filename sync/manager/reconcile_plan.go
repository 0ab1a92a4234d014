package manager

// What must hold here: a reconciliation only carries out a plan that the cursor already holds. Each step goes through the
// Raft log, and the steps that are left follow from the cursor alone, so that any leader can go on.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// Steps of a plan, as the cursor records them.
const (
	stepHalted     = "halted"
	stepTakenBack  = "taken_back"
	stepRolledBack = "rolled_back"
	stepAdopted    = "adopted"
	stepHeld       = "held"
	stepDone       = "done"
)

// advancePlan does the next step of the plan under way.
func (r *reconciler) advancePlan(ctx context.Context, cur *cursor.Cursor, plan cursor.Plan) (bool, error) {
	record, _ := cur.Reconciliation()
	var err error
	switch {
	case plan.Action != cursor.ActionReanchor && record.Step == "":
		if err = r.halt(ctx, halting(bothScopes, cursor.HaltL1Differs, plan.Reason)); err == nil {
			err = r.stepped(ctx, plan, stepHalted)
		}
	case plan.Action == cursor.ActionAdopt:
		err = r.advanceAdoption(ctx, cur, plan, record.Step)
	default:
		err = r.advanceRollback(ctx, cur, plan, record.Step)
	}
	if permanent(err) {
		err = r.stop(ctx, plan, err)
	}
	if errors.Is(err, errLayersBehind) {
		return false, nil
	}
	return err == nil, err
}

// stop ends a plan that cannot continue. The plan's own halts end once L1 agrees with the cursor, so the batches that a
// rollback was to remove are held back for an operator first.
func (r *reconciler) stop(ctx context.Context, plan cursor.Plan, cause error) error {
	if plan.Action == cursor.ActionRollBack {
		if err := r.halt(ctx, cursor.NotRolledBack(plan.To+1)); err != nil {
			return err
		}
	}
	r.log.ErrorContext(ctx, "reconciliation stopped", slog.Any("error", cause))
	return r.record(ctx, cursor.Stepped{
		Digest: plan.Digest(), Step: "stopped", Outcome: cursor.Stopped, Detail: clip(cause.Error(), cursor.MaxText),
	})
}

// permanent says whether a retry cannot fix an error.
func permanent(err error) bool {
	return slices.ContainsFunc([]error{
		fsm.ErrNotDerived, fsm.ErrNothingToExecute, fsm.ErrProgramVersion, fsm.ErrVersionReleased, cursor.ErrFinalized, errNotHeld, errWentBack,
		errDisputed,
	}, func(target error) bool { return errors.Is(err, target) })
}

var (
	errLayersBehind = errors.New("the batches that L1 has held are being executed, published and recorded")
	errDisputed     = errors.New("the zkVM disputes")
	errNotHeld      = errors.New("L1 no longer holds the batch to adopt")
	// errWentBack: a reorganization took back deposits that the last common batch had consumed. The duty then decides anew.
	errWentBack = errors.New("the state is behind the batch that the adoption begins at")
)

func (r *reconciler) stepped(ctx context.Context, plan cursor.Plan, step string) error {
	return r.record(ctx, cursor.Stepped{Digest: plan.Digest(), Step: step, Outcome: cursor.UnderWay})
}

// finish ends the halts that go with a plan, and then the plan.
func (r *reconciler) finish(ctx context.Context, cur *cursor.Cursor, plan cursor.Plan) error {
	if err := r.resume(ctx, cur, plan.Ends, plan.Reason); err != nil {
		return err
	}
	return r.record(ctx, cursor.Stepped{Digest: plan.Digest(), Step: stepDone, Outcome: cursor.Done})
}

// advanceRollback carries out a plan that adopts nothing. It records the batches that L1 no longer holds, rolls the state back
// and closes the cluster if the plan says so, and ends the plan's own halts.
func (r *reconciler) advanceRollback(ctx context.Context, cur *cursor.Cursor, plan cursor.Plan, step string) error {
	switch {
	case step != stepTakenBack && step != stepRolledBack:
		if plan.Action == cursor.ActionRollBack { // first, because the cursor forgets the revert in the next step
			if err := r.checkRestorable(plan.To); err != nil {
				return fmt.Errorf("roll back to batch %d: %w", plan.To, err)
			}
		}
		if err := r.recordTakenBack(ctx, cur, plan); err != nil {
			return err
		}
		return r.stepped(ctx, plan, stepTakenBack)
	case plan.Action == cursor.ActionRollBack && step != stepRolledBack:
		s := r.parts.Machine.Status()
		removes := s.Batch > plan.To || s.Cut.Number != 0 || s.Open.Transitions > 0
		if removes || reorgCameFirst(cur, plan.To) { // else an earlier leader did it, and died
			if err := r.rollBack(ctx, plan); err != nil {
				return err
			}
		}
		if err := r.halt(ctx, cursor.ClosedByRollback(plan.To, s.MinVersion)); err != nil {
			return err
		}
		return r.stepped(ctx, plan, stepRolledBack) // before the plan's own halts end
	}
	return r.finish(ctx, cur, plan)
}

// reorgCameFirst reports whether a reorg has rolled back batches above a target since a plan last went back that far.
// An operator's rollback to the target must then be recorded although it removes nothing, or those batches would be
// adopted if they land again.
func reorgCameFirst(cur *cursor.Cursor, to uint64) bool {
	for _, r := range slices.Backward(cur.Rollbacks()) {
		evidence, _ := cursor.DecodeEvent(r.Evidence)
		if _, reorg := evidence.(cursor.L1Reorg); reorg && r.From > to || !reorg && r.To <= to {
			return reorg
		}
	}
	return false
}

// checkRestorable returns an error if the replicas have released what a rollback to a batch needs.
func (r *reconciler) checkRestorable(to uint64) error {
	to = min(to, r.parts.Machine.Status().Batch) // a reorg may have taken the state further back meanwhile
	from, err := r.keptAtOrBelow(to)
	for n := from + 1; err == nil && n <= to; n++ {
		_, err = r.parts.Machine.Sealed(n)
	}
	return err
}

// recordTakenBack records how far L1 holds this history, if the record says more. The batches that stay are then sent
// again, so it leaves out those that the guardian may have reverted after the operator's order. A leader that did not
// take the order leaves out all that a rollback keeps, and anchoring then halts for those again.
func (r *reconciler) recordTakenBack(ctx context.Context, cur *cursor.Cursor, plan cursor.Plan) error {
	known := plan.To
	if d := r.ordered; d.Finding == cursor.Reverted && d.Plan.Digest() == plan.Digest() {
		known = min(known, d.First-1)
	}
	seen, err := r.l1.contract.Inspect(ctx, 0, r.l1.deep(cur))
	if err != nil {
		return err
	}
	last := max(seen.State.LastCommitted, known)
	if last >= cur.Landed(seen.Block.Number) {
		return nil
	}
	return r.record(ctx, cursor.TakenBack{To: last, Block: seen.Block.Ref()})
}

// rollBack takes the state back to where a plan wants it. A reorg may have taken it further back meanwhile.
func (r *reconciler) rollBack(ctx context.Context, plan cursor.Plan) error {
	c := command.Rollback{
		ToBatch:  min(plan.To, r.parts.Machine.Status().Batch),
		Reason:   clip(cursor.L1Differs.Mark(plan.Reason), command.MaxReason),
		Evidence: cursor.Append(nil, cursor.Planned{Plan: plan}), TimeMs: r.parts.Cluster.TimeMs(),
	}
	return r.propose(ctx, command.TypeRollback, c.Append(nil))
}

// advanceAdoption rolls back, adopts L1's batches, and records that L1 holds them.
func (r *reconciler) advanceAdoption(ctx context.Context, cur *cursor.Cursor, plan cursor.Plan, step string) error {
	adopted := adoptedOf(cur, plan)
	switch {
	case step == stepHeld:
		return r.finish(ctx, cur, plan)
	case step == stepAdopted: // the state is L1's, so intake resumes; anchoring waits until the batches that L1 holds are recorded
		if err := r.resume(ctx, cur, plan.Ends&command.ScopeIntake, plan.Reason); err != nil {
			return err
		}
		return r.awaitHeld(ctx, cur, plan)
	case cur.Heads().Sealed < plan.To:
		return errWentBack
	case cur.Heads().Sealed > plan.To+adopted:
		if err := r.rollBack(ctx, plan); err != nil {
			return err
		}
		return r.stepped(ctx, plan, stepRolledBack)
	case adopted < uint64(len(plan.Adopts)):
		err := r.adopt(ctx, plan, plan.Adopts[adopted])
		if errors.Is(err, fsm.ErrBatchOpen) { // it has transitions from before the halt
			return r.rollBack(ctx, plan)
		}
		return err
	default:
		return r.stepped(ctx, plan, stepAdopted)
	}
}

// adoptedOf returns how many of a plan's batches are part of the state.
func adoptedOf(cur *cursor.Cursor, plan cursor.Plan) (count uint64) {
	for i, hash := range plan.Adopts {
		b, ok := cur.Batch(plan.To + 1 + uint64(i))
		if !ok || b.HeaderHash != hash {
			break
		}
		count++
	}
	return count
}

// adopt proposes one batch, in pieces.
func (r *reconciler) adopt(ctx context.Context, plan cursor.Plan, hash cursor.Hash) error {
	s := r.ownSurvey()
	c := s.known[hash]
	if c == nil || c.missing != nil { // another leader made the plan
		cur := r.parts.Machine.Cursor()
		delete(s.known, hash) // readL1 finds it again only if L1 still holds it
		if _, err := s.readL1(ctx, cur); err != nil {
			return err
		}
		if c = s.known[hash]; c == nil {
			return fmt.Errorf("header %x: %w", hash, errNotHeld)
		}
		if c.missing != nil {
			return c.missing
		}
	}
	header := [command.HeaderBytes]byte(c.header.Append(make([]byte, 0, batch.HeaderSize)))
	for _, piece := range command.Adoption(header, c.payload, clip(plan.Reason, command.MaxReason), r.parts.Cluster.TimeMs()) {
		if err := r.propose(ctx, command.TypeAdopt, piece.Append(nil)); err != nil {
			r.survey = nil // L1 may have lost the batch by the next attempt: look again
			return fmt.Errorf("adopt batch %d: %w", c.header.Number, err)
		}
	}
	return nil
}

// awaitHeld lets an adoption go on once the follower has recorded all that L1 has done with the adopted batches. If a
// reorg has removed them from L1, the anchor duty sends them like any batch.
func (r *reconciler) awaitHeld(ctx context.Context, cur *cursor.Cursor, plan cursor.Plan) error {
	heads := cur.Heads()
	for _, n := range []uint64{heads.Committed + 1, heads.Proven + 1} {
		if record, ok := cur.Batch(n); ok && n <= plan.To+uint64(len(plan.Adopts)) {
			seen, err := r.l1.contract.Inspect(ctx, n, r.l1.deep(cur))
			if err != nil || seen.HeaderHash == record.HeaderHash && (n > heads.Committed || seen.Verified()) {
				return cmp.Or(err, errLayersBehind)
			}
		}
	}
	reverted, err := r.l1.follower.Reverted(ctx, cur)
	if next, _ := cur.Batch(heads.Executed + 1); next.Number <= reverted && givenUp(cur, next) {
		return fmt.Errorf("L1 has reverted batch %d, and %w batch %d", reverted, errDisputed, next.Number)
	}
	if next, _ := cur.NextAnchor(cursor.Commit); err != nil || reverted == next {
		return cmp.Or(err, errLayersBehind)
	}
	return r.stepped(ctx, plan, stepHeld)
}
