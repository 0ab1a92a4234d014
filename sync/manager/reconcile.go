package manager

// What must hold here: a reconciliation only carries out a plan that the cursor already holds. Each step is one command,
// and the steps that are left follow from the cursor alone, so that any leader can go on.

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

// reconciler is the state of the reconcile duty.
type reconciler struct {
	survey  *survey // of the present divergence; nil while there is none
	said    string  // the last decision that was logged
	errands errands
}

// reconcileStep decides about a divergence from L1, and carries out one step of the plan that was chosen.
func (m *Manager) reconcileStep(ctx context.Context) (bool, error) {
	if m.reconciler.errands.run(ctx) {
		return true, nil
	}
	cur := m.parts.Machine.Cursor()
	if plan, ok := cur.Reconciling(); ok {
		return m.pursue(ctx, cur, plan)
	}
	if m.config.Strategy == "" || !suspicious(cur) {
		m.reconciler.survey, m.reconciler.said = nil, ""
		return false, nil
	}
	decision, err := m.duteousSurvey().decide(ctx, nil)
	if err != nil {
		return false, fmt.Errorf("survey L1 for a reconciliation: %w", err)
	}
	return m.enact(ctx, cur, decision)
}

// duteousSurvey returns the duty's own survey, which lasts from step to step.
func (m *Manager) duteousSurvey() *survey {
	if m.reconciler.survey == nil {
		m.reconciler.survey = m.newSurvey(nil)
	}
	return m.reconciler.survey
}

// suspicious says whether there is anything to decide: a verdict about L1, or a halt that one left behind.
func suspicious(cur *cursor.Cursor) bool {
	if v, ok := cur.LastVerdict(cursor.LocalL1); ok && v.Finding.Stops() {
		return true
	}
	return slices.ContainsFunc(cur.Halts(), func(h cursor.HaltRecord) bool { return h.Cause == cursor.L1Differs })
}

// enact carries out a decision.
func (m *Manager) enact(ctx context.Context, cur *cursor.Cursor, d reconcile.Decision) (bool, error) {
	if said := d.Verb.String() + d.Reason; said != m.reconciler.said {
		m.reconciler.said = said
		m.log.WarnContext(ctx, "reconciliation decided", slog.String("verb", d.Verb.String()), slog.String("finding", d.Finding.String()),
			slog.Uint64("first", d.First), slog.String("reason", d.Reason), slog.String("exit", d.Exit))
	}
	switch d.Verb {
	case reconcile.Act:
		return true, m.record(ctx, cursor.Planned{Plan: d.Plan})
	case reconcile.Wait, reconcile.Stop:
		return false, m.halt(ctx, d.Halts, cursor.L1Differs.Mark(d.Reason), d.Exit)
	case reconcile.Nothing:
		if m.config.Strategy == consistency.L1Wins { // the cause is gone: a reorganization or the guardian removed it
			return false, m.resume(ctx, cur, command.ScopeIntake|command.ScopeAnchoring, "L1 holds what this history holds")
		}
	}
	return false, nil
}

// resume ends those of the scopes that are halted for a divergence from L1.
func (m *Manager) resume(ctx context.Context, cur *cursor.Cursor, scopes command.Scope, reason string) error {
	scopes &= reconcile.Ends(cur, 0)
	if scopes == 0 {
		return nil
	}
	r := command.Resume{Scope: scopes, Reason: clip(cursor.L1Differs.Mark(reason), command.MaxReason), TimeMs: m.parts.Cluster.TimeMs()}
	return m.propose(ctx, command.TypeResume, r.Append(nil))
}

// failingExit is the exit of the halts that a plan makes.
const failingExit = "it ends with the reconciliation; should that stop, `holdfast reconcile --dry-run` says why and what can be done"

// pursue does the next step of the plan under way.
func (m *Manager) pursue(ctx context.Context, cur *cursor.Cursor, plan cursor.Plan) (bool, error) {
	record, _ := cur.Reconciliation()
	var err error
	switch {
	case plan.Action != cursor.ActionReanchor && record.Step == "":
		if err = m.halt(ctx, command.ScopeIntake|command.ScopeAnchoring, cursor.L1Differs.Mark(plan.Reason), failingExit); err == nil {
			err = m.stepped(ctx, plan, stepHalted)
		}
	case plan.Action == cursor.ActionAdopt:
		err = m.pursueAdoption(ctx, cur, plan, record.Step)
	default:
		err = m.pursueBack(ctx, cur, plan, record.Step)
	}
	if errors.Is(err, errLayersBehind) {
		return false, nil
	}
	if hopeless(err) {
		m.log.ErrorContext(ctx, "reconciliation stopped", slog.Any("error", err))
		return true, m.record(ctx, cursor.Stepped{
			Digest: plan.Digest(), Step: "stopped", Outcome: cursor.Stopped, Detail: clip(err.Error(), cursor.MaxText),
		})
	}
	return err == nil, err
}

