package anchoring

// A recovered cluster begins with the inclusions that the recovery read from L1, and without a follow point. So parent
// hashes do not show a reorganization that came before its first poll. The follower compares those inclusions with the
// chain, and records no finalized block before they agree: a batch that counts as finalized never goes back.

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// checkFirstHead refuses to begin at a head below the block that the recovery has read. The contract's queue may still
// lack recovered deposits there, which would look like a reorganization below finality. A chain that was reset is
// shorter too, but waiting would not end that, so it is told apart by having none of the contract's history.
func (f *Follower) checkFirstHead(ctx context.Context, cur *cursor.Cursor, head layer1.Block) error {
	reached := cur.ReachedBlock()
	if cur.Follow().Latest != (cursor.BlockRef{}) || head.Number >= reached {
		return nil
	}
	seen, err := f.contract.Inspect(ctx, 0, head.View())
	if err != nil && (!errors.Is(err, layer1.ErrNoContract) || cur.Inbox().To > 0) {
		return err // asAnotherChain explains a contract that is gone with its deposits
	}
	if cur.Heads().Committed > 0 && seen.State.Lineage == ([16]byte{}) {
		what := fmt.Sprintf("has no batch at %x", f.cfg.Contract)
		return &AnotherChainError{Head: head.Number, Followed: reached, What: what}
	}
	return fmt.Errorf("%w: it is at block %d of %d", layer1.ErrBehind, head.Number, reached)
}

// checkInherited reports whether head's branch has the blocks of all inclusions. stray is the lowest one that it has
// replaced; 0 if there is none.
func (f *Follower) checkInherited(
	ctx context.Context, cur *cursor.Cursor, head layer1.Block,
) (stand bool, stray uint64, _ error) {
	if f.inheritedStand || cur.Follow().Finalized != (cursor.BlockRef{}) {
		return true, 0, nil
	}
	stand = true
	for _, kind := range []cursor.Kind{cursor.Commit, cursor.Verify} {
		for _, block := range includingBlocks(cur, kind) {
			if block.Number > head.Number {
				stand = false
				continue
			}
			b, err := f.client.Ancestor(ctx, head.Ref(), block.Number)
			if layer1.IsPruned(err) && head.Number-block.Number > layer1.MaxReorg && f.verifiedAt(ctx, cur.Heads().Proven, head) {
				break // the block has expired, and no batch can become final that L1 has not verified
			}
			if err != nil {
				return false, 0, fmt.Errorf("compare the recovered batches with L1: %w", err)
			}
			if b.Hash == block.Hash {
				break // the inclusions of one kind were read from one branch
			}
			if stand = false; stray == 0 || block.Number < stray {
				stray = block.Number
			}
		}
	}
	return stand, stray, nil
}

// verifiedAt reports whether the contract is known to have verified a batch at a block.
func (f *Follower) verifiedAt(ctx context.Context, n uint64, at layer1.Block) bool {
	seen, err := f.contract.Inspect(ctx, 0, at.View())
	return err == nil && seen.State.LastVerified >= n
}

// includingBlocks returns the blocks that commit, or verify, the batches that are not final, the newest first.
func includingBlocks(cur *cursor.Cursor, kind cursor.Kind) (blocks []cursor.BlockRef) {
	for n := cur.Heads().Committed; n > cur.Heads().Finalized; n-- {
		b, _ := cur.Batch(n)
		in := b.Commit
		if kind == cursor.Verify {
			in = b.Verify
		}
		if in != nil && (len(blocks) == 0 || blocks[len(blocks)-1] != in.Block) {
			blocks = append(blocks, in.Block)
		}
	}
	return blocks
}
