package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"slices"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"
	"golang.org/x/time/rate"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/latency"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Each client has a session and a flow of its own, because a flow depends on its order. The figures count the
// transitions that are acknowledged between the end of the warm-up and the end of the duration.

// benchGCPercent is the GOGC of the clients. Their heap is small and their garbage short-lived.
const benchGCPercent = 400

// Modes of bench submit.
const (
	modeStream = "stream" // groups on a pipelined stream
	modeUnary  = "unary"  // one transition per call, one call at a time
)

type benchFlags struct {
	duration time.Duration
	warmup   time.Duration
	clients  int
	conns    int
	mode     string
	group    int
	window   int
	rate     int
	seed     uint64
	accounts int
	markets  int
	watchers int
	setup    bool
	separate bool
	start    startFlags
}

func newBenchSubmit(a *app) *cobra.Command {
	f := benchFlags{clients: 1, conns: 1, mode: modeStream}
	c := &cobra.Command{
		Use: "submit", Short: "Submit a generated order flow and measure throughput and latency", Args: noArgs,
		Long: `Submit runs the seeded order flow against the cluster at --endpoints, or against one that it
starts itself (--replicas). It splits the flow among the clients. Each client has a session
and accounts of its own, and all trade on the same markets. In mode stream a client sends
groups, with up to --window of them unanswered. In mode unary it sends one transition per
call, and waits for the answer.

The cluster must be new, because submit first imports assets, markets and accounts. For a
cluster that has them use --setup=false. If intake stays halted, submit ends with the reason
of the halt and how to end it.`,
		RunE: func(cmd *cobra.Command, _ []string) error { return a.benchSubmit(cmd.Context(), f) },
	}
	c.Flags().DurationVar(&f.duration, "duration", 10*time.Second, "how long to measure")
	c.Flags().IntVar(&f.rate, "rate", 0, "most transitions per second of all clients together; 0 for no limit")
	f.registerLoad(c)
	c.Flags().BoolVar(&f.setup, "setup", true, "import assets, markets and accounts first")
	c.Flags().IntVar(&f.watchers, "watchers", 0, "clients that watch the book of market 1, at all replicas in turn; measures a change's way from acknowledgement to watcher")
	c.Flags().BoolVar(&f.separate, "separate-calls", false, "mode unary: one gRPC call for each transition, as clients in other languages make")
	f.start.register(c)
	return c
}

// registerLoad defines the flags that every load has. The defaults of clients, connections, mode and warm-up come from
// f.
func (f *benchFlags) registerLoad(c *cobra.Command) {
	flags := c.Flags()
	flags.DurationVar(&f.warmup, "warmup", f.warmup, "how long to submit before the measurement")
	flags.IntVar(&f.clients, "clients", f.clients, "sessions that submit at the same time")
	flags.IntVar(&f.conns, "connections", f.conns, "connections that the clients share")
	flags.StringVar(&f.mode, "mode", f.mode, "stream or unary")
	flags.IntVar(&f.group, "group", 256, "mode stream: transitions in one request")
	flags.IntVar(&f.window, "window", 32, "mode stream: unanswered requests of a client")
	flags.Uint64Var(&f.seed, "seed", 1, "seed of the flow")
	flags.IntVar(&f.accounts, "accounts", 1000, "accounts of all clients together")
	flags.IntVar(&f.markets, "markets", 4, "markets")
}

func (f *benchFlags) validate() error {
	switch {
	case f.mode != modeStream && f.mode != modeUnary:
		return usage("--mode is %q; must be %s or %s", f.mode, modeStream, modeUnary)
	case f.clients < 1 || f.conns < 1 || f.conns > f.clients:
		return usage("--clients must be at least 1, and --connections 1 to --clients")
	case f.group < 1 || f.group > 2048 || f.window < 1:
		return usage("--group must be 1 to 2048 and --window at least 1")
	case f.duration <= 0 || f.warmup < 0 || f.rate < 0 || f.watchers < 0:
		return usage("--duration must be positive, --warmup, --rate and --watchers not negative")
	}
	return f.start.validate()
}

// benchReport is the JSON of bench submit.
type benchReport struct {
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
	Latency              percentiles  `json:"latency_ms"` // of a request
	Reconnects           int          `json:"reconnects"`
	Started              *benchRig    `json:"started,omitempty"` // the cluster that --replicas started
	CPU                  *cpuPerShare `json:"cpu_us_per_transition,omitempty"`
	Watch                *watchReport `json:"watch,omitempty"`
}

