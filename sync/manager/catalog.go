package manager

import (
	"context"
	"fmt"

	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

const (
	// catalogStep is how many batches one step of the catalog duty writes.
	catalogStep = 256
	// catalogPolls is its pause in poll intervals: half an hour by default. A step takes some 25 requests, however few
	// batches it writes.
	catalogPolls = 3600
)

// cataloguer is the duty of one leadership that archives the L1 transactions of final batches, with their fees, because
// endpoints drop old receipts and events. It reads them from L1, since the cursor forgets a batch when it is final.
// In an archive without its note it begins at the finalized head: the whole past would take an endpoint's quota.
type cataloguer struct {
	*replica
	began bool
	done  uint64 // the last batch that needs no more work
}

func (c *cataloguer) step(ctx context.Context) (bool, error) {
	status, store := c.parts.Machine.Status(), c.parts.DA.Archive()
	of := archive.Authority{ChainID: status.Genesis.ChainID, Contract: status.Genesis.Contract}
	finalized := status.Heads.Finalized
	if !c.began {
		noted, found, err := archive.Catalogued(ctx, store, of)
		if c.done = min(noted, finalized); err == nil && !found {
			c.done, err = finalized, archive.NoteCatalogued(ctx, store, of, finalized)
		}
		c.began = err == nil
		return c.began, err
	}
	if finalized <= c.done {
		return false, nil
	}
	last := min(finalized, c.done+catalogStep)
	all, err := c.l1.contract.AnchoringsOf(ctx, c.done+1, last)
	if layer1.IsExpired(err) && last < finalized { // newer events may be left. If it is a passing gap, readers ask L1.
		all, err = nil, nil
	}
	if err == nil {
		err = c.l1.contract.Price(ctx, all)
	}
	for i := 0; err == nil && i < len(all); i++ {
		if all[i].Verify == nil {
			return false, nil // the endpoint is behind the one that showed the finality
		}
		err = archive.KeepAnchorings(ctx, store, all[i])
	}
	if err == nil {
		err = archive.NoteCatalogued(ctx, store, of, last)
	}
	if err != nil {
		return false, fmt.Errorf("archive the L1 transactions of batches %d to %d: %w", c.done+1, last, err)
	}
	c.done = last
	return last < finalized, nil
}
