package harness_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-rollup/holdfast/jepsen/harness"
)

// A wait that runs out reports why the condition did not hold, not that its last try was cut short.
func TestAwaitReportsTheLastReason(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reason := errors.New("no leader")
		err := harness.Await(t.Context(), time.Minute, time.Second, func(ctx context.Context) error {
			if !harness.Sleep(ctx, 25*time.Second) {
				return ctx.Err()
			}
			return reason
		})
		if !errors.Is(err, reason) {
			t.Errorf("got %v, want %v", err, reason)
		}
	})
}
