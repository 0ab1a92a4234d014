package node

import (
	"context"
	"log/slog"
	"math"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/kzg"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// A rebuild's needs are read after so many polls of the contract's money: about ten minutes in production while they
// are at risk or unknown, and otherwise two hours.
const rebuildSoon, rebuildEvery = 50, 500

// rebuildWatch follows for how long L1 alone can rebuild the state of a contract in rollup mode, which promises that.
// The zero value is ready.
type rebuildWatch struct {
	last   atomic.Pointer[rebuildReading]
	failed atomic.Bool // a reading of a rollup has failed
}

type rebuildReading struct {
	needs replay.Needs
	at    time.Time
}

// left returns for how long L1 alone is enough from now on, so that failing reads do not hide an expiry.
func (r *rebuildReading) left() time.Duration {
	if r.needs.Left() == replay.Forever {
		return replay.Forever
	}
	return max(0, r.needs.Left()-time.Since(r.at))
}

// mayBeDue reports whether the rollup needs a checkpoint on L1, or whether that cannot be read.
func (w *rebuildWatch) mayBeDue() bool {
	if r := w.last.Load(); r != nil {
		return r.left() < recovery.PublishWithin
	}
	return w.failed.Load()
}

// read reads the needs, and keeps them.
func (w *rebuildWatch) read(ctx context.Context, published *replay.Published) (replay.Needs, error) {
	needs, err := published.Needs(ctx)
	if err == nil {
		w.last.Store(&rebuildReading{needs, time.Now()})
	}
	return needs, err
}

// run reads the needs until ctx ends.
func (w *rebuildWatch) run(
	ctx context.Context, c *layer1.Contract, beacon *da.Beacon, interval time.Duration, log *slog.Logger,
) {
	published := replay.NewPublished(c, beacon)
	for polls := 1; ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Duration(polls) * moneyInterval(interval)):
		}
		terms, err := c.Terms(ctx, layer1.Latest)
		if err == nil && !terms.Rollup {
			return
		}
		var needs replay.Needs
		if err == nil {
			needs, err = w.read(ctx, published)
		}
		if polls = rebuildSoon; err == nil && needs.Left() >= replay.RebuildWarning {
			polls = rebuildEvery
		}
		if err != nil && terms.Rollup && ctx.Err() == nil {
			w.failed.Store(true)
			log.WarnContext(ctx, "what a rebuild from L1 needs cannot be read", "error", err)
		}
	}
}

// rebuild reports the last reading.
func (w writer) rebuild(watch *rebuildWatch) {
	r := watch.last.Load()
	if r == nil {
		return
	}
	left := math.Inf(1)
	if r.left() != replay.Forever {
		left = r.left().Seconds()
	}
	w.gauge("rebuild_left_seconds",
		"For how long L1 alone is enough to rebuild the state; 0 if it is not; only in rollup mode.", left)
}

// OpenBeacon returns a reader of a configuration's consensus clients; nil if it names none.
func OpenBeacon(cfg *config.Config) (*da.Beacon, error) {
	providers, err := DAConfig(cfg)
	if err != nil || len(providers.Beacon.Endpoints) == 0 {
		return nil, err
	}
	return da.NewBeacon(providers.Beacon, kzg.NewProver().Hash)
}
