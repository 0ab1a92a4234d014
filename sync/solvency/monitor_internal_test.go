package solvency

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
)

// catchingUp gains a batch whenever it is asked for its position.
type catchingUp struct {
	Rollup
	batch uint64
}

func (r *catchingUp) Position() fsm.Position {
	r.batch++
	return fsm.Position{Batch: r.batch}
}

func TestAMonitorThatWasBehindPollsOnceItHasCaughtUp(t *testing.T) {
	rollup := &catchingUp{}
	m := &Monitor{config: Config{Rollup: rollup}}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	failed := &Report{Err: fmt.Errorf("compare: %w", behindError{verified: 2})}
	if !m.pause(ctx, failed, time.Hour) || rollup.batch != 2 {
		t.Errorf("the pause ends at batch %d: %v", rollup.batch, ctx.Err())
	}
}
