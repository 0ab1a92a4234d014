package manager_test

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"log/slog"
	"math"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/jepsen/inprocess"
	"github.com/holdfast-rollup/holdfast/jepsen/simtime"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	"github.com/holdfast-rollup/holdfast/sync/aside"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/da/altserver"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
	"github.com/holdfast-rollup/holdfast/sync/layer1/counterpart"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/kzg"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
	"github.com/holdfast-rollup/holdfast/sync/manager"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/evidence"
)

const poll = 50 * time.Millisecond

const (
	// parallelRigs is how many rigs run at a time: they wait more than they work.
	parallelRigs = 4 / slow
	// patience is how long a rig waits for anything: much longer than a busy machine takes.
	patience = slow * 4 * time.Minute
)

// TestMain lets more tests run at a time than there are processors, unless -parallel is given.
func TestMain(m *testing.M) {
	// As in a replica's process. Otherwise low-priority threads, which a busy machine seldom runs, hold all of GOMAXPROCS.
	aside.MakeRoom()
	flag.Parse()
	said := false
	flag.Visit(func(f *flag.Flag) { said = said || f.Name == "test.parallel" })
	if !said {
		if err := flag.Set("test.parallel", strconv.Itoa(parallelRigs)); err != nil {
			panic(err)
		}
	}
	guestCache = zkvm.SharedCache(context.Background())
	if os.Getenv(counterpart.KindEnv) != "" { // that L1 is another process
		m.Run()
		return
	}
	simtime.Main(m)
}

// guestCache holds the compiled guest. It is filled before any test, or a test's first run would differ from its replay.
var guestCache string

// pace is the factor by which blocks and polls are rarer on a kind of L1: a request to a program costs several times as much.
func pace(kind counterpart.Kind) int {
	if kind == counterpart.Embedded || kind == counterpart.Osaka {
		return 1
	}
	return 4
}

// The chain's development accounts, by their roles.
const (
	ownerKey     = iota
	submitterKey // signs commits
	proverKey    // signs verifications
	guardianKey
	strangerKey // has funds and no role
	aliceKey
	bobKey
)

// flowOwner owns the session of the flow.
const flowOwner = "owner of the flow"

// replica is one node with everything it has in production but the API.
type replica struct {
	id      string
	dir     string
	machine *fsm.Machine
	node    *cluster.Node
	manager *manager.Manager
	on      *inprocess.Replica
}

// rig is three replicas on real disks and TCP, an archive, an executor, and a chain with real RPC.
type rig struct {
	t         testing.TB
	chain     counterpart.Chain
	client    *layer1.Client // the test's own: a busy machine may take its time
	contract  [20]byte
	da        *da.Set
	primary   da.ProviderID // 0: the archive
	finalized uint64        // depth at which L1's blocks are final; 0: 4, or 24 where deposits are credited before
	// replicasClient is the L1 client that all replicas share, unless clientOf gives each its own.
	replicasClient *layer1.Client
	clientOf       func(id string) *layer1.Client
	depth          uint32        // at which deposits are credited; 0: at finality
	anchorDepth    uint64        // depth at which an anchor counts; 0: 1
	exitDeadline   time.Duration // of contract 2, which runs program 2; 0: contract 1
	rollup         bool
	marks          bool // the leader writes high-water marks, and checks them at its start
	archiveDir     string
	prover         *kzg.Prover
	alt            *flakyAltDA // the alt-DA server, if that is the primary
	// upgrading begins at the base version, as a cluster does whose operator may still return to the last release.
	upgrading bool
	// submitter signs the commits of every replica.
	submitter  *flakySigner
	proofs     bool // finality wants development proofs
	ranges     manager.RangePolicy
	commitWait time.Duration
	leaseTime  time.Duration               // length of a prover's lease; 0: longer than a test takes
	inputs     int64                       // limit of the inputs that wait for provers, in bytes; 0: no limit
	interval   time.Duration               // between checks; 0: 100 ms
	slot       time.Duration               // between L1 blocks, with six polls in each; 0: fast blocks
	silence    time.Duration               // Config.ExecutionPatience; 0: the manager's default
	strategy   consistency.Strategy        // empty: the leader does not reconcile by itself
	failing    atomic.Pointer[string]      // place at which a duty's steps end; nil for none
	spared     atomic.Int64                // how many steps pass that place first
	executor   manager.Executor            // an *zkvm.Executor unless the test says otherwise
	executors  map[string]manager.Executor // of single replicas instead
	death      *death                      // of leaders, by place; nil for none
	fatal      func(id string, err error)  // of a replica that ends itself; nil: the test fails
	tune       func(*cluster.Config)       // nil for none
	unheard    atomic.Uint64               // no replica reports a root of batches up to this one
	peers      []cluster.Peer
	replicas   []*replica
	// wrapExecutor, if not nil, makes the rig's executor out of the real one.
	wrapExecutor func(manager.Executor) manager.Executor
	// ownParts, if not nil, gives each replica a submitter and an archive of its own, and lets leaders hand over.
	ownParts func(id string) (layer1.Signer, *da.Set)
	searches atomic.Int64 // for a successor
	frugal   bool         // replicas release the payload of a batch as soon as it is committed

	session  uint64
	sequence uint64
	flow     workload.Flow
	accepted uint64
}

