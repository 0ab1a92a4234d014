package stream

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/archive"
)

// missingError says that a batch cannot be served. Batch 0 stands for the records of an imported book.
type missingError struct {
	batch   uint64
	noState bool // its transitions may be there, but no state from which to replay them
}

func (e *missingError) Error() string { return fmt.Sprintf("batch %d cannot be served", e.batch) }

// explain turns a *missingError into the error for the reader, which names the oldest mark that works. It returns
// other errors as they are.
func (r *reader) explain(ctx context.Context, err error) error {
	missing, ok := errors.AsType[*missingError](err)
	if !ok {
		return err
	}
	oldest, err := r.oldestMark(ctx, missing.batch, missing.noState)
	if err != nil {
		return err
	}
	text, err := protojson.Marshal(oldest.proto())
	if err != nil {
		return fmt.Errorf("encode the oldest mark: %w", err)
	}
	return &Error{
		Reason: wire.ReasonMarkReleased,
		Message: fmt.Sprintf("%s; the oldest mark that works is at the end of batch %d: follow from sequence %d, "+
			"or from a snapshot", r.cause(missing), oldest.batch, oldest.sequence+1),
		Metadata: map[string]string{
			wire.MetaOldestMark: string(text), wire.MetaOldestSequence: strconv.FormatUint(oldest.sequence+1, 10),
		},
	}
}

func (r *reader) cause(e *missingError) string {
	switch {
	case e.noState:
		return fmt.Sprintf("the state before batch %d cannot be rebuilt: no checkpoint is that old", e.batch)
	case e.batch == 0:
		return "the history began with an imported book, whose records are no transitions of a batch"
	case r.Archive == nil:
		return fmt.Sprintf("batch %d is no longer retained, and this replica has no archive", e.batch)
	case r.archivesDiffs():
		return fmt.Sprintf("batch %d is no longer retained, and the archive has net diffs, not transitions", e.batch)
	default:
		return fmt.Sprintf("the transitions of batch %d are not in the archive: they were pruned or lost", e.batch)
	}
}

func (r *reader) archivesDiffs() bool {
	return batch.PayloadKind(r.history.Genesis.PayloadKind) == batch.PayloadDiff
}

// oldestMark returns the oldest mark that this reader can follow from, given that a batch is missing.
func (r *reader) oldestMark(ctx context.Context, missing uint64, needsState bool) (mark, error) {
	floor, err := r.newestRemoved(ctx)
	if err != nil {
		return mark{}, err
	}
	for n := max(floor, missing); ; {
		if r.withReceipts || needsState {
			if n, err = r.oldestStart(ctx, n); err != nil {
				return mark{}, err
			}
		}
		next, failed := r.batchAfter(ctx, n)
		further, ok := errors.AsType[*missingError](failed)
		if !ok {
			return next.start, failed
		}
		n = further.batch
	}
}

// newestRemoved returns the newest batch whose transitions were discarded on purpose; 0 for none. Some older ones may
// still be there, because pruning keeps the batches with withdrawals, but no stream can cross the gaps between them.
func (r *reader) newestRemoved(ctx context.Context) (uint64, error) {
	released := r.history.Batch
	for ; ; released-- {
		if b, _ := r.retained(released); b == nil || b.Payload == nil { // one that has just gone counts as released
			break
		}
	}
	if r.Archive == nil || r.archivesDiffs() {
		return released, nil
	}
	var marks []archive.PruneMark
	err := r.Pace.Fetch(ctx, func() (failed error) {
		marks, failed = archive.PruneMarks(ctx, r.Archive)
		return archiveError(released, failed)
	})
	for _, m := range slices.Backward(marks) { // histories may share an archive
		if m.Number > r.history.Batch {
			continue
		}
		if next, failed := r.batchAfter(ctx, m.Number); failed == nil && next.start.headerHash == m.HeaderHash {
			return min(m.Number, released), nil
		}
	}
	return 0, err
}