type percentiles struct {
	P50 float64 `json:"p50"`
	P90 float64 `json:"p90"`
	P99 float64 `json:"p99"`
	Max float64 `json:"max"`
}

func percentilesOf(h *latency.Histogram) percentiles {
	return percentiles{P50: h.Percentile(50), P90: h.Percentile(90), P99: h.Percentile(99), Max: h.Percentile(100)}
}

func (p percentiles) String() string {
	return fmt.Sprintf("%.2f / %.2f / %.2f / %.2f ms", p.P50, p.P90, p.P99, p.Max)
}

// tally counts the results of one client. One goroutine writes it, and others may read the counters.
type tally struct {
	measuring          *atomic.Bool // if nil, all results count
	audience           *audience
	accepted, rejected atomic.Uint64
	latencies          latency.Histogram // only for the writer until it has ended
}

func (t *tally) add(r client.Result) { t.count(r.Latency, r.Receipts...) }

func (t *tally) count(took time.Duration, receipts ...*pb.Receipt) {
	if len(receipts) > 0 {
		t.audience.acknowledged(receipts[0].GetIndex())
	}
	if t.measuring != nil && !t.measuring.Load() {
		return
	}
	accepted := uint64(0)
	for _, receipt := range receipts {
		if client.Accepted(receipt) {
			accepted++
		}
	}
	t.accepted.Add(accepted)
	t.rejected.Add(uint64(len(receipts)) - accepted)
	t.latencies.Add(took)
}

func (a *app) benchSubmit(ctx context.Context, f benchFlags) (err error) {
	if err = f.validate(); err != nil {
		return err
	}
	defer debug.SetGCPercent(debug.SetGCPercent(benchGCPercent)) // so that the clients' garbage collection does not distort the figures
	setup, flows, err := workload.Split(f.seed, workload.Options{Accounts: f.accounts, Markets: f.markets}, f.clients)
	if err != nil {
		return usage("%v", err)
	}
	rig, err := a.startRig(ctx, f.start)
	if err != nil {
		return err
	}
	b := &bench{app: a, flags: f, rig: rig}
	defer func() { err = errors.Join(err, b.close()) }()
	if err = b.connect(ctx); err != nil {
		return errors.Join(err, rig.failure())
	}
	if f.setup {
		a.progress("importing %d markets and at least %d accounts", f.markets, f.accounts)
		if err = b.submitAll(ctx, setup); err != nil {
			return err
		}
	}
	report, err := b.run(ctx, flows)
	if err != nil {
		return errors.Join(err, rig.failure())
	}
	if err = a.print(report, report.table); err == nil && report.Acknowledged == 0 {
		err = fmt.Errorf("the cluster acknowledged no transition within %s; see `holdfast status`", f.duration)
	}
	return err
}

func (r *benchReport) table(w io.Writer) {
	row(w, "mode", r.Mode, fmt.Sprintf("%d clients, %d connections", r.Clients, r.Connections))
	row(w, "acknowledged", r.Acknowledged, fmt.Sprintf("%.0f/s", r.TransitionsPerSecond))
	row(w, "accepted", r.Accepted)
	row(w, "rejected", r.Rejected)
	row(w, "latency p50/p90/p99/max", r.Latency)
	row(w, "reconnects", r.Reconnects)
	if x := r.Watch; x != nil {
		row(w, "watchers", x.Watchers, fmt.Sprintf("%d updates, %d times too slow", x.Updates, x.TooSlow))
		row(w, "acknowledgement to watcher", x.Delay)
	}
	if s := r.Started; s != nil {
		row(w, "cluster", fmt.Sprintf("%d replicas as processes, log store %s, executor %s", s.Replicas, s.LogStore, s.Executor))
		row(w, "fdatasync, round trip", fmt.Sprintf("%.3f, %.3f ms", s.FdatasyncMs, s.RoundTripMs),
			fmt.Sprintf("p50 = %.1f x (2 fdatasync + round trip)", r.Latency.P50/(2*s.FdatasyncMs+s.RoundTripMs)))
	}
	if c := r.CPU; c != nil {
		row(w, "CPU per transition", fmt.Sprintf("client %.1f us, leader %.1f us, followers %.1f us", c.Client, c.Leader, c.Followers))
	}
}

