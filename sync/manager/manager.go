package manager

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/kzg"
	"github.com/holdfast-rollup/holdfast/sync/manager/internal/duty"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// Machine is the local replica: *fsm.Machine.
type Machine interface {
	Cursor() *cursor.Cursor
	Status() fsm.Status
	Sealed(batch uint64) (*fsm.SealedBatch, error)
	SealedHeader(batch uint64) (*fsm.SealedBatch, error)
	View(batch uint64) (*tree.View, error)
	WaitSealing(ctx context.Context) error
	Creditable() fsm.Creditable
	Suits(h batch.Header) error
	TryRedo(except command.Exceptions) (*fsm.RedoTrial, error)
	EachWithdrawal(first, last uint64, fn func(batch.Withdrawal)) error
	Subscribe(buffer int) *fsm.Subscription
}

// Cluster is the Raft node: *cluster.Node.
type Cluster interface {
	Propose(ctx context.Context, t command.Type, body []byte) (*fsm.Result, error)
	ConfirmLeadership(ctx context.Context) (term uint64, err error)
	ReadBarrier(ctx context.Context) (index uint64, err error)
	Roots(batch uint64) map[string]cluster.Root
	MajorityRoot(batch uint64) (cluster.Root, bool)
	Reachable() []string
	Execute(ctx context.Context, node string, batch uint64, sealed [32]byte) (cluster.Execution, error)
	IsLeader() bool
	SetAudit(a *cluster.Audit)
	Audits(term uint64) []cluster.Audit
	Replicas() int
	Yield(ctx context.Context, why string) error
	TimeMs() int64 // the log's, for every timestamp that enters it
	HearL1(unixMs int64, seen time.Time)
}

// Executor is the zkVM layer: *zkvm.Executor.
type Executor interface {
	Execute(ctx context.Context, input []byte) (*zkvm.Result, error)
}

// Config of a Manager.
type Config struct {
	NodeID string
	Seal   SealPolicy
	// Interval is the time between two checks of all layers (verification_interval).
	Interval time.Duration
	// Tolerance is the lag up to which the layers count as consistent (tolerance_threshold).
	Tolerance consistency.Tolerance
	// Strategy says how a divergence is reconciled (reconciliation_strategy).
	Strategy consistency.Strategy
	// ExecutionPatience is how often the leader checks that it still reaches the replica that executes a batch; 0 for 10 s. An
	// execution may take six times as long at first, and longer after no replica was fast enough.
	ExecutionPatience time.Duration
	// Submitters are the accounts whose foreign batches are adopted without an operator once L1 has verified them.
	Submitters [][20]byte
	// CoreOptional lets batches go to L1 without the trading core's attestation, unless the cluster has chosen otherwise.
	CoreOptional bool
	// ExecutorPaused leaves out the execute duty, and so every step that needs an execution.
	ExecutorPaused bool
	// SealOnly leaves out the checker and every duty but seal: a benchmark measures the cost of the others against it.
	SealOnly bool
	// CensusInterval is how often the leader asks every DA provider for one of the newest committed batches; 0 for never.
	CensusInterval time.Duration
	// Proofs is nil where finality needs no proofs: it then rests on the execution.
	Proofs *ProofsConfig
	// Checkpoints says when the leader makes one.
	Checkpoints CheckpointPolicy
	// L1 is nil without an L1: batches are then sealed, published and executed, and not anchored.
	L1 *L1Config
}

// Parts are the components that a Manager connects.
type Parts struct {
	Machine  Machine
	Cluster  Cluster
	Executor Executor
	Evidence Evidence // nil: none is kept
	// Attempts is the file in which this replica notes the batches that it executes and could not execute; "" for none.
	Attempts string
	DA       *da.Set
	// Snapshots takes the snapshots that become checkpoints. If it is nil, this replica makes no checkpoints and writes no
	// marks.
	Snapshots Snapshots
	// OnCopy says that this replica has started on a copy of a data directory.
	OnCopy bool
	// Memory returns the bytes of memory that the smallest member has, or 0 if that is unknown. The default limit of
	// records follows it. If it is nil, that limit stays as it is.
	Memory func() uint64
	// HandOver is cluster.Node.HandOverDuties. If it is nil, a leader that cannot do its duties keeps leading.
	HandOver func(ctx context.Context, l1Block uint64) error
	Logger   *slog.Logger
	// Failpoint is called between any two steps of every duty; nil in production.
	Failpoint Failpoint
}

