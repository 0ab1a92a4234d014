package anchoring

// The follower makes the cursor agree with the contract's events, whoever has caused them. It halts anchoring for a
// revert before the follow point passes it. And it records every commit of one of the cluster's batches, also a
// reverted one (held.go). So the cursor remembers that L1 has lost the batch, until an operator decides about it.

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/internal/history"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// undecided reports whether a revert is of a batch of this history, and no operator has decided about it.
func undecided(cur *cursor.Cursor, r history.Revert) bool {
	b, _ := cur.Batch(r.Number)
	if b.HeaderHash != r.HeaderHash || r.Number <= cur.Heads().Finalized ||
		b.Commit != nil && b.Commit.Block.Number >= r.Block {
		return false
	}
	return !cur.Resent(r.Number, cmp.Or(r.Commit.Block, r.Block))
}

// recordReverts opens a revert and records a verdict, if a block above the follow point has reverted a batch of
// this history. It does so even if the batch has been committed again.
func (f *Follower) recordReverts(ctx context.Context, cur *cursor.Cursor, head layer1.Block) error {
	if heads := cur.Heads(); heads.Proven == heads.Sealed {
		return nil
	}
	fold, err := f.foldUpTo(ctx, cur, head.Ref())
	if err != nil {
		return err
	}
	seen, newest := cursor.RevertSeen{First: math.MaxUint64}, f.noted
	for _, r := range fold.Reverts {
		if f.isNews(r, cur.Follow().Latest) && undecided(f.cursors(), r) {
			seen.First, seen.Last = min(seen.First, r.Number), max(seen.Last, r.Number)
			seen.Block, newest = r.Block, r.BlockHash
		}
	}
	if newest != f.noted {
		if err = f.record(ctx, f.cursors().NoteRevert(seen)); err != nil {
			return err
		}
		f.noted = newest
	}
	if seen.Last != 0 {
		err = f.record(ctx, cursor.Verdict{
			Pair: cursor.LocalL1, Batch: seen.First, Finding: cursor.Reverted, Cause: cursor.CauseWithdrawn,
			Detail: fmt.Sprintf("batch %d had landed, L1 now holds %d", seen.Last, seen.First-1),
		})
	}
	if err == nil {
		f.reported = window{to: head.Ref(), fold: fold}
	}
	return err
}

// isNews reports whether a revert is above the follow point, or was missing there because the logs trailed the blocks.
func (f *Follower) isNews(r history.Revert, followed cursor.BlockRef) bool {
	same := func(old history.Revert) bool { return old.TxHash == r.TxHash }
	return r.Block > followed.Number || f.reported.to == followed && r.Block+layer1.LogLag > followed.Number &&
		!slices.ContainsFunc(f.reported.fold.Reverts, same)
}

// Reverted returns the first batch that the guardian has reverted up to the follow point, and of which the cursor
// records no commit yet; 0 if there is none. Such a batch must not be committed. Any goroutine may call Reverted.
func (f *Follower) Reverted(ctx context.Context, cur *cursor.Cursor) (uint64, error) {
	next := cur.Landed(math.MaxUint64) + 1
	if next > cur.Heads().Sealed {
		return 0, nil
	}
	if cur.Follow().Latest == (cursor.BlockRef{}) {
		return 0, layer1.ErrBehind
	}
	fold, err := f.foldUpTo(ctx, cur, cur.Follow().Latest)
	if err != nil {
		return 0, err
	}
	standing, _ := fold.Commit(next)
	for _, r := range fold.Reverts {
		if r.Number == next && r.HeaderHash != standing.HeaderHash && undecided(cur, r) {
			return next, nil
		}
	}
	return 0, nil
}
