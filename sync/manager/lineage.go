package manager

// What must hold here: the cluster accepts nothing while the contract belongs to another lineage, and its halt says
// whether it can still get the contract.

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/remedy"
)

// ErrSuperseded says that the contract is of another cluster's history.
var ErrSuperseded = errors.New("superseded: the contract belongs to another lineage")

// checkLineage reads the contract, and checks that it belongs to this lineage.
func (a *Anchorer) checkLineage(ctx context.Context) (layer1.Inspection, error) {
	cur := a.parts.Machine.Cursor()
	seen, err := a.l1.contract.InspectHead(ctx, cur.Follow().Latest)
	if err != nil {
		return seen, fmt.Errorf("read the lineage of the contract: %w", err)
	}
	if cur.Follow().Latest == (cursor.BlockRef{}) && seen.Block.Number < cur.ReachedBlock() {
		return seen, a.refuseOldHead(ctx, cur, seen) // once there is a follow point, the client does so
	}
	return seen, a.haltIfSuperseded(ctx, seen)
}

// refuseOldHead returns the error for an endpoint that is behind the recovery. If it shows another lineage, and no
// leader has seen this one in the contract, the take-over may really be missing, so the cluster halts. That halt has no
// details: the endpoint's batches do not show that L1 has moved on, and must not lead to another recovery.
func (a *Anchorer) refuseOldHead(ctx context.Context, cur *cursor.Cursor, seen layer1.Inspection) error {
	behind := fmt.Errorf("%w: it showed block %d, and the contract was already read at block %d",
		layer1.ErrBehind, seen.Block.Number, cur.ReachedBlock())
	epoch, theirs := cur.Epoch(), seen.State.Lineage
	if epoch.Counter != 0 || theirs == ([16]byte{}) || theirs == epoch.Lineage {
		return behind
	}
	reason := fmt.Sprintf("%v, unless it was handed over in a later block; %v", ErrSuperseded, behind)
	return errors.Join(behind, a.halt(ctx, halting(bothScopes, cursor.HaltSuperseded, reason)))
}

// haltIfSuperseded halts intake and anchoring while the contract belongs to another lineage, because accepted
// transitions could not reach L1. A reconciliation ends the halt when the contract belongs to this lineage.
func (a *Anchorer) haltIfSuperseded(ctx context.Context, seen layer1.Inspection) error {
	cur, own, theirs := a.parts.Machine.Cursor(), a.parts.Machine.Status().Lineage, seen.State.Lineage
	if theirs == ([16]byte{}) || theirs == own {
		return nil
	}
	err := fmt.Errorf("%w: contract %x has %x, this cluster is %x", ErrSuperseded, a.l1.config.Contract, theirs, own)
	details, failed := a.readSuperseded(ctx, cur, own, seen)
	// A cluster without an epoch may be accepting its first orders, so its first halt does not wait for the details.
	if failed != nil && (cur.Epoch().Counter != 0 || cur.HaltedFor(cursor.HaltSuperseded) == bothScopes) {
		return errors.Join(err, failed)
	}
	if details.Obstacle == cursor.ObstacleOlderLineage {
		err = fmt.Errorf("%w; a reorg removed the take-over from the lineage before this one", err)
	}
	if details.Obstacle == cursor.ObstacleReplaced {
		err = fmt.Errorf("%w; the contract was handed on to a later lineage", err)
	}
	h := halting(bothScopes, cursor.HaltSuperseded, err.Error())
	h.HaltDetails = details
	return errors.Join(err, failed, a.halt(ctx, h))
}

// refuseIfSuperseded returns an error unless the contract belongs to this lineage both at depth and at the head. The
// error names the remedy.
func (r *replica) refuseIfSuperseded(ctx context.Context, cur *cursor.Cursor, deep, newest layer1.Inspection) error {
	own := r.parts.Machine.Status().Lineage
	foreign := func(lineage [16]byte) bool { return lineage != [16]byte{} && lineage != own }
	theirs, exit := deep.State.Lineage, "wait until the take-over is at depth, and try again"
	if foreign(newest.State.Lineage) {
		details, err := r.readSuperseded(ctx, cur, own, newest)
		if err != nil {
			return err
		}
		halt := cursor.HaltRecord{Kind: cursor.HaltSuperseded, HaltDetails: details}
		theirs, exit = newest.State.Lineage, remedy.Exit(cur, halt)
	}
	if !foreign(theirs) {
		return nil
	}
	return fmt.Errorf("%w: the contract has %x, this cluster is %x; exit: %s", ErrSuperseded, theirs, own, exit)
}

// readSuperseded is supersededDetails, and also asks L1 whether this lineage ever had the contract. The epoch does not
// tell: a reorg can remove the take-over, and a cluster that is halted or stopped claims no epoch.
func (r *replica) readSuperseded(
	ctx context.Context, cur *cursor.Cursor, own [16]byte, seen layer1.Inspection,
) (cursor.HaltDetails, error) {
	inherited, claimed := r.newestInherited(cur, own), cur.Epoch().Counter != 0
	details := supersededDetails(cur, inherited, seen.State)
	if inherited == 0 && claimed {
		return details, nil
	}
	had, err := r.l1.contract.LineageUsed(ctx, own, seen.Block)
	switch {
	case err != nil:
	case claimed && !had:
		details.Obstacle = cursor.ObstacleOlderLineage
	case had && !claimed:
		details = cursor.HaltDetails{Obstacle: cursor.ObstacleReplaced}
	}
	return details, err
}

// newestInherited returns the newest batch of an earlier lineage that the cursor records; 0 if there is none.
func (r *replica) newestInherited(cur *cursor.Cursor, own [16]byte) uint64 {
	for n := cur.Heads().Sealed; n >= max(cur.Heads().Finalized, 1); n-- {
		if sealed, err := r.parts.Machine.SealedHeader(n); err == nil && sealed.Header.Lineage != own {
			return n
		}
	}
	return 0
}

// supersededDetails says how far a contract of another lineage has moved on from this history. The committed head may
// not have followed a reorg yet, so it compares the records. It names no inherited batch for a revert, because such a
// batch cannot be sent again.
func supersededDetails(cur *cursor.Cursor, inherited uint64, l1 layer1.State) cursor.HaltDetails {
	if same, _ := cur.Batch(l1.LastCommitted); l1.LastCommitted == same.Number && l1.LastHash == same.HeaderHash {
		return cursor.HaltDetails{}
	}
	last := max(cur.Heads().Committed, inherited)
	revertible := l1.LastCommitted > last && l1.LastVerified <= last
	return cursor.HaltDetails{Batch: last + 1, Verified: !revertible}
}
