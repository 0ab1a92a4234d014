package layer1

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// ErrOtherQueue means that the contract's queue does not begin with the entries that the caller has.
var ErrOtherQueue = errors.New("L1: the contract's queue has other entries")

// EntriesAfter returns all entries of the queue after a known position, as of an inspection. Their events must not be
// older than the block floor. The result lacks the deposits' assets. It is complete and of that block, because its
// rolling hash leads from the known one to the contract's.
func (c *Contract) EntriesAfter(
	ctx context.Context, known Inbox, floor uint64, seen Inspection,
) ([]cursor.Deposit, error) {
	at, end := AtNumber(seen.Block.Number), seen.State.InboxLength
	held, err := c.InboxAt(ctx, known.Length, at)
	switch {
	case err != nil:
		return nil, err
	case end < known.Length || held.Hash != known.Hash:
		return nil, ErrOtherQueue
	case end == known.Length:
		return nil, nil
	}
	if held, err = c.InboxAt(ctx, end, at); err != nil {
		return nil, err
	}
	created, err := c.createdBlock(ctx, seen.Block)
	if err != nil {
		return nil, err
	}
	entries, err := c.Deposits(ctx, known.Length, end, max(floor, created), seen.Block.Number)
	if err != nil {
		return nil, err
	}
	hash := known.Hash
	for i := range entries {
		hash = entries[i].Extend(hash)
	}
	if hash != held.Hash {
		return nil, fmt.Errorf("entries %d to %d of the queue: %w", known.Length, end-1, errReorged)
	}
	return entries, nil
}
