package manager

// What must hold here: a reconciliation only carries out a plan that the cursor already holds. Each step goes through the
// Raft log, and the steps that are left follow from the cursor alone, so that any leader can go on.

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/reconcile"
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

// reconciler is the reconcile duty.
type reconciler struct {
	*replica
	survey  *survey // of the present divergence; nil while there is none
	logged  string  // the last decision that was logged
	mailbox mailbox
}

// reconcileStep decides about a divergence from L1, and carries out one step of the plan that was chosen.
func (r *reconciler) reconcileStep(ctx context.Context) (bool, error) {
	if r.mailbox.run(ctx) {
		return true, nil
	}
	cur := r.parts.Machine.Cursor()
	if plan, ok := cur.Reconciling(); ok {
		return r.advancePlan(ctx, cur, plan)
	}
	if r.config.Strategy == "" || !needsDecision(cur) {
		r.survey, r.logged = nil, ""
		return false, nil
	}
	decision, err := r.ownSurvey().decide(ctx, nil)
	if err != nil {
		return false, fmt.Errorf("survey L1 for a reconciliation: %w", err)
	}
	return r.enact(ctx, cur, decision)
}

// ownSurvey returns the duty's own survey, which lasts from step to step.
func (r *reconciler) ownSurvey() *survey {
	if r.survey == nil {
		r.survey = r.newSurvey(nil)
	}
	return r.survey
}

// needsDecision says whether there is anything to decide: a verdict about L1, or a halt that one left behind.
func needsDecision(cur *cursor.Cursor) bool {
	if v, ok := cur.LastVerdict(cursor.LocalL1); ok && v.Finding.Stops() {
		return true
	}
	return slices.ContainsFunc(cur.Halts(), func(h cursor.HaltRecord) bool { return h.Cause == cursor.L1Differs })
}

// enact carries out a decision.
func (r *reconciler) enact(ctx context.Context, cur *cursor.Cursor, d reconcile.Decision) (bool, error) {
	if logged := d.Verb.String() + d.Reason; logged != r.logged {
		r.logged = logged
		r.log.WarnContext(ctx, "reconciliation decided", slog.String("verb", d.Verb.String()), slog.String("finding", d.Finding.String()),
			slog.Uint64("first", d.First), slog.String("reason", d.Reason), slog.String("exit", d.Exit))
	}
	switch d.Verb {
	case reconcile.Act:
		return true, r.record(ctx, cursor.Planned{Plan: d.Plan})
	case reconcile.Wait, reconcile.Stop:
		h := halting(d.Halts, cursor.HaltL1Differs, d.Reason)
		if h.HaltDetails = d.Details; h.Obstacle != 0 {
			return false, r.haltAtObstacle(ctx, cur, h)
		}
		return false, r.halt(ctx, h)
	case reconcile.Nothing:
		if r.config.Strategy == consistency.L1Wins { // the cause is gone: a reorganization or the guardian removed it
			return false, r.resume(ctx, cur, command.ScopeIntake|command.ScopeAnchoring, "L1 holds what this history holds")
		}
	}
	return false, nil
}

// haltAtObstacle puts the halt for an obstacle in the place of all that a reconciliation ends. The survey has read this
// lineage's contract on the followed chain, so the causes of the others are gone, and their remedies would fail.
func (r *reconciler) haltAtObstacle(ctx context.Context, cur *cursor.Cursor, h cursor.Halting) error {
	outdated := cur.HaltedFor(cursor.HaltAnotherChain) | cur.HaltedFor(cursor.HaltSuperseded)
	h.Scope |= cur.HaltedFor(cursor.HaltL1Differs) | outdated
	version := r.parts.Machine.Status().MinVersion // read first: below TypedHalts, the halt may change nothing
	if err := r.halt(ctx, h); err != nil || outdated == 0 || version < cursor.TypedHalts {
		return err
	}
	return r.record(ctx, cursor.Resuming{
		Scope: outdated, Kinds: []cursor.HaltKind{cursor.HaltAnotherChain, cursor.HaltSuperseded},
		Reason: "the halt for the difference from L1 takes its place", TimeMs: r.parts.Cluster.TimeMs(),
	})
}

// resume ends those of the scopes that are halted for a divergence from L1.
func (r *reconciler) resume(ctx context.Context, cur *cursor.Cursor, scopes command.Scope, reason string) error {
	scopes &= reconcile.Ends(cur, 0)
	if scopes == 0 {
		return nil
	}
	t, body := cursor.Resuming{
		Scope: scopes, Reason: clip(cursor.L1Differs.Mark(reason), command.MaxReason), TimeMs: r.parts.Cluster.TimeMs(),
		Kinds: slices.DeleteFunc(cursor.HaltKinds(), func(k cursor.HaltKind) bool {
			return k.EndedBy() != cursor.L1Differs
		}),
	}.Command(r.parts.Machine.Status().MinVersion)
	return r.commit(ctx, command.TypeResume.String(), t, body)
}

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
	if errors.Is(err, errLayersBehind) {
		return false, nil
	}
	if permanent(err) {
		return true, r.stop(ctx, plan, err)
	}
	return err == nil, err
}

// stop ends a plan that cannot continue. L1 may agree with the history that a rollback has failed to shorten, which
// ends the plan's own halts. So the batches that were to go are held back for an operator first.
func (r *reconciler) stop(ctx context.Context, plan cursor.Plan, cause error) error {
	r.log.ErrorContext(ctx, "reconciliation stopped", slog.Any("error", cause))
	if plan.Action == cursor.ActionRollBack {
		if err := r.halt(ctx, cursor.NotRolledBack(plan.To+1)); err != nil {
			return err
		}
	}
	return r.record(ctx, cursor.Stepped{
		Digest: plan.Digest(), Step: "stopped", Outcome: cursor.Stopped, Detail: clip(cause.Error(), cursor.MaxText),
	})
}