// bench holds the clients of one run.
type bench struct {
	app      *app
	flags    benchFlags
	rig      *rig
	conns    []*client.Client
	sessions []*client.Session
	streams  []*client.Stream // mode stream
}

// close ends the clients, and the cluster if the run has started one.
func (b *bench) close() error {
	var errs []error
	for _, c := range b.conns {
		errs = append(errs, c.Close())
	}
	return errors.Join(append(errs, b.rig.close())...)
}

// connect finds the leader and opens a session for each client.
func (b *bench) connect(ctx context.Context) error {
	endpoints, limit := b.app.endpoints, b.app.timeout
	if b.rig != nil {
		endpoints, limit = b.rig.cluster.Endpoints(), max(limit, rigStartLimit)
		b.app.credentials = b.rig.cluster.Credentials()
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	dial, err := b.app.dialOptions()
	if err != nil {
		return err
	}
	for range b.flags.conns {
		c, err := client.New(client.Config{Endpoints: endpoints, DialOptions: dial, SeparateCalls: b.flags.separate})
		if err != nil {
			return usage("%v", err)
		}
		b.conns = append(b.conns, c)
		if _, _, err := c.FindLeader(ctx); err != nil {
			return err
		}
	}
	b.sessions = make([]*client.Session, b.flags.clients)
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(64)
	for i := range b.sessions {
		g.Go(func() (err error) {
			b.sessions[i], err = b.conns[i%len(b.conns)].OpenSession(ctx, "holdfast bench")
			return err
		})
	}
	return g.Wait()
}

// submitAll submits the setup through the first session. The cluster must accept all of it.
func (b *bench) submitAll(ctx context.Context, ts []command.Transition) error {
	t := &tally{}
	err := b.untilHalted(ctx, []*tally{t}, func(ctx context.Context) error {
		st := b.sessions[0].Stream(ctx, client.StreamConfig{}, t.add)
		var sendErr error
		for chunk := range slices.Chunk(ts, 1024) {
			if sendErr = st.Send(ctx, chunk); sendErr != nil {
				break
			}
		}
		if err := st.Close(ctx); err != nil {
			return err
		}
		return sendErr
	})
	if err != nil {
		return err
	}
	if n := t.rejected.Load(); n > 0 {
		return fmt.Errorf("%d of %d transitions of the import were rejected: the cluster is not new; use --setup=false with the --accounts, --clients and --markets of the first run", n, len(ts))
	}
	return nil
}

// run makes all clients submit, and returns the report.
func (b *bench) run(ctx context.Context, flows []*workload.Market) (*benchReport, error) {
	var measuring atomic.Bool
	watchers, err := b.watch(ctx, &measuring)
	if err != nil {
		return nil, err
	}
	tallies := make([]*tally, len(flows))
	for i := range tallies {
		tallies[i] = &tally{measuring: &measuring, audience: watchers}
	}
	var s *stage
	err = b.untilHalted(ctx, tallies, func(ctx context.Context) (err error) {
		s, err = b.load(ctx, flows, &measuring, tallies)
		return err
	})
	watched, watchErr := watchers.end()
	if err = errors.Join(err, watchErr, b.rig.again()); err != nil {
		return nil, err
	}
	report := b.report(s, tallies)
	report.Watch = watched
	return report, nil
}

// load submits all flows until their time is over, and waits for all answers.
func (b *bench) load(ctx context.Context, flows []*workload.Market, measuring *atomic.Bool, tallies []*tally) (*stage, error) {
	b.streams = nil // the streams of an earlier run are closed
	if b.flags.mode == modeStream {
		for i, s := range b.sessions {
			b.streams = append(b.streams, s.Stream(ctx, client.StreamConfig{Window: b.flags.window}, tallies[i].add))
		}
	}
	sendCtx, stop := context.WithTimeout(ctx, b.flags.warmup+b.flags.duration)
	defer stop()
	pace := b.flags.pace()
	var g errgroup.Group
	for i, flow := range flows {
		g.Go(func() error {
			if b.flags.mode == modeUnary {
				return unaryFlow(ctx, sendCtx, b.sessions[i], flow, pace, tallies[i])
			}
			return errors.Join(streamFlow(sendCtx, b.streams[i], b.flags.group, flow, pace), b.streams[i].Close(ctx))
		})
	}
	s, err := b.measure(sendCtx, measuring, tallies)
	stop()
	return s, errors.Join(err, g.Wait())
}

// stage has the figures that are not measured by the clients.
type stage struct {
	took     time.Duration
	accepted uint64
	rejected uint64
	cpu      *cpuPerShare
}

// measure waits for the end of the warm-up, and then measures until ctx ends.
func (b *bench) measure(ctx context.Context, measuring *atomic.Bool, tallies []*tally) (*stage, error) {
	pause(ctx, b.flags.warmup)
	before, err := b.rig.usage()
	if err != nil {
		return nil, err
	}
	profiles := b.rig.profile(ctx, b.flags.start.profile, b.flags.duration)
	start := time.Now()
	measuring.Store(true)
	b.app.watchProgress(ctx, tallies, start)
	measuring.Store(false)
	s := &stage{took: time.Since(start)}
	for _, t := range tallies {
		s.accepted += t.accepted.Load()
		s.rejected += t.rejected.Load()
	}
	after, err := b.rig.usage()
	if err != nil {
		return nil, err
	}
	s.cpu = after.since(before, s.accepted+s.rejected)
	return s, profiles()
}

func (b *bench) report(s *stage, tallies []*tally) *benchReport {
	f := b.flags
	var all latency.Histogram
	for _, t := range tallies {
		all.Merge(&t.latencies)
	}
	r := &benchReport{
		Mode: f.mode, Clients: f.clients, Connections: f.conns, Group: f.group, Window: f.window, Seed: f.seed,
		Seconds: s.took.Seconds(), Acknowledged: s.accepted + s.rejected, Accepted: s.accepted, Rejected: s.rejected,
		Latency: percentilesOf(&all),
		Started: b.rig.report(), CPU: s.cpu,
	}
	if f.mode == modeUnary {
		r.Group, r.Window = 1, 1
	}
	for _, st := range b.streams {
		r.Reconnects += st.Reconnects()
	}
	r.TransitionsPerSecond = float64(r.Acknowledged) / s.took.Seconds()
	return r
}

// unaryFlow submits one transition at a time until sendCtx or the flow ends.
func unaryFlow(ctx, sendCtx context.Context, s *client.Session, flow workload.Flow, pace *rate.Limiter, t *tally) error {
	var next command.Transition
	for pace.Wait(sendCtx) == nil && flow.Next(&next) {
		start := time.Now()
		receipt, err := s.Submit(ctx, next)
		if err != nil {
			return err
		}
		t.count(time.Since(start), receipt)
	}
	return nil
}

// streamFlow sends groups until ctx or the flow ends.
func streamFlow(ctx context.Context, st *client.Stream, size int, flow workload.Flow, pace *rate.Limiter) error {
	chunk := make([]command.Transition, size)
	for {
		n := 0
		for n < size && flow.Next(&chunk[n]) {
			n++
		}
		if n == 0 || pace.WaitN(ctx, n) != nil {
			return nil //nolint:nilerr // the flow or the time has ended
		}
		if err := st.Send(ctx, chunk[:n]); err != nil {
			if ctx.Err() != nil {
				return nil //nolint:nilerr // the time is up
			}
			return err
		}
	}
}

// pace limits the rate of all clients together. It allows one request at once.
func (f *benchFlags) pace() *rate.Limiter {
	limit, burst := rate.Inf, f.group
	if f.rate > 0 {
		limit = rate.Limit(f.rate)
	}
	if f.mode == modeUnary {
		burst = 1
	}
	return rate.NewLimiter(limit, burst)
}

// watchProgress prints the progress every second until ctx ends. On a terminal it rewrites one line; elsewhere it
// prints new lines.
func (a *app) watchProgress(ctx context.Context, tallies []*tally, start time.Time) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	live := terminal(a.err)
	for {
		select {
		case <-ctx.Done():
			if live {
				a.progress("")
			}
			return
		case <-tick.C:
		}
		n := acknowledgedBy(tallies)
		took := time.Since(start)
		line := fmt.Sprintf("%4.0fs  %d transitions  %.0f/s", took.Seconds(), n, float64(n)/took.Seconds())
		if live {
			_, _ = fmt.Fprintf(a.err, "\r%s", line)
		} else {
			a.progress("%s", line)
		}
	}
}
