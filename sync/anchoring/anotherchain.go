package anchoring

// A chain that was reset, or another network behind the same URL, must not pass for an endpoint that lags or for a
// reorganization, because waiting does not end it. The follower reports another chain only if no endpoint serves the followed
// one.

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// shorterChain judges a head below all that the follower can go back to. Along one chain the time rises with the block
// number, so a head that is lower and yet later than the followed block belongs to a chain that began anew.
func shorterChain(followed cursor.BlockRef, head layer1.Block) error {
	if head.Number >= followed.Number || head.TimeMs <= followed.TimeMs {
		return fmt.Errorf("%w: it is at block %d of %d", layer1.ErrBehind, head.Number, followed.Number)
	}
	return &AnotherChainError{Head: head.Number, Followed: followed.Number, What: "its newest block is later all the same: it was reset"}
}

// asAnotherChain returns an [*AnotherChainError] in place of an error that ended a poll, if the error comes from another chain:
// each endpoint states another chain id, or the contract is gone although the cursor has committed batches or deposits of it.
// It returns [ErrReorged] if the endpoints have changed their chain during the poll, so the next poll decides.
func (f *Follower) asAnotherChain(ctx context.Context, head layer1.Block, err error) error {
	cur := f.cursors()
	followed := cur.Follow().Latest.Number
	if wrong, ok := errors.AsType[*layer1.WrongChainError](err); ok && f.client.AllOnWrongChain(err) && followed > 0 {
		return &AnotherChainError{Followed: followed, What: fmt.Sprintf("its id is %d, not %d", wrong.Got, wrong.Want), Err: err}
	}
	if !errors.Is(err, ErrFinalityReorg) && !errors.Is(err, ErrDeepReorg) && !errors.Is(err, layer1.ErrNoContract) {
		return err
	}
	used := cur.Heads().Committed > 0 || cur.Inbox().To > 0
	// A failed request is repeated, because without an answer the error stands, and stops intake until an operator has looked.
	for range layer1.BackendTries {
		_, inspected := f.contract.Inspect(ctx, 0, head.View())
		if used && errors.Is(inspected, layer1.ErrNoContract) {
			what := fmt.Sprintf("has no contract at %x", f.cfg.Contract)
			return &AnotherChainError{Head: head.Number, Followed: followed, What: what, Err: err}
		}
		// The error was found by block numbers. It is of the head's chain only if the endpoints still serve that.
		gone, asked := f.client.Replaced(ctx, head.Ref(), true)
		if gone {
			return fmt.Errorf("block %d: %w", head.Number, layer1.ErrReorged)
		}
		if asked == nil && (inspected == nil || !used) {
			break
		}
	}
	return err
}
