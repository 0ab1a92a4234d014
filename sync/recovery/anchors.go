package recovery

// A plan reads only the end of L1's history, and earlier commits when it needs them. So a recovery from a recent checkpoint
// costs the same at any age.

import (
	"context"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// readAnchors reads the commits from the last finalized batch on, at the latest block, and puts L1's position into the
// report. It returns how many batches are committed at the finalized block.
func (p *Plan) readAnchors(ctx context.Context) (committed uint64, err error) {
	c, r := p.config.Contract, &p.Report
	seen, err := c.Inspect(ctx, 0, layer1.Latest)
	if err != nil {
		return 0, fmt.Errorf("recovery: read the anchors: %w", err)
	}
	final, verified, err := finalized(ctx, c, seen)
	if err != nil {
		return 0, fmt.Errorf("recovery: read finality: %w", err)
	}
	h, err := c.HistoryAfter(ctx, seen, max(min(verified, seen.State.LastVerified), 1)-1)
	if err != nil {
		return 0, fmt.Errorf("recovery: read the anchors: %w", err)
	}
	p.history, p.chain.Genesis, p.finalBlock = h, h.GenesisRoot, final.Number
	r.L1Block, r.L1Last, r.Verified, r.Finalized = h.Block.Number, h.State.LastCommitted, h.State.LastVerified, verified
	r.L1HeaderHash, r.L1Warning = hexOf(h.State.LastHash[:]), layer1.AgeWarning(h.Block.TimeMs)
	for committed = h.After; committed < r.L1Last && h.Commit(committed+1).Block <= final.Number; {
		committed++
	}
	return committed, nil
}

// reach extends the history and the chain back to batch n, or for 0 to their beginning. It reads at the latest block,
// because the endpoints may have dropped the state of the plan's.
func (p *Plan) reach(ctx context.Context, n uint64) error {
	c, have, want := p.config.Contract, p.history.After, max(n, 1)-1
	if want >= have {
		return nil
	}
	seen, err := c.Inspect(ctx, 0, layer1.Latest)
	var now layer1.History
	if err == nil {
		now, err = c.HistoryAfter(ctx, seen, want)
	}
	if err != nil {
		return fmt.Errorf("recovery: read the anchors from batch %d on: %w", want+1, err)
	}
	if now.State.LastCommitted <= have || now.Commit(have+1).HeaderHash != p.history.Commits[0].HeaderHash {
		return fmt.Errorf("%w: it no longer holds batch %d", ErrMoved, have+1)
	}
	earlier := now.Commits[:have-want]
	p.history.Commits, p.history.After = slices.Concat(earlier, p.history.Commits), want
	if p.chain.Unknown == have { // it has a target
		wanted := make([]replay.Wanted, len(earlier))
		for i, e := range earlier {
			wanted[i] = replay.WantedOf(e)
		}
		p.chain.Wanted, p.chain.Unknown = append(wanted, p.chain.Wanted...), want
	}
	return nil
}

// finalized returns the finalized block, and the last batch that was verified at it.
func finalized(ctx context.Context, c *layer1.Contract, now layer1.Inspection) (b layer1.Block, n uint64, err error) {
	if b, err = c.Client().FinalityBlock(ctx, layer1.Finalized); err == nil {
		n, err = c.VerifiedAt(ctx, b, now)
	}
	return b, n, err
}
