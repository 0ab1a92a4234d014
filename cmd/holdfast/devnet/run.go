package devnet

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/anchor"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// Run does one run. However the flow ends, even by the end of ctx, Run then drains and audits.
func Run(ctx context.Context, o Options) (s *Summary, err error) {
	if err = o.Validate(); err != nil {
		return nil, err
	}
	dir, remove, err := directory(o.Dir)
	if err != nil {
		return nil, err
	}
	defer func() {
		if s != nil && len(s.ReplicasRestarted) > 0 { // they outlive the run, and need their files
			remove, s.dir = func() error { return nil }, dir
		}
		var logs string
		if logs, err = removeOrKeep(dir, remove, s == nil || !s.Drained || len(s.Broken) > 0, err); s != nil {
			s.Logs = logs
		}
	}()
	o.quick = true
	return newRun(o).execute(ctx, dir)
}

// execute takes a run through all its steps, and closes it.
func (r *run) execute(ctx context.Context, dir string) (_ *Summary, err error) {
	defer func() { err = errors.Join(err, r.close()) }()
	if err = r.start(ctx, dir); err != nil {
		return nil, interrupted(ctx, err)
	}
	if err = r.submit(ctx); err != nil {
		return nil, err
	}
	life := context.WithoutCancel(ctx) // for the drain and the audit
	drained, err := r.drain(life)
	if err != nil {
		return nil, err
	}
	return r.summarize(life, drained)
}

// run holds the parts of one run, in the order in which they start.
type run struct {
	closers
	o        Options
	dir      string
	log      *slog.Logger
	flow     workload.Flow
	setup    []command.Transition // of the flow, with funded tokens, until it is submitted
	chain    *l1
	replicas *replicas
	client   *client.Client
	load     *load
	killer   *killer
	drill    *drill // causes the faults, and ends the flow; nil without a drill

	began, ended time.Time // of the flow
	halfway      uint64    // executed lag at half time, in batches
	atEnd        uint64

	mu       sync.Mutex            // guards the fields below while the flow runs
	solvency pb.SolvencyKind       // the newest verdict
	diverged map[divergence]string // every divergence that a checker found during the run
}

func newRun(o Options) *run {
	o.core = config.Core{Required: true, Name: coreName}
	return &run{o: o, log: o.Logger, diverged: map[divergence]string{}}
}

// closers end the parts that have started.
type closers []func() error

func (c *closers) atClose(end func() error) { *c = append(*c, end) }

// close ends the parts, the newest first.
func (c *closers) close() error {
	var errs []error
	for _, end := range slices.Backward(*c) {
		errs = append(errs, end())
	}
	return errors.Join(errs...)
}

// startLimit bounds the first election. Receipts get at least as long.
const startLimit = 2 * time.Minute

// start starts all parts. ctx bounds the start alone.
func (r *run) start(ctx context.Context, dir string) error {
	flow, closeFlow, err := workload.Open(r.o.Flow, r.o.Seed, workload.Options{Accounts: r.o.Accounts, Markets: r.o.Markets})
	if err != nil {
		return err
	}
	r.flow, r.dir = flow, dir
	r.atClose(closeFlow)
	var compiling sync.WaitGroup // the zkVM program, while the L1 starts
	defer compiling.Wait()
	compiling.Go(func() { zkvm.SharedCache(ctx) })
	if r.chain, err = startL1(ctx, r.o, dir, r.log); err != nil {
		return err
	}
	r.atClose(r.chain.close)
	if r.o.Beginning == nil {
		var holders []Funded
		if r.setup = flow.Setup(); r.o.hasTrader() {
			r.setup, holders = withTrader(r.setup), r.chain.funded()
		}
		if err = r.chain.fund(ctx, r.setup, holders); err != nil {
			return err
		}
	}
	compiling.Wait()
	r.replicas, err = newReplicas(ctx, r.o, dir, r.chain, r.log)
	r.atClose(r.replicas.close)
	if err != nil {
		return err
	}
	if err = r.replicas.begin(ctx); err != nil {
		return err
	}
	if err = r.replicas.startAll(); err != nil {
		return err
	}
	anchors, err := anchor.Open(anchor.Config{
		Endpoints: []string{r.chain.url}, ChainID: r.chain.chainID, Contract: r.chain.contract,
	})
	if err != nil {
		return err
	}
	r.atClose(func() error { anchors.Close(); return nil })
	if r.client, err = client.New(client.Config{
		Endpoints: r.replicas.endpoints(), L1: anchors, Logger: r.log, ContinueAfterRollback: true, // the load is random
	}); err != nil {
		return err
	}
	r.atClose(r.client.Close)
	if err = r.startCore(ctx); err != nil {
		return err
	}
	if r.o.Proofs == config.ProofsDevelopment && !r.o.noProver {
		r.atClose(startProver(context.WithoutCancel(ctx), r.client, r.log))
	}
	ctx, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	if _, _, err = r.client.FindLeader(ctx); err != nil {
		return errors.Join(fmt.Errorf("no leader after %v: %w", startLimit, err), r.replicas.failure())
	}
	return nil
}

