package remedy

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// The remedies of a difference from L1.

// l1Details returns what is known about the difference from L1: the leader's survey, or else the verdict.
func (f facts) l1Details() cursor.HaltDetails {
	for _, h := range append([]cursor.HaltRecord{f.HaltRecord}, f.c.Halts()...) {
		if h.Kind == cursor.HaltL1Differs && h.Obstacle != 0 {
			return h.HaltDetails
		}
	}
	if v, _ := f.c.LastVerdict(cursor.LocalL1); v.Finding == cursor.Reverted {
		return cursor.HaltDetails{Batch: v.Batch, Obstacle: cursor.ObstacleReverted}
	}
	return cursor.HaltDetails{}
}

func (f facts) l1Differs() []Remedy {
	if _, active := f.c.Reconciling(); active {
		return []Remedy{choice("it ends with the reconciliation in flight; to see that", dryRun)}
	}
	v, _ := f.c.LastVerdict(cursor.LocalL1)
	revert, reverted := f.c.OpenRevert()
	if to, orphaned := f.c.Orphaned(revert); orphaned && v.Finding != cursor.Foreign && v.Finding != cursor.Divergent {
		f.Batch, f.resume = max(min(revert.First, to+1), f.c.Heads().Proven+1), "" // the rollback ends this halt
		return f.removal(f.Batch - 1)
	}
	kept, seen := f.c.FirstKept(revert), cursor.HaltRecord{Index: revert.Index, TimeMs: revert.TimeMs}
	missing := v.Finding == cursor.Unknown || v.Finding.Stops() && (v.Batch <= revert.First || kept == 0)
	if reverted && !missing && seen.Precedes(v.TimeMs, v.Index) {
		return f.revertUndone(kept)
	}
	details := f.l1Details()
	agrees := v.Finding != cursor.Unknown && !v.Finding.Stops() && f.Precedes(v.FirstMs, v.FirstIndex)
	if agrees && details.Obstacle != cursor.ObstacleOlderLineage { // the checker does not compare lineages
		return []Remedy{choice("L1 agrees with this history again", reconcile)}
	}
	return PastObstacle(details)
}

// revertUndone is for the reverted batches from first on, which L1 holds again, or would take again. first is 0 if
// none is left to decide about.
func (f facts) revertUndone(first uint64) []Remedy {
	const undone = "L1 no longer shows the guardian's revert, so a reorg has undone it or an endpoint was wrong; "
	if first == 0 {
		return []Remedy{choice(undone+"read the plan, and carry it out", dryRun, reconcile)}
	}
	f.Batch, f.resume = first, "" // the rollback ends this halt
	remove := f.removal(first - 1)[0]
	remove.Text = undone + remove.Text
	return []Remedy{remove, choice(fmt.Sprintf("if batch %d and the later ones are right, keep them", first), reAnchor)}
}

// PastObstacle returns the ways past the obstacle of a difference from L1, the safe choice first.
func PastObstacle(d cursor.HaltDetails) []Remedy {
	rollBack := choice(fmt.Sprintf("remove batch %d and everything after it", d.Batch), rollBackTo(max(d.Batch, 1)-1))
	switch d.Obstacle {
	case cursor.ObstacleUnvouched:
		return revertOr(d, choice("adopt L1's batches in place of this history's", acceptForeign))
	case cursor.ObstacleUnreadable:
		return revertOr(d, choice("make the payload readable again (archive, blobs or the alt-DA server)", reconcile))
	case cursor.ObstacleRefused:
		return revertOr(d, choice("if this release lacks the batch's program, upgrade it; otherwise "+newContract,
			exportBook))
	case cursor.ObstacleNetDiffs:
		return revertOr(d, recovery("stop the cluster, and recover it from L1", recoverAll))
	case cursor.ObstacleFinalized:
		return []Remedy{recovery("L1 contradicts what it had finalized, so stop the cluster and recover it", recoverAll)}
	case cursor.ObstacleReverted:
		return []Remedy{rollBack, choice("send the reverted batches to L1 again", reAnchor)}
	case cursor.ObstacleOlderLineage:
		return []Remedy{{Commands: rollBack.Commands}}
	case cursor.ObstacleConsent, cursor.ObstacleReplaced:
	}
	return []Remedy{choice("read the plan, and carry it out", dryRun, reconcile)}
}

// revertOr puts the guardian's revert before another remedy, while the contract allows it.
func revertOr(d cursor.HaltDetails, other Remedy) []Remedy {
	if d.Verified {
		other.Text = fmt.Sprintf("L1 has verified batch %d, so it cannot be reverted; %s", d.Batch, other.Text)
		return []Remedy{other}
	}
	text := fmt.Sprintf("unless L1 verifies batch %d first, have the contract's guardian revert it", d.Batch)
	return []Remedy{choice(text, revertFrom(d.Batch), reconcile), other}
}

func (f facts) anotherChain() []Remedy {
	if v, _ := f.c.LastVerdict(cursor.LocalL1); v.Finding.Stops() && f.Precedes(v.FirstMs, v.FirstIndex) {
		return f.l1Differs() // the chain is back; below cursor.TypedHalts, this halt hides the one for the difference
	}
	return []Remedy{
		choice("correct l1.endpoints and restart the replicas, or restore a development chain's data", reconcile),
		choice("if the chain is gone for good, "+newContract, exportBook),
	}
}

// superseded relies on two rules of the contract: it is handed over only at its newest batch, and it reverts no batch
// that is verified.
func (f facts) superseded() []Remedy {
	if f.Obstacle == cursor.ObstacleReplaced || f.c.Epoch().Counter != 0 && f.Obstacle != cursor.ObstacleOlderLineage {
		return []Remedy{choice("stop this cluster: another one has taken its place")}
	}
	v, _ := f.c.LastVerdict(cursor.LocalL1)
	if f.Batch == 0 && v.Finding == cursor.Foreign { // an old halt is never updated
		f.Batch = v.Batch
	}
	last, _ := f.c.Batch(f.c.Heads().Committed)
	takeOver := fmt.Sprintf("holdfast contract take-over --lineage %x --last %d --header-hash %x",
		f.c.Epoch().Lineage, last.Number, last.HeaderHash)
	again := recovery("recover again from L1, which has moved on", recoverAll)
	switch {
	case f.Verified, v.Finding == cursor.Reverted:
		return []Remedy{again}
	case f.Batch != 0:
		const text = "revert L1's later batches before they are verified"
		return []Remedy{again, choice(text, revertFrom(f.Batch), takeOver, reconcile)}
	}
	return []Remedy{choice("have the contract's guardian hand it over", takeOver, reconcile)}
}
