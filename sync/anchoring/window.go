package anchoring

// The follower folds the events of the blocks in which a revert can still be news to the cursor. These begin at the
// commit of the cursor's last proven batch, because any earlier commit of a later batch was reverted together with that
// batch. That needs no clock, and a new leader finds the same blocks.

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/internal/history"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// window has the events of some blocks of one branch. It is immutable.
type window struct {
	from   uint64
	to     cursor.BlockRef // without a hash while the window ends among final blocks
	events []history.Event
	fold   *history.Fold // of the events, if to has a hash
	doubt  uint64        // how many of its last blocks are read again, because its continuation had a gap
}

// between returns the part of the window in the blocks from to to.
func (w window) between(from, to uint64) window {
	outside := func(e history.Event) bool { return e.Block < from || e.Block > to }
	return window{from: from, to: cursor.BlockRef{Number: to}, events: slices.DeleteFunc(slices.Clone(w.events), outside)}
}

// without returns the window without so many of its last blocks.
func (w window) without(blocks uint64) window {
	return w.between(w.from, max(w.from-1, w.to.Number-min(w.to.Number, blocks)))
}

// noteIdle moves the window's beginning to the finalized block while L1 has all the cluster's batches, so that the next
// batch after an idle month does not cost a month of logs. A batch that may be adopted is on L1 already, so the
// beginning stays while L1 differs.
func (f *Follower) noteIdle(cur *cursor.Cursor) {
	follow, heads := cur.Follow(), cur.Heads()
	if _, busy := cur.Reconciling(); busy || heads.Sealed > heads.Committed || cur.HaltedFor(cursor.HaltL1Differs) != 0 {
		return
	}
	if follow.Finalized.Number == 0 && follow.Latest.Number > 0 {
		follow.Finalized.Number = max(follow.Latest.Number, layer1.MaxReorg+1) - layer1.MaxReorg
	}
	f.idleAt.Store(max(follow.Finalized.Number, f.idleAt.Load()))
}

// windowStart returns the first block of the window, and whether that block has a commit.
func (f *Follower) windowStart(ctx context.Context, cur *cursor.Cursor, head layer1.Block) (uint64, bool, error) {
	last, _ := cur.Batch(cur.Heads().Proven)
	idle := f.idleAt.Load()
	if last.Commit != nil && last.Commit.Block.Number > idle {
		return last.Commit.Block.Number, true, nil
	}
	if idle != 0 {
		return idle, false, nil
	}
	// A recovery records no commit of a finalized batch.
	from, err := f.contract.CreatedBlock(ctx, head)
	if err == nil && last.Number != 0 {
		commit, failed := f.contract.CommitOfBatch(ctx, last.Number)
		if from = max(from, commit.Block); !layer1.IsExpired(failed) && !errors.Is(failed, layer1.ErrUncommitted) {
			err = failed
		}
	}
	if from = max(from, 1); err == nil {
		f.idleAt.Store(from)
	}
	return from, false, err
}

// foldUpTo returns the fold of the window that ends at a block. It reads only the blocks that are new.
func (f *Follower) foldUpTo(ctx context.Context, cur *cursor.Cursor, at cursor.BlockRef) (*history.Fold, error) {
	fold := &history.Fold{}
	seen, err := f.contract.Inspect(ctx, 0, layer1.ViewOf(at))
	if errors.Is(err, layer1.ErrNoContract) { // recordDeposits decides whether that is a fault
		return fold, nil
	} else if err != nil {
		return nil, err
	}
	from, hasCommit, err := f.windowStart(ctx, cur, seen.Block)
	if err != nil {
		return nil, err
	}
	if w := f.window.Load(); w != nil && w.to == at && w.from <= from {
		return w.fold, nil
	}
	w, err := f.keptWindow(ctx, from, at)
	if err != nil {
		return nil, err
	}
	if w.to.Hash != ([32]byte{}) && w.to.Number > at.Number { // a poll is ahead of the caller's cursor
		return fold, fold.Apply(w.between(from, at.Number).events...)
	}
	if w, err = f.extend(ctx, w, seen, hasCommit); err != nil {
		return nil, fmt.Errorf("read the contract's events from block %d on: %w", from, err)
	}
	f.window.Store(&w)
	return w.fold, nil
}

