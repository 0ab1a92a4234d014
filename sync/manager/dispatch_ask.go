package manager

// What must hold here: one replica at a time executes a batch. An unreachable replica delays the batch by executionPatience at
// most. A slow one delays it up to the time limit, which doubles whenever no replica was fast enough.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/sync/manager/internal/duty"
)

const (
	// executionPatience is how often the leader checks that it still reaches the replica that executes a batch.
	executionPatience = 10 * time.Second
	// firstLimitFactor is the first time limit of an execution, in units of executionPatience. On a busy machine an executor
	// gets only the CPU time that is left.
	firstLimitFactor = 6
	// maxExecution is the most that the limit of an execution grows to.
	maxExecution = 10 * time.Minute
	// latePenalty is how long a replica that was silent or too slow is asked after the others.
	latePenalty = 5 * time.Minute
)

// errAbandoned says that the leader has stopped waiting for an execution.
var errAbandoned = errors.New("manager: the leader ended the execution")

// errNotNeeded says that a batch needs no execution any more: a rollback removed it, or it is executed already.
var errNotNeeded = errors.New("manager: the batch needs no execution any more")

// askExecution asks one replica after the other and returns the first statement. slow is how often in a row none of them
// was fast enough.
func (x *dispatcher) askExecution(ctx context.Context, n uint64, sealed [32]byte, slow int) (cluster.Execution, error) {
	limit := min(maxExecution, firstLimitFactor*x.patience()<<min(slow, 16))
	var asked []string
	var errs []error
	for {
		nodes, err := x.executorsOf(n, sealed)
		if err != nil {
			return cluster.Execution{}, err
		}
		next := slices.IndexFunc(nodes, func(id string) bool { return !slices.Contains(asked, id) })
		if next < 0 {
			return cluster.Execution{}, errors.Join(errs...)
		}
		node := nodes[next]
		asked = append(asked, node)
		execution, err := x.executeOn(ctx, node, n, sealed, limit)
		if err == nil {
			x.late.Delete(node)
			return execution, nil
		}
		if ctx.Err() != nil {
			return cluster.Execution{}, context.Cause(ctx)
		}
		if errors.Is(err, errAbandoned) {
			x.late.Store(node, time.Now())
		}
		x.log.InfoContext(ctx, "replica did not execute", slog.Uint64("batch", n), slog.String("replica", node), slog.Any("error", err))
		errs = append(errs, fmt.Errorf("%s: %w", node, err))
	}
}

// executorsOf returns the replicas that may execute a batch now, in the order in which they are asked.
func (x *dispatcher) executorsOf(n uint64, sealed [32]byte) ([]string, error) {
	cur := x.parts.Machine.Cursor()
	if record, ok := cur.Batch(n); !ok || record.HeaderHash != sealed || record.Execution != nil {
		return nil, errNotNeeded
	}
	return executors(x.config.NodeID, x.parts.Cluster.Reachable(), cur, n, func(id string) bool {
		since, ok := x.late.Load(id)
		return ok && time.Since(since.(time.Time)) < latePenalty
	}), nil
}

func (x *dispatcher) patience() time.Duration {
	return cmp.Or(x.config.ExecutionPatience, executionPatience)
}

// executeOn has one replica execute a batch. The execution ends at the limit, or when it has become pointless.
func (x *dispatcher) executeOn(ctx context.Context, node string, n uint64, sealed [32]byte, limit time.Duration) (cluster.Execution, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	var watch sync.WaitGroup
	defer watch.Wait()
	defer cancel()
	watch.Go(func() {
		for ctx.Err() == nil {
			duty.Pause(ctx, x.patience(), nil)
			if nodes, err := x.executorsOf(n, sealed); err != nil || !slices.Contains(nodes, node) {
				cancel() // the batch needs no execution any more, or the replica is gone
			}
		}
	})
	execute := x.own.Execute
	if node != x.config.NodeID {
		execute = func(ctx context.Context, n uint64, sealed [32]byte) (cluster.Execution, error) {
			return x.parts.Cluster.Execute(ctx, node, n, sealed)
		}
	}
	execution, err := execute(ctx, n, sealed)
	if err != nil && ctx.Err() != nil {
		err = fmt.Errorf("%w: %w", errAbandoned, errors.Join(ctx.Err(), err))
	}
	return execution, err
}
