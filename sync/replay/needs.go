package replay

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"time"

	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/internal/published"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

const (
	// blobRetention is for how long Ethereum's consensus clients must serve a blob: 4,096 epochs.
	blobRetention = 4096 * 32 * 12 * time.Second
	// describeTimeout bounds the delay that a stranger's checkpoints can add to a command.
	describeTimeout = time.Minute
	// scanBlocks is how many blocks' commits are in memory at a time.
	scanBlocks = 10_000
	// Forever is the time that is left of a rebuild that needs no blobs.
	Forever = time.Duration(math.MaxInt64)
	// RebuildWarning is the time left from which a new checkpoint is overdue, as in the alert HoldfastRebuildAtRisk.
	RebuildWarning = 7 * 24 * time.Hour
)

// Needs says what a rebuild of the state needs besides an L1 node, and until when L1 has that.
type Needs struct {
	// From is the batch at which the rebuild begins: 0, or that of a published checkpoint.
	From uint64
	// Book says that it begins with a book that is not on L1.
	Book bool
	// OffChain is the first batch whose payload is not on L1; 0 for none.
	OffChain uint64
	// BlobsMs is the time of the oldest blob that it reads; 0 for none.
	BlobsMs int64
	// NowMs is the time of the L1 block that was read.
	NowMs int64
	// Unread says why a published checkpoint that might need less could not be read; nil if there is none.
	Unread error
}

// ExpiresFromL1 reports whether L1 alone will not always be enough to rebuild a history that begins at a genesis root
// and sends its batches to a provider.
func ExpiresFromL1(genesis [32]byte, provider da.ProviderID) bool {
	return NeedsBook(genesis) || provider == da.ProviderBlob
}

// add notes that the rebuild reads a batch that went to a provider at a time.
func (n *Needs) add(batch uint64, provider da.ProviderID, timeMs int64) {
	if !provider.Carried() {
		n.OffChain = batch
	} else if provider == da.ProviderBlob && (n.BlobsMs == 0 || timeMs < n.BlobsMs) {
		n.BlobsMs = timeMs
	}
}

// Left returns for how long L1 alone is enough: 0 if it is not, or [Forever].
func (n Needs) Left() time.Duration {
	switch {
	case n.Book || n.OffChain > 0:
		return 0
	case n.BlobsMs == 0:
		return Forever
	}
	return max(0, blobRetention-time.Duration(n.NowMs-n.BlobsMs)*time.Millisecond)
}

// String completes the sentence "A rebuild of the state needs".
func (n Needs) String() string {
	if n.Unread != nil {
		known := n
		known.Unread = nil
		return fmt.Sprintf("%s (not read: %v)", known, n.Unread)
	}
	expiry := time.UnixMilli(n.BlobsMs).Add(blobRetention).UTC().Format(time.RFC3339)
	switch {
	case n.Book:
		return "the book that the history began with, which is not on L1"
	case n.OffChain > 0:
		return fmt.Sprintf("an archive, because the data of batch %d is not on L1", n.OffChain)
	case n.BlobsMs == 0:
		return "only L1"
	case n.Left() == 0:
		return "a blob archive or a watcher's copy, because its first blob expired at " + expiry
	}
	return "only L1 and a consensus client, until its first blob expires at " + expiry
}

// Needs returns the needs of the rebuild for which L1 alone is enough the longest. A published checkpoint counts only
// after it was read and found true and complete.
func (p *Published) Needs(ctx context.Context) (Needs, error) {
	seen, err := p.contract.Inspect(ctx, 0, layer1.Latest)
	if err != nil {
		return Needs{}, err
	}
	genesis, err := p.contract.GenesisRoot(ctx, seen.Block)
	if err != nil {
		return Needs{}, err
	}
	best := Needs{Book: NeedsBook(genesis), NowMs: seen.Block.TimeMs}
	var unknown error // the needs without a checkpoint
	if !best.Book {
		unknown = p.AddPayloads(ctx, seen, &best)
	}
	notices, unread := p.Notices(ctx, 0, seen.State.LastVerified)
	for _, n := range notices {
		beat := best.Left()
		if best.Book || unknown != nil {
			beat = -1
		}
		if from, better, failed := p.needsFrom(ctx, seen, n, beat); better {
			best, unknown = from, nil
		} else if failed != nil && unread == nil {
			unread = fmt.Errorf("%s: %w", NameOf(n), failed)
		}
	}
	if best.Left() < RebuildWarning {
		best.Unread = unread
	}
	return best, unknown
}

