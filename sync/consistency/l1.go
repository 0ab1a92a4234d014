package consistency

// What must hold here: data of another chain than the cursor's say nothing about the cursor's batches.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sort"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// Anchored is the contract's record of a batch.
type Anchored struct {
	HeaderHash cursor.Hash
	Root       cursor.Hash
}

// Committed is a batch's record in a commit transaction.
type Committed struct {
	Number     uint64
	HeaderHash cursor.Hash
	Ref        cursor.Ref // where the payload is
}

// L1 reads the present state of the contract.
type L1 interface {
	// LastCommitted returns the newest batch number that the contract holds, 0 for none, and the block that was asked.
	LastCommitted(ctx context.Context) (batch, block uint64, err error)
	// Anchored returns the contract's record of a batch; zero if it has none.
	Anchored(ctx context.Context, batch uint64) (Anchored, error)
	// BlockHash returns the hash of the canonical block at a height.
	BlockHash(ctx context.Context, number uint64) (cursor.Hash, error)
	// Commits returns the records in the commit transactions of a block.
	Commits(ctx context.Context, block uint64) ([]Committed, error)
	// Commit returns the record in the commit transaction that a batch stands on, whatever its block.
	Commit(ctx context.Context, batch uint64) (Committed, error)
}

// ErrMoved says that the data read from L1 are of another chain than the cursor's. The follower has yet to follow a
// reorganization, or one came during the reading.
var ErrMoved = errors.New("the chain has moved, the follower has yet to follow")

// checkL1 compares with the contract, and confirms a new verdict that stops anchoring without cached answers.
func (c *Checker) checkL1(ctx context.Context, cur *cursor.Cursor) cursor.Verdict {
	v := c.compareL1(ctx, cur)
	if v.Finding.Stops() && c.config.Forget != nil && (v.Finding != c.lastL1.Finding || v.Batch != c.lastL1.Batch) {
		c.config.Forget()
		v = c.compareL1(ctx, cur)
	}
	c.lastL1 = v
	return v
}

// compareL1 compares local headers with the contract's.
func (c *Checker) compareL1(ctx context.Context, cur *cursor.Cursor) cursor.Verdict {
	l1 := c.config.L1
	if c.config.View != nil {
		var err error
		if l1, err = c.config.View(ctx, cur.Follow().Latest); err != nil {
			return unknown(cursor.LocalL1, 0, causeOf(err), err)
		}
	}
	held, block, err := l1.LastCommitted(ctx)
	if err != nil {
		return unknown(cursor.LocalL1, 0, cursor.CauseUnreachable, err)
	}
	last := held
	if contract := cur.Contract(); contract.Frozen { // later batches can never be verified, whoever committed them
		last = min(last, contract.Verified)
	}
	if verdict, contradicted := checkFinality(ctx, l1, cur, last, block); contradicted {
		return verdict
	}
	if last > cur.Heads().Sealed {
		if err = c.config.Barrier(ctx); err != nil {
			err = fmt.Errorf("L1 holds batch %d, beyond this replica, which may be behind: %w", last, err)
			return unknown(cursor.LocalL1, 0, cursor.CauseBehind, err)
		}
		cur = c.config.Local.Cursor()
	}
	if reached := cur.ReachedBlock(); block < reached {
		return unknown(cursor.LocalL1, 0, cursor.CauseMoving,
			fmt.Errorf("the L1 endpoint is at block %d, the cluster has seen block %d", block, reached))
	}
	first, anchored, err := firstDifference(ctx, l1, cur, min(last, cur.Heads().Sealed))
	if err != nil {
		return unknown(cursor.LocalL1, 0, causeOf(err), err)
	}
	verdict := c.compareHeads(cur, last, block)
	if first != 0 {
		verdict = differing(cur, first, anchored)
	}
	if verdict.Finding.Stops() {
		if err = checkFollowed(ctx, l1, cur); err == nil && c.config.View == nil {
			err = c.sameContract(ctx, held, first, anchored)
		}
		if err != nil {
			return unknown(cursor.LocalL1, 0, causeOf(err), err)
		}
	}
	return verdict
}

// sameContract is for callers whose L1 has no views, so that each call may read another branch. It returns an error
// unless the contract still shows what a finding rests on.
func (c *Checker) sameContract(ctx context.Context, held, first uint64, anchored Anchored) error {
	if first != 0 {
		again, err := c.config.L1.Anchored(ctx, first)
		if err == nil && again != anchored {
			return fmt.Errorf("batch %d changed while it was read: %w", first, ErrMoved)
		}
		return err
	}
	again, _, err := c.config.L1.LastCommitted(ctx)
	if err == nil && again != held {
		return fmt.Errorf("L1 held batch %d, and then batch %d: %w", held, again, ErrMoved)
	}
	return err
}

// checkFinality looks for a reorg below the finalized block, which the follower never follows. The follower halts
// anchoring when it finds one, so a cluster that anchors needs no further call.
func checkFinality(ctx context.Context, l1 L1, cur *cursor.Cursor, last, block uint64) (cursor.Verdict, bool) {
	final := cur.Follow().Finalized
	if !cur.Halted(cursor.ScopeAnchoring) || final == (cursor.BlockRef{}) || block < final.Number {
		return cursor.Verdict{}, false
	}
	hash, err := l1.BlockHash(ctx, final.Number)
	if err != nil || hash == final.Hash { // an endpoint may have pruned the block
		return cursor.Verdict{}, false
	}
	common := min(last, cur.Heads().Sealed)
	first, _, _ := firstDifference(ctx, l1, cur, common) // the finding stands even if the contract cannot be read now
	return cursor.Verdict{
		Pair: cursor.LocalL1, Batch: cmp.Or(first, common+1), Finding: cursor.Divergent, Cause: cursor.CauseContradiction,
		Detail: fmt.Sprintf("L1 contradicts what it had finalized: block %d is %x, was finalized as %x",
			final.Number, hash, final.Hash),
	}, true
}