// permanent says whether a retry cannot fix an error.
func permanent(err error) bool {
	return slices.ContainsFunc([]error{
		fsm.ErrNotDerived, fsm.ErrNothingToExecute, fsm.ErrProgramVersion, fsm.ErrVersionReleased, cursor.ErrFinalized, errNotHeld, errWentBack,
	}, func(target error) bool { return errors.Is(err, target) })
}

var (
	errNotHeld = errors.New("L1 no longer holds the batch to adopt")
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
// if the plan says so, and ends the halts.
func (r *reconciler) advanceRollback(ctx context.Context, cur *cursor.Cursor, plan cursor.Plan, step string) error {
	switch {
	case step != stepTakenBack && step != stepRolledBack:
		if err := r.recordTakenBack(ctx, cur); err != nil {
			return err
		}
		return r.stepped(ctx, plan, stepTakenBack)
	case plan.Action == cursor.ActionRollBack && step != stepRolledBack:
		s := r.parts.Machine.Status()
		if s.Batch > plan.To || s.Cut.Number != 0 || s.Open.Transitions > 0 { // else an earlier leader did it, and died
			if err := r.rollBack(ctx, plan); err != nil {
				return err
			}
		}
		return r.stepped(ctx, plan, stepRolledBack) // before the state takes new transactions
	}
	return r.finish(ctx, cur, plan)
}

// recordTakenBack records how far L1 holds this history, if the record says more.
func (r *reconciler) recordTakenBack(ctx context.Context, cur *cursor.Cursor) error {
	seen, err := r.l1.contract.Inspect(ctx, 0, r.l1.deep(cur))
	if err != nil {
		return err
	}
	if seen.State.LastCommitted >= cur.Landed(seen.Block.Number) {
		return nil
	}
	return r.record(ctx, cursor.TakenBack{To: seen.State.LastCommitted, Block: seen.Block.Ref()})
}

// rollBack takes the state back to where a plan wants it.
func (r *reconciler) rollBack(ctx context.Context, plan cursor.Plan) error {
	c := command.Rollback{
		ToBatch: plan.To, Reason: clip(cursor.L1Differs.Mark(plan.Reason), command.MaxReason),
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
		return r.recordHeld(ctx, cur, plan)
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

// recordHeld records that L1 holds the next adopted batch, once the other layers have that batch. The plan goes on when all
// of them are recorded. It also goes on when a reorganization has removed them from L1: the anchor duty then sends them
// like any batch.
func (r *reconciler) recordHeld(ctx context.Context, cur *cursor.Cursor, plan cursor.Plan) error {
	heads := cur.Heads()
	last := plan.To + uint64(len(plan.Adopts))
	for _, kind := range []cursor.Kind{cursor.Commit, cursor.Verify} {
		n, seen, done, err := r.nextHeld(ctx, cur, kind, last)
		if record, ok := cur.Batch(n); err == nil && done && ok && n <= last && kind == cursor.Commit {
			// A batch that the guardian has reverted since counts as held: an operator decides whether it is anchored
			// again.
			seen.HeaderHash = record.HeaderHash
			if _, err = r.l1.contract.CommitOf(ctx, seen); errors.Is(err, layer1.ErrNoEvent) {
				continue
			}
			done = false
		}
		if err != nil {
			return err
		}
		if done {
			continue
		}
		if n > heads.Executed || n > heads.Published {
			return errLayersBehind
		}
		return r.recordHeldBatch(ctx, kind, seen)
	}
	return r.stepped(ctx, plan, stepHeld)
}

// errLayersBehind says that the zkVM or the archive do not have an adopted batch yet.
var errLayersBehind = errors.New("the adopted batches are being executed and published")

// decideOn has the reconcile duty decide by an operator's command, and begin the plan if there is one.
func (r *reconciler) decideOn(ctx context.Context, order reconcile.Order, progress Progress) (Reconciled, error) {
	told := make(chan func(), 64)
	tell := func(stage string, done, total uint64, text string) {
		select {
		case told <- func() { progress.tell(stage, done, total, "%s", text) }:
		default: // the caller reads too slowly: this message is left out
		}
	}
	var out Reconciled
	var failed error
	if err := r.runOnDuty(ctx, r.mailbox, told, func(ctx context.Context) { out, failed = r.decideBy(ctx, order, tell) }); err != nil {
		return Reconciled{}, err
	}
	return out, failed
}

func (r *reconciler) decideBy(ctx context.Context, order reconcile.Order, progress Progress) (out Reconciled, err error) {
	cur := r.parts.Machine.Cursor()
	if last, ok := cur.Reconciliation(); ok && last.Outcome == cursor.UnderWay {
		return out, fmt.Errorf("reconciliation %d: %w", last.Number, cursor.ErrReconciling)
	}
	s := r.newSurvey(progress)
	r.survey = s
	out.Decision, err = s.decide(ctx, &order)
	out.Difference = s.difference
	s.progress = nil
	if err != nil {
		return out, err
	}
	switch { // otherwise the duty makes the halts of the strategy
	case out.Decision.Verb == reconcile.Act:
		err = r.record(ctx, cursor.Planned{Plan: out.Decision.Plan})
	case out.Decision.L1Agrees:
		err = r.resume(ctx, cur, bothScopes, "an operator had it checked: L1 holds what this history holds")
	}
	return out, err
}
