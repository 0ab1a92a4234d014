package manager

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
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
	return false, c.count(ctx, n)
}

// count takes the census of one batch.
func (c *Census) count(ctx context.Context, n uint64) error {
	kept, released := c.parts.Machine.SealedHeader(n)
	onlyArchive := c.parts.DA.PrimaryID() == da.ProviderArchive
	if errors.Is(released, fsm.ErrUnknownBatch) || released != nil && onlyArchive {
		return nil // nothing could mend it; the checker reports an old batch that the archive lacks
	}
	commit, err := c.l1.contract.CommitOfBatch(ctx, n)
	if err != nil {
		return fmt.Errorf("census of batch %d: %w", n, err)
	}
	var header batch.Header
	if released == nil {
		header, commit.HeaderHash = kept.Header, kept.Hash // a foreign batch on L1 must not get into the archive
		if _, _, err = c.ensureArchived(ctx, commit); err != nil {
			c.log.ErrorContext(ctx, "cannot confirm that the archive has a committed batch", slog.Uint64("batch", n),
				slog.Any("error", err))
		}
	} else if header, err = c.parts.DA.Archive().Header(ctx, commit.HeaderHash); errors.Is(err, da.ErrAbsent) {
		return nil // the refill looks after finalized batches
	} else if err != nil {
		return fmt.Errorf("census of batch %d: %w", n, err)
	}
	if onlyArchive {
		return nil // there is no other provider to ask
	}
	census := c.parts.DA.Reader.Census(ctx, header, c.reader().Places(header, commit))
	if ctx.Err() == nil {
		c.tally.Note(n, census)
	}
	if census.Alone() {
		c.log.WarnContext(ctx, "only one DA provider has a batch", slog.Uint64("batch", n), slog.String("provider", census.Holders[0]))
	}
	return nil
}

// Alone returns how many of the newest committed batches are with only one DA provider. Only the leader takes the census;
// it is 0 on the other replicas.
func (c *Census) Alone() int {
	if c.leading.Load() == nil {
		return 0
	}
	return c.tally.Alone()
}
