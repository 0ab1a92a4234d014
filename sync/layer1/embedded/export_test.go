package embedded

import (
	"context"
	"time"
)

// Tick runs the block loop for n ticks, and returns when it has handled the last.
func (c *Chain) Tick(ctx context.Context, n int) {
	ctx, cancel := context.WithCancel(ctx)
	ticks := make(chan time.Time)
	go func() {
		defer cancel()
		for range n {
			ticks <- time.Time{}
		}
	}()
	c.loop(ctx, ticks)
}
