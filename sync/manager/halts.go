package manager

import (
	"context"
	"math"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// halt proposes a halt, unless the cursor has it. A safeguard calls it at every step at which its condition holds.
func (r *replica) halt(ctx context.Context, h cursor.Halting) error {
	return r.proposeHalts(ctx, r.parts.Machine.Cursor().HaltsToPropose(h))
}

func (r *replica) proposeHalts(ctx context.Context, halts []cursor.Halting) error {
	for _, e := range halts {
		e.Reason, e.TimeMs = clip(e.Reason, command.MaxReason), r.parts.Cluster.TimeMs()
		if err := r.record(ctx, e); err != nil {
			return err
		}
	}
	return nil
}

// noteRevert opens a revert from a batch on that a comparison with L1 has found, unless the cursor has it. It comes
// before the halt, which a reconciliation would end if L1 agreed again. A plan in flight is dealing with its revert.
func (r *replica) noteRevert(ctx context.Context, cur *cursor.Cursor, first uint64) error {
	_, planned := cur.Reconciling()
	if revert, open := cur.OpenRevert(); planned || open && revert.First <= first {
		return nil
	}
	seen := cursor.RevertSeen{First: first, Last: max(first, cur.Landed(math.MaxUint64)), Block: cur.ReachedBlock()}
	return r.record(ctx, cur.NoteRevert(seen))
}

// bothScopes are intake and anchoring.
const bothScopes = command.ScopeIntake | command.ScopeAnchoring

// halting returns a halt without details. Its reason has the mark by which earlier releases know who may end it.
func halting(scopes command.Scope, kind cursor.HaltKind, reason string) cursor.Halting {
	return cursor.Halting{Scope: scopes, Kind: kind, Reason: kind.EndedBy().Mark(reason)}
}
