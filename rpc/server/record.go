package server

import (
	"context"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// record commits a cursor event, if the cluster's minimum version allows it.
func record(ctx context.Context, c Cluster, m Machine, ev cursor.Event) (*fsm.Result, error) {
	if status := m.Status(); !status.Allows(ev) {
		return nil, fail(wire.ReasonRefused, "this is possible from the minimum version %d on, and the cluster's is %d; "+
			"upgrade every replica, then run `holdfast upgrade activate`", cursor.Since(ev), status.MinVersion)
	}
	return propose(ctx, c, command.TypeCursor, cursor.Append(nil, ev))
}