// hopeless says whether a retry cannot fix an error.
func hopeless(err error) bool {
	for _, target := range []error{
		fsm.ErrNotDerived, fsm.ErrNothingToExecute, fsm.ErrProgramVersion, fsm.ErrVersionReleased, cursor.ErrFinalized, errNotHeld, errWentBack,
	} {
		if errors.Is(err, target) {
			return true
		}
	}
	return false
}

var (
	errNotHeld = errors.New("L1 no longer holds the batch to adopt")
	// errWentBack: a reorganization took back deposits that the last common batch had consumed. The duty then decides anew.
	errWentBack = errors.New("the state is behind the batch that the adoption begins at")
)

func (m *Manager) stepped(ctx context.Context, plan cursor.Plan, step string) error {
	outcome := cursor.UnderWay
	if step == stepDone {
		outcome = cursor.Done
	}
	return m.record(ctx, cursor.Stepped{Digest: plan.Digest(), Step: step, Outcome: outcome})
}

// pursueBack carries out a plan that adopts nothing. It records the batches that L1 no longer holds, rolls the state back
// if the plan says so, and ends the halts.
func (m *Manager) pursueBack(ctx context.Context, cur *cursor.Cursor, plan cursor.Plan, step string) error {
	switch {
	case step != stepTakenBack && step != stepRolledBack:
		if err := m.recordTakenBack(ctx, cur); err != nil {
			return err
		}
		return m.stepped(ctx, plan, stepTakenBack)
	case plan.Action == cursor.ActionRollBack && step != stepRolledBack:
		if cur.Heads().Sealed > plan.To { // else an earlier leader did it, and died
			if err := m.rollBack(ctx, plan); err != nil {
				return err
			}
		}
		return m.stepped(ctx, plan, stepRolledBack) // before the state takes new transactions
	}
	if err := m.resume(ctx, cur, plan.Ends, plan.Reason); err != nil {
		return err
	}
	return m.stepped(ctx, plan, stepDone)
}

// recordTakenBack records how far L1 holds this history, if the record says more.
func (m *Manager) recordTakenBack(ctx context.Context, cur *cursor.Cursor) error {
	seen, err := m.l1.contract.Inspect(ctx, 0, m.l1.deep(cur))
	if err != nil {
		return err
	}
	if seen.State.LastCommitted >= cur.Landed(seen.Block.Number) {
		return nil
	}
	return m.record(ctx, cursor.TakenBack{To: seen.State.LastCommitted, Block: seen.Block.Ref()})
}

// rollBack takes the state back to where a plan wants it.
func (m *Manager) rollBack(ctx context.Context, plan cursor.Plan) error {
	c := command.Rollback{
		ToBatch: plan.To, Reason: clip(cursor.L1Differs.Mark(plan.Reason), command.MaxReason),
		Evidence: cursor.Append(nil, cursor.Planned{Plan: plan}), TimeMs: m.parts.Cluster.TimeMs(),
	}
	return m.propose(ctx, command.TypeRollback, c.Append(nil))
}

