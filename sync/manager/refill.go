package manager

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// refillHeaders is how many headers one step reads. At the default interval, that is 270,000 batches a day.
const refillHeaders = 32

// refiller is the duty of one leadership that fills the archive's holes from the providers that L1 names, while they
// still have the data. It walks from the finalized head down to the pruned batches, again and again. Each header names
// its parent, so it asks L1 only at a hole. The census looks after the batches that are not final.
type refiller struct {
	*replica
	next uint64      // the batch to look at; 0 to begin again
	hash cursor.Hash // of its header; zero if L1 must be asked
}

// step reports progress if it has filled a hole, so that a lost archive is refilled without pauses.
func (r *refiller) step(ctx context.Context) (filled bool, _ error) {
	pruned, err := r.pruned(ctx)
	if err != nil {
		return false, err
	}
	if cur := r.parts.Machine.Cursor(); r.next <= pruned {
		record, _ := cur.Batch(cur.Heads().Finalized)
		r.next, r.hash = record.Number, record.HeaderHash
	}
	for i := 0; i < refillHeaders && r.next > pruned && !filled; i++ {
		n := r.next
		header, err := r.parts.DA.Archive().Header(ctx, r.hash)
		if errors.Is(err, da.ErrAbsent) {
			header, filled, err = r.fill(ctx, n)
		}
		if r.next, r.hash = n-1, header.ParentHash; err != nil { // one batch must not keep the duty from the others
			r.log.DebugContext(ctx, "a batch cannot be archived again", slog.Uint64("batch", n), slog.Any("error", err))
			return false, nil
		}
	}
	return filled, nil
}

// fill archives the batch that L1 holds under a number.
func (r *refiller) fill(ctx context.Context, n uint64) (header batch.Header, filled bool, _ error) {
	commit, err := r.l1.contract.CommitOfBatch(ctx, n)
	if err != nil {
		return header, false, fmt.Errorf("read its commit: %w", err)
	}
	return r.ensureArchived(ctx, commit)
}
