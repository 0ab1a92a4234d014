// Package poll paces a loop that asks until something has happened.
//
//	poll.Pause(ctx, time.Second)
package poll

import (
	"context"
	"time"
)

// Pause waits for d, or until ctx ends.
func Pause(ctx context.Context, d time.Duration) {
	if d <= 0 {
		return
	}
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}
