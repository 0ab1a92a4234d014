package stream

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// A reader's history forks from the replica's in two ways. The cursor records each rollback for ever, so the count in
// a mark says which ones the reader has missed. A recovery leaves no such record, so the header hash in the mark has to
// show what the two histories share.

// rollBack applies the rollbacks that the reader does not know. Only the deepest matters, and only if the reader has a
// transition that it removed.
func (r *reader) rollBack(ctx context.Context) error {
	missed := r.history.Rollbacks[r.at.rollbacks:]
	deepest := slices.MinFunc(missed, func(a, b cursor.RollbackRecord) int { return cmp.Compare(a.To, b.To) })
	r.at.rollbacks, r.news.due = uint64(len(r.history.Rollbacks)), time.Time{}
	if r.at.sequence <= deepest.AppliedTo {
		return nil
	}
	to := mark{lineage: r.at.lineage, rollbacks: r.at.rollbacks, sequence: deepest.AppliedTo, batch: deepest.To}
	// Even if the stream cannot continue from there, the reader has to learn what is void. The next step fails then.
	if next, err := r.batchAfter(ctx, deepest.To); err == nil {
		to = next.start
	}
	return r.sendRolledBack(to, deepest.Reason)
}

func (r *reader) sendRolledBack(to mark, reason string) error {
	r.at, r.replay = to, nil
	item := &pb.RolledBack{ToSequence: to.sequence, ToBatch: to.batch, Reason: reason}
	return r.sendItem(&pb.FollowResponse{Item: &pb.FollowResponse_RolledBack{RolledBack: item}})
}

// rejoin brings a reader of another lineage, or of none, into the replica's: at the end of the newest batch that both
// histories have, or else with a snapshot.
func (r *reader) rejoin(ctx context.Context) error {
	r.segment, r.replay, r.news.due = nil, nil, time.Time{}
	shared, err := r.newestShared(ctx)
	if _, missing := errors.AsType[*missingError](err); missing {
		return r.sendSnapshot(ctx)
	}
	if err != nil {
		return err
	}
	// A recovered cluster continues the batches of the lost one, never the other way round.
	h, err := r.header(ctx, shared.batch)
	if outage, ok := errors.AsType[*Error](err); ok {
		return outage
	}
	if err == nil && h.Lineage == shared.lineage {
		return &Error{Reason: wire.ReasonLineageChanged, Message: fmt.Sprintf(
			"the mark is of lineage %x, which has replaced this cluster's lineage %x", r.at.lineage, shared.lineage)}
	}
	if r.at.sequence > shared.sequence {
		return r.sendRolledBack(shared, fmt.Sprintf("the cluster was recovered as lineage %x", shared.lineage))
	}
	r.at = shared
	return nil
}

// newestShared returns the end of the newest batch that the reader has in common with the replica. It follows the
// reader's headers back through the archive, which also keeps the batches that a recovery has left behind. The error
// is a *missingError if no such batch can be found.
func (r *reader) newestShared(ctx context.Context) (mark, error) {
	n, hash := r.at.batch, r.at.headerHash
	for ; n > 0 && hash != [32]byte{}; n-- {
		if n <= r.history.Batch {
			next, err := r.batchAfter(ctx, n)
			if err != nil || next.start.headerHash == hash {
				return next.start, err
			}
		}
		err := r.fetch(ctx, n, func() error {
			theirs, err := r.archivedHeader(ctx, n, hash)
			hash = theirs.ParentHash
			return err
		})
		if err != nil {
			return mark{}, err
		}
	}
	return mark{}, &missingError{batch: n}
}
