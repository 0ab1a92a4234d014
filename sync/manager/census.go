package manager

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// censusWindow is how many of the newest committed batches the census samples. It also samples every batch that is not
// final, because that batch may be anchored again.
const censusWindow = 256

// Census asks the DA providers for committed batches in turn, while this replica leads.
type Census struct {
	*publisher
	tally   da.Tally // batches that one DA provider alone has
	sampled uint64   // of the duty alone: the batch of the last census
}

// censusStep takes one of the newest committed batches, in turn. It has the archive hold that batch, and asks every
// provider for it.
func (c *Census) censusStep(ctx context.Context) (bool, error) {
	cur := c.parts.Machine.Cursor()
	committed := cur.Heads().Committed
	if committed == 0 {
		return false, nil
	}
	pruned, err := c.pruned(ctx)
	if err != nil { // then the archive's failure shows below, with a batch
		pruned = 0
	}
	lowest := max(min(committed-min(committed, censusWindow), cur.Heads().Finalized), min(pruned, committed-1)) + 1
	n := max(c.sampled+1, lowest)
	if n > committed {
		n = lowest
	}
	c.sampled = n
	c.tally.Keep(lowest, committed)
	sealed, err := c.committedHeader(ctx, n)
	if errors.Is(err, fsm.ErrVersionReleased) || errors.Is(err, fsm.ErrUnknownBatch) || errors.Is(err, da.ErrAbsent) {
		return false, nil // there is no header to ask by; the checker reports an old batch that the archive lacks
	}
	if err != nil {
		return false, fmt.Errorf("census of batch %d: %w", n, err)
	}
	refs, err := c.l1.places(ctx, sealed.Header)
	if err != nil {
		return false, fmt.Errorf("census of batch %d: %w", n, err)
	}
	if err = c.ensureArchived(ctx, sealed, refs); err != nil {
		c.log.ErrorContext(ctx, "cannot confirm that the archive has a committed batch", slog.Uint64("batch", n), slog.Any("error", err))
	}
	if c.parts.DA.PrimaryID() == da.ProviderArchive {
		return false, nil // there is no other provider to ask
	}
	census := c.parts.DA.Reader.Census(ctx, sealed.Header, refs)
	if ctx.Err() == nil {
		c.tally.Note(n, census)
	}
	if census.Alone() {
		c.log.WarnContext(ctx, "only one DA provider has a batch", slog.Uint64("batch", n), slog.String("provider", census.Holders[0]))
	}
	return false, nil
}

// committedHeader returns a committed batch, perhaps without its payload. A replica keeps only the newest finalized
// batches. If there is another provider to ask, the header of an older one comes from the archive, by the hash that L1 holds.
func (c *Census) committedHeader(ctx context.Context, n uint64) (*fsm.SealedBatch, error) {
	sealed, err := c.parts.Machine.SealedHeader(n)
	if !errors.Is(err, fsm.ErrVersionReleased) || c.parts.DA.PrimaryID() == da.ProviderArchive {
		return sealed, err
	}
	commit, err := c.l1.Commit(ctx, n)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, archiveTimeout)
	defer cancel()
	object, err := c.parts.DA.Archive().Load(ctx, commit.HeaderHash)
	return &fsm.SealedBatch{Header: object.Header, Hash: commit.HeaderHash}, err
}

// Alone returns how many of the newest committed batches are with only one DA provider. Only the leader takes the census;
// it is 0 on the other replicas.
func (c *Census) Alone() int {
	if c.leading.Load() == nil {
		return 0
	}
	return c.tally.Alone()
}
