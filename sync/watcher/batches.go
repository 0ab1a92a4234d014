package watcher

// A payload goes into the watcher's archive before it is executed. While one batch is wrong or missing, the watcher
// still collects the payloads after it, because their blobs expire.

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/internal/batches"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/replay"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
)

const (
	// stepBatches is how many batches one step fetches, so that a long replay still reads L1 and saves its state.
	stepBatches = 256
	// The wait before another try to collect a payload doubles from one second, this many times at most.
	maxDoublings = 14
)

// pendingBatch is a batch that L1 holds and the watcher has not executed.
type pendingBatch struct {
	layer1.CommitEvent
	archived bool
	tries    int // to collect its payload
	retryAt  time.Time
	refusal  *cursor.Verdict // why it cannot be executed; nil if it was not refused
}

// fetch gets the payloads of some batches, archives them, and calls fn for each in order, until fn fails.
func (w *Watcher) fetch(ctx context.Context, due []*pendingBatch, fn func(*pendingBatch, replay.Fetched) error) error {
	wanted := make([]replay.Wanted, len(due))
	for i, b := range due {
		wanted[i] = replay.WantedOf(b.CommitEvent)
	}
	from := replay.BatchReader{Set: w.set, Contract: w.config.Contract}
	if w.config.Source != nil {
		from.Others = append(from.Others, w.config.Source)
	}
	return replay.FetchEach(ctx, from.Payload, wanted, func(got replay.Fetched) error {
		b := due[0]
		due = due[1:]
		if got.Err == nil && got.Source != batches.OwnArchive {
			if _, err := w.Archive().Publish(ctx, got.Header, got.Content); err != nil {
				return err
			}
		}
		b.archived = got.Err == nil
		return fn(b, got)
	})
}

// advance executes pending batches, and states the verdicts.
func (w *Watcher) advance(ctx context.Context) (behind bool, err error) {
	stop, err := w.execute(ctx)
	if err != nil {
		return false, err
	}
	if stop != nil && stop.Finding == cursor.Missing {
		t := w.othersStarts(ctx)
		switch failed := t.First(ctx, replay.OrderFrom(t.Facts, stop.Batch, true)); {
		case failed == nil || replay.Aborted(failed):
			return failed == nil, failed
		case !errors.Is(failed, replay.ErrNoStart):
			stop.Detail += "; " + failed.Error()
		}
	}
	n, last := w.newest(), w.seen.State.LastCommitted
	roots := cursor.Verdict{Pair: cursor.LocalL1, Batch: n, Finding: cursor.Consistent, Cause: cursor.CauseNone}
	data := cursor.Verdict{Pair: cursor.L1DA, Batch: n, Finding: cursor.Consistent, Cause: cursor.CauseNone}
	if n < last {
		roots.Finding, roots.Cause = cursor.Lagging, cursor.CauseLag
		roots.Detail = fmt.Sprintf("L1 is at batch %d", last)
	}
	if err = w.readQueue(ctx); err != nil { // it must not hold up the batches
		roots.Finding, roots.Cause, roots.Detail = cursor.Unknown, cursor.CauseUnreachable, err.Error()
	}
	if stop != nil && stop.Pair == roots.Pair {
		roots = *stop
	} else if stop != nil {
		data = *stop
	}
	if err = errors.Join(w.judge(ctx, roots), w.judge(ctx, data)); err != nil {
		return false, err
	}
	if stop == nil && n < last {
		w.log.InfoContext(ctx, "the watcher catches up", "batch", n, "of", last)
		return true, nil
	}
	if !w.current.Swap(true) { // also if it cannot follow, because users need its state most when something has failed
		w.log.InfoContext(ctx, "the watcher is ready", "batch", n, "committed", last, "verified", w.l1.Verified,
			"follows_l1", roots.Finding == cursor.Consistent && data.Finding == cursor.Consistent)
	}
	return false, w.collect(ctx)
}

// errStopped ends a fetch at a batch that cannot be executed.
var errStopped = errors.New("a batch cannot be executed")

