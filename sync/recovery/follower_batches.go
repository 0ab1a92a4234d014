package recovery

// A payload goes into the follower's archive before it is executed. While one batch is wrong or missing, the follower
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
	"github.com/holdfast-rollup/holdfast/sync/recovery/internal/decide"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
)

const (
	// stepBatches is how many batches one step fetches, so that a long replay still reads L1 and saves its state.
	stepBatches = 256
	// The wait before another try to collect a payload doubles from one second, this many times at most.
	maxDoublings = 14
)

// pendingBatch is a batch that L1 holds and the follower has not executed.
type pendingBatch struct {
	layer1.CommitEvent
	archived bool
	tries    int // to collect its payload
	retryAt  time.Time
	refusal  *cursor.Verdict // why it cannot be executed; nil if it was not refused
}

// fetch gets the payloads of some batches, archives them, and calls fn for each in order, until fn fails.
func (f *Follower) fetch(ctx context.Context, due []*pendingBatch, fn func(*pendingBatch, Fetched) error) error {
	wanted := make([]Wanted, len(due))
	for i, b := range due {
		wanted[i] = wantedOf(b.CommitEvent)
	}
	from := BatchReader{Set: f.set, Contract: f.config.Contract}
	if f.config.Source != nil {
		from.Others = append(from.Others, f.config.Source)
	}
	return fetchEach(ctx, from.Payload, wanted, func(got Fetched) error {
		b := due[0]
		due = due[1:]
		if got.err == nil && got.Source != batches.OwnArchive {
			if _, err := f.Archive().Publish(ctx, got.Header, got.Content); err != nil {
				return err
			}
		}
		b.archived = got.err == nil
		return fn(b, got)
	})
}

// advance executes pending batches, and states the verdicts.
func (f *Follower) advance(ctx context.Context) (behind bool, err error) {
	stop, err := f.execute(ctx)
	if err != nil {
		return false, err
	}
	if stop != nil && stop.Finding == cursor.Missing {
		t := f.othersStarts(ctx)
		switch failed := t.first(ctx, decide.StartsFrom(t.facts, stop.Batch, true)); {
		case failed == nil || aborted(failed):
			return failed == nil, failed
		case !errors.Is(failed, errNoStart):
			stop.Detail += "; " + failed.Error()
		}
	}
	n, last := f.newest(), f.seen.State.LastCommitted
	roots := cursor.Verdict{Pair: cursor.LocalL1, Batch: n, Finding: cursor.Consistent, Cause: cursor.CauseNone}
	data := cursor.Verdict{Pair: cursor.L1DA, Batch: n, Finding: cursor.Consistent, Cause: cursor.CauseNone}
	if n < last {
		roots.Finding, roots.Cause = cursor.Lagging, cursor.CauseLag
		roots.Detail = fmt.Sprintf("L1 is at batch %d", last)
	}
	if err = f.readQueue(ctx); err != nil { // it must not hold up the batches
		roots.Finding, roots.Cause, roots.Detail = cursor.Unknown, cursor.CauseUnreachable, err.Error()
	}
	if stop != nil && stop.Pair == roots.Pair {
		roots = *stop
	} else if stop != nil {
		data = *stop
	}
	if err = errors.Join(f.judge(ctx, roots), f.judge(ctx, data)); err != nil {
		return false, err
	}
	if stop == nil && n < last {
		f.log.InfoContext(ctx, "the watcher catches up", "batch", n, "of", last)
		return true, nil
	}
	if !f.current.Swap(true) { // also if it cannot follow, because users need its state most when something has failed
		f.log.InfoContext(ctx, "the watcher is ready", "batch", n, "committed", last, "verified", f.l1.Verified,
			"follows_l1", roots.Finding == cursor.Consistent && data.Finding == cursor.Consistent)
	}
	return false, f.collect(ctx)
}

// errStopped ends a fetch at a batch that cannot be executed.
var errStopped = errors.New("recovery: a batch cannot be executed")

// execute executes the next pending batches. If one is wrong or missing, it returns the verdict about that batch.
func (f *Follower) execute(ctx context.Context) (stop *cursor.Verdict, err error) {
	if len(f.pending) == 0 {
		return nil, nil
	}
	if refusal := f.pending[0].refusal; refusal != nil {
		return refusal, nil
	}
	var failed Fetched
	err = f.fetch(ctx, f.pending[:min(len(f.pending), stepBatches)], func(b *pendingBatch, got Fetched) error {
		if got.err == nil {
			commit := cursor.Inclusion{TxHash: b.TxHash, Block: cursor.BlockRef{Number: b.Block}}
			got.err = f.mirror.Add(got.Header, got.Content, b.Ref, commit)
		}
		if failed = got; got.err != nil {
			return errStopped
		}
		f.pending = f.pending[1:]
		return nil
	})
	if !errors.Is(err, errStopped) {
		return nil, err
	}
	if errors.Is(failed.err, fsm.ErrPoisoned) {
		return nil, failed.err
	}
	b := f.pending[0]
	if err = f.confirm(ctx, b); err != nil {
		return nil, err
	}
	if stop = b.verdict(failed); stop.Pair == cursor.LocalL1 {
		b.refusal = stop // executing it again would give the same result
	}
	return stop, nil
}

// confirm checks that the next batch failed by itself, and not because L1 has changed or its logs were incomplete. In
// those cases it corrects the pending batches and returns an error.
func (f *Follower) confirm(ctx context.Context, b *pendingBatch) error {
	for _, n := range []uint64{b.Number - 1, b.Number} {
		gone, err := f.replaced(ctx, n)
		if err != nil {
			return err
		}
		if gone {
			f.pending = nil
			return fmt.Errorf("batch %d: %w", n, layer1.ErrNoEvent)
		}
	}
	now, err := f.config.Contract.Inspect(ctx, b.Number, layer1.Latest)
	if err != nil {
		return err
	}
	if now.HeaderHash != b.HeaderHash {
		return layer1.ErrReorged
	}
	commit, err := f.config.Contract.CommitOf(ctx, now)
	if err == nil && (commit.TxHash != b.TxHash || commit.Block != b.Block) { // the same batch came to L1 again
		b.CommitEvent, err = commit, layer1.ErrReorged
	}
	return err
}

// verdict says why a batch was not executed.
func (b *pendingBatch) verdict(failed Fetched) *cursor.Verdict {
	v := &cursor.Verdict{Pair: cursor.L1DA, Batch: b.Number, Detail: failed.err.Error()}
	switch refused := errors.Is(failed.err, fsm.ErrNotDerived); {
	case refused && failed.Header.ProgramVersion > guest.ProgramVersion:
		v.Pair, v.Finding, v.Cause = cursor.LocalL1, cursor.Unknown, cursor.CauseBehind
		v.Detail = fmt.Sprintf("it has program version %d, which needs a newer release", failed.Header.ProgramVersion)
	case refused:
		v.Pair, v.Finding, v.Cause = cursor.LocalL1, cursor.Divergent, cursor.CauseContradiction
	case unanswered(failed.err) && !errors.Is(failed.err, archive.ErrDamaged):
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
func (f *Follower) collect(ctx context.Context) error {
	var due []*pendingBatch
	now := time.Now()
	for i, b := range slices.Backward(f.pending) {
		if i > 0 && !b.archived && !now.Before(b.retryAt) && len(due) < stepBatches {
			due = append(due, b)
		}
	}
	return f.fetch(ctx, due, func(b *pendingBatch, _ Fetched) error {
		b.retryAt, b.tries = now.Add(time.Second<<b.tries), min(b.tries+1, maxDoublings)
		return nil
	})
}
