package devnet

// The killer keeps at most one replica down at a time, so it pauses while a user keeps one down.

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/latency"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/rpc/client"
)

// Failovers are the times from the leader's death to the first write that another replica acknowledged.
type Failovers struct {
	Rounds    int     `json:"rounds"`
	MedianMs  float64 `json:"median"`
	P90Ms     float64 `json:"p90"`
	MaximumMs float64 `json:"maximum"`
}

// downtime is how long a killed replica stays down after another one has taken over.
const downtime = time.Second

// killer kills the leader at a regular interval.
type killer struct {
	replicas *replicas
	load     *load
	client   *client.Client
	log      *slog.Logger
	times    []time.Duration
}

func (k *killer) run(ctx context.Context, every time.Duration) error {
	tick := time.NewTicker(every)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		if err := k.round(ctx); err != nil {
			return err
		}
	}
}

// round kills the leader, waits until another replica acknowledges a write, and starts the killed replica again.
func (k *killer) round(ctx context.Context) error {
	if slices.ContainsFunc(k.replicas.members, (*member).down) {
		return nil
	}
	id, _, err := k.client.FindLeader(ctx)
	if err != nil {
		if ctx.Err() != nil {
			return nil
		}
		return fmt.Errorf("find the leader to kill: %w", err)
	}
	victim := k.replicas.byID(id)
	if victim.stopped.Load() { // it runs in a user's process
		return nil
	}
	killed := time.Now()
	first, stop := k.load.firstWrite(func(r client.Result) bool { return r.Leader != "" && r.Leader != id })
	defer stop()
	if err := k.replicas.kill(victim); err != nil {
		return err
	}
	k.log.InfoContext(ctx, "leader killed", slog.String("node", id))
	select {
	case at := <-first:
		k.times = append(k.times, at.Sub(killed))
	case <-ctx.Done(): // the flow has ended, so there are no more writes
	}
	harness.Sleep(ctx, downtime) // the drain needs the replica too
	return k.replicas.start(victim)
}

func failovers(times []time.Duration) *Failovers {
	var h latency.Histogram
	for _, d := range times {
		h.Add(d)
	}
	return &Failovers{Rounds: len(times), MedianMs: h.Percentile(50), P90Ms: h.Percentile(90), MaximumMs: h.Percentile(100)}
}
