package node

import (
	"context"
	"errors"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/rpc/server"
	"github.com/holdfast-rollup/holdfast/sync/layer1/anchor"
	"github.com/holdfast-rollup/holdfast/sync/manager"
)

// rpc/server declares the interfaces that it needs of the other layers. These types implement them.

// anchorReader reads anchored batches from L1 for the API.
type anchorReader struct{ reader *anchor.Reader }

// Anchored implements server.L1.
func (a *anchorReader) Anchored(ctx context.Context, n uint64) (server.Anchored, error) {
	b, err := a.reader.Batch(ctx, n, anchor.Latest)
	if errors.Is(err, anchor.ErrNotAnchored) {
		return server.Anchored{}, nil
	}
	if err != nil {
		return server.Anchored{}, err
	}
	out := server.Anchored{
		Committed: true, Verified: b.Verified, HeaderHash: b.HeaderHash, Root: b.PostRoot, Block: b.BlockNumber,
	}
	f, err := a.reader.Finality(ctx, n)
	if err != nil {
		return server.Anchored{}, err
	}
	out.Finalized = f.Committed == anchor.Finalized && (!out.Verified || f.Verified == anchor.Finalized)
	return out, nil
}

// anchorControl passes an operator's requests to retry or cancel an anchor to the manager.
type anchorControl struct{ anchorer *manager.Anchorer }

// RetryAnchor implements server.Anchors.
func (o anchorControl) RetryAnchor(ctx context.Context, kind cursor.Kind, nonce uint64, reason string) error {
	return apiError(o.anchorer.RetryAnchor(ctx, kind, nonce, reason))
}

// CancelAnchor implements server.Anchors.
func (o anchorControl) CancelAnchor(ctx context.Context, kind cursor.Kind, nonce uint64, reason string) error {
	return apiError(o.anchorer.CancelAnchor(ctx, kind, nonce, reason))
}

// apiError converts an error of the manager to one that the API knows.
func apiError(err error) error {
	if refused, ok := errors.AsType[*manager.OrderRefusedError](err); ok {
		return &server.RefusedError{Err: refused}
	}
	if errors.Is(err, manager.ErrNotAnchoring) {
		return &cluster.NotLeaderError{} // the duties have ended, or have not begun
	}
	return err
}
