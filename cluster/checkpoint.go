package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/hashicorp/raft"
)

// Checkpoint takes a snapshot and opens it. If nothing was applied since the newest
// snapshot, it opens that one. The snapshot goes into this node's directory like any
// other, and the state machine keeps running meanwhile. The caller closes the content,
// which stays readable however many snapshots follow.
func (n *Node) Checkpoint(ctx context.Context) (*raft.SnapshotMeta, io.ReadCloser, error) {
	if n.tasks.Closing() {
		return nil, nil, ErrClosed
	}
	switch answered, err := n.tasks.Await(ctx, n.raft.Snapshot()); {
	case !answered && ctx.Err() == nil:
		return nil, nil, ErrClosed
	case err != nil && !errors.Is(err, raft.ErrNothingNewToSnapshot):
		return nil, nil, fmt.Errorf("cluster: take a snapshot: %w", err)
	}
	return n.NewestSnapshot()
}

// NewestSnapshot opens the newest snapshot on the disk, without taking one. The caller closes the reader.
func (n *Node) NewestSnapshot() (*raft.SnapshotMeta, io.ReadCloser, error) {
	newest, err := n.stores.NewestSnapshot()
	if err != nil {
		return nil, nil, err
	}
	if newest.ID == "" {
		return nil, nil, fmt.Errorf("cluster: take a snapshot: %w", raft.ErrNothingNewToSnapshot)
	}
	meta, content, err := n.stores.Snapshots.Open(newest.ID)
	if err != nil {
		return nil, nil, fmt.Errorf("cluster: open snapshot %s: %w", newest.ID, err)
	}
	return meta, content, nil
}

// Damaged returns the paths of the snapshots and stores that were quarantined when
// this node started.
func (n *Node) Damaged() []string { return n.damaged }
