package anchoring

// The follower records deposits without a gap, or not at all. The contract's own
// length and rolling hash at the same block show whether some are missing, because
// an endpoint may leave logs out. Each deposit is recorded with the block of its
// event, which must be canonical.

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// maxInboxRead is how many deposits one poll reads at most; a longer queue takes
// several polls.
const maxInboxRead = 4 * cursor.MaxDeposits

// InboxForkError means that the contract's queue differs from the recorded one,
// although the follower saw no reorganization and the newest entry is at depth.
type InboxForkError struct {
	Length         uint64 // number of deposits after which the two hashes were compared
	Recorded, Held [32]byte
}

func (e *InboxForkError) Error() string {
	return fmt.Sprintf("L1 contract holds %x after %d deposits, %x was recorded", e.Held, e.Length, e.Recorded)
}

// recordDeposits records the deposits that the contract has queued up to the follow point.
func (f *Follower) recordDeposits(ctx context.Context, head layer1.Block) error {
	cur := f.cursors()
	in := cur.Inbox()
	held, err := f.contract.InboxAt(ctx, in.To, head.View())
	differs := func() bool { return held.Length < in.To || held.Hash != in.ToHash }
	if err == nil && differs() { // a cached answer may be that of a sibling block
		f.client.Forget()
		held, err = f.contract.InboxAt(ctx, in.To, head.View())
	}
	if errors.Is(err, layer1.ErrNoContract) && in.To == 0 && cur.Heads().Committed == 0 {
		return nil // not deployed yet at this block
	}
	if err != nil {
		return err
	}
	if differs() {
		// The next poll must ask again.
		f.client.Forget()
		if last, waits := cur.Deposit(in.To - 1); waits && !buried(last.Block.Number, head.Number, f.cfg.Depth) {
			// Perhaps the backend is on another branch.
			return fmt.Errorf("deposit %d at L1 block %d: %w", last.Index, head.Number, layer1.ErrReorged)
		}
		return &InboxForkError{Length: min(held.Length, in.To), Recorded: in.ToHash, Held: held.Hash}
	}
	room := cursor.MaxInbox - (in.To - in.From)
	end := min(held.Length, in.To+min(maxInboxRead, room))
	if end == in.To {
		return nil // nothing is new, or the cursor is full until further batches are final
	}
	deposits, err := f.newDeposits(ctx, cur, in.To, end, head)
	if err != nil {
		return err
	}
	for len(deposits) > 0 {
		n := min(len(deposits), cursor.MaxDeposits)
		if err := f.record(ctx, cursor.InboxEvent(deposits[:n])); err != nil {
			return fmt.Errorf("record deposits from %d: %w", deposits[0].Index, err)
		}
		deposits = deposits[n:]
		if err := f.cfg.Failpoint.at(StepQueued); err != nil {
			return err
		}
	}
	return nil
}

// newDeposits reads entries of the queue with their blocks. The rolling hash does not cover an entry's block, which
// decides when it is credited. So the queue must have the entry at that block too, if the endpoints keep its state.
func (f *Follower) newDeposits(
	ctx context.Context, cur *cursor.Cursor, first, end uint64, head layer1.Block,
) ([]cursor.Deposit, error) {
	last, _ := cur.Deposit(first - 1)
	deposits, err := f.contract.Entries(ctx, first, end, last.Block.Number, head)
	if err != nil {
		return nil, err
	}
	var block layer1.Block
	for i := range slices.Backward(deposits) { // the newest entry of a block vouches for the others
		d := &deposits[i]
		if d.Block.Hash != block.Hash || d.Block.Number != block.Number || i == len(deposits)-1 {
			if block, err = f.client.BlockOf(ctx, head.Ref(), d.Block.Number, d.Block.Hash); err == nil {
				err = f.checkQueuedAt(ctx, d.Index, block)
			}
		}
		if errors.Is(err, layer1.ErrReorged) || errors.Is(err, layer1.ErrInboxLogs) {
			f.client.Doubt()
		}
		if err != nil {
			return nil, fmt.Errorf("deposit %d: %w", d.Index, err)
		}
		d.Block = block.Ref()
	}
	return deposits, nil
}

func (f *Follower) checkQueuedAt(ctx context.Context, index uint64, block layer1.Block) error {
	then, err := f.contract.Inspect(ctx, 0, block.View())
	if layer1.IsAnswer(err) || has[*layer1.QuorumError](err) { // too few endpoints keep that state
		return nil
	}
	if errors.Is(err, layer1.ErrNoContract) || err == nil && then.State.InboxLength <= index {
		return fmt.Errorf("it was not queued at block %d: %w", block.Number, layer1.ErrInboxLogs)
	}
	return err
}
