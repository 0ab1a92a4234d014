package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/bench"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/figures"
)

// One cluster has its duties and the other has none, and both get the same load in turn. There is a report only if
// the first one finalized every batch that it sealed, and the other did nothing but seal.

// DutiesOptions are the options of Duties.
type DutiesOptions struct {
	Load   bench.LoadOptions // of one slice
	Slices int               // of both clusters together
	Settle time.Duration     // how long to wait before each slice until every sealed batch is final
}

func (o *DutiesOptions) validate() error {
	switch {
	case o.Slices < 2 || o.Slices%2 != 0:
		return fmt.Errorf("--slices is %d; must be even, and at least 2", o.Slices)
	case o.Load.Duration <= 0:
		return fmt.Errorf("--slice is %v; must be positive", o.Load.Duration)
	case o.Load.Rate < 1:
		return fmt.Errorf("--rate is %d; must be at least 1, because latencies are compared at one rate",
			o.Load.Rate)
	case o.Load.Rig.BlockTime <= 0 || o.Settle <= 0:
		return fmt.Errorf("--block-time and --settle must be positive")
	case o.Load.Rig.Replicas == 0:
		return fmt.Errorf("--replicas is 0; must be 1, 3 or 5")
	}
	return o.Load.Validate()
}

// DutiesSlice is one turn of one cluster.
type DutiesSlice struct {
	Duties               string            `json:"duties"` // on or off
	Acknowledged         uint64            `json:"transitions_acknowledged"`
	Rejected             uint64            `json:"transitions_rejected"`
	TransitionsPerSecond float64           `json:"transitions_per_second"`
	Latency              bench.Percentiles `json:"latency_ms"` // of a request
	CPU                  *bench.CPUReport  `json:"cpu_us_per_transition,omitempty"`
}

// DutiesSide is the result of one cluster: the medians of its slices, and how far its batches came.
type DutiesSide struct {
	P50       float64 `json:"p50_ms"`
	P99       float64 `json:"p99_ms"`
	Sealed    uint64  `json:"batches_sealed"`
	Executed  uint64  `json:"batches_executed"`
	Finalized uint64  `json:"batches_finalized"`
}

// DutiesReport compares the two clusters.
type DutiesReport struct {
	Rate     int              `json:"rate"` // the wanted rate
	Seconds  float64          `json:"slice_seconds"`
	Mode     string           `json:"mode"`
	Clients  int              `json:"clients"`
	Seed     uint64           `json:"seed"`
	Cluster  *bench.RigReport `json:"cluster"` // describes each of the two clusters; the executor is that of on
	Slices   []DutiesSlice    `json:"slices"`
	On       DutiesSide       `json:"on"`
	Off      DutiesSide       `json:"off"`
	RatioP50 float64          `json:"p50_on_by_off"`
	RatioP99 float64          `json:"p99_on_by_off"`
}

// contender is one of the two clusters, with its clients.
type contender struct {
	*bench.Generator

	name string // on or off
}

// startContender starts a cluster whose files and profiles go to subdirectories of its name.
func startContender(ctx context.Context, env bench.Env, name string, o bench.LoadOptions) (*contender, error) {
	env.Progress("duties %s:", name)
	for _, dir := range []*string{&o.Rig.Dir, &o.Rig.Profile} {
		if *dir != "" {
			*dir = filepath.Join(*dir, name)
		}
	}
	g, err := startGenerator(ctx, env, o)
	return &contender{g, name}, err
}

// Duties measures how the leader's duties slow down submissions.
func Duties(ctx context.Context, env bench.Env, o DutiesOptions, show func(*DutiesReport) error) (err error) {
	if err = o.validate(); err != nil {
		return err
	}
	// The L1 runs in the clients' process. Keep their wait for it, and their garbage collection, out of the figures.
	defer debug.SetGCPercent(debug.SetGCPercent(bench.ClientGCPercent))
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2 * runtime.GOMAXPROCS(0)))
	with, without := o.Load, o.Load
	without.Rig.Executor, without.Rig.BlockTime = config.ExecutorNone, 0
	on, err := startContender(ctx, env, "on", with)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, on.Close()) }()
	off, err := startContender(ctx, env, "off", without)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, off.Close()) }()
	r := &DutiesReport{
		Rate: o.Load.Rate, Seconds: o.Load.Duration.Seconds(), Mode: o.Load.Mode, Clients: o.Load.Clients, Seed: o.Load.Seed,
		Cluster: on.Rig.Report(),
	}
	for i := range o.Slices {
		turn := []*contender{on, off}[i%2]
		if err = settle(ctx, on.Generator, o.Settle); err != nil {
			return err
		}
		env.Progress("slice %d of %d: duties %s", i+1, o.Slices, turn.name)
		if err = r.add(ctx, turn); err != nil {
			return err
		}
	}
	if err = settle(ctx, on.Generator, o.Settle); err != nil {
		return err
	}
	if err = r.conclude(ctx, on, off); err != nil {
		return err
	}
	return show(r)
}

// add runs one slice and adds its figures.
func (r *DutiesReport) add(ctx context.Context, c *contender) error {
	s, err := c.Run(ctx)
	if err != nil {
		return errors.Join(err, c.Rig.Failure())
	}
	if s.Acknowledged == 0 {
		return fmt.Errorf("duties %s: nothing was acknowledged in a slice of %v", c.name, c.Options.Duration)
	}
	r.Slices = append(r.Slices, DutiesSlice{
		Duties: c.name, Acknowledged: s.Acknowledged, Rejected: s.Rejected,
		TransitionsPerSecond: s.TransitionsPerSecond, Latency: s.Latency, CPU: s.CPU,
	})
	return ctx.Err()
}

// conclude computes the medians. It returns an error if the clusters did not do what the comparison needs.
func (r *DutiesReport) conclude(ctx context.Context, on, off *contender) error {
	for _, c := range []struct {
		*contender

		side *DutiesSide
	}{{on, &r.On}, {off, &r.Off}} {
		heads, err := headsOf(ctx, c.Generator)
		if err != nil {
			return errors.Join(err, c.Rig.Failure())
		}
		c.side.Sealed, c.side.Executed, c.side.Finalized = heads.GetSealed(), heads.GetExecuted(), heads.GetFinalized()
		if c.contender == off && (heads.GetSealed() == 0 || heads.GetPublished() > 0 || heads.GetExecuted() > 0) {
			return fmt.Errorf("duties off: %d batches sealed, %d published, %d executed: this cluster should only seal, so the comparison is void",
				heads.GetSealed(), heads.GetPublished(), heads.GetExecuted())
		}
		var p50, p99 []float64
		for _, s := range r.Slices {
			if s.Duties == c.name {
				p50, p99 = append(p50, s.Latency.P50), append(p99, s.Latency.P99)
			}
		}
		c.side.P50, c.side.P99 = figures.Median(p50), figures.Median(p99)
	}
	r.RatioP50, r.RatioP99 = r.On.P50/r.Off.P50, r.On.P99/r.Off.P99
	return nil
}
