package layer1

// Most nodes keep no old states, so a search cannot ask them when a batch was committed. But no batch is committed before it is
// sealed, and most are soon after: the time in its header tells where to begin. A hint saves time and is never evidence. The event
// must have the header hash that the contract holds, or else all blocks are read.
//
// If the guardian reverted a commit and the same header was committed again, a hint may lead to the earlier of the two.
// So may a search by states. Both therefore only say where a fold begins.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sort"
	"time"

	"github.com/holdfast-rollup/holdfast/sync/internal/history"
)

// clockSlack is by how much the time of a seal may be ahead of the time of the block that commits it.
const clockSlack = 5 * time.Minute

// SealTimes returns when the batch of a number and header hash was sealed, in milliseconds since the Unix epoch, if it knows.
type SealTimes func(ctx context.Context, number uint64, headerHash [32]byte) (ms int64, ok bool)

// Hinted returns a reader of the same contract that looks for old commits near the time of their seal. With nil it has no hints.
func (c *Contract) Hinted(sealed SealTimes) *Contract {
	hinted := *c
	hinted.sealed = sealed
	return &hinted
}

// earliest returns the first block from from on that may commit a batch; to+1 if it lies above to. ok is false without a hint.
func (c *Contract) earliest(ctx context.Context, number uint64, hash [32]byte, from, to uint64) (block uint64, ok bool) {
	if c.sealed == nil {
		return from, false
	}
	ms, ok := c.sealed(ctx, number, hash)
	late := func(i int) bool {
		if !ok {
			return true
		}
		b, err := c.client.Block(ctx, AtNumber(from+uint64(i)))
		ok = err == nil || IsPruned(err)
		return err == nil && b.TimeMs >= ms-clockSlack.Milliseconds()
	}
	if late(0) {
		return from, ok
	}
	return from + uint64(sort.Search(int(to-from+1), late)), ok
}

// commitsFrom returns the commits with the inspection's header hash from a block on. There are none only if no endpoint
// has any.
func (c *Contract) commitsFrom(ctx context.Context, seen Inspection, from uint64) (commits []CommitEvent, _ error) {
	none := fmt.Errorf("batch %d: %w", seen.Number, ErrNoEvent)
	var gap error
	err := c.client.Explained(func() error {
		r := reading{Fold: &history.Fold{}, contract: c, seen: seen, next: from, until: seen.Number}
		_, failed := r.scan(ctx, 0)
		if commits = commitEvents(r.CommitsOf(seen.Number, seen.HeaderHash)); failed == nil && len(commits) == 0 {
			return cmp.Or(gap, none)
		}
		gap = failed
		return failed
	})
	if errors.Is(err, none) {
		return nil, nil
	}
	return commits, err
}

// nearSeal looks for the commit of an inspected batch in the blocks of q: first from its hint upwards, then below it.
func (c *Contract) nearSeal(ctx context.Context, seen Inspection, q query, scan scanFunc) (done bool, err error) {
	first, ok := c.earliest(ctx, seen.Number, seen.HeaderHash, q.from, q.to)
	if ok && first >= q.from && first <= q.to {
		if done, err = scan(query{from: first, to: q.to, topics: q.topics}); done || err != nil || first == q.from {
			return done, err
		}
		q.to = first - 1
	}
	return scan(q)
}