func newRig(t *testing.T) *rig {
	t.Helper()
	return startRig(&rig{t: t})
}

// newRigOn is newRig with a primary DA provider.
func newRigOn(t *testing.T, primary da.ProviderID) *rig {
	t.Helper()
	return startRig(&rig{t: t, primary: primary})
}

// startRig starts the chain and the replicas, with the settings in r.
func startRig(r *rig) *rig {
	t := r.t
	t.Helper()
	r.archiveDir, r.primary = cmp.Or(r.archiveDir, t.TempDir()), cmp.Or(r.primary, da.ProviderArchive)
	r.submitter = &flakySigner{Signer: r.signer(submitterKey)}
	if r.depth > 0 { // deposits are credited long before they are final
		r.finalized = cmp.Or(r.finalized, 24)
	}
	r.finalized = cmp.Or(r.finalized, 4)
	ctx := t.Context()
	kind, err := counterpart.Chosen()
	r.check(err)
	r.chain, err = counterpart.Start(ctx, kind, embedded.Config{
		Interval:  cmp.Or(r.slot, time.Duration(pace(kind))*slow*150*time.Millisecond),
		SafeDepth: 2, FinalizedDepth: r.finalized, AllStates: true,
		BlobRetention: math.MaxUint64, // at this pace, blobs would expire while a slow machine still needs them
	})
	r.check(err)
	t.Cleanup(func() { r.check(r.chain.Close()) })
	r.client, r.replicasClient = r.dialL1(patience, r.chain.URL()), r.dialL1(5*time.Second, r.chain.URL())
	params := layer1.DeployParams{
		Owner: embedded.DevAddress(ownerKey), Submitter: embedded.DevAddress(submitterKey), Prover: embedded.DevAddress(proverKey),
		Guardian: embedded.DevAddress(guardianKey), ProgramVersion: 1,
	}
	if r.exitDeadline > 0 {
		params.ContractVersion, params.ProgramVersion = layer1.ContractVersion2, 2
		params.ExitDeadline, params.Rollup = r.exitDeadline, r.rollup
	}
	if r.proofs {
		params.Verifier, err = layer1.DeployDevelopmentVerifier(ctx, r.client, r.signer(ownerKey), developmentProgram)
		r.check(err)
	}
	deployed, err := layer1.Deploy(ctx, r.client, r.signer(ownerKey), params)
	r.check(err)
	r.contract = deployed.Contract
	config := da.Config{Primary: r.primary, Codec: da.CodecZstd, ArchiveURL: "file://" + r.archiveDir}
	config.Beacon.Endpoints = []string{r.chain.URL()}
	if r.primary == da.ProviderAltDA {
		config.AltDA.URL = r.altURL()
	}
	r.prover = kzg.NewProver()
	r.da, err = da.Open(ctx, config, layer1.NewContract(r.replicasClient, r.contract), r.prover.Hash)
	r.check(err)
	t.Cleanup(func() { r.check(r.da.Close()) })
	executor, err := compiled()
	r.check(err)
	r.executor = executor
	if r.wrapExecutor != nil {
		r.executor = r.wrapExecutor(executor)
	}

	r.startReplicas()
	r.flow, err = workload.Generator(1, workload.Options{Accounts: 50, Markets: 2, Live: 400})
	r.check(err)
	return r
}

// compiled is the executor of all rigs, because compiling the guest takes longer than a short test. It is released with the
// process.
var compiled = sync.OnceValues(func() (*zkvm.Executor, error) { //nolint:gochecknoglobals // made once
	return zkvm.Open(context.Background(), zkvm.Config{Concurrency: parallelRigs, CacheDir: guestCache})
})

