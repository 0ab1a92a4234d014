package solvency

// A new watch looks back for a day, and for a scheduled program until it is active, by L1's own clock. A watch with a
// file then keeps every change, and continues after a restart where it had stopped, so that no downtime hides one.

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

const (
	// changeAge is for how long a change is recent.
	changeAge = 24 * time.Hour
	// eventsEvery is after how many blocks the events are read on a chain with slots, if the state shows no change.
	eventsEvery = 16
	// maxChanges bounds the list. The newest ones stay.
	maxChanges = 256
)

// ChangeWatch follows the recent changes of the contract's roles and programs. One goroutine calls Poll or Run, and any
// may call Recent.
type ChangeWatch struct {
	contract *layer1.Contract
	result   atomic.Pointer[changeList]
	path     string // of the file; empty for none

	known   watched
	saved   watched // Head and Changes, as the file has them
	running bool    // all controls were compared since the start
	failed  bool    // the last attempt to read the events and compare the controls
	version uint32  // of the contract, at the last comparison
}

// watched is what a watch knows, and the content of its file.
type watched struct {
	Contract string          // the chain, the address and the block of the deployment
	Changes  []layer1.Change // in the chain's order
	Head     cursor.BlockRef // the newest block that was read
	Oldest   uint64          // the oldest block that was read
	First    uint64          // the oldest block to read: the constructor's own events are no changes
	BeganMs  int64           // time of the first head
	WindowMs int64           // how far before that a change may still have been recent
	Controls map[string]control
}

type changeList struct {
	changes     []layer1.Change
	pausedSince uint64
	err         error
}

// OpenChangeWatch returns a watch that keeps the changes in a file, however old they get. With an empty path it
// forgets those that are no longer recent.
func OpenChangeWatch(c *layer1.Contract, path string) *ChangeWatch {
	w := &ChangeWatch{contract: c, path: path}
	w.result.Store(&changeList{})
	return w
}

// PausedSince returns since when the contract is paused, in seconds since the Unix epoch; 0 while it runs.
func (w *ChangeWatch) PausedSince() uint64 { return w.result.Load().pausedSince }

// Recent returns the recent changes in blocks after a reviewed one, oldest first, and the error of the last poll.
func (w *ChangeWatch) Recent(reviewed uint64) ([]layer1.Change, error) {
	list := w.result.Load()
	return slices.DeleteFunc(slices.Clone(list.changes), func(c layer1.Change) bool { return c.Block <= reviewed }), list.err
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
	k, paused := &w.known, w.PausedSince()
	seen, err := w.contract.InspectHead(ctx, k.Head)
	if err == nil {
		if paused = seen.State.PausedSince; k.Contract == "" {
			err = w.begin(ctx, seen.Block)
		}
	}
	if err == nil && seen.Block.Number >= k.Head.Number {
		if !w.mayRest(ctx, seen) { // the state is compared even if no endpoint serves the logs
			err = errors.Join(w.readNew(ctx, seen.Block), w.compare(ctx, seen))
			w.failed = err != nil
		}
		err = errors.Join(err, w.readOld(ctx))
	}
	nowMs := k.BeganMs
	if w.path == "" {
		nowMs = k.Head.TimeMs
	}
	k.Changes = slices.DeleteFunc(k.Changes, func(c layer1.Change) bool {
		return nowMs > max(c.TimeMs+changeAge.Milliseconds(), c.EffectiveMs)
	})
	slices.SortStableFunc(k.Changes, func(a, b layer1.Change) int { return cmp.Compare(a.Block, b.Block) })
	k.Changes = k.Changes[max(0, len(k.Changes)-maxChanges):]
	w.result.Store(&changeList{slices.Clone(k.Changes), paused, errors.Join(err, w.save())})
}

// mayRest reports whether the newest events can wait for some blocks, because the state shows no change. On a chain with
// slots, a bundle has all of that state.
func (w *ChangeWatch) mayRest(ctx context.Context, seen layer1.Inspection) bool {
	k := &w.known
	if !w.running || w.failed || w.contract.Client().Slot(seen.Block) == 0 || seen.Block.Number >= k.Head.Number+eventsEvery {
		return false
	}
	if _, err := w.contract.Client().BlockOf(ctx, seen.Block.Ref(), k.Head.Number, k.Head.Hash); err != nil {
		return false
	}
	now, approvals, err := w.contract.Controls(ctx, seen, w.version, true)
	approved := slices.ContainsFunc(approvals, func(a layer1.Change) bool { return a.Block > k.Head.Number })
	return err == nil && !approved && maps.EqualFunc(now, k.Controls, func(holders []string, c control) bool {
		return slices.Equal(holders, c.Holders)
	})
}

