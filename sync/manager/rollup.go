package manager

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// ErrRollupMode says that a contract in rollup mode would refuse a batch, because its data would not be on L1.
var ErrRollupMode = errors.New("the contract is in rollup mode, and accepts only batches whose data is on L1")

// CheckRollupMode returns nil if every batch of a configuration fits on L1, as a contract in rollup mode requires.
// payloadLimit is that of the DA configuration.
func CheckRollupMode(payloadLimit int, kind batch.PayloadKind) error {
	switch {
	case payloadLimit == 0:
		return fmt.Errorf("%w: set da.primary to blob or calldata", ErrRollupMode)
	case payloadLimit < fsm.MinPayloadLimit:
		return fmt.Errorf("%w: raise da.max_calldata_bytes by %d or more, so that the largest cancel-all fits",
			ErrRollupMode, fsm.MinPayloadLimit-payloadLimit)
	case kind != batch.PayloadTransitions:
		return fmt.Errorf("%w: payloads must be transitions, because the net diff of one order can exceed a transaction",
			ErrRollupMode)
	}
	return nil
}

// checkOnL1 looks at a commit that begins with a header. If the batch's data would not be on L1, it refuses the commit
// in rollup mode, and otherwise raises an alarm unless that is the configuration. Batches are cut to fit, so one is
// too large only if the limit was lowered after its seal, if it is below fsm.MinPayloadLimit, if it was cut below
// minimum version 3, or if net diffs allow only an estimate.
func (a *Anchorer) checkOnL1(ctx context.Context, cur *cursor.Cursor, first batch.Header, cargo da.Cargo) error {
	limit, rollup := a.parts.DA.PayloadLimit(), cur.Contract().Rollup
	switch {
	case da.ProviderID(cargo.Refs[0].Provider).Carried():
	case rollup && limit == 0:
		return CheckRollupMode(limit, first.PayloadKind)
	case rollup:
		return fmt.Errorf("%w: batch %d is too large for one transaction: restore the DA settings under which it was "+
			"sealed, or roll it back with `holdfast recover reconcile --batch %d`", ErrRollupMode, first.Number, first.Number-1)
	case limit > 0 && a.offChain != first.Number:
		a.offChain = first.Number
		a.alarms.Add(1)
		a.log.ErrorContext(ctx, "a batch is too large for L1, and its data stays in the archive",
			slog.Uint64("batch", first.Number), slog.Int("limit_bytes", limit))
	}
	return nil
}
