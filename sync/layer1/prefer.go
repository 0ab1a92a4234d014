package layer1

// Without a quorum the preferred endpoint is trusted about the head. Height alone does not show that another one is
// right: it may be on a fork, or state blocks that it does not have.

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// stuckAfter is how long the preferred endpoint's head may stand still after another branch has overtaken it.
const stuckAfter = 3 * maxSlot

// trusted returns the head of the first endpoint in order of preference that has stated one. It turns to an endpoint
// that is ahead only if that one continues this head, or if this head is stuck. At least one vote must have a block.
func (c *Client) trusted(ctx context.Context, votes []vote[Block], floor cursor.BlockRef) Block {
	r, ranked := c.router, c.router.ranked()
	chosen := slices.MinFunc(since(votes, cursor.BlockRef{}), func(a, b vote[Block]) int {
		return slices.Index(ranked, a.from) - slices.Index(ranked, b.from)
	})
	base, lags := chosen.value.Ref(), older(chosen.value.Ref(), floor)
	if lags {
		base = floor
	}
	ahead := slices.DeleteFunc(since(votes, floor), func(v vote[Block]) bool {
		return !lags && v.value.Number <= base.Number+1 // honest endpoints are often one block apart
	})
	i := slices.IndexFunc(ahead, func(v vote[Block]) bool { return r.continues(ctx, v, base, r.grace()) })
	if i < 0 {
		i = slices.IndexFunc(ahead, func(v vote[Block]) bool {
			return c.heads.stuck(chosen.value, v.value) && r.continues(ctx, v, v.value.Ref(), r.timeout)
		})
	}
	if i >= 0 {
		chosen = ahead[i]
	}
	r.demote(func(e *endpoint) bool { return e != chosen.from })
	return chosen.value
}

// continues reports whether an endpoint serves base and the blocks from there to its vote, each within a time limit.
// Across a gap that is too wide for parent hashes, it checks only the two ends.
func (r *router) continues(ctx context.Context, v vote[Block], base cursor.BlockRef, limit time.Duration) bool {
	read := func(ref cursor.BlockRef) (b Block, err error) {
		_ = r.withBackoff(ctx, func() error { // err has the outcome
			short, cancel := context.WithTimeout(ctx, limit)
			defer cancel()
			b, err = readBlock(ViewOf(ref), r.oneEndpoint(short, v.from))
			return err
		})
		return b, err
	}
	if _, err := read(base); err != nil {
		return false
	}
	ref := v.value.Ref()
	for ref.Number > base.Number {
		b, err := read(ref)
		if err != nil || ref.Number > base.Number+MaxNewBlocks {
			return err == nil
		}
		ref = cursor.BlockRef{Number: b.Number - 1, Hash: b.ParentHash}
	}
	return ref.Hash == base.Hash
}

// stuck reports whether a head that a rival has overtaken is old while the rival is not, or has stood still for long.
func (h *heads) stuck(head, rival Block) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.overtaken != head.Ref() {
		h.overtaken, h.overtakenAt = head.Ref(), time.Now()
	}
	old := func(b Block) bool { return time.Since(time.UnixMilli(b.TimeMs)) >= oldHead }
	return old(head) && !old(rival) || time.Since(h.overtakenAt) >= stuckAfter
}