// keptWindow returns what is known of the blocks from a number on, on the branch of a block.
func (f *Follower) keptWindow(ctx context.Context, from uint64, at cursor.BlockRef) (window, error) {
	w := f.window.Load()
	if w == nil || from < w.from || from > w.to.Number {
		return window{}.between(from, from-1), nil
	}
	kept := *w
	if kept.from = from; w.to.Hash == ([32]byte{}) {
		return kept, nil
	}
	older, newer := w.to, at
	if older.Number > newer.Number {
		older, newer = newer, older
	}
	_, err := f.client.BlockOf(ctx, newer, older.Number, older.Hash)
	if layer1.IsRefusal(err) {
		return kept.between(from, older.Number).without(layer1.MaxReorg), nil
	}
	return kept, err
}

// extend reads up to an inspected block. No state shows that an endpoint has no logs at all, so if the first block has
// a commit, a new window without events counts only if every endpoint states it.
func (f *Follower) extend(ctx context.Context, was window, seen layer1.Inspection, hasCommit bool) (w window, err error) {
	empty, allEmpty := fmt.Errorf("block %d: %w", was.from, layer1.ErrNoEvent), true
	err = f.client.Explained(func() (failed error) {
		if w, failed = f.readOld(ctx, was.without(max(was.doubt, layer1.LogLag)), seen.Block.Number); failed == nil {
			w, failed = f.readNew(ctx, w, seen)
		}
		if failed == nil {
			failed = f.checkUnchanged(ctx, w.fold, was.to, seen)
		}
		if errors.Is(failed, layer1.ErrNoEvent) { // the gap may be in what was kept
			was.doubt, allEmpty = min(2*max(was.doubt, layer1.LogLag), was.to.Number), false
			f.window.Store(new(was))
		}
		if failed == nil && hasCommit && len(w.events) == 0 && was.to.Hash == ([32]byte{}) {
			return empty
		}
		return failed
	})
	if errors.Is(err, empty) && allEmpty {
		err = nil
	}
	return w, err
}

// checkUnchanged returns an error if a fold has no commit or revert, although the contract's last batch is another one
// than at an earlier block of the window.
func (f *Follower) checkUnchanged(ctx context.Context, fold *history.Fold, at cursor.BlockRef, now layer1.Inspection) error {
	if _, known := fold.Last(); known || at.Hash == ([32]byte{}) {
		return nil
	}
	then, err := f.contract.Inspect(ctx, 0, layer1.ViewOf(at))
	if layer1.IsRefusal(err) || has[*layer1.QuorumError](err) { // too few endpoints keep that state
		return nil
	}
	if err == nil && then.State.LastHash != now.State.LastHash {
		return layer1.AsNoEvent(history.ErrGap)
	}
	return err
}

// readOld reads the final blocks that a window lacks, in steps that outlast a failure. It passes over blocks that have
// expired on every endpoint, because anchoring must not stop for good.
func (f *Follower) readOld(ctx context.Context, w window, head uint64) (window, error) {
	for w.to.Number+2*layer1.MaxReorg < head {
		from, to := w.to.Number+1, min(w.to.Number+layer1.WidestSpan, head-layer1.MaxReorg)
		events, err := f.contract.Events(ctx, from, to)
		if layer1.IsPruned(err) {
			served := func(i int) bool { return !f.contract.LogsExpired(ctx, from+uint64(i)) }
			if gone := uint64(sort.Search(int(head-from), served)); gone > 0 {
				w.events, to, err = nil, from+gone-1, nil
				f.log.Warn("L1 logs have expired, so a revert in them stays unseen", "from", from, "to", to)
			}
		}
		if err != nil {
			return w, err
		}
		w = window{from: w.from, to: cursor.BlockRef{Number: to}, events: slices.Concat(w.events, events)}
		f.window.Store(new(w))
	}
	return w, nil
}

// readNew reads the newest blocks, and checks the whole window against the contract's state.
func (f *Follower) readNew(ctx context.Context, w window, seen layer1.Inspection) (window, error) {
	head := seen.Block.Ref()
	events, err := f.contract.Events(ctx, w.to.Number+1, head.Number)
	for i := 0; i < len(events) && err == nil; i++ { // logs are asked for by number, so they may be of another branch
		if e := events[i]; e.Block+layer1.MaxNewBlocks > head.Number {
			_, err = f.client.BlockOf(ctx, head, e.Block, e.BlockHash)
		}
	}
	if errors.Is(err, layer1.ErrReorged) {
		f.client.Doubt()
	}
	if err != nil {
		return w, err
	}
	w.to, w.events, w.fold = head, slices.Concat(w.events, events), &history.Fold{}
	if err = w.fold.Apply(w.events...); err == nil {
		err = w.fold.Explains(seen.State.Tip())
	}
	return w, layer1.AsNoEvent(err)
}
