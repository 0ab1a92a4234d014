package manager

import (
	"context"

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

// bothScopes are intake and anchoring.
const bothScopes = command.ScopeIntake | command.ScopeAnchoring

// halting returns a halt without details. Its reason has the mark by which earlier releases know who may end it.
func halting(scopes command.Scope, kind cursor.HaltKind, reason string) cursor.Halting {
	return cursor.Halting{Scope: scopes, Kind: kind, Reason: kind.EndedBy().Mark(reason)}
}
