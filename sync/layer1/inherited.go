package layer1

// A recovered cluster begins with the inclusions that the recovery read from L1, and without a follow point. So parent
// hashes do not show a reorganization that came before its first poll. The follower compares those inclusions with the
// chain, and records no finalized block before they agree: a batch that counts as finalized never goes back.

import (
	"context"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// checkInherited returns the lowest block of an inclusion that head's branch lacks; 0 if there is none. It sets
// inheritedStand once the branch has all of them.
func (f *Follower) checkInherited(ctx context.Context, cur *cursor.Cursor, head Block) (stray uint64, _ error) {
	if f.inheritedStand || cur.Follow().Finalized != (cursor.BlockRef{}) {
		f.inheritedStand = true
		return 0, nil
	}
	stand := true
	for _, kind := range []cursor.Kind{cursor.Commit, cursor.Verify} {
		for _, block := range includingBlocks(cur, kind) {
			if block.Number > head.Number {
				stand = false
				continue
			}
			b, err := f.client.Ancestor(ctx, head.Ref(), block.Number)
			if pruned(err) || err == nil && b.Hash == block.Hash {
				break // the inclusions of one kind were read from one branch
			}
			if err != nil {
				return 0, err
			}
			if stand = false; stray == 0 || block.Number < stray {
				stray = block.Number
			}
		}
	}
	f.inheritedStand = stand
	return stray, nil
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
