package manager

// What must hold here: the duty begins no plan but the one that reconcile.Decide gives, and it ends a halt only when L1
// agrees with the cursor.

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"math"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/reconcile"
)

// reconciler is the reconcile duty.
type reconciler struct {
	*replica
	survey  *survey // of the present divergence; nil while there is none
	logged  string  // the last decision that was logged
	mailbox mailbox
	ordered reconcile.Decision // of the last operator's order, if that keeps reverted batches knowingly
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
	if h := haltForRevert(cur); cur.Lacks(h) != 0 {
		return true, r.halt(ctx, h)
	}
	if r.config.Strategy == "" || !needsDecision(cur) && !r.nextIsInherited(cur) {
		r.survey, r.logged = nil, ""
		return false, nil
	}
	decision, err := r.ownSurvey().decide(ctx, nil)
	if err != nil {
		return false, fmt.Errorf("survey L1 for a reconciliation: %w", err)
	}
	return r.enact(ctx, cur, decision)
}

// haltForRevert returns the halt that shows an open revert to operators. It has no scope if none is needed.
func haltForRevert(cur *cursor.Cursor) cursor.Halting {
	revert, open := cur.OpenRevert()
	if !open || cur.HaltedFor(cursor.HaltL1Differs)&command.ScopeAnchoring != 0 {
		return cursor.Halting{}
	}
	first := cmp.Or(cur.FirstKept(revert), revert.First)
	h := halting(command.ScopeAnchoring, cursor.HaltL1Differs,
		fmt.Sprintf("batches %d to %d had landed on L1 and are taken back", first, max(first, cur.Landed(math.MaxUint64))))
	h.Obstacle, h.Batch = cursor.ObstacleReverted, first
	return h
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

// nextIsInherited reports whether anchoring runs, and the next batch for L1 is of an earlier lineage. A reorg has then
// removed its commit, and the contract refuses a new one. No verdict shows that, because L1 merely seems to lag.
func (r *reconciler) nextIsInherited(cur *cursor.Cursor) bool {
	next, err := r.parts.Machine.SealedHeader(cur.Landed(math.MaxUint64) + 1)
	return err == nil && next.Header.Lineage != cur.Epoch().Lineage && !cur.Halted(cursor.ScopeAnchoring)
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
		if d.Details.Obstacle == cursor.ObstacleReverted {
			if err := r.noteRevert(ctx, cur, d.First); err != nil {
				return false, err
			}
		}
		h := halting(d.Halts, cursor.HaltL1Differs, d.Reason)
		if h.HaltDetails = d.Details; h.Obstacle != 0 {
			return false, r.haltAtObstacle(ctx, cur, h)
		}
		return false, r.halt(ctx, h)
	case reconcile.Nothing:
		if r.config.Strategy == consistency.L1Wins { // the cause is gone: a reorganization or the guardian removed it
			return false, r.resume(ctx, cur, bothScopes, "L1 holds what this history holds")
		}
	}
	return false, nil
}

// haltAtObstacle puts the halt for an obstacle in the place of all that a reconciliation ends. The survey has read this
// lineage's contract on the followed chain, so the causes of the others are gone, and their remedies would fail.
func (r *reconciler) haltAtObstacle(ctx context.Context, cur *cursor.Cursor, h cursor.Halting) error {
	outdated := cur.HaltedFor(cursor.HaltAnotherChain) | cur.HaltedFor(cursor.HaltSuperseded)
	h.Scope |= cur.HaltedFor(cursor.HaltL1Differs) | outdated
	if err := r.halt(ctx, h); err != nil || outdated == 0 {
		return err
	}
	return r.record(ctx, cursor.Resuming{
		Scope: outdated, Kinds: []cursor.HaltKind{cursor.HaltAnotherChain, cursor.HaltSuperseded},
		Reason: "the halt for the difference from L1 takes its place", TimeMs: r.parts.Cluster.TimeMs(),
	})
}

// resume ends those of the scopes that are halted for a divergence from L1.
func (r *reconciler) resume(ctx context.Context, cur *cursor.Cursor, scopes command.Scope, reason string) error {
	if scopes &= reconcile.Ends(cur, 0); scopes == 0 {
		return nil
	}
	return r.record(ctx, cursor.Resuming{
		Scope: scopes, Reason: clip(cursor.L1Differs.Mark(reason), command.MaxReason), TimeMs: r.parts.Cluster.TimeMs(),
		Kinds: slices.DeleteFunc(cursor.HaltKinds(), func(k cursor.HaltKind) bool {
			return k.EndedBy() != cursor.L1Differs
		}),
	})
}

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

func (r *reconciler) decideBy(ctx context.Context, order reconcile.Order, progress Progress) (Reconciled, error) {
	if last, ok := r.parts.Machine.Cursor().Reconciliation(); ok && last.Outcome == cursor.UnderWay {
		return Reconciled{}, fmt.Errorf("reconciliation %d: %w", last.Number, cursor.ErrReconciling)
	}
	s := r.newSurvey(progress)
	r.survey = s
	out, answer, err := s.review(ctx, order)
	s.progress, r.ordered = nil, reconcile.Decision{}
	d := out.Decision
	switch {
	case err != nil, d.Verb != reconcile.Act && !d.L1Agrees: // the duty makes the halts of the strategy
		return out, err
	case !answer.Granted:
		return out.withoutConsent(), nil
	case !d.Release.ForAnotherHalt:
		r.ordered = d
	}
	if d.Verb == reconcile.Stop { // for another layer's dispute; with a payout it would read as a refused consent
		out.Payout = nil
	}
	return out, r.carryOut(ctx, s.input.Cursor, d, answer.Released)
}
