package simulation

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/chain"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
)

// Every goroutine of a run ends before Run returns.

// Summary counts the events of a run, so that a test sees whether they occurred.
type Summary struct {
	Acknowledged, Unknown, Batches, Crashes, Faults, Reorgs, Outages, Seals int
	Deposits, Withdrawals                                                   int
	Orphaned, Rollbacks                                                     int // deposits that reorganizations took off the record, and rollbacks that they caused
	Reverted                                                                int // transitions that any rollback removed
	Epochs                                                                  int // of the lease, that a sequencer knows of
	Events                                                                  Events
}

const (
	clientCount = 3
	runLimit    = 5 * time.Minute // of simulated time
	// stragglers is how long messages and Raft's timers may outlive a node.
	stragglers = 30 * time.Second
)

type simulation struct {
	seed        uint64
	root        string       // holds the data directories
	disks       atomic.Int64 // made so far
	random      *random
	schedule    *random // draws the faults, so that the order of goroutines does not change them
	net         *network
	l1          *l1
	archive     sync.Map                      // content by name
	archiveHung atomic.Pointer[chan struct{}] // closed at the end of the latest hang of the whole archive
	anchors     anchorHistory
	events      eventCounters
	unreliable  atomic.Bool // L1, archive, executors and provers fail now and then
	replicas    []*replica
	acked       acknowledged
	grants      grants
	checks      *checks
	promises    promises
	summary     Summary
	log         *slog.Logger
	trace       *trace
	flowMu      sync.Mutex // guards flow
	flow        workload.Flow
	earlyCredit bool // deposits are credited after one block, not at finality
	shortLog    bool // replicas compact all but ten entries, so that one that was away needs a snapshot
	setup       []command.Transition
	traders     traders
	orphaned    atomic.Int64 // deposits that a reorganization took out of the record
}

// Run simulates one seed and returns the first broken invariant. It leaves the replicas' data directories in dir.
func Run(ctx context.Context, seed uint64, dir string, log *slog.Logger) (Summary, error) {
	return run(ctx, seed, dir, log, new(trace))
}

// run is Run with the caller's trace.
func run(ctx context.Context, seed uint64, dir string, log *slog.Logger, tr *trace) (Summary, error) {
	tr.began = time.Now()
	ctx, cancel := context.WithTimeout(ctx, runLimit)
	defer cancel()
	d := newRandom(seed)
	flow, err := workload.Generator(seed, workload.Options{Accounts: 12, Markets: 2, Live: 40})
	if err != nil {
		return Summary{}, err
	}
	s := &simulation{seed: seed, root: dir, random: d, schedule: newRandom(^seed), net: newNetwork(d), log: log, flow: flow, setup: flow.Setup()}
	s.earlyCredit, s.shortLog = seed%3 == 0, seed%2 == 1
	s.trace = tr
	s.checks = newChecks(func() []command.Transition { return s.l1.finalQueue() }, func() {
		tr.note("FLAGGED", "a check fails, and the run ends")
		cancel()
	})
	s.l1 = newL1(s, s.setup)
	s.traders = newTraders(s.setup)
	ids := []string{"a", "b", "c"}
	if seed%5 == 0 {
		ids = append(ids, "d", "e")
	}
	for _, id := range ids {
		s.replicas = append(s.replicas, &replica{id: id, addr: id})
	}
	tr.note("setup", "%d replicas, program %d, lease %t, proofs %t, early credit %t, short log %t",
		len(ids), programOf(seed), leased(seed), proved(seed), s.earlyCredit, s.shortLog)
	d.faulty.Store(true)
	for _, r := range s.replicas {
		s.must(s.open(r, s.emptyDisk()))
	}
	if s.checks.err() == nil {
		s.must(s.play(ctx, cancel))
	}
	s.crashAll()
	time.Sleep(stragglers)
	s.summary.Events = s.events.load()
	s.summary.Reorgs = s.summary.Events.counts[reorg]
	return s.summary, s.checks.err()
}

// must ends the run if there is an error.
func (s *simulation) must(err error) {
	if err != nil {
		s.checks.fail("%w", err)
	}
}

