package bookfile

import (
	"context"

	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// GenesisOnL1 returns the root that the contract was created with, and whether the contract holds batches.
func GenesisOnL1(ctx context.Context, c *layer1.Contract) (root [32]byte, begun bool, err error) {
	seen, err := c.Inspect(ctx, 0, layer1.Latest)
	if err != nil {
		return root, false, err
	}
	root, err = c.GenesisRoot(ctx, seen.Block)
	return root, seen.State.LastCommitted > 0, err
}