// causeOf tells a chain that moves from one that does not answer.
func causeOf(err error) cursor.Cause {
	if errors.Is(err, ErrMoved) {
		return cursor.CauseMoving
	}
	return cursor.CauseUnreachable
}

// checkFollowed returns an error if l1 does not continue the follow point, and then nothing that was read of the contract
// counts against the cursor. A recovered cluster's commits may be of another branch than its first follow point. The
// follower records no finality until it has checked them, so until then the newest commit's block must stand too.
func checkFollowed(ctx context.Context, l1 L1, cur *cursor.Cursor) error {
	blocks := []cursor.BlockRef{cur.Follow().Latest}
	if newest, _ := cur.Batch(cur.Heads().Committed); newest.Commit != nil && cur.Follow().Finalized == (cursor.BlockRef{}) {
		blocks = append(blocks, newest.Commit.Block)
	}
	for _, followed := range blocks {
		if followed == (cursor.BlockRef{}) {
			continue
		}
		hash, err := l1.BlockHash(ctx, followed.Number)
		if err != nil {
			return err
		}
		if hash != followed.Hash {
			return fmt.Errorf("block %d is %x, was followed as %x: %w", followed.Number, hash, followed.Hash, ErrMoved)
		}
	}
	return nil
}

// differing judges a batch that the contract holds under another header.
func differing(cur *cursor.Cursor, number uint64, anchored Anchored) cursor.Verdict {
	finding := cursor.Foreign
	if cur.Owns(anchored.HeaderHash) {
		finding = cursor.Divergent
	}
	record, _ := cur.Batch(number)
	return cursor.Verdict{
		Pair: cursor.LocalL1, Batch: number, Finding: finding, Cause: cursor.CauseContradiction,
		Detail: fmt.Sprintf("local header %x root %x, L1 header %x root %x",
			record.HeaderHash, record.Root, anchored.HeaderHash, anchored.Root),
	}
}

// compareHeads judges how far the contract has come, if both sides have the same batches.
func (c *Checker) compareHeads(cur *cursor.Cursor, last, block uint64) cursor.Verdict {
	heads, landed := cur.Heads(), cur.Landed(block)
	switch {
	case last > heads.Sealed:
		return cursor.Verdict{
			Pair: cursor.LocalL1, Batch: heads.Sealed + 1, Finding: cursor.Foreign, Cause: cursor.CauseContradiction,
			Detail: fmt.Sprintf("L1 holds batch %d, the newest sealed here is %d", last, heads.Sealed),
		}
	case last < landed && !cur.Contract().Frozen:
		return cursor.Verdict{
			Pair: cursor.LocalL1, Batch: last + 1, Finding: cursor.Reverted, Cause: cursor.CauseWithdrawn,
			Detail: fmt.Sprintf("batch %d had landed, L1 now holds %d", landed, last),
		}
	}
	if cur.Contract().Frozen { // no head will move again
		frozen := consistent(cursor.LocalL1, last)
		frozen.Detail = "the contract is frozen at this batch"
		return frozen
	}
	committed := c.lag(cursor.LocalL1, "committed", heads.Committed, heads.Sealed)
	proven := c.lag(cursor.LocalL1, "proven", heads.Proven, heads.Committed)
	if severity(proven.Finding) > severity(committed.Finding) {
		return proven
	}
	return committed
}

// firstDifference returns the first batch up to newest whose header hash or root in the contract is not the local one,
// with the contract's record of it; 0 if there is none. Batches that the cursor no longer records are final.
func firstDifference(ctx context.Context, l1 L1, cur *cursor.Cursor, newest uint64) (uint64, Anchored, error) {
	var found Anchored // of the lowest batch that is known to differ
	first, err := First(max(cur.Heads().Finalized, 1), newest, func(n uint64) (bool, error) {
		record, ok := cur.Batch(n)
		if !ok {
			return true, nil
		}
		anchored, err := l1.Anchored(ctx, n)
		if err != nil {
			return false, err
		}
		if anchored == (Anchored{}) {
			return false, fmt.Errorf("batch %d is gone while it was read: %w", n, ErrMoved)
		}
		if anchored.HeaderHash == record.HeaderHash && anchored.Root == record.Root {
			return true, nil
		}
		found = anchored
		return false, nil
	})
	return first, found, err
}

// First returns the first of the batches from low to high that differs, 0 if none does. Every batch after one that
// differs differs too. So First compares the highest batch first, and no other if that is the same. Otherwise it compares
// about log2(high-low) others, each once.
func First(low, high uint64, same func(batch uint64) (bool, error)) (uint64, error) {
	if low > high {
		return 0, nil
	}
	if equal, err := same(high); equal || err != nil {
		return 0, err
	}
	var failed error
	at := sort.Search(int(high-low), func(i int) bool {
		if failed != nil {
			return true
		}
		equal, err := same(low + uint64(i))
		failed = err
		return !equal
	})
	if failed != nil {
		return 0, failed
	}
	return low + uint64(at), nil
}
