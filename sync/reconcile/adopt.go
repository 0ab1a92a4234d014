package reconcile

// What must hold here: each batch of L1 is judged on its own. The cluster proves whatever it adopts, and the guardian
// cannot revert a batch after that.

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
)

// adopt decides about batches that L1 holds and this history does not.
func (in *Input) adopt(heads cursor.Heads) Decision {
	above := in.L1.Above[:min(len(in.L1.Above), MaxAdopted)]
	first := above[0].Number
	d := Decision{Finding: cursor.Foreign, First: first, Halts: in.stops()}
	if in.own(above[0]) {
		d.Finding = cursor.Divergent
	}
	where := fmt.Sprintf("L1 holds batches %d to %d that this history does not", first, above[len(above)-1].Number)
	// A reorg of later blocks can set the block at depth back to before a revert that was settled. An order halts nothing,
	// and is not kept waiting: the revert could be undone meanwhile, and the order would then accept that.
	if in.L1.Gone && in.Order == nil {
		d.Halts = 0
		return d.unsettled(where)
	}
	refused := slices.IndexFunc(above, func(h Held) bool { return h.Refused != nil })
	unvouched := slices.IndexFunc(above, func(h Held) bool { return !in.vouched(h) })
	// The halt names one batch. The guardian reverts from there, and a recovery holds the batches back from there. So
	// it is the first doubtful one that L1 has not verified, if there is one.
	revertible := slices.IndexFunc(above, func(h Held) bool {
		return (h.Refused != nil || !in.vouched(h)) && !in.verified(h.Number)
	})
	switch {
	case first-1 < heads.Finalized:
		return d.blocked(where+fmt.Sprintf(", and %d is finalized", heads.Finalized),
			in.obstacle(cursor.ObstacleFinalized, d.First))
	case in.Kind != batch.PayloadTransitions:
		return d.blocked(where+"; L1's data hold net diffs, which no execution can prove",
			in.obstacle(cursor.ObstacleNetDiffs, first))
	case refused >= 0:
		named := above[refused].Number
		if !in.verified(named) {
			named = above[revertible].Number
		}
		return d.blocked(fmt.Sprintf("%s, and %v: it is never adopted", where, above[refused].Refused),
			in.obstacle(cursor.ObstacleRefused, named))
	case in.Order != nil && (in.Order.Reanchor || in.Order.To != nil):
		return d.blocked(where+": going back or sending again does not remove them",
			in.obstacle(cursor.ObstacleUnvouched, first))
	case unvouched >= 0:
		h := above[max(unvouched, revertible)]
		return d.blocked(where+"; "+in.whyUnvouched(h), in.obstacle(cursor.ObstacleUnvouched, h.Number))
	case in.Order == nil && in.Strategy != consistency.L1Wins:
		return d.blocked(where, in.obstacle(cursor.ObstacleConsent, d.First))
	}
	if i := slices.IndexFunc(above, func(h Held) bool { return h.Missing != nil }); i >= 0 {
		return d.blocked(fmt.Sprintf("%s; batch %d cannot be read: %v", where, above[i].Number, above[i].Missing),
			in.obstacle(cursor.ObstacleUnreadable, above[i].Number))
	}
	if !in.settled() {
		return d.unsettled(where)
	}
	plan := cursor.Plan{Action: cursor.ActionAdopt, To: first - 1}
	for _, h := range above {
		plan.Adopts = append(plan.Adopts, h.HeaderHash)
	}
	return in.act(d, plan, where)
}

// vouched reports whether a batch may be adopted: an operator accepts it, it is the cluster's own, or L1 verified it
// with a verifier that checks proofs and an allow-listed account submitted it.
func (in *Input) vouched(h Held) bool {
	if in.Order != nil && in.Order.AcceptForeign || in.own(h) {
		return true
	}
	return h.Verified && in.L1.Verifies && slices.Contains(in.Allowed, h.Submitter)
}

// whyUnvouched begins with the words by which earlier releases know the obstacle.
func (in *Input) whyUnvouched(h Held) string {
	text := fmt.Sprintf("nobody vouches for %d, header %x, which ", h.Number, h.HeaderHash)
	if since := in.rollbacksOver(h); len(since) > 0 {
		return text + fmt.Sprintf("rollback %d removed", since[0].Number)
	}
	return text + fmt.Sprintf(
		"%x submitted (verified on L1: %t, by a verifier of proofs: %t, submitter allow-listed: %t)",
		h.Submitter, h.Verified, in.L1.Verifies, slices.Contains(in.Allowed, h.Submitter))
}

// own reports whether this cluster sealed a batch, and may take it back without asking (invariant 16). An operator's
// rollback makes a batch foreign for as long as the guardian can revert it. So does any rollback during a doubt.
func (in *Input) own(h Held) bool {
	if h.Verified {
		return in.Cursor.Owns(h.HeaderHash)
	}
	since := in.rollbacksOver(h)
	return len(since) > 0 && !slices.ContainsFunc(since, byOperator) && !in.Cursor.RemovedInDoubt(since[0])
}

// rollbacksOver returns the rollback that first removed a batch, and the later ones that went below its number. Those
// do not list the batch, but whoever ordered them wanted nothing above their target.
func (in *Input) rollbacksOver(h Held) (over []cursor.RollbackRecord) {
	for _, r := range in.Cursor.Rollbacks() {
		if r.To < h.Number && (len(over) > 0 || slices.Contains(r.RemovedHashes, h.HeaderHash)) {
			over = append(over, r)
		}
	}
	return over
}

// byStrategy begins the author of a plan that no operator has ordered. No caller's identity begins with it.
const byStrategy = "strategy "

// byOperator reports whether a rollback may be an operator's. Only its evidence can show that it was automatic, and a
// recovery may have lost that.
func byOperator(r cursor.RollbackRecord) bool {
	switch event, _ := cursor.DecodeEvent(r.Evidence); e := event.(type) {
	case cursor.L1Reorg:
		return false
	case cursor.Planned:
		return !strings.HasPrefix(e.Plan.Who, byStrategy)
	}
	return true
}
