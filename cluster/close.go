package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
)

// The stores are closed only after Raft and all goroutines of the node have ended.

// shutdown closes a node, once.
type shutdown struct {
	node    *Node
	leaving context.Context //nolint:containedctx // ends when Raft begins to stop, before the node's life
	leave   context.CancelFunc
	once    sync.Once
	err     error // result of the first Close
}

// Close hands leadership over, stops and releases everything. If ctx ends before, it returns with
// goroutines running and the stores open; only the end of the process ends these. Later calls return
// the first one's result.
func (n *Node) Close(ctx context.Context) error {
	s := n.shutdown
	s.once.Do(func() { s.err = s.run(ctx) })
	return s.err
}

// run refuses new writes, hands leadership over, waits for the pending entries, and stops the node.
func (s *shutdown) run(ctx context.Context) error {
	n := s.node
	n.tasks.BeginClose()
	task.Signal(n.commits.wake)
	if n.raft.State() == raft.Leader && len(n.raft.Voters()) > 1 && !n.replication.Muted() {
		transfer, cancel := context.WithTimeout(ctx, n.cfg.CloseTimeout)
		if err := n.TransferLeadership(transfer, ""); err != nil {
			n.logger.Warn("leadership not handed over at close", slog.Any("error", err))
		}
		cancel()
	}
	s.drain(ctx)
	return s.stop(ctx)
}

// drain waits for the entries that Raft has, for CloseTimeout at most.
func (s *shutdown) drain(ctx context.Context) {
	n := s.node
	ctx, cancel := context.WithTimeout(ctx, n.cfg.CloseTimeout)
	defer cancel()
	for n.commits.pending.Load() > 0 && ctx.Err() == nil {
		task.Sleep(ctx, time.Millisecond)
	}
}

// stop ends Raft and all goroutines, and releases the stores.
func (s *shutdown) stop(ctx context.Context) error {
	n := s.node
	s.leave()
	raftDown := make(chan error, 1)
	go func() { raftDown <- n.raft.Shutdown().Error() }()
	var err error
	select {
	case err = <-raftDown:
	case <-ctx.Done():
		err = fmt.Errorf("cluster: close: %w", context.Cause(ctx))
	}
	n.tasks.Cancel()
	if n.grpc != nil {
		n.grpc.Stop()
	}
	select {
	case <-n.tasks.Wait():
	case <-ctx.Done():
		return errors.Join(err, fmt.Errorf("cluster: close: %w", context.Cause(ctx)))
	}
	if err != nil {
		return err // Raft still runs on the stores
	}
	return s.release()
}

// release closes the resources that Open acquired.
func (s *shutdown) release() error {
	n := s.node
	var errs []error
	if n.peers != nil {
		errs = append(errs, n.peers.Close())
	}
	if n.network != nil {
		errs = append(errs, n.network.Close())
	}
	if n.mux != nil {
		errs = append(errs, n.mux.Close())
	} else if n.cfg.Listener != nil {
		errs = append(errs, n.cfg.Listener.Close())
	}
	if n.stores != nil {
		errs = append(errs, n.stores.Close())
	}
	return errors.Join(append(errs, n.dir.Close())...)
}
