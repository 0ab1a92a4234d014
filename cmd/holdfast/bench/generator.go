package bench

// Each client has a session and a flow of its own, because a flow depends on its order. The figures count the
// transitions that are acknowledged between the end of the warm-up and the end of the duration.

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/time/rate"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/latency"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// ClientGCPercent is the GOGC of the clients. Their heap is small and their garbage short-lived.
const ClientGCPercent = 400

// Generator is the clients of one load, with the cluster that was started for them.
type Generator struct {
	env      Env
	Options  LoadOptions
	Rig      *Rig
	flows    []*workload.Market // one for each client
	Conns    []*client.Client
	sessions []*client.Session
	streams  []*client.Stream // in ModeStream
	posted   atomic.Uint64    // in ModeHTTP: the number of the last idempotency key
}

// NewGenerator splits the flow among the clients, and starts a cluster if the options ask for one. It also returns the
// transitions that set up the flow's assets, markets and accounts. The caller must close the generator.
func NewGenerator(ctx context.Context, env Env, o LoadOptions) (_ *Generator, setup []command.Transition, err error) {
	setup, flows, err := workload.Split(o.Seed, workload.Options{Accounts: o.Accounts, Markets: o.Markets}, o.Clients)
	if err != nil {
		return nil, nil, exitcode.Usagef("%v", err)
	}
	rig, err := startRig(ctx, env, o.Rig)
	if err != nil {
		return nil, nil, err
	}
	if rig != nil {
		env.Endpoints, env.Credentials = rig.Cluster.Endpoints(), rig.Cluster.Credentials()
		env.Timeout = max(env.Timeout, rigStartLimit)
	}
	return &Generator{env: env, Options: o, Rig: rig, flows: flows}, setup, nil
}

// Close ends the clients, and the cluster if the run has started one.
func (g *Generator) Close() error {
	var errs []error
	for _, c := range g.Conns {
		errs = append(errs, c.Close())
	}
	return errors.Join(append(errs, g.Rig.close())...)
}

// connect opens the connections, and finds the leader.
func (g *Generator) connect(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, g.env.Timeout)
	defer cancel()
	dial, err := g.env.Dial(g.env.Credentials)
	if err != nil {
		return err
	}
	for range g.Options.Connections {
		c, err := client.New(client.Config{Endpoints: g.env.Endpoints, DialOptions: dial, SeparateCalls: g.Options.SeparateCalls})
		if err != nil {
			return exitcode.Usagef("%v", err)
		}
		g.Conns = append(g.Conns, c)
		if _, _, err := c.FindLeader(ctx); err != nil {
			return err
		}
	}
	return nil
}

// openSessions opens a session for each client.
func (g *Generator) openSessions(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, g.env.Timeout)
	defer cancel()
	g.sessions = make([]*client.Session, g.Options.Clients)
	opening, ctx := errgroup.WithContext(ctx)
	opening.SetLimit(64)
	for i := range g.sessions {
		opening.Go(func() (err error) {
			g.sessions[i], err = g.Conns[i%len(g.Conns)].OpenSession(ctx, "holdfast bench")
			return err
		})
	}
	return opening.Wait()
}

