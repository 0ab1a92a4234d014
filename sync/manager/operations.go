package manager

// What must hold here: an operation reports what the cursor and the layers say, and changes them through the duties
// alone.

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/consent"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/manager/internal/duty"
	"github.com/holdfast-rollup/holdfast/sync/reconcile"
	"github.com/holdfast-rollup/holdfast/sync/remedy"
)

// watchInterval is how often an operation that waits looks at the cursor.
const watchInterval = 50 * time.Millisecond

// Verify compares all layers now, on this replica.
func (m *Manager) Verify(ctx context.Context, progress Progress) (consistency.Report, error) {
	progress.tell("verify", 0, 1, "comparing the layers")
	checker := consistency.New(m.Checker.comparisons())
	report := checker.Check(ctx)
	if err := ctx.Err(); err != nil {
		return report, err
	}
	for i, v := range report.Verdicts {
		progress.tell("verify", uint64(i)+1, uint64(len(report.Verdicts)), "%s: %s at batch %d %s", v.Pair, v.Finding, v.Batch, v.Detail)
	}
	return report, nil
}

// Head names how far a layer has come.
type Head string

// Heads that Synchronize can wait for.
const (
	HeadSealed    Head = "sealed"
	HeadExecuted  Head = "executed"
	HeadPublished Head = "published"
	HeadCommitted Head = "committed"
	HeadProven    Head = "proven"
	HeadFinalized Head = "finalized"
	HeadAttested  Head = "attested"
)

// of returns how far the head has come; false if there is no such head.
func (h Head) of(heads cursor.Heads) (batch uint64, ok bool) {
	batch, ok = map[Head]uint64{
		HeadSealed: heads.Sealed, HeadExecuted: heads.Executed, HeadPublished: heads.Published,
		HeadCommitted: heads.Committed, HeadProven: heads.Proven, HeadFinalized: heads.Finalized,
		HeadAttested: heads.Attested,
	}[h]
	return batch, ok
}

// BlockedError says that a layer cannot advance until an operator acts.
type BlockedError struct {
	Heads cursor.Heads
	Halts []cursor.HaltRecord
}

func (e *BlockedError) Error() string {
	parts := []string{fmt.Sprintf("the layers cannot advance (sealed %d, committed %d)", e.Heads.Sealed, e.Heads.Committed)}
	for _, h := range e.Halts {
		parts = append(parts, h.Reason, "exit: "+h.Exit)
	}
	return strings.Join(parts, "; ")
}

// ErrNotLeading says that this replica runs no duties.
var ErrNotLeading = errors.New("this replica does not lead")

// ErrNoCore says that an operation waits for a trading core, and no core's attestations count.
var ErrNoCore = errors.New("no trading core holds the lease, and core.name names none")

// Synchronize seals the open batch and waits until a head covers everything that was accepted before the call. The duties
// bring the layers there. A *BlockedError says that a halt stands in the way.
func (m *Manager) Synchronize(ctx context.Context, until Head, progress Progress) (cursor.Heads, error) {
	if _, ok := until.of(cursor.Heads{}); !ok {
		return cursor.Heads{}, fmt.Errorf("%q is no head", until)
	}
	if m.leading.Load() == nil {
		return cursor.Heads{}, ErrNotLeading
	}
	if m.l1 == nil && (until == HeadCommitted || until == HeadProven || until == HeadFinalized) {
		return cursor.Heads{}, fmt.Errorf("%w: without an L1 no batch is ever %s; wait for published instead", ErrNotAnchoring, until)
	}
	if until == HeadAttested && m.parts.Machine.Cursor().CountingCore() == "" {
		return cursor.Heads{}, fmt.Errorf("no batch can be attested: %w", ErrNoCore)
	}
	target, err := m.sealer.sealNow(ctx)
	if err != nil {
		return cursor.Heads{}, err
	}
	if until == HeadProven || until == HeadFinalized {
		m.hurriedProof.Store(target)
	}
	if until == HeadCommitted || until == HeadProven || until == HeadFinalized {
		m.hurriedCommit.Store(target)
	}
	var told cursor.Heads
	for {
		cur := m.parts.Machine.Cursor()
		heads := cur.ValidHeads()
		at, _ := until.of(heads)
		if at >= target {
			progress.tell(string(until), target, target, "every layer up to %s has batch %d", until, target)
			return heads, nil
		}
		if heads != told {
			told = heads
			progress.tell(string(until), at, target, "%s", describeHeads(cur))
		}
		if blocked(cur, until, target) {
			return heads, &BlockedError{Heads: heads, Halts: remedy.Causes(cur)}
		}
		if duty.Pause(ctx, watchInterval, nil); ctx.Err() != nil {
			return heads, context.Cause(ctx)
		}
	}
}

