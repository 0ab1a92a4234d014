package devnet

import (
	"context"
	"time"
)

// pollEvery is the pause between two tries of until.
const pollEvery = 20 * time.Millisecond

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// until calls try until it succeeds. If the limit or ctx ends before, it returns the last error of try.
func until(ctx context.Context, limit time.Duration, try func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		if err := try(ctx); err == nil || sleep(ctx, pollEvery) != nil {
			return err
		}
	}
}

// patiently repeats a question until it is answered. A replica that is slow or has just started must not fail a run.
func patiently[T any](ctx context.Context, ask func(context.Context) (T, error)) (answer T, err error) {
	err = until(ctx, startLimit, func(ctx context.Context) (failed error) {
		answer, failed = ask(ctx)
		return failed
	})
	return answer, err
}