// Manager runs the duties and the checker, and does an operator's operations. The methods of the Manager and of its parts may be
// called concurrently; Duties runs once at a time.
type Manager struct {
	*replica
	Checker    *Checker
	Executions *Executions
	Census     *Census
	Keeper     *Keeper
	Anchorer   *Anchorer // nil without an L1
	Prover     *Prover   // nil where finality needs no proofs

	runner     *duty.Runner
	sealer     *sealer
	publisher  *publisher
	verdicts   *verdicts
	reconciler *reconciler
	continuity *continuity
	successor  *successorFence // nil if this replica writes no marks
	late       sync.Map        // see dispatcher

	probeInterval time.Duration // see watchAbility
}

// New returns a Manager. It contacts no other system yet.
func New(config Config, parts Parts) (*Manager, error) {
	r := &replica{config: config, parts: parts, log: parts.Logger}
	m := &Manager{
		replica: r, Checker: newChecker(r), Keeper: newKeeper(r),
		runner: duty.NewRunner(r.log), probeInterval: defaultProbeInterval,
		sealer: &sealer{replica: r}, publisher: &publisher{r}, reconciler: &reconciler{replica: r, mailbox: make(mailbox)},
	}
	m.continuity = newContinuity(r)
	m.Keeper.continuity = m.continuity
	m.Census, m.verdicts = &Census{publisher: m.publisher}, &verdicts{Checker: m.Checker}
	if config.Proofs != nil {
		m.Prover = newProver(r, *config.Proofs)
	}
	m.Executions = &Executions{replica: r, prover: m.Prover, attempts: openAttempts(parts.Attempts, r.log)}
	if config.L1 == nil {
		return m, nil
	}
	r.l1 = &l1Reader{config: *config.L1, contract: layer1.NewContract(config.L1.Client, config.L1.Contract).Hinted(r.sealTime)}
	r.l1.config.BatchesPerAnchor = cmp.Or(config.L1.BatchesPerAnchor, defaultBatchesPerAnchor)
	if r.writesMarks() {
		m.successor = newSuccessorFence(r)
	}
	var err error
	if m.Anchorer, err = newAnchorer(r, m.publisher, m.Prover); err != nil {
		return nil, fmt.Errorf("manager: %w", err)
	}
	return m, nil
}

// Duties runs the leader's duties until ctx ends. It has the form that cluster.Node.RunDuties wants.
func (m *Manager) Duties(ctx context.Context, term uint64) error {
	m.log.InfoContext(ctx, "duties begin", slog.Uint64("term", term))
	defer m.log.InfoContext(ctx, "duties have ended", slog.Uint64("term", term))
	m.term.Store(term)
	if m.Prover != nil {
		m.Prover.queue.Begin(term)
		defer m.Prover.queue.End()
	}
	m.leading.Store(&ctx)
	defer m.leading.Store(nil)
	m.continuity.begin(ctx)
	var group sync.WaitGroup
	for _, d := range m.duties() {
		group.Go(func() { m.runner.Run(ctx, d) })
	}
	group.Go(func() { m.runner.Watch(ctx, m.parts.Cluster.Yield) })
	if m.parts.HandOver != nil && !m.config.SealOnly {
		group.Go(func() { m.watchAbility(ctx) })
	}
	group.Wait()
	return nil
}

// maxExecuteDelay is longer than the default backoff: an execution that lacks memory fails again, and costs a core meanwhile.
const maxExecuteDelay = 30 * time.Second