func describeHeads(cur *cursor.Cursor) string {
	h := cur.ValidHeads()
	text := fmt.Sprintf("sealed %d, executed %d, published %d, committed %d, proven %d, finalized %d",
		h.Sealed, h.Executed, h.Published, h.Committed, h.Proven, h.Finalized)
	if cur.HasAttestedHead() {
		text += fmt.Sprintf(", attested %d", h.Attested)
	}
	if cur.Anchorable() < h.Sealed {
		text += " (anchoring waits for the trading core)"
	}
	return text
}

// blocked says whether a head cannot reach a batch until an operator acts.
func blocked(cur *cursor.Cursor, until Head, target uint64) bool {
	heads := cur.Heads()
	switch {
	case heads.Sealed < target: // rolled back
		return true
	case until == HeadPublished: // continues while anchoring is halted, unless that is because no majority states one root
		next, _ := cur.Batch(heads.Published + 1)
		return cur.Halted(command.ScopeAnchoring) && slices.ContainsFunc(next.Reports, func(r cursor.Report) bool {
			return r.Root != next.Root && !cur.Quarantined(r.Node)
		})
	case until == HeadAttested: // the head stalls during a dispute, and only an operator ends one that halts
		dispute, _ := cur.Dispute()
		return cur.HaltsOn(dispute)
	case until == HeadExecuted:
		next, _ := cur.Batch(heads.Executed + 1)
		return givenUp(cur, next)
	}
	return cur.Halted(command.ScopeAnchoring)
}

// Reconciled is the result of a Reconcile.
type Reconciled struct {
	Decision   reconcile.Decision
	Difference *reconcile.Difference // the keys that differ after the first batch that differs; nil if unknown
	Payout     *consent.Payout       // of the doubtful batches that the decision releases; nil if they pay nothing
	Record     cursor.Reconciliation // of a plan that was carried out
	Rollback   uint64                // the number of the newest rollback that the plan has made; 0 for none
}

// ErrReconcileStopped says that a reconciliation could not continue.
var ErrReconcileStopped = errors.New("the reconciliation stopped")

// Reconcile decides about a divergence from L1 as an operator commands, and has the plan carried out. It returns when the
// plan is done or has stopped. With dryRun it only returns the decision, and works on any replica. If the plan releases
// batches that pay something out, and the order lacks the consent to that, the decision is to stop.
func (m *Manager) Reconcile(ctx context.Context, order reconcile.Order, dryRun bool, progress Progress) (Reconciled, error) {
	if m.l1 == nil {
		return Reconciled{}, ErrNotAnchoring
	}
	if dryRun {
		out, _, err := m.newSurvey(progress).review(ctx, order)
		return out, err
	}
	before := m.parts.Machine.Cursor().RollbackCount()
	out, err := m.reconciler.decideOn(ctx, order, progress)
	for err == nil && out.Decision.Unsettled { // L1's next blocks settle it
		progress.tell("wait", 0, 0, "%s", out.Decision.Reason)
		if duty.Pause(ctx, m.l1.config.PollInterval, nil); ctx.Err() != nil {
			return out, context.Cause(ctx)
		}
		out, err = m.reconciler.decideOn(ctx, order, progress)
	}
	if err != nil || out.Decision.Verb != reconcile.Act {
		return out, err
	}
	out.Record, err = m.awaitPlan(ctx, out.Decision.Plan, progress)
	evidence := cursor.Append(nil, cursor.Planned{Plan: out.Decision.Plan})
	for _, r := range m.parts.Machine.Cursor().Rollbacks()[before:] {
		if bytes.Equal(r.Evidence, evidence) {
			out.Rollback = r.Number
		}
	}
	return out, err
}

// awaitPlan waits for the end of a plan.
func (m *Manager) awaitPlan(ctx context.Context, plan cursor.Plan, progress Progress) (cursor.Reconciliation, error) {
	total := uint64(len(plan.Adopts))
	var told string
	for {
		cur := m.parts.Machine.Cursor()
		r, ok := cur.Reconciliation()
		switch {
		case ok && r.Plan.Digest() == plan.Digest():
			done := adoptedOf(cur, plan)
			if now := planProgress(r.Step, done, total); now != told {
				told = now
				progress.tell("reconcile", done, total, "%s", now)
			}
			switch r.Outcome {
			case cursor.Done:
				return r, nil
			case cursor.Stopped:
				return r, fmt.Errorf("%w: %s", ErrReconcileStopped, r.Detail)
			case cursor.UnderWay:
			}
		case ok: // the plan was recorded, and another one has followed it since
			return r, fmt.Errorf("%w: reconciliation %d followed it; the audit trail says how it ended", ErrReconcileStopped, r.Number)
		}
		if duty.Pause(ctx, watchInterval, nil); ctx.Err() != nil {
			return r, context.Cause(ctx)
		}
	}
}

// planProgress says how far a plan has come.
func planProgress(step string, adopted, total uint64) string {
	text := "the plan is recorded"
	if step != "" {
		text = fmt.Sprintf("step %q is done", step)
	}
	if total > 0 {
		text += fmt.Sprintf(", %d of %d batches are adopted", adopted, total)
	}
	return text
}
