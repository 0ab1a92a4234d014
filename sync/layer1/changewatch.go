package layer1

// A change is recent for a day, and a scheduled program until it is active, by L1's own clock. So the list is a
// function of the chain alone: every replica and watcher has the same one, and finds it again after a restart, without
// a file.

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"
)

const (
	// changeAge is for how long a change is recent.
	changeAge = 24 * time.Hour
	// changeOverlap is how many blocks each poll reads again, because an endpoint's logs may trail its blocks.
	changeOverlap = 4
	// MaxReorg is a number of blocks beyond which L1 is final: four of Ethereum's epochs.
	MaxReorg = 128
	// maxChanges bounds the list. The newest ones stay.
	maxChanges = 256
)

// ChangeWatch follows the recent changes of the contract's roles and programs. One goroutine calls Poll or Run, and any
// may call Recent.
type ChangeWatch struct {
	contract *Contract
	result   atomic.Pointer[changeList]

	changes  []Change // in the chain's order
	head     Block    // the newest block that was read; zero before the first poll
	oldest   uint64   // the oldest block that was read
	first    uint64   // the oldest block to read: the constructor's own events are no changes
	windowMs int64    // how far back a change may still be recent
}

type changeList struct {
	changes []Change
	err     error
}

// NewChangeWatch returns a watch that has not read anything yet.
func NewChangeWatch(c *Contract) *ChangeWatch {
	w := &ChangeWatch{contract: c}
	w.result.Store(&changeList{})
	return w
}

// Recent returns the recent changes in blocks after a reviewed one, oldest first, and the error of the last poll.
func (w *ChangeWatch) Recent(reviewed uint64) ([]Change, error) {
	list := w.result.Load()
	return slices.DeleteFunc(slices.Clone(list.changes), func(c Change) bool { return c.Block <= reviewed }), list.err
}

// Run polls at an interval until ctx ends.
func (w *ChangeWatch) Run(ctx context.Context, interval time.Duration) {
	for ctx.Err() == nil {
		w.Poll(ctx)
		select {
		case <-ctx.Done():
		case <-time.After(interval):
		}
	}
}

// Poll reads the new blocks. After a start it also reads older ones, newest first and with one query in each poll, so
// that it leaves an endpoint's rate limit to anchoring.
func (w *ChangeWatch) Poll(ctx context.Context) {
	err := w.readNew(ctx)
	if err == nil {
		err = w.readOld(ctx)
	}
	w.changes = slices.DeleteFunc(w.changes, func(c Change) bool {
		return w.head.TimeMs > max(c.TimeMs+changeAge.Milliseconds(), c.EffectiveMs)
	})
	w.changes = w.changes[max(0, len(w.changes)-maxChanges):]
	w.result.Store(&changeList{slices.Clone(w.changes), err})
}

func (w *ChangeWatch) readNew(ctx context.Context) error {
	c := w.contract
	head, err := c.client.Block(ctx, Latest)
	if err != nil || head.Hash == w.head.Hash || head.Number < w.head.Number { // an endpoint may be behind
		return err
	}
	if w.head.Hash == ([32]byte{}) {
		return w.begin(ctx, head)
	}
	again := uint64(changeOverlap)
	if head.ParentHash != w.head.Hash {
		if _, err = c.client.blockOf(ctx, head.Ref(), w.head.Number, w.head.Hash); errors.Is(err, ErrReorged) {
			again = MaxReorg
		} else if err != nil {
			return err
		}
	}
	from := max(w.oldest, w.head.Number+1-min(again, w.head.Number))
	found, err := c.changes(ctx, from, head.Number)
	if err != nil {
		return err
	}
	// Without a reorganization, a change that was seen stays, even if this answer has left it out.
	stale := func(old Change) bool { return old.Block >= from && (again == MaxReorg || slices.Contains(found, old)) }
	w.changes, w.head = append(slices.DeleteFunc(w.changes, stale), found...), head
	return nil
}

// begin sets the watch at a block, with all blocks up to it left to readOld.
func (w *ChangeWatch) begin(ctx context.Context, head Block) error {
	c := w.contract
	created, err := c.createdBlock(ctx, head)
	if err != nil {
		return err
	}
	delay, err := read(ctx, c, AtNumber(head.Number), c.binding.PackProgramDelay(), c.binding.UnpackProgramDelay)
	if err != nil {
		return err
	}
	w.head, w.oldest, w.first = head, head.Number+1, created+1
	w.windowMs = max(changeAge.Milliseconds(), int64(min(delay, uint64(head.TimeMs/1000)))*1000)
	return nil
}

func (w *ChangeWatch) readOld(ctx context.Context) error {
	if w.oldest <= w.first {
		return nil
	}
	c := w.contract
	from := w.oldest - min(c.client.router.logSpan(), w.oldest-w.first)
	block, err := c.client.Block(ctx, AtNumber(from))
	if err != nil {
		return err
	}
	found, err := c.changes(ctx, from, w.oldest-1)
	if err != nil {
		return err
	}
	w.changes, w.oldest = append(found, w.changes...), from
	if block.TimeMs < w.head.TimeMs-w.windowMs {
		w.first = from
	}
	return nil
}
