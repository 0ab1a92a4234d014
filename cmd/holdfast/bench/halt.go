package bench

// A halted cluster takes no transitions until an operator resumes it, and its clients retry for all that time. A load
// then has nothing to measure, so it ends with the reason of the halt.

import (
	"context"
	"errors"
	"sync"
	"time"
)

const (
	// haltPoll is the time between two checks whether the cluster has acknowledged anything.
	haltPoll = time.Second
	// haltChecks is the number of such checks in a row, with intake halted and nothing acknowledged, after which a load
	// ends. So a short halt during a reconciliation does not end it.
	haltChecks = 3
)

// untilHalted runs a load. If intake stays halted and the tallies count no more acknowledgements, it ends the load's
// context and returns the error of Env.Halted.
func (g *Generator) untilHalted(ctx context.Context, tallies []*tally, load func(context.Context) error) error {
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	watching, stop := context.WithCancel(ctx)
	var watch sync.WaitGroup
	var halted error
	watch.Go(func() {
		ask := func(ctx context.Context) error { return g.env.Halted(ctx, g.Conns[0]) }
		if halted = awaitHalt(watching, func() uint64 { return acknowledgedBy(tallies) }, ask); halted != nil {
			end(halted)
		}
	})
	err := load(ctx)
	stop()
	watch.Wait()
	if halted != nil && errors.Is(context.Cause(ctx), halted) {
		return halted // pending submissions of the load no longer matter
	}
	return err
}

// awaitHalt returns the error of halted once a halt has stopped all acknowledgements, or nil when ctx has ended.
func awaitHalt(ctx context.Context, acknowledged func() uint64, halted func(context.Context) error) error {
	tick := time.NewTicker(haltPoll)
	defer tick.Stop()
	before, seen := acknowledged(), 0
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		var halt error
		now := acknowledged()
		if now == before {
			halt = halted(ctx)
		}
		before = now
		if seen++; halt == nil {
			seen = 0
		}
		if seen == haltChecks {
			return halt
		}
	}
}