func (r *rig) check(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// flakySigner is a signer that can be down.
type flakySigner struct {
	layer1.Signer
	down atomic.Bool
}

func (s *flakySigner) Sign(ctx context.Context, tx *types.Transaction, chainID uint64) (*types.Transaction, error) {
	if s.down.Load() {
		return nil, errors.New("the signer is down")
	}
	return s.Signer.Sign(ctx, tx, chainID)
}

// flakyAltDA is an alt-DA server that can be down, or lose its objects.
type flakyAltDA struct {
	server atomic.Pointer[altserver.Server]
	down   atomic.Bool
}

func (s *flakyAltDA) forget() { s.server.Store(altserver.New(altserver.Options{})) }

func (s *flakyAltDA) ServeHTTP(w http.ResponseWriter, q *http.Request) {
	if s.down.Load() {
		http.Error(w, "down", http.StatusServiceUnavailable)
		return
	}
	s.server.Load().ServeHTTP(w, q)
}

func (r *rig) altURL() string {
	r.alt = &flakyAltDA{}
	r.alt.forget()
	server := httptest.NewServer(r.alt)
	r.t.Cleanup(server.Close)
	return server.URL
}

func (r *rig) signer(key int) layer1.Signer {
	s, err := signer.NewKey(embedded.DevKey(key))
	r.check(err)
	return s
}

// startReplicas starts three replicas with a manager each.
func (r *rig) startReplicas() {
	o := inprocess.Options{
		IDs:     []string{"a", "b", "c"},
		Genesis: command.Genesis{ChainID: r.chain.ChainID(), Contract: r.contract, DepositDepth: r.depth},
		Attach:  r.attach, OnFatal: r.fatal, Configure: r.tune,
	}
	if r.frugal {
		o.Genesis.Limits = command.DefaultLimits()
		o.Genesis.Limits.RecentVersions, o.Genesis.Limits.RetainedBytes = 2, 1
	}
	if r.exitDeadline > 0 {
		o.Genesis.ProgramVersion = 2
	}
	if !r.upgrading {
		o.Genesis.MinVersion = fsm.Version
	}
	if r.fatal == nil {
		o.OnFatal = func(id string, err error) { r.t.Errorf("%s: %v", id, err) }
	}
	if os.Getenv("MANAGER_TEST_LOG") != "" {
		o.Logger = slog.New(slog.NewTextHandler(r.t.Output(), nil))
	}
	for _, id := range o.IDs {
		r.replicas = append(r.replicas, &replica{id: id})
	}
	nodes, err := inprocess.Start(o)
	r.check(err)
	r.t.Cleanup(func() { r.check(nodes.Close()) })
	r.peers = nodes.Peers
}

// attach puts a manager on a replica that has just opened.
func (r *rig) attach(on *inprocess.Replica) (detach func(), err error) {
	x := r.replicas[slices.IndexFunc(r.replicas, func(x *replica) bool { return x.id == on.ID })]
	x.on, x.dir, x.machine, x.node = on, on.Dir, on.Machine, on.Node
	client := r.replicasClient
	if r.clientOf != nil {
		client = r.clientOf(x.id)
	}
	submitter, providers := layer1.Signer(r.submitter), r.da
	var handOver func(context.Context, uint64) error
	if r.ownParts != nil {
		submitter, providers = r.ownParts(x.id)
		handOver = func(ctx context.Context, l1Block uint64) error {
			defer r.searches.Add(1)
			return on.Node.HandOverDuties(ctx, l1Block)
		}
	}
	var snapshots manager.Snapshots
	if r.marks {
		snapshots = x.node
	}
	slower := pace(r.chain.Kind())
	census := time.Duration(slower*slower) * 20 * time.Millisecond
	if r.slot > 0 {
		census = 10 * time.Second // as in production
	}
	x.manager, err = manager.New(manager.Config{
		NodeID:   x.id,
		Seal:     manager.SealPolicy{MaxTransitions: 200, MaxBytes: 1 << 20, MaxAge: 200 * time.Millisecond},
		Interval: cmp.Or(r.interval, time.Duration(slower)*100*time.Millisecond), ExecutionPatience: r.silence,
		CensusInterval: census,
		Proofs:         r.proofsConfig(x), Strategy: r.strategy, Submitters: allowed,
		L1: &manager.L1Config{
			Client: client, Contract: r.contract, Submitter: submitter, Prover: r.signer(proverKey),
			PollInterval: cmp.Or(r.slot/6, time.Duration(slower)*poll),
			Depth:        cmp.Or(r.anchorDepth, 1), BatchesPerAnchor: 4, Sidecars: r.prover,
			CommitWait: r.commitWait,
			Wait:       cost.Limits{Batches: 64, AgeMs: 60_000, Patience: 250},
		},
	}, manager.Parts{
		Machine: x.machine, Cluster: deafNode{x.node, &r.unheard}, Executor: cmp.Or(r.executors[x.id], r.executor),
		Evidence: evidence.NewStore(filepath.Join(x.dir, "evidence"), evidence.Limits{}),
		DA:       providers, Logger: on.Logger, Failpoint: r.failpoint, Snapshots: snapshots, HandOver: handOver,
	})
	if err != nil {
		return nil, err
	}
	x.manager.AwaitMarks(patience)
	x.manager.ProbeEvery(2 * poll)
	x.node.RunDuties(x.manager.Duties, patience)
	x.node.ServeProbes(x.manager.Probe)
	x.node.ServeExecutions(x.manager.Executions.Execute)
	ctx, stop := context.WithCancel(context.Background())
	var watching sync.WaitGroup
	watching.Go(func() { x.manager.Watch(ctx) })
	return func() { stop(); watching.Wait() }, nil
}

// deafNode is a node that has no reported roots up to a batch, as if the others had received those batches in a snapshot.
type deafNode struct {
	*cluster.Node
	unheard *atomic.Uint64
}

func (h deafNode) Roots(batch uint64) map[string]cluster.Root {
	if batch <= h.unheard.Load() {
		return nil
	}
	return h.Node.Roots(batch)
}

func (h deafNode) MajorityRoot(batch uint64) (cluster.Root, bool) {
	if batch <= h.unheard.Load() {
		return cluster.Root{}, false
	}
	return h.Node.MajorityRoot(batch)
}

// failpoint ends the steps of every duty at the place that the test names.
func (r *rig) failpoint(ctx context.Context, place string) error {
	if at := r.failing.Load(); at != nil && *at == place && r.spared.Add(-1) < 0 {
		return errors.New("the test ends this step: " + place)
	}
	if r.death != nil {
		return r.death.at(ctx, place)
	}
	return nil
}

func (r *rig) open(x *replica) {
	r.t.Helper()
	r.check(x.on.Open())
}

func (r *rig) close(x *replica) {
	if err := x.on.Stop(); err != nil {
		r.t.Error(err)
	}
	x.node = nil
}

// failover ends the leader's replica and brings it back under another leader.
func (r *rig) failover() {
	r.t.Helper()
	r.restart(r.leader())
}

// restart ends a replica and brings it back once there is a leader without it.
func (r *rig) restart(x *replica) {
	r.t.Helper()
	r.close(x)
	r.leader()
	r.open(x)
}

// restartWith gives a replica an executor of its own.
func (r *rig) restartWith(x *replica, executor manager.Executor) {
	r.t.Helper()
	r.close(x)
	if r.executors == nil {
		r.executors = map[string]manager.Executor{}
	}
	r.executors[x.id] = executor
	r.open(x)
}

func (r *rig) leader() *replica {
	r.t.Helper()
	var found *replica
	r.eventually("a leader", func() bool {
		found = r.leading()
		return found != nil
	})
	return found
}

// cursor returns the leader's cursor.
func (r *rig) cursor() *cursor.Cursor {
	r.t.Helper()
	return r.leader().machine.Cursor()
}

// heads returns the leader's heads.
func (r *rig) heads() cursor.Heads {
	r.t.Helper()
	return r.cursor().Heads()
}

// sealedHeader returns a batch of the leader's, perhaps without its payload.
func (r *rig) sealedHeader(n uint64) *fsm.SealedBatch {
	r.t.Helper()
	b, err := r.leader().machine.SealedHeader(n)
	r.check(err)
	return b
}

func (r *rig) propose(t command.Type, body []byte) {
	r.t.Helper()
	result, err := r.leader().node.Propose(r.t.Context(), t, body)
	r.check(err)
	r.check(result.Err)
}

// leading returns the replica that leads and runs the duties; nil if none does.
func (r *rig) leading() *replica {
	for _, x := range r.replicas {
		if x.node != nil && x.node.IsLeader() && x.manager.Leads() {
			return x
		}
	}
	return nil
}

// submit sends n transitions of the flow, the setup first, through one session.
func (r *rig) submit(n int) {
	r.t.Helper()
	if r.session == 0 {
		r.openSession()
		r.send(r.flow.Setup())
	}
	ts := make([]command.Transition, 0, n)
	for range n {
		var t command.Transition
		if r.flow.Next(&t) {
			ts = append(ts, t)
		}
	}
	r.send(ts)
}

func (r *rig) openSession() {
	r.t.Helper()
	body := command.SessionOpen{Nonce: [16]byte{1}, Owner: flowOwner, TimeMs: time.Now().UnixMilli()}.Append(nil)
	r.eventually("a session", func() bool {
		result, err := r.leader().node.Propose(r.t.Context(), command.TypeSessionOpen, body)
		if err != nil {
			return false // the leader changed; the nonce makes it one session
		}
		r.check(result.Err)
		r.session = result.Session
		return true
	})
}

func (r *rig) send(ts []command.Transition) {
	r.t.Helper()
	for len(ts) > 0 {
		group := ts[:min(len(ts), 100)]
		ts = ts[len(group):]
		subs := make([]command.Submission, len(group))
		for i := range group {
			r.sequence++
			subs[i] = command.Submission{Session: r.session, Sequence: r.sequence, Transition: group[i]}
		}
		receipts := r.sendGroup(subs)
		for _, receipt := range receipts {
			if receipt.Code == 0 {
				r.accepted++
			}
		}
	}
}

// sendGroup retries the same sequences until they are answered.
func (r *rig) sendGroup(subs []command.Submission) []session.Receipt {
	r.t.Helper()
	acks := []command.Ack{{Session: r.session, Low: subs[0].Sequence - 1}}
	var receipts []session.Receipt
	r.eventually("receipts", func() bool {
		ctx, cancel := context.WithTimeout(r.t.Context(), 2*time.Second)
		defer cancel()
		var err error
		receipts, _, err = r.leader().node.Submit(ctx, subs, acks)
		return err == nil
	})
	for _, receipt := range receipts {
		if receipt.Status != session.Executed && receipt.Status != session.Duplicate {
			r.t.Fatalf("sequence %d: status %v", receipt.Sequence, receipt.Status)
		}
	}
	return receipts
}

// awaitContractFinal waits until no reorganization can remove the contract.
func (r *rig) awaitContractFinal() {
	r.t.Helper()
	r.eventually("the contract is final", func() bool {
		_, err := r.l1Contract().Inspect(r.t.Context(), 0, layer1.Finalized)
		return err == nil
	})
}

// submitUntilIncluded submits, and leaves the chain stalled with an anchor in a block that is not final. On a chain that runs, a
// late poll would find the block and its finality at once.
func (r *rig) submitUntilIncluded(n int) {
	r.t.Helper()
	r.awaitContractFinal()
	r.chain.Stall(true)
	before := r.chain.Head().Number
	r.submit(n)
	r.eventually("an anchor in a block", func() bool {
		r.mineFor(submitterKey)
		r.mineFor(proverKey)
		return slices.ContainsFunc(r.cursor().InFlight(), func(a cursor.Anchor) bool {
			return (a.Status == cursor.StatusIncluded || a.Status == cursor.StatusAtDepth) && a.Block.Number > before
		})
	})
}

// checkEstimates checks that the estimated gas of each kind of anchor is within a tenth of the used gas.
func (r *rig) checkEstimates() {
	r.t.Helper()
	sums := map[cursor.Kind]manager.Cost{}
	r.eventually("a receipt of each kind is measured", func() bool {
		clear(sums)
		for _, x := range r.replicas { // each measures the anchors that landed while it led
			for _, c := range x.manager.Anchorer.Costs() {
				sum := sums[c.Kind]
				sum.Receipts, sum.EstimatedGas, sum.Gas = sum.Receipts+c.Receipts, sum.EstimatedGas+c.EstimatedGas, sum.Gas+c.Gas
				sums[c.Kind] = sum
			}
		}
		return sums[cursor.Commit].Receipts > 0 && sums[cursor.Verify].Receipts > 0
	})
	for kind, c := range sums {
		if c.EstimatedGas*10 < c.Gas*9 || c.EstimatedGas*10 > c.Gas*11 {
			r.t.Errorf("%s: estimated %d gas, used %d in %d receipts", kind, c.EstimatedGas, c.Gas, c.Receipts)
		}
	}
}
