package manager

// What must hold here: the cluster accepts nothing while the contract belongs to another lineage, and its halt says
// whether it can still get the contract.

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// ErrSuperseded says that the contract is of another cluster's history.
var ErrSuperseded = errors.New("superseded: the contract belongs to another lineage")

// checkLineage reads the contract, and checks that it belongs to this lineage.
func (a *Anchorer) checkLineage(ctx context.Context) (layer1.Inspection, error) {
	seen, err := a.l1.contract.InspectHead(ctx, a.parts.Machine.Cursor().Follow().Latest)
	if err != nil {
		return seen, fmt.Errorf("read the lineage of the contract: %w", err)
	}
	return seen, a.haltIfSuperseded(ctx, seen)
}

// haltIfSuperseded halts intake and anchoring while the contract belongs to another lineage, because accepted
// transitions could not reach L1. A reconciliation ends the halt when the contract belongs to this lineage.
func (a *Anchorer) haltIfSuperseded(ctx context.Context, seen layer1.Inspection) error {
	cur, own, theirs := a.parts.Machine.Cursor(), a.parts.Machine.Status().Lineage, seen.State.Lineage
	if theirs == ([16]byte{}) || theirs == own {
		return nil
	}
	err := fmt.Errorf("%w: contract %x has %x, this cluster is %x", ErrSuperseded, a.l1.config.Contract, theirs, own)
	details, inherited := supersededDetails(cur, seen.State), a.continues(cur, theirs)
	if inherited && cur.Epoch().Counter != 0 { // the contract itself lets no lineage return
		err = fmt.Errorf("%w; a reorg removed the take-over from the lineage before this one", err)
		details.Obstacle = cursor.ObstacleOlderLineage
	}
	h := halting(bothScopes, cursor.HaltSuperseded, err.Error())
	h.HaltDetails = details
	err = errors.Join(err, a.halt(ctx, h))
	if inherited && seen.State.LastCommitted > cur.Heads().Committed {
		// A reorg may have moved commits of that lineage to other blocks, and the take-over must name the last one.
		_, failed := a.recordAllHeld(ctx, cursor.Commit)
		err = errors.Join(err, failed)
	}
	return err
}

// continues reports whether a lineage sealed a batch that the cursor records.
func (r *replica) continues(cur *cursor.Cursor, lineage [16]byte) bool {
	for n := max(cur.Heads().Finalized, 1); n <= cur.Heads().Sealed; n++ {
		if sealed, err := r.parts.Machine.SealedHeader(n); err == nil && sealed.Header.Lineage == lineage {
			return true
		}
	}
	return false
}

// supersededDetails says how far a contract of another lineage has moved on from this history.
func supersededDetails(cur *cursor.Cursor, l1 layer1.State) cursor.HaltDetails {
	last := cur.Heads().Committed
	if same, _ := cur.Batch(l1.LastCommitted); l1.LastCommitted >= last && l1.LastCommitted == same.Number &&
		l1.LastHash == same.HeaderHash {
		return cursor.HaltDetails{}
	}
	revertible := l1.LastCommitted > last && l1.LastVerified <= last
	return cursor.HaltDetails{Batch: last + 1, Verified: !revertible}
}