func (s *simulation) genesis() command.Genesis {
	g := command.Genesis{
		ChainID: chain.ID, Contract: command.Address(s.l1.address), ProgramVersion: uint32(programOf(s.seed)),
		PayloadKind: 1, Limits: command.DefaultLimits(),
	}
	g.Limits.RecentVersions = 4 // few, so that runs release some
	if s.earlyCredit {
		g.DepositDepth = 1
	}
	if leased(s.seed) {
		g.MinVersion, g.CoreRequired, g.CoreName = fsm.Cores, true, "follower"
	}
	if programOf(s.seed) >= state.Version2 {
		g.MinVersion = fsm.Version
	}
	return g
}

// play runs clients, chain and faults to the end and checks the end.
func (s *simulation) play(ctx context.Context, cancel context.CancelFunc) error {
	faulty, endFaults := context.WithCancel(ctx)
	var background, clients sync.WaitGroup
	defer background.Wait()
	defer cancel()
	defer endFaults()
	background.Go(func() { s.mine(ctx, faulty) })
	background.Go(func() { s.watch(ctx) })
	first := &client{sim: s}
	if err := errors.Join(first.setup(ctx), s.awaitImportSealed(ctx)); err != nil {
		return err
	}
	background.Go(func() { s.claimWithdrawals(ctx) })
	if proved(s.seed) {
		for id := range byte(proverCount) {
			background.Go(func() { s.prove(ctx, id+1) })
		}
	}
	if programOf(s.seed) >= state.Version2 {
		clients.Go(func() { s.requestExits(faulty) })
	}
	clients.Go(func() { s.disturbL1(faulty) })
	clients.Go(func() { s.makeDeposits(faulty) })
	clients.Go(func() { s.read(faulty) })
	if leased(s.seed) {
		background.Go(func() { s.attest(ctx) })
		clients.Go(func() { s.must(s.trade(ctx, faulty, 2, 3*time.Second)) }) // without the lease
		clients.Go(func() { s.creditLate(faulty) })
		clients.Go(func() { s.must(s.compete(ctx, faulty, "primary")) })
		clients.Go(func() { s.must(s.compete(ctx, faulty, "standby")) })
	} else {
		for i := range clientCount {
			clients.Go(func() { s.must(s.trade(ctx, faulty, byte(i+2), 400*time.Millisecond)) })
		}
	}
	s.unreliable.Store(true)
	s.injectFaults()
	s.unreliable.Store(false)
	s.trace.note("calm", "the faults end, and everything must become final")
	endFaults()
	clients.Wait()
	return s.finish(ctx)
}

func (c *client) setup(ctx context.Context) error {
	if err := c.open(ctx, 1); err != nil {
		return err
	}
	for chunk := range slices.Chunk(c.sim.setup, 25) {
		if _, err := c.send(ctx, c.number(chunk)); err != nil {
			return err
		}
	}
	return nil
}

// awaitImportSealed waits until the import is sealed. So no deposit shares a batch with it, and an orphaned deposit does
// not take the import back.
func (s *simulation) awaitImportSealed(ctx context.Context) error {
	for !slices.ContainsFunc(s.replicas, func(r *replica) bool {
		return r.current().machine.Cursor().Heads().Applied >= uint64(len(s.setup)) && r.current().machine.Status().AllSealed()
	}) {
		if !harness.Sleep(ctx, 100*time.Millisecond) {
			return fmt.Errorf("the import is not sealed: %s", s.describe())
		}
	}
	return nil
}

// trade is one client's life, which lasts as long as the faults. Where the cluster takes keys, every second
// group has them.
func (s *simulation) trade(ctx, faulty context.Context, nonce byte, longestPause time.Duration) error {
	c := &client{sim: s}
	if err := c.open(ctx, nonce); err != nil {
		return err
	}
	takesKeys := leased(s.seed) || programOf(s.seed) >= state.Version2
	for group := 0; faulty.Err() == nil; group++ {
		name := c.number
		if takesKeys && group%2 == 1 {
			name = c.withKeys
		}
		if _, err := c.send(ctx, name(s.nextTransitions())); err != nil {
			return err
		}
		time.Sleep(s.random.upTo(longestPause))
	}
	return nil
}

