package layer1

// A chain that was reset, or another network behind the same URL, must not pass for an endpoint that lags or for a
// reorganization, because waiting does not end it. The follower reports another chain only if no endpoint serves the followed
// one.

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// shorterChain judges a head below all that the follower can go back to. Along one chain the time rises with the block
// number, so a head that is lower and yet later than the followed block belongs to a chain that began anew.
func shorterChain(followed cursor.BlockRef, head Block) error {
	if head.Number >= followed.Number || head.TimeMs <= followed.TimeMs {
		return fmt.Errorf("%w: it is at block %d of %d", ErrBehind, head.Number, followed.Number)
	}
	return &AnotherChainError{Head: head.Number, Followed: followed.Number, What: "its newest block is later all the same: it was reset"}
}

// asAnotherChain returns an [*AnotherChainError] in place of an error that ended a poll, if the error comes from another chain:
// each endpoint states another chain id, or the contract is gone although the cursor has committed batches or deposits of it.
func (f *Follower) asAnotherChain(ctx context.Context, head Block, err error) error {
	cur := f.cursors()
	followed := cur.Follow().Latest.Number
	if wrong, ok := errors.AsType[*WrongChainError](err); ok && f.client.router.allOnWrongChain(err) && followed > 0 {
		return &AnotherChainError{Followed: followed, What: fmt.Sprintf("its id is %d, not %d", wrong.Got, wrong.Want), Err: err}
	}
	contradicted := errors.Is(err, ErrFinalityReorg) || errors.Is(err, ErrDeepReorg) || errors.Is(err, ErrNoContract)
	if !contradicted || cur.Heads().Committed == 0 && cur.Inbox().To == 0 {
		return err
	}
	head, lacks := f.lacksContract(ctx, head)
	if !lacks {
		return err
	}
	return &AnotherChainError{Head: head.Number, Followed: followed, What: fmt.Sprintf("has no contract at %x", f.cfg.Contract), Err: err}
}

// lacksContract returns the head of the chain that is served now, and reports whether it is known to have no contract.
// The poll's head may be of the chain that was served before. A failed request is repeated, because without an answer
// the caller must assume a reorganization below finality, which stops intake until an operator has looked.
func (f *Follower) lacksContract(ctx context.Context, head Block) (Block, bool) {
	for range 3 {
		// A block that is lower and no later may be from an endpoint that lags, and has not reached the deployment.
		if now, err := f.client.Block(ctx, Latest); err == nil && (now.Number >= head.Number || now.TimeMs > head.TimeMs) {
			head = now
		}
		if _, err := f.contract.Inspect(ctx, 0, head.View()); err == nil || errors.Is(err, ErrNoContract) {
			return head, err != nil
		}
	}
	return head, false
}
