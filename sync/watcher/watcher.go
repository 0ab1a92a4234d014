package watcher

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sort"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// Config configures a [Watcher].
type Config struct {
	Client   *layer1.Client
	Contract *layer1.Contract
	// DA names the providers that payloads are read from. Its archive is the watcher's own, and gets every payload
	// and the checkpoints.
	DA   da.Config
	Hash da.BlobHasher
	// Source is another archive to read from: the operator's, or another watcher's. It may be nil.
	Source *da.Archive
	// RetryAfter is for how long an unusable checkpoint of the source is skipped; 0 means a minute. The source may be a
	// mirror that is being filled.
	RetryAfter time.Duration
	// Book imports the book that the history began with. It is called only if the watcher's archive lacks the book,
	// and may be nil.
	Book    func() (*fsm.Replayer, error)
	Machine fsm.Config
	Logger  *slog.Logger
}

// Watcher keeps a machine at the newest batch that L1 holds, without keys and without a cluster. It states what it
// finds as verdicts in the machine's cursor. One goroutine calls Run, or Step and Save; any may call the other methods.
type Watcher struct {
	config    Config
	log       *slog.Logger
	set       *da.Set
	mirror    *fsm.Mirror
	published *replay.Published
	current   atomic.Bool
	readMs    atomic.Int64

	seen         layer1.Inspection // the newest reading of the contract
	terms        layer1.Terms
	l1           cursor.Mirrored
	loaded       bool                 // the mirror has a state of this contract's history
	finalityRead uint64               // the head at which the finality tags were read
	scanned      uint64               // block up to which pending was read
	pending      []*pendingBatch      // the batches that L1 holds after the mirror's newest
	queue        []cursor.Deposit     // the entries of the L1 queue that no verified batch has consumed
	unusable     map[string]time.Time // when each checkpoint of the source was last tried
	saved        [32]byte             // header hash of the newest checkpoint's batch
	nextSave     time.Time
}

// Open opens the watcher's archive. It sends no request. The caller closes the watcher.
func Open(ctx context.Context, c Config) (*Watcher, error) {
	w := &Watcher{
		config: c, log: cmp.Or(c.Logger, slog.New(slog.DiscardHandler)),
		mirror:   fsm.NewMirror(c.Machine, func() int64 { return time.Now().UnixMilli() }),
		unusable: map[string]time.Time{}, nextSave: time.Now().Add(saveEvery),
	}
	var err error
	if w.set, err = da.Open(ctx, c.DA, c.Contract, c.Hash); err != nil {
		return nil, err
	}
	w.published = replay.NewPublished(c.Contract, w.set.Beacon())
	return w, nil
}

// Close closes the watcher's archive.
func (w *Watcher) Close() error { return w.set.Close() }

// Machine returns the state, for reads.
func (w *Watcher) Machine() *fsm.Machine { return w.mirror.Machine() }

// Archive returns the watcher's own archive.
func (w *Watcher) Archive() *da.Archive { return w.set.Archive() }

// Current reports whether the watcher has, since its start, once executed every batch that it could get.
func (w *Watcher) Current() bool { return w.current.Load() }

// Beacon returns the consensus clients; nil without one.
func (w *Watcher) Beacon() *da.Beacon { return w.set.Beacon() }

// LastRead returns when the watcher last read the contract.
func (w *Watcher) LastRead() time.Time { return time.UnixMilli(w.readMs.Load()) }

// Run reads L1 at an interval until ctx ends, and then saves the state. It returns early only if waiting cannot help:
// the machine is poisoned, or the first reading shows a wrong chain, a wrong contract or a missing book.
func (w *Watcher) Run(ctx context.Context, interval time.Duration) error {
	for begun := false; ; begun = begun || w.loaded {
		behind, err := w.Step(ctx)
		_, wrongChain := errors.AsType[*layer1.WrongChainError](err)
		misconfigured := wrongChain || errors.Is(err, layer1.ErrNoContract) || errors.Is(err, replay.ErrNoBook)
		if errors.Is(err, fsm.ErrPoisoned) || misconfigured && !begun {
			return err
		}
		if time.Now().After(w.nextSave) {
			if err = w.Save(ctx); err != nil && ctx.Err() == nil {
				w.log.WarnContext(ctx, "the watcher could not save its state", "error", err)
			}
		}
		wait := interval
		if behind {
			wait = 0
		}
		select {
		case <-ctx.Done():
		case <-time.After(wait):
		}
		if ctx.Err() != nil {
			return w.Save(context.WithoutCancel(ctx))
		}
	}
}

