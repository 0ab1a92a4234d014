package devnet

import (
	"context"
	"time"

	"github.com/holdfast-rollup/holdfast/jepsen/harness"
)

// pollEvery is the pause between two tries of until.
const pollEvery = 20 * time.Millisecond

// until calls try until it succeeds. If the limit or ctx ends before, it returns the last error of try.
func until(ctx context.Context, limit time.Duration, try func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		if err := try(ctx); err == nil || !harness.Sleep(ctx, pollEvery) {
			return err
		}
	}
}

// askUntilAnswered repeats a question until it is answered. A replica that is slow or has just started must not fail a run.
func askUntilAnswered[T any](ctx context.Context, ask func(context.Context) (T, error)) (answer T, err error) {
	err = until(ctx, startLimit, func(ctx context.Context) (failed error) {
		answer, failed = ask(ctx)
		return failed
	})
	return answer, err
}
