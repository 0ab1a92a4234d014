package layer1

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// ErrOtherQueue means that the contract's queue does not begin with the entries that the caller has.
var ErrOtherQueue = errors.New("L1: the contract's queue has other entries")

// EntriesAfter is [Contract.Entries] for all entries after a known position. The error is ErrOtherQueue if the queue
// does not have that position.
func (c *Contract) EntriesAfter(
	ctx context.Context, known Inbox, floor uint64, seen Inspection,
) ([]cursor.Deposit, error) {
	held, err := c.InboxAt(ctx, known.Length, seen.Block.View())
	if err != nil {
		return nil, err
	}
	if held.Length < known.Length || held.Hash != known.Hash {
		return nil, ErrOtherQueue
	}
	return c.Entries(ctx, known.Length, held.Length, floor, seen.Block)
}

// Entries returns the entries of the queue at a block from first up to, but not including, end, with their assets.
// Their events must not be older than the block floor. The logs count only if they lead from the contract's rolling
// hash before them to the one after them. If no endpoint has such logs, the error is ErrInboxLogs.
func (c *Contract) Entries(ctx context.Context, first, end, floor uint64, at Block) (all []cursor.Deposit, _ error) {
	if first >= end {
		return nil, nil
	}
	created, err := c.CreatedBlock(ctx, at)
	if err != nil {
		return nil, err
	}
	err = c.client.Explained(func() (failed error) {
		if all, failed = c.depositLogs(ctx, first, end, max(floor, created), at.Number); failed != nil {
			return failed
		}
		return c.checkEntries(ctx, all, at.View())
	})
	for i := 0; i < len(all) && err == nil; i++ {
		if d := &all[i]; !d.IsExit() {
			if d.Asset, err = c.AssetOf(ctx, d.Token, at.View()); err == nil && d.Asset == 0 {
				err = fmt.Errorf("deposit %d is of a token that the endpoint's listings lack", d.Index)
			}
		}
	}
	if err != nil {
		return nil, err
	}
	return all, nil
}

// checkEntries returns ErrInboxLogs unless consecutive entries explain the contract's rolling hash.
func (c *Contract) checkEntries(ctx context.Context, entries []cursor.Deposit, at Tag) error {
	first, last := entries[0].Index, entries[len(entries)-1].Index
	before, err := c.InboxAt(ctx, first, at)
	if err != nil {
		return err
	}
	after, err := c.InboxAt(ctx, last+1, at)
	if err != nil {
		return err
	}
	hash, linked := before.Hash, true
	for i := range entries {
		hash = entries[i].Extend(hash)
		linked = linked && hash == entries[i].Hash
	}
	if !linked || hash != after.Hash {
		return fmt.Errorf("entries %d to %d do not lead to the queue's hash: %w", first, last, ErrInboxLogs)
	}
	return nil
}