// Step reads L1 once, and executes some batches. behind says that the next step can execute more at once. The error
// says why L1 could not be followed; a batch that is wrong or missing is a verdict and no error.
func (w *Watcher) Step(ctx context.Context) (behind bool, err error) {
	if err = w.read(ctx); err == nil {
		behind, err = w.advance(ctx)
	}
	if err == nil || ctx.Err() != nil {
		return behind, err
	}
	if last, _ := w.Machine().Cursor().LastVerdict(cursor.LocalL1); last.Finding == cursor.Divergent {
		return false, err // an outage must not hide a wrong root
	}
	return false, errors.Join(err, w.judge(ctx, cursor.Verdict{
		Pair: cursor.LocalL1, Batch: w.newest(), Finding: cursor.Unknown, Cause: cursor.CauseUnreachable,
		Detail: err.Error(),
	}))
}

// judge records a verdict, and logs it if the finding is a new one.
func (w *Watcher) judge(ctx context.Context, v cursor.Verdict) error {
	last, _ := w.Machine().Cursor().LastVerdict(v.Pair)
	fine := func(v cursor.Verdict) bool { return v.Finding <= cursor.Lagging }
	switch {
	case !fine(v) && v.Finding != last.Finding:
		w.log.WarnContext(ctx, "the watcher cannot follow L1",
			"layers", v.Pair.String(), "finding", v.Finding.String(), "batch", v.Batch, "detail", v.Detail)
	case fine(v) && !fine(last.Verdict):
		w.log.InfoContext(ctx, "the watcher follows L1 again", "layers", v.Pair.String(), "batch", v.Batch)
	}
	return w.mirror.Judge(v)
}

func (w *Watcher) newest() uint64 { return w.Machine().Position().Batch }

// read brings the mirror and the pending batches into line with the contract at the latest block.
func (w *Watcher) read(ctx context.Context) error {
	if err := w.inspect(ctx); err != nil {
		return err
	}
	if w.loaded {
		if err := w.dropReplaced(ctx); err != nil {
			return err
		}
	}
	if !w.loaded {
		if err := w.load(ctx); err != nil {
			return err
		}
		if err := w.dropReplaced(ctx); err != nil { // a saved state may have batches that were voided since
			return err
		}
	}
	if err := w.mirror.Observe(w.l1); err != nil {
		return err
	}
	commits, err := w.config.Contract.CommitsAfter(ctx, w.seen, w.newest()+uint64(len(w.pending)), w.scanned+1)
	if err != nil {
		return err
	}
	for _, c := range commits {
		w.pending = append(w.pending, &pendingBatch{CommitEvent: c})
	}
	w.scanned = w.seen.Block.Number
	w.readMs.Store(time.Now().UnixMilli())
	return nil
}

// inspect reads the contract at the latest and the finalized block.
func (w *Watcher) inspect(ctx context.Context) error {
	seen, err := w.config.Contract.InspectHead(ctx, w.seen.Block.Ref())
	if err != nil || seen.Block.Hash == w.seen.Block.Hash {
		return err
	}
	follow, verified, err := w.readFinality(ctx, seen)
	if err != nil {
		return err
	}
	record, err := w.readTerms(ctx, &seen)
	if err != nil {
		return err
	}
	if w.config.Client.FinalityDue(w.finalityRead, seen.Block) {
		w.finalityRead = seen.Block.Number
	}
	w.seen, w.l1 = seen, cursor.Mirrored{
		ChainID: w.config.Client.ChainID(), Address: w.config.Contract.Address(), Contract: record,
		Lineage: seen.State.Lineage, Verified: seen.State.LastVerified,
		Finalized: min(verified, seen.State.LastVerified),
		Follow:    follow,
	}
	return nil
}

