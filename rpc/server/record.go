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
	if err := requireVersionOf(ev, m); err != nil {
		return nil, err
	}
	return propose(ctx, c, command.TypeCursor, cursor.Append(nil, ev))
}

// requireVersionOf refuses a call whose event the cluster's minimum version does not allow.
func requireVersionOf(ev cursor.Event, m Machine) error {
	if status := m.Status(); !status.Allows(ev) {
		return fail(wire.ReasonRefused, "this is possible from the minimum version %d on, and the "+
			"cluster's is %d; upgrade every replica, then run `holdfast cluster upgrade activate`",
			cursor.Since(ev), status.MinVersion)
	}
	return nil
}
