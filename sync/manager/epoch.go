package manager

import (
	"context"
	"fmt"
	"log/slog"
	"math"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// claimEpoch records the next epoch counter, above the contract's and this cluster's, in the Raft log. It does so once
// in each term, and again if a commit from outside the cluster has raised the contract's counter. It sends nothing to
// L1: the contract learns the counter with the next new commit.
//
// On contract 1, whoever has the submitter's key can move the counter to its highest value. That contract also accepts
// commits under its current counter, so all later leaders share the highest epoch. The contract then no longer fences
// earlier leaders. The cursor and the quorum still do, and the contract still checks each batch's number and parent.
func (a *Anchorer) claimEpoch(ctx context.Context, seen layer1.Inspection) error {
	term, own := a.term.Load(), a.parts.Machine.Cursor().Epoch().Counter
	if a.claimed == term && seen.State.Epoch <= own {
		return nil
	}
	if own < math.MaxUint64 {
		theirs := min(seen.State.Epoch, math.MaxUint64-1) // no replica accepts a counter without a successor
		claim := command.Epoch{
			Counter: max(own, theirs) + 1, ContractCounter: theirs, L1Block: seen.Block.Number, L1Hash: seen.Block.Hash,
			TimeMs: a.parts.Cluster.TimeMs(),
		}
		if err := a.propose(ctx, command.TypeEpoch, claim.Append(nil)); err != nil {
			return fmt.Errorf("claim epoch: %w", err)
		}
		a.log.InfoContext(ctx, "anchor epoch claimed",
			slog.Uint64("counter", claim.Counter), slog.Uint64("l1_block", claim.L1Block))
	}
	a.claimed = term
	return nil
}