// pursueAdoption rolls back, adopts L1's batches, and records that L1 holds them.
func (m *Manager) pursueAdoption(ctx context.Context, cur *cursor.Cursor, plan cursor.Plan, step string) error {
	adopted := adoptedOf(cur, plan)
	switch {
	case step == stepHeld:
		if err := m.resume(ctx, cur, plan.Ends, plan.Reason); err != nil {
			return err
		}
		return m.stepped(ctx, plan, stepDone)
	case step == stepAdopted: // the state is L1's, so intake resumes; anchoring waits until the batches that L1 holds are recorded
		if err := m.resume(ctx, cur, plan.Ends&command.ScopeIntake, plan.Reason); err != nil {
			return err
		}
		return m.recordHeld(ctx, cur, plan)
	case cur.Heads().Sealed < plan.To:
		return errWentBack
	case cur.Heads().Sealed > plan.To+adopted:
		if err := m.rollBack(ctx, plan); err != nil {
			return err
		}
		return m.stepped(ctx, plan, stepRolledBack)
	case adopted < uint64(len(plan.Adopts)):
		err := m.adopt(ctx, plan, plan.Adopts[adopted])
		if errors.Is(err, fsm.ErrBatchOpen) { // it has transitions from before the halt
			return m.rollBack(ctx, plan)
		}
		return err
	default:
		return m.stepped(ctx, plan, stepAdopted)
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
func (m *Manager) adopt(ctx context.Context, plan cursor.Plan, hash cursor.Hash) error {
	s := m.duteousSurvey()
	c := s.known[hash]
	if c == nil || c.missing != nil { // another leader made the plan
		cur := m.parts.Machine.Cursor()
		delete(s.known, hash) // look finds it again only if L1 still holds it
		if _, err := s.look(ctx, cur); err != nil {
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
	for _, piece := range command.Adoption(header, c.payload, clip(plan.Reason, command.MaxReason), m.parts.Cluster.TimeMs()) {
		if err := m.propose(ctx, command.TypeAdopt, piece.Append(nil)); err != nil {
			m.reconciler.survey = nil // L1 may have lost the batch by the next attempt: look again
			return fmt.Errorf("adopt batch %d: %w", c.header.Number, err)
		}
	}
	return nil
}

// recordHeld records that L1 holds the next adopted batch, once the other layers have that batch. The plan goes on when all
// of them are recorded. It also goes on when a reorganization has removed them from L1: the anchor duty then sends them
// like any batch.
func (m *Manager) recordHeld(ctx context.Context, cur *cursor.Cursor, plan cursor.Plan) error {
	heads := cur.Heads()
	last := plan.To + uint64(len(plan.Adopts))
	for _, kind := range []cursor.Kind{cursor.Commit, cursor.Verify} {
		n, seen, done, err := m.nextHeld(ctx, cur, kind, last)
		if record, ok := cur.Batch(n); err == nil && done && ok && n <= last && kind == cursor.Commit {
			// A batch that the guardian has reverted since counts as held: an operator decides whether it is anchored
			// again.
			seen.HeaderHash = record.HeaderHash
			if _, err = m.l1.contract.CommitOf(ctx, seen); errors.Is(err, layer1.ErrNoEvent) {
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
		return m.recordHeldBatch(ctx, kind, seen)
	}
	return m.stepped(ctx, plan, stepHeld)
}

// errLayersBehind says that the zkVM or the archive do not have an adopted batch yet.
var errLayersBehind = errors.New("the adopted batches are being executed and published")

// nextHeld finds the next batch, up to last, that L1 holds without the cursor saying so; done if there is none.
func (m *Manager) nextHeld(ctx context.Context, cur *cursor.Cursor, kind cursor.Kind, last uint64) (n uint64, seen layer1.Inspection, done bool, err error) {
	heads := cur.Heads()
	n = heads.Committed + 1
	if kind == cursor.Verify {
		n = heads.Proven + 1
	}
	if n > last {
		return n, seen, true, nil
	}
	seen, err = m.l1.contract.Inspect(ctx, n, m.l1.deep(cur))
	if err != nil {
		return n, seen, false, err
	}
	record, ok := cur.Batch(n)
	done = !ok || seen.HeaderHash != record.HeaderHash || kind == cursor.Verify && !seen.Verified()
	return n, seen, done, nil
}

// heldAlready handles the outcome of an anchor. If the contract refuses the anchor because it already holds the next batch,
// heldAlready records that. An adopted batch has no anchor of its own by which the follower could find it.
func (m *Manager) heldAlready(ctx context.Context, kind cursor.Kind, outcome error) (bool, error) {
	if _, refused := errors.AsType[*layer1.RevertError](outcome); !refused {
		return outcome == nil, outcome
	}
	cur := m.parts.Machine.Cursor()
	n, seen, done, err := m.nextHeld(ctx, cur, kind, cur.Heads().Sealed)
	if next, _ := cur.NextAnchor(kind); err != nil || done || next != n { // or an anchor in flight brought it
		return false, errors.Join(outcome, err)
	}
	return true, m.recordHeldBatch(ctx, kind, seen)
}

// recordHeldBatch records the transaction and the block by which L1 took a batch.
func (m *Manager) recordHeldBatch(ctx context.Context, kind cursor.Kind, seen layer1.Inspection) error {
	held := cursor.Held{Kind: kind, Batch: seen.Number, HeaderHash: seen.HeaderHash}
	if kind == cursor.Commit {
		c, err := m.l1.contract.Committal(ctx, seen)
		if err != nil {
			return err
		}
		held.TxHash, held.Block = c.TxHash, c.Block
	} else {
		v, err := m.l1.contract.VerificationOf(ctx, seen)
		if err != nil {
			return err
		}
		held.TxHash, held.Block = v.TxHash, v.Block
	}
	return m.record(ctx, held)
}
