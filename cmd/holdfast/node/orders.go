package node

import (
	"context"
	"errors"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/rpc/server"
	"github.com/holdfast-rollup/holdfast/sync/manager"
)

// orders passes an operator's orders about anchors on, with errors that the API knows.
type orders struct{ anchorer *manager.Anchorer }

// RetryAnchor implements server.Anchors.
func (o orders) RetryAnchor(ctx context.Context, kind cursor.Kind, nonce uint64, reason string) error {
	return answer(o.anchorer.RetryAnchor(ctx, kind, nonce, reason))
}

// CancelAnchor implements server.Anchors.
func (o orders) CancelAnchor(ctx context.Context, kind cursor.Kind, nonce uint64, reason string) error {
	return answer(o.anchorer.CancelAnchor(ctx, kind, nonce, reason))
}

// answer converts an error of the manager to one that the API knows.
func answer(err error) error {
	if refused, ok := errors.AsType[*manager.OrderRefusedError](err); ok {
		return &server.RefusedError{Err: refused}
	}
	if errors.Is(err, manager.ErrNotAnchoring) {
		return &cluster.NotLeaderError{} // the duties have ended, or have not begun
	}
	return err
}
