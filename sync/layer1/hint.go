package layer1

// Most nodes keep no old states, so a search cannot ask them when a batch was committed. But no batch is committed before it is
// sealed, and most are soon after: the time in its header tells where to begin. A hint saves time and is never evidence. The event
// must have the header hash that the contract holds, or else all blocks are read.
//
// If the guardian reverted a commit and the same header was committed again, a hint may lead to the earlier of the two.
// So may a search by states. commitsOfHeader finds both.

import (
	"context"
	"errors"
	"fmt"
	"sort"
	"time"

	"github.com/ethereum/go-ethereum/core/types"
)

// clockSlack is by how much the time of a seal may be ahead of the time of the block that commits it.
const clockSlack = 5 * time.Minute

// The stretch that a history reads before it asks for the next hint, in queries. It doubles while hints skip nothing.
const (
	firstStride   = 4
	longestStride = 1 << 14
)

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
		ok = err == nil || pruned(err)
		return err == nil && b.TimeMs >= ms-clockSlack.Milliseconds()
	}
	if late(0) {
		return from, ok
	}
	return from + uint64(sort.Search(int(to-from+1), late)), ok
}

// CommitsSinceSeal returns the commits with the inspection's header hash up to the inspected block, reverted ones included.
// Usually there is none, so unlike [Contract.CommitOf] it needs a hint, and reads no logs from before the seal. No state
// shows whether an endpoint lacks such logs, so there are none only if no endpoint has any.
func (c *Contract) CommitsSinceSeal(ctx context.Context, seen Inspection) (commits []CommitEvent, err error) {
	created, err := c.createdBlock(ctx, seen.Block)
	if err != nil {
		return nil, err
	}
	from, ok := c.earliest(ctx, seen.Number, seen.HeaderHash, created, seen.Block.Number)
	if ok && from > created { // earliest takes a missing block for an early one, but here the hint is evidence
		ms, _ := c.sealed(ctx, seen.Number, seen.HeaderHash)
		var before Block
		if before, err = c.client.Block(ctx, AtNumber(from-1)); pruned(err) {
			return nil, fmt.Errorf("%w: %s", err, historyAdvice)
		}
		ok = err == nil && before.TimeMs < ms-clockSlack.Milliseconds()
	}
	if !ok {
		return nil, fmt.Errorf("the L1 block at which batch %d was sealed is unknown", seen.Number)
	}
	q := query{from: from, to: seen.Block.Number, topics: ofBatch(seen.Number)}
	err = c.client.explained(func() error {
		failed := c.scan(ctx, q, func(logs []types.Log) (bool, error) {
			events, malformed := c.commitsWith(seen.HeaderHash, logs)
			commits = append(commits, events...)
			return false, malformed
		})
		if failed == nil && len(commits) == 0 {
			return ErrNoEvent
		}
		return failed
	})
	if errors.Is(err, ErrNoEvent) {
		return nil, nil
	}
	return commits, err
}

// nearSeal looks for the commit of an inspected batch in the blocks of q: first from its hint upwards, then below the hint. The
// best hint is the block in which a history found the commit.
func (c *Contract) nearSeal(ctx context.Context, seen Inspection, q query, scan scanFunc) (done bool, err error) {
	var first uint64
	var ok bool
	if f := c.found.Load(); f != nil && seen.Number > f.after && seen.Number-f.after <= uint64(len(f.blocks)) {
		first, ok = f.blocks[seen.Number-f.after-1], true
	} else {
		first, ok = c.earliest(ctx, seen.Number, seen.HeaderHash, q.from, q.to)
	}
	if ok && first >= q.from && first <= q.to {
		if done, err = scan(query{from: first, to: q.to, topics: q.topics}); done || err != nil || first == q.from {
			return done, err
		}
		q.to = first - 1
	}
	return scan(q)
}

// scanByHints reads the blocks of q for a history, but skips those before the seal of the next batch that the history lacks.
func (w *historyScan) scanByHints(ctx context.Context, q query, scan scanFunc) (done bool, err error) {
	for stride := uint64(firstStride); !q.empty() && err == nil; stride = min(2*stride, longestStride) {
		if next := w.resume(ctx, q); next > q.from {
			q.from, stride, w.skipped = next, firstStride, true
		}
		if !q.empty() {
			var part query
			part, q = q.cut(stride * w.contract.client.router.logSpan())
			_, err = scan(part)
		}
	}
	return false, err
}

// resume returns the first block of q that may have a commit that the history lacks.
func (w *historyScan) resume(ctx context.Context, q query) uint64 {
	c := w.contract
	if c.sealed == nil || w.awaited.number != 0 {
		return q.from
	}
	failed := false
	held := func(n uint64) [32]byte {
		out, err := read(ctx, c, Latest, c.binding.PackInspect(n), c.binding.UnpackInspect)
		failed = failed || err != nil
		return out.HeaderHash
	}
	// Each header names its parent, so the commits that were not reverted since are a prefix of those that were read.
	reverted := func(i int) bool { return failed || w.commits[i].HeaderHash != held(w.after+uint64(i)+1) }
	have := w.newest
	if have > 0 && reverted(int(have)-1) {
		have = uint64(sort.Search(int(have), reverted))
	}
	next := mark{number: w.after + min(have+1, uint64(len(w.commits)))}
	next.hash = held(next.number)
	block, ok := c.earliest(ctx, next.number, next.hash, q.from, q.to)
	switch {
	case failed || !ok:
		return q.from
	case w.after+have == next.number:
		return q.to + 1 // the history is whole
	}
	w.awaited = next
	return block
}
