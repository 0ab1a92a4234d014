package bookfile

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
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

// NewGenesis returns the genesis of a configuration, with a new random lineage.
func NewGenesis(cfg *config.Config) command.Genesis {
	g := node.Genesis(cfg)
	rand.Read(g.Lineage[:])
	g.TimeMs = time.Now().UnixMilli()
	return g
}

// Archive makes the checkpoint of batch 0.
func Archive(
	ctx context.Context, to *recovery.Checkpoints, state *fsm.Replayer, genesis command.Genesis,
) (*recovery.Manifest, error) {
	r, w := io.Pipe()
	go func() { _ = w.CloseWithError(state.WriteGenesis(w, genesis)) }() // the reader gets the error
	m, _, err := to.Create(ctx, recovery.Source{Snapshot: r, Term: 1, Node: "init", NowMs: genesis.TimeMs})
	return m, errors.Join(err, r.Close())
}
