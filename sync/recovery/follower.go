package recovery

// A follower is a recovery from L1 that never ends. It compares its batches with the contract's by their header hashes,
// and not by the blocks that they came in. So one rule covers a reorg, the guardian's revert, a take-over and any time
// that the follower was away: go back to the newest batch that L1 still holds, and execute the later ones.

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
)

// FollowerConfig configures a [Follower].
type FollowerConfig struct {
	Client   *layer1.Client
	Contract *layer1.Contract
	// DA names the providers that payloads are read from. Its archive is the follower's own, and gets every payload
	// and the checkpoints.
	DA   da.Config
	Hash da.BlobHasher
	// Source is another archive to read from: the operator's, or another follower's. It may be nil.
	Source *da.Archive
	// Book imports the book that the history began with. It is called only if the follower's archive lacks the book,
	// and may be nil.
	Book    func() (*fsm.Replayer, error)
	Machine fsm.Config
	Logger  *slog.Logger
}

// Follower keeps a machine at the newest batch that L1 holds, without keys and without a cluster. It states what it
// finds as verdicts in the machine's cursor. One goroutine calls Run, or Step and Save; any may call the other methods.
type Follower struct {
	config    FollowerConfig
	log       *slog.Logger
	set       *da.Set
	mirror    *fsm.Mirror
	published *Published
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

// OpenFollower opens the follower's archive. It sends no request. The caller closes the follower.
func OpenFollower(ctx context.Context, c FollowerConfig) (*Follower, error) {
	f := &Follower{
		config: c, log: cmp.Or(c.Logger, slog.New(slog.DiscardHandler)),
		mirror:   fsm.NewMirror(c.Machine, func() int64 { return time.Now().UnixMilli() }),
		unusable: map[string]time.Time{}, nextSave: time.Now().Add(saveEvery),
	}
	var err error
	if f.set, err = da.Open(ctx, c.DA, c.Contract, c.Hash); err != nil {
		return nil, err
	}
	f.published = NewPublished(c.Contract, f.set.Beacon())
	return f, nil
}

// Close closes the follower's archive.
func (f *Follower) Close() error { return f.set.Close() }

// Machine returns the state, for reads.
func (f *Follower) Machine() *fsm.Machine { return f.mirror.Machine() }

// Archive returns the follower's own archive.
func (f *Follower) Archive() *da.Archive { return f.set.Archive() }

// Current reports whether the follower has, since its start, once executed every batch that it could get.
func (f *Follower) Current() bool { return f.current.Load() }

// Beacon returns the consensus clients; nil without one.
func (f *Follower) Beacon() *da.Beacon { return f.set.Beacon() }

// LastRead returns when the follower last read the contract.
func (f *Follower) LastRead() time.Time { return time.UnixMilli(f.readMs.Load()) }

// Run reads L1 at an interval until ctx ends, and then saves the state. It returns early only if waiting cannot help:
// the machine is poisoned, or the first reading shows a wrong chain, a wrong contract or a missing book.
func (f *Follower) Run(ctx context.Context, interval time.Duration) error {
	for begun := false; ; begun = begun || f.loaded {
		behind, err := f.Step(ctx)
		_, wrongChain := errors.AsType[*layer1.WrongChainError](err)
		misconfigured := wrongChain || errors.Is(err, layer1.ErrNoContract) || errors.Is(err, ErrNoBook)
		if errors.Is(err, fsm.ErrPoisoned) || misconfigured && !begun {
			return err
		}
		if time.Now().After(f.nextSave) {
			if err = f.Save(ctx); err != nil && ctx.Err() == nil {
				f.log.WarnContext(ctx, "the watcher could not save its state", "error", err)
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
			return f.Save(context.WithoutCancel(ctx))
		}
	}
}

// Step reads L1 once, and executes some batches. behind says that the next step can execute more at once. The error
// says why L1 could not be followed; a batch that is wrong or missing is a verdict and no error.
func (f *Follower) Step(ctx context.Context) (behind bool, err error) {
	if err = f.read(ctx); err == nil {
		behind, err = f.advance(ctx)
	}
	if err == nil || ctx.Err() != nil {
		return behind, err
	}
	if last, _ := f.Machine().Cursor().LastVerdict(cursor.LocalL1); last.Finding == cursor.Divergent {
		return false, err // an outage must not hide a wrong root
	}
	return false, errors.Join(err, f.judge(ctx, cursor.Verdict{
		Pair: cursor.LocalL1, Batch: f.newest(), Finding: cursor.Unknown, Cause: cursor.CauseUnreachable,
		Detail: err.Error(),
	}))
}

// judge records a verdict, and logs it if the finding is a new one.
func (f *Follower) judge(ctx context.Context, v cursor.Verdict) error {
	last, _ := f.Machine().Cursor().LastVerdict(v.Pair)
	fine := func(v cursor.Verdict) bool { return v.Finding <= cursor.Lagging }
	switch {
	case !fine(v) && v.Finding != last.Finding:
		f.log.WarnContext(ctx, "the watcher cannot follow L1",
			"layers", v.Pair.String(), "finding", v.Finding.String(), "batch", v.Batch, "detail", v.Detail)
	case fine(v) && !fine(last.Verdict):
		f.log.InfoContext(ctx, "the watcher follows L1 again", "layers", v.Pair.String(), "batch", v.Batch)
	}
	return f.mirror.Judge(v)
}

func (f *Follower) newest() uint64 { return f.Machine().Position().Batch }

// read brings the mirror and the pending batches into line with the contract at the latest block.
func (f *Follower) read(ctx context.Context) error {
	if err := f.inspect(ctx); err != nil {
		return err
	}
	if f.loaded {
		if err := f.dropReplaced(ctx); err != nil {
			return err
		}
	}
	if !f.loaded {
		if err := f.load(ctx); err != nil {
			return err
		}
		if err := f.dropReplaced(ctx); err != nil { // a saved state may have batches that were voided since
			return err
		}
	}
	if err := f.mirror.Observe(f.l1); err != nil {
		return err
	}
	commits, err := f.config.Contract.CommitsAfter(ctx, f.seen, f.newest()+uint64(len(f.pending)), f.scanned+1)
	if err != nil {
		return err
	}
	for _, c := range commits {
		f.pending = append(f.pending, &pendingBatch{CommitEvent: c})
	}
	f.scanned = f.seen.Block.Number
	f.readMs.Store(time.Now().UnixMilli())
	return nil
}

// inspect reads the contract at the latest and the finalized block.
func (f *Follower) inspect(ctx context.Context) error {
	seen, err := f.config.Contract.InspectHead(ctx, f.seen.Block.Ref())
	if err != nil || seen.Block.Hash == f.seen.Block.Hash {
		return err
	}
	follow, verified, err := f.readFinality(ctx, seen)
	if err != nil {
		return err
	}
	record, err := f.readTerms(ctx, &seen)
	if err != nil {
		return err
	}
	if f.config.Client.FinalityDue(f.finalityRead, seen.Block) {
		f.finalityRead = seen.Block.Number
	}
	f.seen, f.l1 = seen, cursor.Mirrored{
		ChainID: f.config.Client.ChainID(), Address: f.config.Contract.Address(), Contract: record,
		Lineage: seen.State.Lineage, Verified: seen.State.LastVerified,
		Finalized: min(verified, seen.State.LastVerified),
		Follow:    follow,
	}
	return nil
}

// readFinality returns the follow point at an inspection, and the last batch that its finalized block had verified.
func (f *Follower) readFinality(ctx context.Context, seen layer1.Inspection) (cursor.Follow, uint64, error) {
	follow, verified := f.l1.Follow, f.l1.Finalized
	if follow.Latest = seen.Block.Ref(); !f.config.Client.FinalityDue(f.finalityRead, seen.Block) {
		return follow, verified, nil
	}
	safe, err := finalityBlock(ctx, f.config.Client, layer1.Safe)
	if err != nil {
		return follow, 0, err
	}
	final, err := finalityBlock(ctx, f.config.Client, layer1.Finalized)
	if err == nil && (final.Ref() != follow.Finalized || final.Number > f.seen.Block.Number) {
		verified, err = f.config.Contract.VerifiedAt(ctx, final, seen)
	}
	follow.Safe, follow.Finalized = safe.Ref(), final.Ref()
	return follow, verified, err
}

// readTerms reads what contract 2 adds to an inspection. A freeze voids the batches that were not verified, so
// readTerms then removes them from the inspection, and the follower ends at the state from which the contract pays.
func (f *Follower) readTerms(ctx context.Context, seen *layer1.Inspection) (record cursor.Contract, err error) {
	if f.terms.Version == layer1.ContractVersion1 {
		return record, nil
	}
	at, verified := seen.Block.View(), seen.State.LastVerified
	terms, err := f.config.Contract.Terms(ctx, at)
	if err != nil {
		return record, err
	}
	if terms.Frozen {
		last, failed := f.config.Contract.Inspect(ctx, verified, at)
		if failed != nil {
			return record, failed
		}
		seen.State.LastCommitted, seen.State.LastHash = verified, last.HeaderHash
	}
	f.terms = terms
	return terms.Record(verified), nil
}

// heldHash returns the header hash that the contract has for batch n at the block that was read; zero if it has none.
func (f *Follower) heldHash(ctx context.Context, n uint64) ([32]byte, error) {
	if n > f.seen.State.LastCommitted {
		return [32]byte{}, nil
	}
	held, err := f.config.Contract.Inspect(ctx, n, f.seen.Block.View())
	return held.HeaderHash, err
}

// replaced reports whether L1 no longer holds the batch that the follower has under a number.
func (f *Follower) replaced(ctx context.Context, n uint64) (bool, error) {
	var own [32]byte
	if newest := f.newest(); n > newest {
		own = f.pending[n-newest-1].HeaderHash
	} else if b, err := f.Machine().SealedHeader(n); err == nil {
		own = b.Hash
	}
	held, err := f.heldHash(ctx, n)
	return held != own, err
}

// dropReplaced removes the batches that L1 no longer holds. Each header names its parent, so these are the newest ones.
// If L1 has gone back on a finalized batch or its verification, the state must be loaded again.
func (f *Follower) dropReplaced(ctx context.Context) error {
	heads := f.Machine().Status().Heads
	tip := heads.Sealed + uint64(len(f.pending))
	gone, err := f.replaced(ctx, tip)
	first := tip + 1 // the oldest batch that is gone
	if gone && err == nil {
		first = heads.Finalized + uint64(sort.Search(int(tip-heads.Finalized), func(i int) bool {
			if err == nil {
				gone, err = f.replaced(ctx, heads.Finalized+uint64(i))
			}
			return gone
		}))
	}
	switch {
	case err != nil:
		return err
	case first <= heads.Finalized || f.l1.Verified < heads.Finalized:
		f.log.ErrorContext(ctx, "L1 contradicts what it had finalized, so the watcher loads an older state",
			"batch", heads.Finalized)
		f.loaded = false
		return nil
	case first > heads.Sealed:
		f.pending = f.pending[:first-heads.Sealed-1]
		return nil
	}
	f.pending = nil
	return f.mirror.RollBack(first-1, fmt.Sprintf("a reorg, a revert or the freeze has voided batch %d", first))
}

// Claims returns a finder in the follower's archive and in its source. A follower that began at a borrowed checkpoint
// has not copied the batches before that.
func (f *Follower) Claims() *archive.Claims {
	if f.config.Source == nil {
		return archive.NewClaims(f.config.Contract, f.Archive())
	}
	return archive.NewClaims(f.config.Contract, f.Archive(), f.config.Source)
}
