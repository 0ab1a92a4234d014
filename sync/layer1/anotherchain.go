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

// chainWasReset returns an [*AnotherChainError] if the chain began anew. Along one chain the time rises with the block number,
// so a head that is lower and yet later than a followed block belongs to another chain. The result is nil if the endpoint may
// only lag.
func (f *Follower) chainWasReset(ctx context.Context, cur *cursor.Cursor, head Block) error {
	followed := cur.Follow().Latest
	later := func(b Block) bool { return b.Number < followed.Number && b.TimeMs > followed.TimeMs }
	if !later(head) {
		return nil
	}
	for _, v := range f.client.router.voteOn(ctx, Latest) {
		if v.err == nil && !later(v.block) {
			return nil // this endpoint serves the followed chain, or lags on it
		}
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
	if _, gone := f.contract.Inspect(ctx, 0, Latest); !errors.Is(gone, ErrNoContract) {
		return err
	}
	return &AnotherChainError{Head: head.Number, Followed: followed, What: fmt.Sprintf("has no contract at %x", f.cfg.Contract), Err: err}
}
