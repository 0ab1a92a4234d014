package server

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// A replica forgets a final batch: first its L1 transactions, and then its header. The catalog has both.

const (
	// turnTimeout bounds one search on L1 and in the archive, for which other callers wait.
	turnTimeout = 10 * time.Second
	// detailTimeout bounds the search for a detail of an answer that is useful without it.
	detailTimeout = 2 * time.Second
)

// inTurn calls search when it is the caller's turn to read from L1 or the archive, and limits how long that turn lasts.
func (sr *stateReader) inTurn(ctx context.Context, search func(context.Context) error) error {
	return sr.past.Do(ctx, turnKey(ctx), func() error {
		limited, cancel := context.WithTimeout(ctx, turnTimeout)
		defer cancel()
		err := search(limited)
		if err != nil && limited.Err() != nil && ctx.Err() == nil {
			return fail(wire.ReasonUnavailableL1, "L1 or the archive did not answer within %v; try again", turnTimeout)
		}
		return err
	})
}

// askCatalog calls ask about batch n when it is the caller's turn.
func (sr *stateReader) askCatalog(ctx context.Context, n uint64, ask func(context.Context) error) error {
	return sr.inTurn(ctx, func(ctx context.Context) error {
		switch err := ask(ctx); {
		case err == nil:
			return nil
		case layer1.IsExpired(err), errors.Is(err, archive.ErrDamaged):
			return fail(wire.ReasonVersionReleased, "neither this replica, the archive nor L1 has batch %d: %v", n, err)
		default:
			return fail(wire.ReasonUnavailableL1, "batch %d is no longer kept here, and L1 could not be asked: %v", n, err)
		}
	})
}

// header returns the header of the sealed batch n.
func (sr *stateReader) header(ctx context.Context, n uint64) (h batch.Header, _ error) {
	kept, err := sr.machine.SealedHeader(n)
	if err == nil {
		return kept.Header, nil
	}
	// Above the valid finalized head, L1 may hold other batches than this replica had.
	if !errors.Is(err, fsm.ErrVersionReleased) || sr.catalog == nil || n > sr.machine.Status().Heads.Finalized {
		return h, err
	}
	err = sr.askCatalog(ctx, n, func(ctx context.Context) (failed error) {
		h, failed = sr.catalog.Header(ctx, n)
		return failed
	})
	return h, err
}

// addAnchorings gives consecutive final batches, the newest first, their L1 transactions.
func (sr *stateReader) addAnchorings(ctx context.Context, batches []*pb.Batch) error {
	if sr.catalog == nil || len(batches) == 0 {
		return nil
	}
	last := len(batches) - 1
	first, hashes := batches[last].GetNumber(), make([][32]byte, len(batches))
	for i := range hashes {
		hashes[i] = [32]byte(batches[last-i].GetHeaderHash())
	}
	return sr.askCatalog(ctx, first, func(ctx context.Context) error {
		all, err := sr.catalog.Anchorings(ctx, first, hashes)
		for i, a := range all {
			b := batches[last-i]
			if c := a.Commit; c != nil {
				b.CommitTx, b.CommitBlock, b.CommitBlockHash = c.TxHash[:], c.Block, c.BlockHash[:]
			}
			if v := a.Verify; v != nil {
				b.VerifyTx, b.VerifyBlock, b.VerifyBlockHash = v.TxHash[:], v.Block, v.BlockHash[:]
			}
		}
		return err
	})
}

// completeFinal adds the batch and its header hash to the finality of a subject whose record the cursor has dropped.
// The outcome does not depend on them, so they stay empty if L1 does not answer in time.
func (sr *stateReader) completeFinal(ctx context.Context, f *pb.Finality) {
	if f.GetHead() != pb.Head_HEAD_FINALIZED || len(f.GetHeaderHash()) > 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, beforeDeadline(ctx, detailTimeout))
	defer cancel()
	header := func(n uint64) (batch.Header, error) { return sr.header(ctx, n) }
	if accepted := f.GetAcceptedSequence(); f.GetBatch() == 0 && accepted > 0 {
		begun := func(h *batch.Header) bool { return h.FirstSequence <= accepted }
		f.Batch = sr.lastRetainedWith(begun)
		if f.GetBatch() == 0 {
			f.Batch, _ = archive.LastWith(sr.machine.Status().Heads.Finalized, header, begun) // 0 for a book's order
		}
	}
	if f.GetBatch() > 0 {
		if h, err := header(f.GetBatch()); err == nil {
			f.HeaderHash = hashBytes(h.Hash())
		}
	}
}

// lastRetainedWith returns the last final batch that this replica keeps and that has a property, or 0.
func (sr *stateReader) lastRetainedWith(has func(*batch.Header) bool) uint64 {
	for n := sr.machine.Status().Heads.Finalized; ; n-- {
		if b, err := sr.machine.SealedHeader(n); err != nil {
			return 0
		} else if has(&b.Header) {
			return n
		}
	}
}
