package solvency

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// queue is a copy of the contract's queue: the entries that no verified batch has consumed, and the sums of all before
// them. It holds facts about L1 alone, so a local rollback does not change it. The zero value is ready.
type queue struct {
	start   layer1.Inbox     // the position before the first entry
	entries []cursor.Deposit // with their assets
	before  sums             // of the deposits before start; nil until they are counted
	floor   uint64           // no further entry is in an older block, even after a reorganization
}

func (q *queue) end() layer1.Inbox {
	if n := len(q.entries); n > 0 {
		return layer1.Inbox{Length: q.start.Length + uint64(n), Hash: q.entries[n-1].Hash}
	}
	return q.start
}

// advance brings the copy to the block of a reading.
func (q *queue) advance(ctx context.Context, c *layer1.Contract, l1 *reading) error {
	if q.before == nil && len(q.entries) == 0 || l1.consumed.Length < q.start.Length {
		*q = queue{start: l1.consumed}
	}
	added, err := c.EntriesAfter(ctx, q.end(), q.floor, l1.seen)
	if errors.Is(err, layer1.ErrOtherQueue) && len(q.entries) > 0 { // a reorganization
		oldest := q.entries[0].Block.Number
		q.entries, q.floor = nil, oldest-min(oldest, layer1.MaxReorg)
		added, err = c.EntriesAfter(ctx, q.start, q.floor, l1.seen)
	}
	if errors.Is(err, layer1.ErrOtherQueue) { // one that reached below the verified batch
		*q = queue{}
	}
	if err != nil {
		return err
	}
	head := l1.seen.Block.Number
	q.entries, q.floor = append(q.entries, added...), head-min(head, layer1.MaxReorg)
	return q.trim(l1.consumed)
}

// trim replaces the entries before a position by their sums.
func (q *queue) trim(to layer1.Inbox) error {
	if err := q.check(state.Inbox{Next: to.Length, Hash: to.Hash}); err != nil {
		return err
	}
	if q.before != nil {
		q.before = q.deposited(to.Length)
	}
	q.entries, q.start = slices.Delete(q.entries, 0, int(to.Length-q.start.Length)), to
	return nil
}

// check returns an error unless a state's position is one of the copy.
func (q *queue) check(at state.Inbox) error {
	if at.Next < q.start.Length || at.Next > q.end().Length {
		return fmt.Errorf("the state has consumed %d entries of the queue, and the L1 endpoint shows %d",
			at.Next, q.end().Length)
	}
	hash := q.start.Hash
	if at.Next > q.start.Length {
		hash = q.entries[at.Next-q.start.Length-1].Hash
	}
	if hash != at.Hash {
		return fmt.Errorf("the %d entries that the state has consumed are not those in the contract's queue", at.Next)
	}
	return nil
}

// deposited returns the sums of all deposits before a position of the copy.
func (q *queue) deposited(next uint64) sums {
	all := sums{}
	maps.Copy(all, q.before)
	for i := range q.entries[:next-q.start.Length] {
		all.add(q.entries[i].Asset, q.entries[i].Amount)
	}
	return all
}

// count finds the sums of the deposits before the first entry, from the withdrawals that the contract has paid.
func (q *queue) count(ctx context.Context, c *layer1.Contract, r Rollup, l1 *reading, withdrawals uint64) error {
	claimed := sums{}
	for first := uint64(0); first < withdrawals; first += layer1.ClaimsPerCall {
		ws, err := readWithdrawals(r, first, layer1.ClaimsPerCall)
		if err != nil {
			return err
		}
		indices := make([]uint64, len(ws))
		for i := range ws {
			indices[i] = ws[i].Index
		}
		paid, err := c.Claimed(ctx, indices, l1.seen.Block.View())
		if err != nil {
			return err
		}
		for i := range ws {
			if paid[i] {
				claimed.add(ws[i].Asset, ws[i].Amount)
			}
		}
	}
	queued := q.deposited(q.end().Length)
	q.before = sums{}
	for i := range l1.reserves {
		x := &l1.reserves[i]
		q.before[x.Asset] = minus(plus(claimed.of(x.Asset), unclaimedDeposits(x)), queued.of(x.Asset))
	}
	return nil
}