// nextTransitions returns the next few transitions of the flow.
func (s *simulation) nextTransitions() []command.Transition {
	ts := make([]command.Transition, 1+s.random.below(4))
	s.flowMu.Lock()
	defer s.flowMu.Unlock()
	for i := range ts {
		s.flow.Next(&ts[i])
		s.withdrawal(&ts[i])
	}
	return ts
}

// mine mines until ctx ends. After the faults it mines faster, because a run then only waits for finality.
func (s *simulation) mine(ctx, faulty context.Context) {
	for harness.Sleep(faulty, blockTime) {
		s.l1.mine(true)
	}
	for harness.Sleep(ctx, blockTime/3) {
		s.l1.mine(false)
	}
}

// watch checks the invariants after each step.
func (s *simulation) watch(ctx context.Context) {
	for harness.Sleep(ctx, 20*time.Millisecond) {
		for _, r := range s.replicas {
			s.checks.heads(r.id, r.current().machine)
			s.checks.notAhead(r.id, r.current().machine)
		}
		s.checks.chain(s.l1.state())
		if leased(s.seed) {
			s.must(s.grants.attested(s.l1.state()))
		}
	}
}

// finish waits until everything is final and compares.
func (s *simulation) finish(ctx context.Context) error {
	for !s.settled() {
		if !harness.Sleep(ctx, 100*time.Millisecond) {
			return errors.Join(fmt.Errorf("not settled: %s", s.describe()), s.balanced())
		}
	}
	s.summary.Acknowledged, s.summary.Unknown = len(s.acked.records), s.acked.unknown
	s.summary.Batches = int(s.replicas[0].current().machine.Position().Batch)
	s.summary.Seals = s.checks.count()
	h := s.history()
	s.summary.Withdrawals = len(h.withdrawals)
	for _, e := range h.entries {
		if e.Kind == command.Deposit {
			s.summary.Deposits++
		}
	}
	s.summary.Orphaned, s.summary.Epochs = int(s.orphaned.Load()), len(s.grants.all)
	rollbacks := s.replicas[0].current().machine.Cursor().Rollbacks()
	s.summary.Rollbacks = countRollbacks(rollbacks, false)
	for _, r := range s.acked.records {
		if s.removed(r.receipt) {
			s.summary.Reverted++
		}
	}
	return errors.Join(
		s.grants.check(s.acked.records, rollbacks), s.retryAll(ctx), s.againstModel(), s.onTime(),
		s.checks.final(s.l1.state()),
	)
}

// onTime checks the log's time, however wrong one replica's clock is.
func (s *simulation) onTime() error {
	if off := time.Since(time.UnixMilli(s.replicas[0].current().machine.Status().ClockMs)); off.Abs() > clockTolerance {
		return fmt.Errorf("the log's time is %v behind", off)
	}
	return nil
}

// balanced returns an error while money is on its way between L1 and the state.
func (s *simulation) balanced() error {
	h := s.history()
	return h.compareWith(s.l1.state())
}

func (s *simulation) settled() bool {
	first := s.replicas[0].current().machine.Position()
	if s.l1.queueing() || s.balanced() != nil {
		return false
	}
	for _, r := range s.replicas {
		if r.current().machine.Status().Lease.State == fsm.LeaseHeld { // the last holder has stopped, so it must expire
			return false
		}
		h, p := r.current().machine.Cursor().Heads(), r.current().machine.Position()
		if !r.current().machine.Status().AllSealed() || h.Finalized != h.Sealed || p.Batch != first.Batch || p.Root != first.Root || h.Sealed == 0 {
			return false
		}
	}
	return true
}

func (s *simulation) describe() string {
	var text strings.Builder
	for _, r := range s.replicas {
		_, _ = fmt.Fprintf(&text, "%s %+v %+v %v open %d, lease held %t; ", r.id,
			r.current().machine.Cursor().Heads(), r.current().machine.Position().Index,
			r.current().node.Status().State, r.current().machine.Status().Open.Transitions,
			r.current().machine.Status().Lease.State == fsm.LeaseHeld)
	}
	return text.String()
}