// readFinality returns the follow point at an inspection, and the last batch that its finalized block had verified.
func (w *Watcher) readFinality(ctx context.Context, seen layer1.Inspection) (cursor.Follow, uint64, error) {
	follow, verified := w.l1.Follow, w.l1.Finalized
	if follow.Latest = seen.Block.Ref(); !w.config.Client.FinalityDue(w.finalityRead, seen.Block) {
		return follow, verified, nil
	}
	safe, err := w.config.Client.FinalityBlock(ctx, layer1.Safe)
	if err != nil {
		return follow, 0, err
	}
	final, err := w.config.Client.FinalityBlock(ctx, layer1.Finalized)
	if err == nil && (final.Ref() != follow.Finalized || final.Number > w.seen.Block.Number) {
		verified, err = w.config.Contract.VerifiedAt(ctx, final, seen)
	}
	follow.Safe, follow.Finalized = safe.Ref(), final.Ref()
	return follow, verified, err
}

// readTerms reads what contract 2 adds to an inspection. A freeze voids the batches that were not verified, so
// readTerms then removes them from the inspection, and the watcher ends at the state from which the contract pays.
func (w *Watcher) readTerms(ctx context.Context, seen *layer1.Inspection) (record cursor.Contract, err error) {
	if w.terms.Version == layer1.ContractVersion1 {
		return record, nil
	}
	at, verified := seen.Block.View(), seen.State.LastVerified
	terms, err := w.config.Contract.Terms(ctx, at)
	if err != nil {
		return record, err
	}
	if terms.Frozen {
		last, failed := w.config.Contract.Inspect(ctx, verified, at)
		if failed != nil {
			return record, failed
		}
		seen.State.LastCommitted, seen.State.LastHash = verified, last.HeaderHash
	}
	w.terms = terms
	return terms.Record(verified), nil
}

// heldHash returns the header hash that the contract has for batch n at the block that was read; zero if it has none.
func (w *Watcher) heldHash(ctx context.Context, n uint64) ([32]byte, error) {
	if n > w.seen.State.LastCommitted {
		return [32]byte{}, nil
	}
	held, err := w.config.Contract.Inspect(ctx, n, w.seen.Block.View())
	return held.HeaderHash, err
}

// replaced reports whether L1 no longer holds the batch that the watcher has under a number.
func (w *Watcher) replaced(ctx context.Context, n uint64) (bool, error) {
	var own [32]byte
	if newest := w.newest(); n > newest {
		own = w.pending[n-newest-1].HeaderHash
	} else if b, err := w.Machine().SealedHeader(n); err == nil {
		own = b.Hash
	}
	held, err := w.heldHash(ctx, n)
	return held != own, err
}

// dropReplaced removes the batches that L1 no longer holds. Each header names its parent, so these are the newest ones.
// If L1 has gone back on a finalized batch or its verification, the state must be loaded again.
func (w *Watcher) dropReplaced(ctx context.Context) error {
	heads := w.Machine().Status().Heads
	tip := heads.Sealed + uint64(len(w.pending))
	gone, err := w.replaced(ctx, tip)
	first := tip + 1 // the oldest batch that is gone
	if gone && err == nil {
		first = heads.Finalized + uint64(sort.Search(int(tip-heads.Finalized), func(i int) bool {
			if err == nil {
				gone, err = w.replaced(ctx, heads.Finalized+uint64(i))
			}
			return gone
		}))
	}
	switch {
	case err != nil:
		return err
	case first <= heads.Finalized || w.l1.Verified < heads.Finalized:
		w.log.ErrorContext(ctx, "L1 contradicts what it had finalized, so the watcher loads an older state",
			"batch", heads.Finalized)
		w.loaded = false
		return nil
	case first > heads.Sealed:
		w.pending = w.pending[:first-heads.Sealed-1]
		return nil
	}
	w.pending = nil
	return w.mirror.RollBack(first-1, fmt.Sprintf("a reorg, a revert or the freeze has voided batch %d", first))
}

// Claims returns a finder in the watcher's archive and in its source. A watcher that began at a borrowed checkpoint
// has not copied the batches before that.
func (w *Watcher) Claims() *archive.Claims {
	if w.config.Source == nil {
		return archive.NewClaims(w.config.Contract, w.Archive())
	}
	return archive.NewClaims(w.config.Contract, w.Archive(), w.config.Source)
}

// Catalog returns a finder for the final batches that the watcher's machine has released.
func (w *Watcher) Catalog() *archive.Catalog { return archive.NewCatalog(w.config.Contract, w.set) }