// duties lists the loops of one leadership. Each finds its work in the replicated state; none calls another.
func (m *Manager) duties() []duty.Loop {
	dispatch := newDispatcher(m.Executions, &m.late)
	var room chan struct{}
	if m.Prover != nil {
		room = m.Prover.room
	}
	ds := []duty.Loop{
		{Name: "seal", Idle: 10 * time.Millisecond, Step: m.continuity.unlessBehind(m.sealer.sealStep)},
		{
			Name: "execute", Idle: 50 * time.Millisecond, MaxBackoff: maxExecuteDelay, Wake: room,
			Step: dispatch.step, End: dispatch.wait,
		},
		{Name: "report", Idle: 50 * time.Millisecond, Step: m.reportStep},
		{Name: "verdict", Idle: m.config.Interval, Wake: m.Checker.reported, Step: m.verdicts.verdictStep},
	}
	if m.config.SealOnly {
		return ds[:1]
	}
	ds = append(ds, m.publisher.publishDuties(m.continuity)...)
	ds = append(ds, duty.Loop{Name: "trail", Idle: 100 * time.Millisecond, Step: (&trail{replica: m.replica}).step})
	ds = append(ds, duty.Loop{Name: "replay", Idle: 100 * time.Millisecond, Step: m.replayStep})
	ds = append(ds, duty.Loop{Name: "core", Idle: 100 * time.Millisecond, Step: m.coreStep})
	if m.parts.Memory != nil {
		ds = append(ds, duty.Loop{Name: "records", Idle: time.Second, Step: m.recordLimitStep})
	}
	if m.config.ExecutorPaused {
		ds = slices.DeleteFunc(ds, func(d duty.Loop) bool { return d.Name == "execute" })
	}
	if m.l1 != nil {
		// Retries keep the poll interval, so anchoring continues within two polls of L1's return, however long L1 was away.
		poll := m.l1.config.PollInterval
		ds = append(ds,
			duty.Loop{
				Name: "follow", Idle: poll, MaxBackoff: poll, Step: m.onceWarm(m.Anchorer.followStep),
				End: m.Anchorer.readBack.stop,
			},
			duty.Loop{Name: "reconcile", Idle: poll, MaxBackoff: poll, Step: m.onceWarm(m.reconciler.reconcileStep)},
			duty.Loop{Name: "credit", Idle: 50 * time.Millisecond, Step: m.Anchorer.creditStep},
			duty.Loop{
				Name: "anchor", Idle: 50 * time.Millisecond, MaxBackoff: poll, Step: m.onceWarm(m.Anchorer.anchorStep),
			},
		)
		ds = append(ds, duty.Loop{Name: "catalog", Idle: catalogPolls * poll, Step: (&cataloguer{replica: m.replica}).step})
		if m.Prover != nil {
			ds = append(ds, duty.Loop{Name: "range", Idle: 50 * time.Millisecond, Step: m.Prover.rangeStep})
		}
		if m.config.CensusInterval > 0 {
			census := m.onceWarm(m.Census.censusStep)
			ds = append(ds, duty.Loop{Name: "census", Idle: m.config.CensusInterval, Step: census})
			refill := m.onceWarm((&refiller{replica: m.replica}).step)
			ds = append(ds, duty.Loop{Name: "refill", Idle: m.config.CensusInterval, Step: refill})
		}
	}
	if m.successor != nil {
		ds = append(ds, duty.Loop{Name: "notice", Idle: minLookInterval, Step: m.successor.noticeStep})
	}
	return append(ds, m.Keeper.duties()...)
}

// onceWarm returns a step that first waits for the trusted setup, if payloads go into blobs. The first use of a blob
// would wait for it too, but not end with the leadership, and on a busy machine the replica would exit for that.
func (m *Manager) onceWarm(step func(context.Context) (bool, error)) func(context.Context) (bool, error) {
	if m.parts.DA == nil || m.parts.DA.PrimaryID() != da.ProviderBlob {
		return step
	}
	return func(ctx context.Context) (bool, error) {
		if err := kzg.Await(ctx); err != nil {
			return false, fmt.Errorf("read the trusted setup of blobs: %w", err)
		}
		return step(ctx)
	}
}

// Watch runs the work of every replica until ctx ends: it compares the layers, keeps inputs for provers, and reads the funds.
func (m *Manager) Watch(ctx context.Context) {
	if m.config.SealOnly {
		<-ctx.Done()
		return
	}
	var beside sync.WaitGroup
	defer beside.Wait()
	if m.Prover != nil {
		beside.Go(func() { m.Prover.keepInputs(ctx) })
	}
	if m.Anchorer != nil {
		beside.Go(func() { m.Anchorer.watchFunds(ctx) })
	}
	if m.successor != nil {
		beside.Go(func() { m.successor.watch(ctx) })
	}
	beside.Go(func() { m.continuity.prepare(ctx) })
	m.Checker.watch(ctx)
}

// DutyStatus is the state of one duty: its Name, its Steps that made progress, its Failures in a row, the Err of its last
// step, when a step last Failed, and the time at which the Step in flight began (zero if there is none).
type DutyStatus = duty.Status

// Status returns the state of each duty on this replica, sorted by name. After leadership it returns their last state.
func (m *Manager) Status() []DutyStatus { return m.runner.Statuses() }
