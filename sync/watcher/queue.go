package watcher

import (
	"context"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// readQueue gives the mirror the entries of the L1 queue that no verified batch has consumed, so that a late exit
// request raises its alert. The queue's rolling hash shows whether the entries that were read before are still L1's.
func (w *Watcher) readQueue(ctx context.Context) error {
	first, end, head := w.terms.InboxVerified, w.seen.State.InboxLength, w.seen.Block
	if w.terms.Version == layer1.ContractVersion1 {
		return nil
	}
	if w.terms.Frozen { // no deadline matters any more
		first = end
	}
	queue := slices.DeleteFunc(slices.Clone(w.queue), func(e cursor.Deposit) bool { return e.Index < first })
	floor := uint64(0)
	if len(queue) > 0 {
		last := queue[len(queue)-1]
		held, err := w.config.Contract.InboxAt(ctx, last.Index+1, head.View())
		if err != nil {
			return err
		}
		if floor = min(last.Block.Number, w.l1.Follow.Finalized.Number); held.Hash != last.Hash ||
			queue[0].Index != first {
			queue, floor = nil, 0
		}
	}
	entries, err := w.config.Contract.Entries(ctx, first+uint64(len(queue)), end, floor, head)
	if err != nil {
		return err
	}
	for _, e := range entries {
		// An alert needs the time that a request has had. This saves reading its block, and leaves out only the
		// seconds that the entries ahead of it added to its deadline.
		e.Block.TimeMs = e.DeadlineMs - w.terms.ExitDeadline.Milliseconds()
		queue = append(queue, e)
	}
	if slices.Equal(queue, w.queue) {
		return nil
	}
	w.queue = queue
	return w.mirror.Queue(queue)
}
