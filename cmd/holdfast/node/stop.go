package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm"
)

// A replica stops when its context ends, which is a clean end, or when one of its parts fails for good. The first of
// these events decides the result of Run.

// fatalHandler returns the function that a part calls when it cannot go on. The function logs the first error only, and
// stops the replica.
func fatalHandler(log *slog.Logger, stop context.CancelCauseFunc) func(error) {
	var once sync.Once
	return func(err error) {
		once.Do(func() {
			attrs := []any{"error", err}
			if p, ok := errors.AsType[*fsm.PoisonError](err); ok && p.Stack != "" {
				attrs = append(attrs, "stack", p.Stack)
			}
			log.Error("replica is broken and stops", attrs...)
		})
		stop(&fatalError{err})
	}
}

// fatalError is the cause of a stop that is not clean.
type fatalError struct{ err error }

func (e *fatalError) Error() string { return e.err.Error() }

func (e *fatalError) Unwrap() error { return e.err }

func fatalCause(ctx context.Context) error {
	if f, ok := errors.AsType[*fatalError](context.Cause(ctx)); ok {
		return f.err
	}
	return nil
}

// shutDown closes the cluster. It has a time limit of its own, because the caller's context has ended already.
func shutDown(c *cluster.Node, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	if err := c.Close(ctx); err != nil {
		return fmt.Errorf("close cluster: %w", err)
	}
	return nil
}

// drain waits for the calls under way. After the limit it cuts off the others, because a watch never ends by itself.
func drain(s *grpc.Server, limit time.Duration) {
	cutOff := time.AfterFunc(min(limit, drainLimit), s.Stop)
	defer cutOff.Stop()
	s.GracefulStop()
}

// drainLimit is short: the cluster is closed by then, so every write already has its outcome.
const drainLimit = 500 * time.Millisecond