// save writes the file if the changes are others, and now and then for the progress alone.
func (w *ChangeWatch) save() error {
	k, was := &w.known, &w.saved
	same := was.Head.Number > 0 && k.Head.Number < was.Head.Number+layer1.MaxReorg && slices.EqualFunc(k.Changes, was.Changes, layer1.Change.Same)
	if w.path == "" || !w.running || same {
		return nil
	}
	if err := durable.WriteJSON(w.path, k); err != nil {
		return fmt.Errorf("save the contract's changes: %w", err)
	}
	was.Head, was.Changes = k.Head, slices.Clone(k.Changes)
	return nil
}

// begin continues from the file. Without one of this contract, it sets the watch at a block, with all blocks up to it
// left to readOld.
func (w *ChangeWatch) begin(ctx context.Context, head layer1.Block) error {
	c := w.contract
	created, err := c.CreatedBlock(ctx, head)
	if err != nil {
		return err
	}
	delay, err := c.ProgramDelay(ctx, head.View())
	if err != nil {
		return err
	}
	var k watched
	text, err := os.ReadFile(w.path)
	if err == nil {
		err = json.Unmarshal(text, &k)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("read %s: %w; check the contract's roles and programs, then remove the file", w.path, err)
	}
	if name := fmt.Sprintf("%d %#x %d", c.Client().ChainID(), c.Address(), created); k.Contract != name || k.Controls == nil {
		k = watched{
			Contract: name, Head: head.Ref(), Oldest: head.Number + 1, First: created + 1, BeganMs: head.TimeMs,
			WindowMs: max(changeAge.Milliseconds(), int64(min(delay, uint64(head.TimeMs/1000)))*1000),
			Controls: map[string]control{},
		}
	}
	w.known = k
	return nil
}

// readNew reads the events up to head. After a long downtime that takes several polls.
func (w *ChangeWatch) readNew(ctx context.Context, head layer1.Block) error {
	c, k := w.contract, &w.known
	if head.Hash == k.Head.Hash {
		return nil
	}
	again := uint64(layer1.LogLag)
	_, err := c.Client().BlockOf(ctx, head.Ref(), k.Head.Number, k.Head.Hash)
	if errors.Is(err, layer1.ErrReorged) {
		again, err = layer1.MaxReorg, nil
	}
	if _, round := c.Client().LogSpans(); err == nil && k.Head.Number+round < head.Number {
		head, err = c.Client().Ancestor(ctx, head.Ref(), k.Head.Number+round)
	}
	if err != nil {
		return err
	}
	from := max(k.Oldest, k.Head.Number+1-min(again, k.Head.Number))
	found, err := c.Changes(ctx, from, head.Number)
	if err != nil {
		return err
	}
	// Without a reorganization, a change that was seen stays, even if this answer has left it out. After one, the
	// controls go back too, so that the next comparison finds what the new branch has kept.
	stale := func(old layer1.Change) bool {
		return old.Block >= from && (again == layer1.MaxReorg || slices.ContainsFunc(found, old.Same))
	}
	k.Changes, k.Head = append(slices.DeleteFunc(k.Changes, stale), found...), head.Ref()
	for name, x := range k.Controls {
		if again == layer1.MaxReorg {
			if x.Compared = min(x.Compared, from-1); x.Changed >= from {
				x.Holders, x.Compared = x.Before, min(x.Compared, x.BeforeAt)
			}
			k.Controls[name] = x
		}
	}
	return nil
}

func (w *ChangeWatch) readOld(ctx context.Context) error {
	c, k := w.contract, &w.known
	if k.Oldest <= k.First {
		return nil
	}
	query, _ := c.Client().LogSpans()
	from := k.Oldest - min(query, k.Oldest-k.First)
	block, err := c.Client().Block(ctx, layer1.AtNumber(from))
	if err != nil {
		return err
	}
	found, err := c.Changes(ctx, from, k.Oldest-1)
	if err != nil {
		return err
	}
	k.Changes, k.Oldest = append(found, k.Changes...), from
	if block.TimeMs < k.BeganMs-k.WindowMs {
		k.First = from
	}
	return nil
}