// execute executes the next pending batches. If one is wrong or missing, it returns the verdict about that batch.
func (w *Watcher) execute(ctx context.Context) (stop *cursor.Verdict, err error) {
	if len(w.pending) == 0 {
		return nil, nil
	}
	if refusal := w.pending[0].refusal; refusal != nil {
		return refusal, nil
	}
	var failed replay.Fetched
	err = w.fetch(ctx, w.pending[:min(len(w.pending), stepBatches)], func(b *pendingBatch, got replay.Fetched) error {
		if got.Err == nil {
			commit := cursor.Inclusion{TxHash: b.TxHash, Block: cursor.BlockRef{Number: b.Block}}
			got.Err = w.mirror.Add(got.Header, got.Content, b.Ref, commit)
		}
		if failed = got; got.Err != nil {
			return errStopped
		}
		w.pending = w.pending[1:]
		return nil
	})
	if !errors.Is(err, errStopped) {
		return nil, err
	}
	if errors.Is(failed.Err, fsm.ErrPoisoned) {
		return nil, failed.Err
	}
	b := w.pending[0]
	if err = w.confirm(ctx, b); err != nil {
		return nil, err
	}
	if stop = b.verdict(failed); stop.Pair == cursor.LocalL1 {
		b.refusal = stop // executing it again would give the same result
	}
	return stop, nil
}

// confirm checks that the next batch failed by itself, and not because L1 has changed or its logs were incomplete. In
// those cases it corrects the pending batches and returns an error.
func (w *Watcher) confirm(ctx context.Context, b *pendingBatch) error {
	for _, n := range []uint64{b.Number - 1, b.Number} {
		gone, err := w.replaced(ctx, n)
		if err != nil {
			return err
		}
		if gone {
			w.pending = nil
			return fmt.Errorf("batch %d: %w", n, layer1.ErrNoEvent)
		}
	}
	now, err := w.config.Contract.Inspect(ctx, b.Number, layer1.Latest)
	if err != nil {
		return err
	}
	if now.HeaderHash != b.HeaderHash {
		return layer1.ErrReorged
	}
	commit, err := w.config.Contract.CommitOf(ctx, now)
	if err == nil && (commit.TxHash != b.TxHash || commit.Block != b.Block) { // the same batch came to L1 again
		b.CommitEvent, err = commit, layer1.ErrReorged
	}
	return err
}

// verdict says why a batch was not executed.
func (b *pendingBatch) verdict(failed replay.Fetched) *cursor.Verdict {
	v := &cursor.Verdict{Pair: cursor.L1DA, Batch: b.Number, Detail: failed.Err.Error()}
	switch refused := errors.Is(failed.Err, fsm.ErrNotDerived); {
	case refused && failed.Header.ProgramVersion > guest.ProgramVersion:
		v.Pair, v.Finding, v.Cause = cursor.LocalL1, cursor.Unknown, cursor.CauseBehind
		v.Detail = fmt.Sprintf("it has program version %d, which needs a newer release", failed.Header.ProgramVersion)
	case refused:
		v.Pair, v.Finding, v.Cause = cursor.LocalL1, cursor.Divergent, cursor.CauseContradiction
	case replay.Unanswered(failed.Err) && !errors.Is(failed.Err, archive.ErrDamaged):
		v.Finding, v.Cause = cursor.Unknown, cursor.CauseUnreachable
	default:
		v.Finding, v.Cause = cursor.Missing, cursor.CauseAbsent
		v.Detail = fmt.Sprintf("%s: %s", SourceHint(b.Ref), v.Detail)
	}
	return v
}

// SourceHint says which source somebody without a replica needs for a payload that was published under a reference.
func SourceHint(ref cursor.Ref) string {
	switch da.ProviderID(ref.Provider) {
	case da.ProviderBlob:
		return "it is in blobs; name a consensus client or blob archive that has them (--beacon), " +
			"or an archive (--archive)"
	case da.ProviderAltDA:
		return "it is on an alt-DA server; name one that has it (--altda), or an archive (--archive)"
	case da.ProviderCalldata:
		return "it is in call data; name an L1 node that has the transaction (--l1), or an archive (--archive)"
	default:
		return "it was published only to the operator's archive; name that archive or a copy (--archive)"
	}
}

// collect archives the payloads of the batches that wait behind one that is wrong or missing. The newest come first,
// so that a long run of expired blobs does not delay those that can still be had.
func (w *Watcher) collect(ctx context.Context) error {
	var due []*pendingBatch
	now := time.Now()
	for i, b := range slices.Backward(w.pending) {
		if i > 0 && !b.archived && !now.Before(b.retryAt) && len(due) < stepBatches {
			due = append(due, b)
		}
	}
	return w.fetch(ctx, due, func(b *pendingBatch, _ replay.Fetched) error {
		b.retryAt, b.tries = now.Add(time.Second<<b.tries), min(b.tries+1, maxDoublings)
		return nil
	})
}
