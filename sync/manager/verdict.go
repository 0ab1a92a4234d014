package manager

// What must hold here: a verdict is recorded when it changes, and only after the layers were compared. A finding that may go by
// itself is recorded once it has lasted for an interval. A report from before the end of a halt does not halt again.

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
)

// verdicts is the verdict duty: it records the checker's findings, and halts on them.
type verdicts struct {
	*Checker
	ofTerm   uint64 // of the leadership that the fields below are of
	since    map[cursor.Pair]findingSince
	outdated time.Time // only a check that began after this counts

	// At the last step:
	halts    []cursor.HaltRecord
	planAt   uint64 // the index at which a reconciliation had last advanced
	revertAt uint64 // the index of the last verdict that reported a revert
}

// findingSince is a pair's current finding, with the time when it began.
type findingSince struct {
	finding cursor.Finding
	since   time.Time
}

// verdictStep records the verdicts that changed and halts anchoring on those that forbid it.
func (d *verdicts) verdictStep(ctx context.Context) (bool, error) {
	cur := d.parts.Machine.Cursor()
	if d.noteChanges(cur) {
		d.outdated = time.Now()
	}
	report, ok := d.Report()
	if !ok || !report.Began.After(d.outdated) {
		notify(d.due)
		return false, nil
	}
	all := slices.Clone(report.Verdicts)
	if v, audited := auditVerdict(d.config.NodeID, d.parts.Cluster.Audits(d.term.Load()), d.parts.Cluster.Replicas()); audited {
		all = append(all, v)
	}
	for _, v := range all {
		if v.Finding == cursor.Reverted {
			if err := d.noteRevert(ctx, cur, v.Batch); err != nil {
				return false, err
			}
		}
		if err := d.recordVerdict(ctx, cur, v); err != nil {
			return false, err
		}
	}
	return false, d.haltOn(ctx, cur, report)
}

// noteChanges reports whether something has happened since the last step that the checks so far may have missed, and
// that their reports would undo:
//
//   - This replica has become the leader. While it was behind, it may have compared batches that a rollback removed.
//   - A halt of anchoring has ended, perhaps because the operator has removed its cause.
//   - A reconciliation has advanced. It too removes a cause, and its halts can begin and end between two steps.
//   - The follower has reported a revert, which it sees before the checker does.
func (d *verdicts) noteChanges(cur *cursor.Cursor) (changed bool) {
	if term := d.term.Load(); term != d.ofTerm {
		*d, changed = verdicts{Checker: d.Checker, ofTerm: term}, true
	}
	if v, _ := cur.LastVerdict(cursor.LocalL1); v.Finding == cursor.Reverted && v.Index != d.revertAt {
		d.revertAt, changed = v.Index, true
	}
	ended := func(h cursor.HaltRecord) bool { return h.Scope&^cur.HaltedFor(h.Kind) == command.ScopeAnchoring }
	plan, _ := cur.Reconciliation()
	changed = changed || slices.ContainsFunc(d.halts, ended) || plan.Index != d.planAt
	d.halts, d.planAt = cur.Halts(), plan.Index
	return changed
}

// recordVerdict records a verdict that differs from the last one of its pair. A finding that may go by itself is logged when it
// begins. Lag is not logged: it begins anew between any two blocks of a healthy L1, and lag without progress is a stall.
func (d *verdicts) recordVerdict(ctx context.Context, cur *cursor.Cursor, v cursor.Verdict) error {
	v.Detail = clip(v.Detail, cursor.MaxText)
	last, known := cur.LastVerdict(v.Pair)
	lasts := known && last.Finding == v.Finding && last.Cause == v.Cause
	if lasts && (v.Finding == cursor.Consistent || last.Batch == v.Batch && accusation(last.Verdict) == accusation(v)) {
		delete(d.since, v.Pair)
		return nil
	}
	if v.Pair == cursor.LocalL1 && v.Finding == cursor.Unknown && last.Finding.Stops() {
		return nil // batches that L1 has lost must not count as committed again because L1 does not answer
	}
	if !d.shouldRecord(v) {
		return nil
	}
	if err := d.record(ctx, v); err != nil {
		return fmt.Errorf("record verdict: %w", err)
	}
	delete(d.since, v.Pair) // its next figures are recorded after another interval
	if v.Finding.Stops() {
		return nil // every replica logs its audit entry
	}
	if v.Finding != cursor.Consistent && v.Finding != cursor.Lagging && (!lasts || v.Cause.Fatal()) {
		d.log.WarnContext(ctx, "layers disagree", slog.String("pair", v.Pair.String()), slog.Uint64("batch", v.Batch),
			slog.String("finding", v.Finding.String()), slog.String("cause", v.Cause.String()), slog.String("detail", v.Detail))
	}
	return nil
}

// shouldRecord says whether to record a finding. A fatal one, and the end of one, are recorded at once, any other after it has
// lasted for an interval.
func (d *verdicts) shouldRecord(v cursor.Verdict) bool {
	if v.Cause == cursor.CauseNone || v.Cause.Fatal() {
		delete(d.since, v.Pair)
		return true
	}
	s, known := d.since[v.Pair]
	if !known || s.finding != v.Finding {
		if d.since == nil {
			d.since = map[cursor.Pair]findingSince{}
		}
		s = findingSince{finding: v.Finding, since: time.Now()}
		d.since[v.Pair] = s
	}
	return time.Since(s.since) >= d.config.Interval
}

// haltOn halts anchoring on each of this replica's own findings that calls for a halt. The cursor itself keeps the halt
// for a dispute with the core, which a late proposal would bring back after the dispute's end.
func (d *verdicts) haltOn(ctx context.Context, cur *cursor.Cursor, report consistency.Report) error {
	for _, v := range report.Verdicts {
		if v.Pair == cursor.LocalCore || !cur.HaltsOn(v) {
			continue
		}
		if err := d.halt(ctx, v.Halting()); err != nil {
			return err
		}
	}
	return nil
}
