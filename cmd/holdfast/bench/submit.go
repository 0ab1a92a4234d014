package bench

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	"github.com/spf13/pflag"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/latency"
)

// Modes of a load.
const (
	ModeStream = "stream" // groups on a pipelined stream
	ModeUnary  = "unary"  // one transition per call, one call at a time
	ModeHTTP   = "http"   // the same over HTTP, each with an idempotency key
)

// LoadOptions describe a load, and the cluster that it runs on.
type LoadOptions struct {
	Duration      time.Duration // of the measurement
	Warmup        time.Duration // of the load before the measurement
	Clients       int           // sessions
	Connections   int           // shared by the clients
	Mode          string        // ModeStream, ModeUnary or ModeHTTP
	Group         int           // ModeStream: transitions in one request
	Window        int           // ModeStream: unanswered requests of a client
	SeparateCalls bool          // ModeUnary: one gRPC call for each transition
	Rate          int           // most transitions per second of all clients together; 0 for no limit
	Seed          uint64
	Accounts      int
	Markets       int
	Watchers      int  // clients that watch the book of market 1
	Setup         bool // whether Submit imports assets, markets and accounts first; the other loads always do
	Rig           RigOptions
}

// AddFlags defines the flags that every load has. The defaults of clients, connections, mode and warm-up come from o.
func (o *LoadOptions) AddFlags(flags *pflag.FlagSet) {
	flags.DurationVar(&o.Warmup, "warmup", o.Warmup, "how long to submit before the measurement")
	flags.IntVar(&o.Clients, "clients", o.Clients, "sessions that submit at the same time")
	flags.IntVar(&o.Connections, "connections", o.Connections, "connections that the clients share")
	flags.StringVar(&o.Mode, "mode", o.Mode, "stream, unary or http")
	flags.IntVar(&o.Group, "group", 256, "mode stream: transitions in one request")
	flags.IntVar(&o.Window, "window", 32, "mode stream: unanswered requests of a client")
	flags.Uint64Var(&o.Seed, "seed", 1, "seed of the flow")
	flags.IntVar(&o.Accounts, "accounts", 1000, "accounts of all clients together")
	flags.IntVar(&o.Markets, "markets", 4, "markets")
}

// Validate refuses options that are out of range, or that do not fit each other.
func (o *LoadOptions) Validate() error {
	switch {
	case o.Mode != ModeStream && o.Mode != ModeUnary && o.Mode != ModeHTTP:
		return exitcode.Usagef("--mode is %q; must be %s or %s, or %s", o.Mode, ModeStream, ModeUnary, ModeHTTP)
	case o.Mode == ModeHTTP && (o.Rig.Replicas == 0 || o.Rig.TLS):
		return exitcode.Usagef("--mode %s needs --replicas, and no --tls", ModeHTTP)
	case o.Clients < 1 || o.Connections < 1 || o.Connections > o.Clients:
		return exitcode.Usagef("--clients must be at least 1, and --connections 1 to --clients")
	case o.Group < 1 || o.Group > 2048 || o.Window < 1:
		return exitcode.Usagef("--group must be 1 to 2048 and --window at least 1")
	case o.Duration <= 0 || o.Warmup < 0 || o.Rate < 0 || o.Watchers < 0:
		return exitcode.Usagef("--duration must be positive, --warmup, --rate and --watchers not negative")
	}
	return o.Rig.validate()
}

// LoadReport has the figures of one load.
type LoadReport struct {
	Mode                 string       `json:"mode"`
	Clients              int          `json:"clients"`
	Connections          int          `json:"connections"`
	Group                int          `json:"group"`  // transitions in a request
	Window               int          `json:"window"` // unanswered requests of a client
	Seed                 uint64       `json:"seed"`
	Seconds              float64      `json:"seconds"`
	Acknowledged         uint64       `json:"transitions_acknowledged"`
	Accepted             uint64       `json:"transitions_accepted"`
	Rejected             uint64       `json:"transitions_rejected"`
	TransitionsPerSecond float64      `json:"transitions_per_second"`
	Latency              Percentiles  `json:"latency_ms"` // of a request
	Reconnects           int          `json:"reconnects"`
	Started              *RigReport   `json:"started,omitempty"` // nil for a cluster that already ran
	CPU                  *CPUReport   `json:"cpu_us_per_transition,omitempty"`
	Watch                *WatchReport `json:"watch,omitempty"`
}

// Percentiles are latencies in milliseconds.
type Percentiles struct {
	P50 float64 `json:"p50"`
	P90 float64 `json:"p90"`
	P99 float64 `json:"p99"`
	Max float64 `json:"max"`
}

func percentilesOf(h *latency.Histogram) Percentiles {
	return Percentiles{P50: h.Percentile(50), P90: h.Percentile(90), P99: h.Percentile(99), Max: h.Percentile(100)}
}

func (p Percentiles) String() string {
	return fmt.Sprintf("%.2f / %.2f / %.2f / %.2f ms", p.P50, p.P90, p.P99, p.Max)
}

// Submit runs a generated order flow against the cluster of env, or against one that it starts.
func Submit(ctx context.Context, env Env, o LoadOptions, show func(*LoadReport) error) (err error) {
	if err = o.Validate(); err != nil {
		return err
	}
	// Keep the clients' garbage collection out of the figures.
	defer debug.SetGCPercent(debug.SetGCPercent(ClientGCPercent))
	g, setup, err := NewGenerator(ctx, env, o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, g.Close()) }()
	if err = g.Prepare(ctx, setup, o.Setup); err != nil {
		return errors.Join(err, g.Rig.Failure())
	}
	report, err := g.Run(ctx)
	if err != nil {
		return errors.Join(err, g.Rig.Failure())
	}
	return show(report)
}