// submit submits the setup and then the flow, and waits for the end of Options.Stay and for the last receipts.
// Concurrently with the flow it runs the killer of leaders and the view.
func (r *run) submit(ctx context.Context) error {
	session, err := r.client.OpenSession(ctx, "devnet")
	if err != nil {
		return errors.Join(interrupted(ctx, err), r.replicas.failure())
	}
	r.load = newLoad(r.flow)
	life := context.WithoutCancel(ctx) // the receipts of sent transitions still arrive after ctx has ended
	if r.o.Beginning == nil {
		r.load.open(life, session)
		if err = errors.Join(r.load.setup(ctx, r.setup), r.closeStream(life)); err == nil {
			err = r.nameListings(ctx)
		}
		if err != nil {
			return errors.Join(interrupted(ctx, err), r.replicas.failure())
		}
		r.setup = nil
	}
	r.replicas.mayStop.Store(r.drill == nil)
	if r.o.Ready != nil {
		opening, openErr := r.opening(ctx)
		if openErr != nil {
			return errors.Join(interrupted(ctx, openErr), r.replicas.failure())
		}
		r.o.Ready(opening)
	}
	r.load.open(life, session)
	if r.drill != nil && r.drill.kind.modes != nil {
		r.load.sequencers = newSequencers(r.replicas, r.log)
	}
	r.began = time.Now()
	if err = r.runFlow(ctx); err == nil && r.replicas.hasQuorum() {
		var heads *pb.Heads
		heads, err = askUntilAnswered(life, r.heads)
		r.atEnd = heads.GetSealed() - heads.GetExecuted()
	}
	if r.load.sequencers != nil {
		r.load.sequencers.replace()
	}
	if err != nil { // the last receipts may never come, and nothing needs them
		now, cancel := context.WithCancel(life)
		cancel()
		_ = r.load.stream.Close(now)
		return errors.Join(err, r.replicas.failure())
	}
	var stayed time.Duration
	if from := time.Now(); r.o.Stay {
		r.watch(ctx, nil)
		stayed = time.Since(from)
	}
	err = errors.Join(r.replicas.restoreQuorum(), r.closeStream(life), r.replicas.failure())
	r.ended = time.Now().Add(-stayed)
	return err
}

// ErrInterrupted says that a run ended before its flow began, so that there is nothing to audit.
var ErrInterrupted = errors.New("interrupted before there was anything to audit")

// interrupted returns ErrInterrupted if ctx has ended, and otherwise err.
func interrupted(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ErrInterrupted
	}
	return err
}

// ErrSlow says that the time of Options.Drain ended before all receipts had arrived.
var ErrSlow = errors.New("receipts are still on their way")

// closeStream waits for the receipts of all sent transitions.
func (r *run) closeStream(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, max(r.o.Drain, startLimit))
	defer cancel()
	err := r.load.stream.Close(ctx)
	if r.load.renew != nil && errors.Is(err, client.ErrSessionLost) {
		return nil // pending transitions do not count as acknowledged
	}
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("%w: %w", ErrSlow, err)
	}
	return err
}

func (r *run) runFlow(ctx context.Context) error {
	var half <-chan time.Time
	if r.o.Duration > 0 {
		half = time.After(r.o.Duration / 2)
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, r.o.Duration)
		defer cancel()
	}
	ctx, end := context.WithCancel(ctx)
	defer end()
	beside, stop := context.WithCancel(ctx)
	defer stop()
	var g errgroup.Group
	g.Go(func() error {
		defer stop()
		return r.load.run(ctx, r.o.Speed)
	})
	if r.o.KillLeaderEvery > 0 {
		r.killer = &killer{replicas: r.replicas, load: r.load, client: r.client, log: r.log}
		g.Go(func() error { return r.killer.run(beside, r.o.KillLeaderEvery) })
	}
	if r.drill != nil {
		g.Go(func() error {
			defer end()
			return r.drill.rounds(beside)
		})
	}
	g.Go(func() error { r.watch(beside, half); return nil })
	g.Go(func() error {
		select {
		case err := <-r.replicas.failed:
			end()
			return err
		case <-beside.Done():
			return nil
		}
	})
	return g.Wait()
}