// submitAll submits the setup through the first session. The cluster must accept all of it.
func (g *Generator) submitAll(ctx context.Context, ts []command.Transition) error {
	t := &tally{}
	err := g.untilHalted(ctx, []*tally{t}, func(ctx context.Context) error {
		st := g.sessions[0].Stream(ctx, client.StreamConfig{}, t.add)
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
		return fmt.Errorf("%d of %d transitions of the import were rejected: "+
			"trading or a deposit has ended the cluster's import, or another client writes to it", n, len(ts))
	}
	return nil
}

// Run makes all clients submit, and returns the report.
func (g *Generator) Run(ctx context.Context) (*LoadReport, error) {
	var measuring atomic.Bool
	watching, err := g.watch(ctx, &measuring)
	if err != nil {
		return nil, err
	}
	tallies := make([]*tally, len(g.flows))
	for i := range tallies {
		tallies[i] = &tally{measuring: &measuring, watchers: watching}
	}
	var s *measurement
	err = g.untilHalted(ctx, tallies, func(ctx context.Context) (err error) {
		s, err = g.load(ctx, &measuring, tallies)
		return err
	})
	watched, watchErr := watching.end()
	if err = errors.Join(err, watchErr, g.Rig.measureFloorAgain()); err != nil {
		return nil, err
	}
	report := g.report(s, tallies)
	report.Watch = watched
	return report, nil
}

// load submits all flows until their time is over, and waits for all answers.
func (g *Generator) load(ctx context.Context, measuring *atomic.Bool, tallies []*tally) (*measurement, error) {
	g.streams = nil // the streams of an earlier run are closed
	if g.Options.Mode == ModeStream {
		for i, s := range g.sessions {
			g.streams = append(g.streams, s.Stream(ctx, client.StreamConfig{Window: g.Options.Window}, tallies[i].add))
		}
	}
	sendCtx, stop := context.WithTimeout(ctx, g.Options.Warmup+g.Options.Duration)
	defer stop()
	pace := g.Options.pace()
	var clients errgroup.Group
	for i, flow := range g.flows {
		clients.Go(func() error {
			oneByOne := func(submit submitFunc) error { return unaryFlow(ctx, sendCtx, submit, flow, pace, tallies[i]) }
			switch g.Options.Mode {
			case ModeUnary:
				return oneByOne(g.sessions[i].Submit)
			case ModeHTTP:
				return g.keyedFlow(ctx, oneByOne)
			}
			return errors.Join(streamFlow(sendCtx, g.streams[i], g.Options.Group, flow, pace), g.streams[i].Close(ctx))
		})
	}
	s, err := g.measure(sendCtx, measuring, tallies)
	stop()
	return s, errors.Join(err, clients.Wait())
}

// measurement has the totals of the measured time.
type measurement struct {
	took     time.Duration
	accepted uint64
	rejected uint64
	cpu      *CPUReport
}

// measure waits for the end of the warm-up, and then measures until ctx ends.
func (g *Generator) measure(ctx context.Context, measuring *atomic.Bool, tallies []*tally) (*measurement, error) {
	harness.Sleep(ctx, g.Options.Warmup)
	before, err := g.Rig.processorTime()
	if err != nil {
		return nil, err
	}
	profiles := g.Rig.profile(ctx, g.Options.Rig.Profile, g.Options.Duration)
	start := time.Now()
	measuring.Store(true)
	g.watchProgress(ctx, tallies, start)
	measuring.Store(false)
	s := &measurement{took: time.Since(start)}
	for _, t := range tallies {
		s.accepted += t.accepted.Load()
		s.rejected += t.rejected.Load()
	}
	after, err := g.Rig.processorTime()
	if err != nil {
		return nil, err
	}
	s.cpu = after.since(before, s.accepted+s.rejected)
	return s, profiles()
}

func (g *Generator) report(s *measurement, tallies []*tally) *LoadReport {
	o := g.Options
	var all latency.Histogram
	for _, t := range tallies {
		all.Merge(&t.latencies)
	}
	r := &LoadReport{
		Mode: o.Mode, Clients: o.Clients, Connections: o.Connections, Group: o.Group, Window: o.Window, Seed: o.Seed,
		Seconds: s.took.Seconds(), Acknowledged: s.accepted + s.rejected, Accepted: s.accepted, Rejected: s.rejected,
		Latency: percentilesOf(&all),
		Started: g.Rig.Report(), CPU: s.cpu,
	}
	if o.Mode != ModeStream {
		r.Group, r.Window = 1, 1
	}
	for _, st := range g.streams {
		r.Reconnects += st.Reconnects()
	}
	r.TransitionsPerSecond = float64(r.Acknowledged) / s.took.Seconds()
	return r
}

// submitFunc submits one transition and waits for its receipt.
type submitFunc func(context.Context, command.Transition) (*pb.Receipt, error)

// unaryFlow submits one transition at a time until sendCtx or the flow ends.
func unaryFlow(
	ctx, sendCtx context.Context, submit submitFunc, flow workload.Flow, pace *rate.Limiter, t *tally,
) error {
	var next command.Transition
	for pace.Wait(sendCtx) == nil && flow.Next(&next) {
		start := time.Now()
		receipt, err := submit(ctx, next)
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

// pace limits the rate of all clients together. Its burst is one request.
func (o *LoadOptions) pace() *rate.Limiter {
	limit, burst := rate.Inf, o.Group
	if o.Rate > 0 {
		limit = rate.Limit(o.Rate)
	}
	if o.Mode != ModeStream {
		burst = 1
	}
	return rate.NewLimiter(limit, burst)
}

// watchProgress prints the total and the last second's rate until ctx ends. On a terminal it rewrites one line;
// elsewhere it prints new lines.
func (g *Generator) watchProgress(ctx context.Context, tallies []*tally, start time.Time) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	live := g.env.Terminal != nil
	before, since := uint64(0), start
	for {
		select {
		case <-ctx.Done():
			if live {
				g.env.Progress("")
			}
			return
		case <-tick.C:
		}
		n, now := acknowledgedBy(tallies), time.Now()
		line := fmt.Sprintf("%4.0fs  %d transitions  %7.0f/s",
			now.Sub(start).Seconds(), n, float64(n-before)/now.Sub(since).Seconds())
		before, since = n, now
		if live {
			_, _ = fmt.Fprintf(g.env.Terminal, "\r%s", line)
		} else {
			g.env.Progress("%s", line)
		}
	}
}

// tally counts the results of one client. One goroutine writes it, and others may read the counters.
type tally struct {
	measuring          *atomic.Bool // if nil, all results count
	watchers           *watchers
	accepted, rejected atomic.Uint64
	latencies          latency.Histogram // no other goroutine reads it until the client has ended
}

func (t *tally) add(r client.Result) { t.count(r.Latency, r.Receipts...) }

func (t *tally) count(took time.Duration, receipts ...*pb.Receipt) {
	if len(receipts) > 0 {
		t.watchers.acknowledged(receipts[0].GetIndex())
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

// acknowledgedBy returns the number of acknowledged transitions so far.
func acknowledgedBy(tallies []*tally) (n uint64) {
	for _, t := range tallies {
		n += t.accepted.Load() + t.rejected.Load()
	}
	return n
}
