package simulation

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/jepsen/loopback"
	"github.com/holdfast-rollup/holdfast/jepsen/simtime"
	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/ledger"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	rpcclient "github.com/holdfast-rollup/holdfast/rpc/client"
)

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
	runLimit = 10 * time.Minute // of simulated time
	// settleLimit is how long everything may take to become final after the faults.
	settleLimit = 90 * time.Second
)

type simulation struct {
	plan
	day           day
	watcherAddr   string
	altDA         string // the server's URL, if the deployment has one
	seed          uint64
	root          string // holds the data directories, keys and backups
	disks         disks
	outside       *process // clients, provers, the watcher and the operator
	api           *rpcclient.Client
	first         *lineage
	lineage       atomic.Pointer[lineage] // the newest
	vouched       atomic.Uint64           // the highest sequence whose checksums a core has ever stated correctly
	random        *random
	schedule      *random // draws the faults, so that the order of goroutines does not change them
	net           *network
	l1            *l1
	archive       sync.Map                      // an object by name
	archiveHung   atomic.Pointer[chan struct{}] // closed at the end of the latest hang of the whole archive
	archiveDown   atomic.Bool
	stopsSessions atomic.Bool // the operator has activated the version from which sessions stop at rollbacks
	archiveFaults sync.Map    // the time of the last one, by folder
	ledger        *ledger.Ledger
	applying      sync.Mutex // held from the application of an entry until it is checked
	decisions     decisions
	anchors       anchorHistory
	events        eventCounters
	unreliable    atomic.Bool // L1, archive, executors and provers fail now and then
	replicas      []*replica
	acked         acknowledged
	checks        *checks
	summary       Summary
	log           *slog.Logger
	trace         *trace
	flowMu        sync.Mutex // guards flow
	flow          workload.Flow
	setup         []command.Transition
	imported      uint64 // the last batch of the import, which no incident removes
	traders       traders
	orphaned      atomic.Int64 // deposits that a reorganization took out of the record
}

// outsideBubbles runs functions outside any testing/synctest bubble.
var outsideBubbles = func() chan<- func() {
	functions := make(chan func())
	go func() {
		for f := range functions {
			go f()
		}
	}()
	return functions
}()

// Run simulates one seed and returns the first broken invariant. It leaves the replicas' data directories in dir.
//
// Unless the process runs under package simtime, the run uses the real clock and has few faults. It then leaves the
// caller's synctest bubble, if there is one, because real sockets would stop that bubble's clock.
func Run(ctx context.Context, seed uint64, dir string, log *slog.Logger) (summary Summary, err error) {
	if simtime.Active() {
		return run(ctx, seed, dir, log, new(trace))
	}
	var cancelled atomic.Bool
	var running sync.Mutex // unlike a channel, it may cross the bubble's border
	defer context.AfterFunc(ctx, func() { cancelled.Store(true) })()
	running.Lock()
	outsideBubbles <- func() { //nolint:contextcheck // ctx belongs to the bubble
		defer running.Unlock()
		detached, cancel := context.WithCancel(context.Background())
		defer cancel()
		go func() {
			await(runLimit, func() bool { return cancelled.Load() || detached.Err() != nil })
			cancel()
		}()
		summary, err = run(detached, seed, dir, log, new(trace))
	}
	running.Lock()
	defer running.Unlock()
	return summary, err
}

// run is Run with the caller's trace.
func run(ctx context.Context, seed uint64, dir string, log *slog.Logger, tr *trace) (Summary, error) {
	tr.began, tr.reached = time.Now(), map[string]int{}
	ctx, cancel := context.WithTimeout(ctx, runLimit)
	defer cancel()
	d := newRandom(seed)
	s := &simulation{
		plan: planOf(seed), seed: seed, root: dir, random: d, schedule: newRandom(^seed), net: newNetwork(d),
		log: log, trace: tr,
	}
	tr.note("setup", "%+v", s.deployment)
	tr.note("plan", "%s", strings.Join(s.names(), ", "))
	if s.ledger = ledger.New(s.earlyCredit, s.must); s.frugal {
		s.ledger.LimitRollbacks(versionsKept - 1)
	}
	s.first = &lineage{Cluster: s.ledger.NewCluster()}
	s.lineage.Store(s.first)
	s.l1, s.outside = newL1(s), s.newProcess(&replica{id: "outside"})
	defer s.outside.powerOff()
	s.checks = newChecks(func() {
		tr.note("FLAGGED", "a check fails, and the run ends")
		cancel()
	})
	if s.must(s.install(ctx)); s.checks.err() == nil {
		s.must(s.play(ctx, cancel))
	}
	s.crashAll()
	s.summary.Events = s.events.load()
	s.summary.Reorgs = s.summary.Events.counts[reorg]
	return s.summary, s.checks.err()
}

// install deploys the contract, and starts the replicas.
func (s *simulation) install(ctx context.Context) (err error) {
	if s.flow, err = workload.Generator(s.seed, workload.Options{Accounts: 12, Markets: 2, Live: 40}); err != nil {
		return err
	}
	s.setup = s.flow.Setup()
	for _, id := range []string{"a", "b", "c", "d", "e"}[:s.replicaCount] {
		s.replicas = append(s.replicas, &replica{id: id, addr: s.freeAddress(), rpcAddr: s.freeAddress()})
	}
	if err = errors.Join(os.MkdirAll(s.root, 0o750), s.writeSecrets(), s.followSyncs(), s.l1.serveEndpoints()); err != nil {
		return err
	}
	if s.primary == inAltDA {
		err = s.serveAltDA()
	}
	if err = errors.Join(err, s.l1.deploy(ctx, s.setup)); err != nil {
		return err
	}
	s.traders = newTraders(s.setup)
	s.random.faulty.Store(simtime.Active())
	for _, r := range s.replicas {
		s.start(r, nil)
	}
	s.api, err = s.connect(s.outside.dial)
	return err
}

