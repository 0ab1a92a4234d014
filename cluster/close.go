package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
)

// The stores are closed only after Raft and all goroutines of the node have stopped. Calls of peers and of the
// API may still be in flight then, so they must decide nothing from a read that fails.

// Close transfers leadership, stops and releases everything. If ctx is cancelled first, it returns with goroutines
// running and the stores open; only the exit of the process ends these. Later calls return the first one's result.
func (n *Node) Close(ctx context.Context) error {
	n.closeOnce.Do(func() {
		n.tasks.BeginClose()
		n.drain(ctx)
		n.closeErr = n.stop(ctx)
	})
	return n.closeErr
}

// drain transfers leadership, and waits for the entries in flight. Each step takes CloseTimeout at most.
func (n *Node) drain(ctx context.Context) {
	task.Signal(n.commits.wake)
	if n.raft.Leads() && len(n.raft.Voters()) > 1 && !n.replication.Muted() {
		transfer, cancel := context.WithTimeout(ctx, n.cfg.CloseTimeout)
		if err := n.TransferLeadership(transfer, ""); err != nil {
			n.logger.Warn("leadership not handed over at close", slog.Any("error", err))
		}
		cancel()
	}
	ctx, cancel := context.WithTimeout(ctx, n.cfg.CloseTimeout)
	defer cancel()
	for n.writes.pending.Load() > 0 && ctx.Err() == nil {
		task.Sleep(ctx, time.Millisecond)
	}
}

// stop shuts down Raft and all goroutines, and releases the stores.
func (n *Node) stop(ctx context.Context) error {
	if n.abortCalls != nil {
		n.abortCalls()
	}
	raftDown := make(chan error, 1)
	go func() {
		err := n.raft.Shutdown()
		_ = n.stores.AwaitDurable(n.raft.LastIndex()) // a failure has been reported as fatal
		raftDown <- err
	}()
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
	return n.release()
}

// release closes the resources that Open acquired.
func (n *Node) release() error {
	n.peers.Close()
	var errs []error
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