// needsFrom returns the needs of a rebuild from a checkpoint, if that is true and complete, and lasts longer than beat.
// The cheap steps come first. An error means that this is not known.
func (p *Published) needsFrom(
	ctx context.Context, seen layer1.Inspection, n layer1.Notice, beat time.Duration,
) (from Needs, better bool, err error) {
	from = Needs{From: n.Batch, NowMs: seen.Block.TimeMs}
	if n.Blobs {
		from.BlobsMs = n.TimeMs
	}
	if from.Left() <= beat || errors.Is(p.refused[n].err, published.ErrFalse) {
		return from, false, nil
	}
	if n.Batch < seen.State.LastCommitted {
		if _, err = p.addBatch(ctx, &from, n.Batch+1); err != nil || from.Left() <= beat {
			return from, false, err
		}
	}
	if !p.complete[n] {
		_, err = p.check(ctx, n, io.Discard)
	}
	if p.complete[n] {
		err = p.AddPayloads(ctx, seen, &from)
		return from, err == nil && from.Left() > beat, err
	}
	if errors.Is(err, published.ErrFalse) || errors.Is(err, da.ErrAbsent) {
		err = nil
	}
	return from, false, err
}

// Describe returns the needs in words, or why they are unknown.
func (p *Published) Describe(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, describeTimeout)
	defer cancel()
	needs, err := p.Needs(ctx)
	if err != nil {
		return fmt.Sprintf("unknown: %v", err)
	}
	return needs.String()
}

// addBatch adds the needs of one batch's payload, and returns its commit.
func (p *Published) addBatch(ctx context.Context, n *Needs, number uint64) (layer1.CommitEvent, error) {
	commit, err := p.contract.CommitOfBatch(ctx, number)
	var block layer1.Block
	provider := da.ProviderID(commit.Ref.Provider)
	if err == nil && provider == da.ProviderBlob {
		block, err = p.contract.Client().Block(ctx, layer1.AtNumber(commit.Block))
	}
	if err == nil {
		n.add(number, provider, block.TimeMs)
	}
	return commit, err
}

// commitScan is how far the commits after a start were read: those below a block add only these needs.
type commitScan struct {
	needs Needs
	next  uint64
}

// AddPayloads adds the needs of the batches after the start. It reads their commits until no later one can matter: up to
// one that is off chain, or in rollup mode up to the first blob. A later call reads only the newer blocks.
func (p *Published) AddPayloads(ctx context.Context, seen layer1.Inspection, n *Needs) error {
	if n.From >= seen.State.LastCommitted {
		return nil
	}
	terms, err := p.contract.Terms(ctx, layer1.Latest)
	if err != nil {
		return err
	}
	scan, resumed := p.scanned[n.From]
	if !resumed {
		first, failed := p.addBatch(ctx, &scan.needs, n.From+1)
		if scan.next = first.Block; failed != nil {
			return failed
		}
	}
	for found := &scan.needs; found.OffChain == 0 && (found.BlobsMs == 0 || !terms.Rollup) && scan.next <= seen.Block.Number; {
		to := min(scan.next+scanBlocks-1, seen.Block.Number)
		if final := seen.Block.Number - min(seen.Block.Number, layer1.MaxReorg); scan.next <= final {
			to = min(to, final)
		}
		if err = p.addCommits(ctx, seen, n.From, &scan, to); err != nil {
			return err
		}
		if to+layer1.MaxReorg <= seen.Block.Number {
			p.scanned[n.From] = scan
		}
	}
	if n.OffChain = scan.needs.OffChain; scan.needs.BlobsMs != 0 {
		n.add(0, da.ProviderBlob, scan.needs.BlobsMs)
	}
	return nil
}

// addCommits continues a scan of the batches after from, up to a block.
func (p *Published) addCommits(ctx context.Context, seen layer1.Inspection, from uint64, scan *commitScan, to uint64) error {
	commits, err := p.contract.Commits(ctx, scan.next, to)
	for _, c := range commits {
		provider := da.ProviderID(c.Ref.Provider)
		matters := !provider.Carried() || provider == da.ProviderBlob && scan.needs.BlobsMs == 0
		if err == nil && matters && scan.needs.OffChain == 0 && c.Number > from && c.Number <= seen.State.LastCommitted {
			_, err = p.addBatch(ctx, &scan.needs, c.Number) // this commit may have been reverted
		}
	}
	scan.next = to + 1
	return err
}