// freeAddress reserves an address at which a replica can listen in all its lives.
func (s *simulation) freeAddress() string {
	l, err := loopback.Listen()
	if s.must(err); err != nil {
		return ""
	}
	s.must(l.Close())
	return l.Addr().String()
}

// must ends the run if there is an error.
func (s *simulation) must(err error) {
	if err != nil {
		s.checks.fail("%w", err)
	}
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
	defer func() { _ = s.api.Close() }()
	if err := errors.Join(s.importBook(ctx), s.awaitImportSealed(ctx)); err != nil {
		return err
	}
	background.Go(func() { s.claimWithdrawals(ctx, faulty) })
	if s.limited {
		s.limitWithdrawals()
	}
	if s.preferred > 0 {
		s.preferLeaders()
	}
	if s.watched {
		s.watcherAddr = s.freeAddress()
		background.Go(func() { s.must(s.runWatcher(ctx, faulty)) })
	}
	if s.proved {
		background.Go(func() { s.must(s.prove(ctx)) })
	}
	if s.program >= state.Version2 {
		clients.Go(func() { s.requestExits(faulty) })
	}
	clients.Go(func() { s.disturbL1(faulty) })
	clients.Go(func() { s.makeDeposits(faulty) })
	clients.Go(func() { s.read(faulty) })
	clients.Go(func() { s.awaitHeads(faulty) })
	for _, w := range watches {
		clients.Go(func() { s.keepWatching(faulty, w) })
	}
	if s.leased {
		background.Go(func() { s.attest(ctx) })
		clients.Go(func() { s.must(s.trade(ctx, faulty, 3*time.Second)) }) // without the lease
		clients.Go(func() { s.creditLate(faulty) })
		clients.Go(func() { s.must(s.compete(ctx, faulty, "primary")) })
		clients.Go(func() { s.must(s.compete(ctx, faulty, "standby")) })
	} else {
		clients.Go(func() { s.must(s.trade(ctx, faulty, 400*time.Millisecond)) })
		clients.Go(func() { s.must(s.trade(ctx, faulty, 400*time.Millisecond)) })
		clients.Go(func() { s.must(s.tradeInSessions(ctx, faulty)) })
	}
	s.injectFaults()
	s.trace.note("calm", "the faults end, and everything must become final")
	endFaults()
	unsettled := time.AfterFunc(settleLimit, cancel)
	if clients.Wait(); len(s.defects) > 0 && simtime.Active() {
		s.repairMinority(ctx)
	}
	err := s.finish(ctx)
	if unsettled.Stop(); err == nil && s.freezes && simtime.Active() {
		return s.lastDay(ctx)
	}
	return err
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
	for _, r := range s.replicas {
		s.imported = max(s.imported, r.current().machine.Position().Batch)
	}
	return nil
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
		if s.leased {
			s.must(s.attested(s.l1.state()))
		}
	}
}

// finish waits until everything is final and compares.
func (s *simulation) finish(ctx context.Context) (err error) {
	for !s.settled() {
		if !harness.Sleep(ctx, 100*time.Millisecond) {
			return fmt.Errorf("not settled: %w", errors.Join(s.balanced(), errors.New(s.describe())))
		}
	}
	final := s.l1.finalState()
	truth := final.Committed[final.Verified-1]
	s.summarize(truth)
	s.events[exitCancel].Add(int64(s.ledger.Account()))
	if s.watched {
		err = s.compareWatcher(ctx)
	}
	s.inspect()
	s.summary.Epochs = int(s.events[engineLeads].Load())
	for l := s.first; l != nil; l = l.next {
		s.summary.Epochs += len(l.grants.all)
		err = errors.Join(err, l.grants.check(s.acked.records, slices.Concat(l.rollbacks, l.settlements)))
	}
	return errors.Join(err, s.retryAll(ctx), s.retryOldKeys(ctx), s.checkFunds(truth), s.onTime(), s.balanced())
}

func (s *simulation) summarize(truth batch.Header) {
	transitions, withdrawals := s.ledger.History(truth.Hash())
	s.summary.Acknowledged, s.summary.Unknown = len(s.acked.records), int(s.acked.unknown.Load())
	s.summary.Batches, s.summary.Seals = int(truth.Number), s.checks.count()
	s.summary.Withdrawals, s.summary.Orphaned = len(withdrawals), int(s.orphaned.Load())
	for _, t := range transitions {
		if t.Kind == command.Deposit {
			s.summary.Deposits++
		} else if t.Kind == command.InboxExit && t.Amount > 0 {
			s.count(exitPaid)
		}
	}
	for _, r := range s.acked.records {
		if r.receipt.GetCode() == 0 && !s.current().Stands(r.request) {
			s.summary.Reverted++
		}
	}
}

// onTime checks the log's time, however wrong one replica's clock is. It writes first, because that time advances only
// with the log's entries.
func (s *simulation) onTime() error {
	if err := s.atLeader((*process).probeWrite); err != nil {
		return err
	}
	if off := time.Since(time.UnixMilli(s.newest().Status().ClockMs)); off.Abs() > clockTolerance {
		return fmt.Errorf("the log's time is %v behind", off)
	}
	return nil
}

// balanced returns an error until the cluster's history is final, and no money is on its way between L1 and the state.
func (s *simulation) balanced() error { return s.current().Unsettled(&s.l1.state().Contract) }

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
