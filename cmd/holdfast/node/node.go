package node

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"runtime"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/tree/fast"
	"github.com/holdfast-rollup/holdfast/rpc/server"
	"github.com/holdfast-rollup/holdfast/rpc/web"
	"github.com/holdfast-rollup/holdfast/sync/aside"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/manager"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/evidence"
)

// A replica stops when its context ends, which is a clean end, or when one of its parts fails for good. The first of
// these events decides the result of Run.

// dutyLimit is how long a duty may go on after its leadership has ended. After that the process ends.
const dutyLimit = 10 * time.Second

// Options are the configuration and the parts of a replica.
type Options struct {
	Config  *config.Config
	Version string
	Logger  *slog.Logger
	// LogLevel, if set, is the logger's level, which operators may change.
	LogLevel *slog.LevelVar
	// RPC and HTTP, if set, are used instead of listening on the configured addresses.
	RPC, HTTP net.Listener
	// Raft, if set, is used instead of listening on raft.bind.
	Raft net.Listener
	// ExecutorCommand, if set, is the program that executes batches, with its first arguments (see
	// zkvm.OpenProcesses). Without it this process executes them.
	ExecutorCommand []string
	// Ready, if set, is called once, when the replica serves its API.
	Ready func(*Replica)
	// Failpoint is passed to the manager. Only tests set it.
	Failpoint manager.Failpoint
}

// Replica gives the process access to its running replica.
type Replica struct {
	Machine *fsm.Machine
	Cluster *cluster.Node
	Manager *manager.Manager
}

// Run runs one replica until ctx ends (nil) or a part of it fails.
func Run(ctx context.Context, o Options) error {
	aside.MakeRoom()
	defer runtime.KeepAlive(reserveHeap())
	return run(ctx, o)
}

func run(ctx context.Context, o Options) (err error) {
	cfg, log := o.Config, o.Logger.With("node", o.Config.Node.ID)
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	fatal := breaker(log, stop)

	// The sockets come first, because a port in use is the operator's commonest mistake.
	sockets, err := listen(ctx, o)
	if err != nil {
		return err
	}
	defer sockets.close()

	// The identity of this replica.
	credentials, err := OpenCredentials(cfg)
	if err != nil {
		return err
	}

	// The state, and the feed that it reports seals to.
	feed := cluster.NewSealFeed()
	machine := newMachine(log, feed, fatal)
	metrics := newMetrics(o.Version)

	// The layers come before the log is opened, so that a wrong key or archive ends the start here.
	layers, err := openLayers(ctx, o, log)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, layers.close()) }()

	// The log. From here on the replica votes and applies entries.
	clusterCfg := clusterConfig(cfg, sockets, credentials, feed, fatal)
	clusterCfg.Begin = (&beginner{cfg: cfg, layers: layers, log: log}).begin
	raft, err := cluster.Open(ctx, clusterCfg, machine, o.Logger) // the cluster adds the node's name to its logger itself
	if err != nil {
		return fmt.Errorf("open cluster: %w", inUse("raft.bind", cfg.Raft.Bind, err))
	}
	closeCluster := sync.OnceValue(func() error { return shutDown(raft, cfg.Node.ShutdownTimeout) })
	defer func() { err = errors.Join(err, closeCluster()) }()

	// The duties, which run while this replica leads, and the checker, which runs on every replica.
	mgr, err := startManager(o, layers, metrics, machine, raft, log)
	if err != nil {
		return err
	}
	metrics.source.Store(&source{
		machine: machine, cluster: raft, manager: mgr, anchoring: cfg.Anchoring(), policy: cfg.ZKVM.Proofs, credentials: credentials,
		archive: newArchiveRoom(cfg.ArchiveDirectory(), storage.FileSystemOf),
	})

	p := &parts{
		machine: machine, cluster: raft, layers: layers, manager: mgr, metrics: metrics, credentials: credentials, sockets: sockets, log: log,
	}
	return p.serve(ctx, o, closeCluster)
}

// parts are the parts of a running replica that serve needs.
type parts struct {
	machine     *fsm.Machine
	cluster     *cluster.Node
	layers      *layers
	manager     *manager.Manager
	metrics     *metrics
	credentials *mtls.Store
	sockets     *sockets
	log         *slog.Logger
}

// serve serves the API and HTTP until ctx ends or a part fails. Then it drains them.
func (p *parts) serve(ctx context.Context, o Options, closeCluster func() error) error {
	cfg, machine, sockets, log := o.Config, p.machine, p.sockets, p.log
	stopTraces, err := p.metrics.startTraces(ctx, o, machine, log)
	if err != nil {
		return err
	}
	defer stopTraces()
	api, err := p.newServer(o)
	if err != nil {
		return err
	}
	grpcServer := grpc.NewServer(api.Options()...)
	api.Register(grpcServer)
	site := newSite(cfg, p.metrics.registry, machine, api, p.cluster.Leader, p.credentials)
	if site.api, err = web.New(api, apiOptions(cfg, p.credentials)); err != nil {
		return err
	}

	g, gctx := errgroup.WithContext(context.WithoutCancel(ctx))
	work, stopWork := context.WithCancel(gctx) // ends after the drain, not with ctx
	defer stopWork()
	g.Go(func() error { return api.Run(work) })
	g.Go(func() error { p.manager.Watch(work); return nil })
	g.Go(func() error { p.layers.warm(log); return nil })
	g.Go(func() error { return compareGenesis(work, machine, cfg) })
	g.Go(func() error { followSettings(work, o, machine, api.Ready, log); return nil })
	g.Go(func() error {
		if err := grpcServer.Serve(sockets.rpc); !errors.Is(err, grpc.ErrServerStopped) { // the error of a server that was stopped before it began to serve
			return err
		}
		return nil
	})
	g.Go(func() error { return keepCredentials(work, p.credentials, cfg, log) })
	g.Go(func() error { return site.serve(work, sockets.http) })
	log.Info("replica serves", "rpc", sockets.rpc.Addr().String(), "raft", cfg.Raft.Bind, "tls", cfg.TLS.Given(), "anchoring", cfg.Anchoring(), "executor", cfg.ZKVM.Executor)
	if o.Ready != nil {
		o.Ready(&Replica{Machine: machine, Cluster: p.cluster, Manager: p.manager})
	}

	select {
	case <-ctx.Done():
	case <-gctx.Done():
	}
	log.Info("replica stops", "cause", cmp.Or(context.Cause(ctx), context.Cause(gctx)))
	stopErr := closeCluster() // hands over leadership; pending calls get their outcome
	machine.Close()
	drain(grpcServer, cfg.Node.ShutdownTimeout)
	stopWork()
	return errors.Join(fatalCause(ctx), stopErr, g.Wait())
}

// breaker returns the function that a part calls when it cannot go on. The function logs the first error only, and
// stops the replica.
func breaker(log *slog.Logger, stop context.CancelCauseFunc) func(error) {
	var once sync.Once
	return func(err error) {
		once.Do(func() { log.Error("replica is broken and stops", "error", err) })
		stop(&fatalError{err})
	}
}

// startManager makes the manager, and has the cluster run its duties and serve its executions.
func startManager(o Options, l *layers, metrics *metrics, machine *fsm.Machine, raft *cluster.Node, log *slog.Logger) (*manager.Manager, error) {
	mgr, err := manager.New(managerConfig(o.Config, l, metrics), manager.Parts{
		Machine: machine, Cluster: raft, Executor: l.executor, DA: l.da, Snapshots: raft, Logger: log,
		Evidence: evidence.NewStore(o.Config.EvidenceDir(), evidence.Limits{}), Failpoint: o.Failpoint,
		Attempts: filepath.Join(o.Config.Node.DataDir, "executions.json"),
	})
	if err != nil {
		return nil, fmt.Errorf("make manager: %w", err)
	}
	raft.RunDuties(mgr.Duties, dutyLimit)
	raft.ServeExecutions(mgr.Executions.Execute)
	return mgr, nil
}

// fatalError is the cause of a stop that is not clean.
type fatalError struct{ err error }

func (e *fatalError) Error() string { return e.err.Error() }
func (e *fatalError) Unwrap() error { return e.err }

func fatalCause(ctx context.Context) error {
	if f, ok := errors.AsType[*fatalError](context.Cause(ctx)); ok {
		return f.err
	}
	return nil
}

func newMachine(log *slog.Logger, feed *cluster.SealFeed, fatal func(error)) *fsm.Machine {
	var seed [8]byte
	_, _ = rand.Read(seed[:]) // never fails
	return fsm.New(fsm.Config{
		Seed: binary.BigEndian.Uint64(seed[:]), Hasher: fast.Hash, Parallel: fast.Parallel,
		Memory: new(fast.Memory).Take, Logger: log, // the logger has the node's name already
		OnSeal: feed.Add, OnFatal: fatal, Aside: aside.Run,
	})
}

func clusterConfig(cfg *config.Config, s *sockets, credentials *mtls.Store, feed *cluster.SealFeed, fatal func(error)) cluster.Config {
	c := cluster.Config{
		NodeID: cfg.Node.ID, Cluster: cfg.Node.Cluster, DataDir: cfg.Node.DataDir,
		Bind: cfg.Raft.Bind, Advertise: cfg.Raft.Advertise, Insecure: cfg.Raft.Insecure, TLS: credentials, Listener: s.raft,
		LogStore: cfg.Raft.LogStore, HeartbeatTimeout: cfg.Raft.HeartbeatTimeout, ElectionTimeout: cfg.Raft.ElectionTimeout,
		SnapshotThreshold: cfg.Raft.SnapshotEntries, SnapshotInterval: cfg.Raft.SnapshotInterval, TrailingLogs: cfg.Raft.TrailingEntries,
		Join: cfg.Raft.Join, AwaitVoters: cfg.Raft.AwaitVoters, CleanUpAfter: cfg.Raft.CleanUpAfter, CleanUpVoters: cfg.Raft.CleanUpVoters,
		BeginWithoutSilent: cfg.Recovery.AcceptDataLoss,
		MaxInFlight:        cfg.Raft.MaxInFlight, MaxEntryBytes: cfg.Raft.MaxEntryBytes,
		DiskReserve: cfg.Disk.ReserveBytes, DiskBudget: cfg.Disk.BudgetBytes, LogBudget: cfg.Disk.LogBudgetBytes,
		DiskSlowLimit: cfg.Disk.SlowLimit, DiskHangLimit: cfg.Disk.HangLimit,
		StallLimit: cfg.Raft.StallLimit, TransferIdleLimit: cfg.Raft.TransferIdleLimit,
		CloseTimeout: cfg.Node.ShutdownTimeout / 2, Seals: feed, OnFatal: fatal,
		Genesis: Genesis(cfg), SlowRate: cfg.Intake.SlowRate,
	}
	if cfg.ZKVM.Executor == config.ExecutorRun {
		c.MaxUnexecuted = cfg.Intake.MaxUnexecuted
	}
	if cfg.Anchoring() {
		c.MaxUncommitted = cfg.Intake.MaxUncommitted
	}
	for _, p := range cfg.Raft.Peers {
		c.Peers = append(c.Peers, cluster.Peer{ID: p.ID, Addr: p.Address, RPCAddr: p.RPCAddress})
	}
	if len(c.Peers) == 0 {
		addr := cmp.Or(cfg.Raft.Advertise, s.raftAddr(), cfg.Raft.Bind)
		c.Peers = []cluster.Peer{{ID: cfg.Node.ID, Addr: addr, RPCAddr: cmp.Or(cfg.RPC.Advertise, s.rpc.Addr().String())}}
	}
	return c
}

func managerConfig(cfg *config.Config, l *layers, m *metrics) manager.Config {
	if l.proofs != nil {
		l.proofs.Proved = m.proved
	}
	return manager.Config{
		NodeID: cfg.Node.ID,
		Seal: manager.SealPolicy{
			MaxTransitions: cfg.Batches.MaxTransitions, MaxBytes: cfg.Batches.MaxBytes, MaxAge: cfg.Batches.MaxAge,
		},
		Interval:  cfg.Consistency.VerificationInterval,
		Tolerance: consistency.Tolerance(cfg.Consistency.ToleranceThreshold),
		Strategy:  consistency.Strategy(cfg.Consistency.ReconciliationStrategy),
		L1:        l.l1,
		Proofs:    l.proofs,

		Submitters: acceptedSubmitters(cfg.Consistency.AcceptedSubmitters),

		CensusInterval: cfg.DA.CensusInterval,
		Checkpoints: manager.CheckpointPolicy{
			Interval: cfg.Checkpoints.Interval, Batches: cfg.Checkpoints.Batches, Keep: cfg.Checkpoints.Keep,
		},

		ExecutorPaused: cfg.ZKVM.Executor == config.ExecutorPaused,
		SealOnly:       cfg.ZKVM.Executor == config.ExecutorNone,
	}
}

// acceptedSubmitters reads addresses that the configuration has checked.
func acceptedSubmitters(texts []string) (out [][20]byte) {
	for _, text := range texts {
		if a, err := config.ParseAddress(text); err == nil {
			out = append(out, a)
		}
	}
	return out
}

func (p *parts) newServer(o Options) (*server.Server, error) {
	cfg, l := o.Config, p.layers
	yaml, err := cfg.YAML()
	if err != nil {
		return nil, err
	}
	values, err := config.ReadValues(yaml)
	if err != nil {
		return nil, err
	}
	sc := server.Config{
		NodeID: cfg.Node.ID, Cluster: p.cluster, Machine: p.machine, Observe: p.metrics, SubmitLatency: p.metrics.submitLatency, Logger: p.log,
		ConfigYAML: yaml, ConfigDigest: values.Digest(), Settings: cfg.Settings(),
		Version: o.Version, ProofPolicy: cfg.ZKVM.Proofs, LogLevel: o.LogLevel,
		Withdrawals:     filepath.Join(cfg.Node.DataDir, "withdrawals"),
		MaxMessageBytes: cfg.RPC.MaxMessageBytes, MaxStreams: cfg.RPC.MaxStreams, StreamWindow: cfg.RPC.StreamWindow,
		MaxInFlight: cfg.Raft.MaxInFlight, FillHistory: cfg.RPC.FillHistory, CallTimeout: cfg.RPC.CallTimeout,
		KeepaliveInterval: cfg.RPC.KeepaliveInterval, KeepaliveTimeout: cfg.RPC.KeepaliveTimeout,
		Credentials: p.credentials, Roles: cfg.RolesOf(), Rate: server.Rate{Messages: cfg.RPC.MaxRate, Bytes: cfg.RPC.MaxByteRate},
	}
	sc.Prover, sc.Operations, sc.Recovery = p.manager.Prover, p.manager, p.manager.Keeper
	sc.Archive = archived{l.da.Archive()}
	if l.anchors != nil {
		sc.L1, sc.Anchors = l.anchors, orders{p.manager.Anchorer}
	}
	return server.New(sc)
}

// shutDown closes the cluster. It has a time limit of its own, because the caller's context has ended already.
func shutDown(c *cluster.Node, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	if err := c.Close(ctx); err != nil {
		return fmt.Errorf("close cluster: %w", err)
	}
	return nil
}

// drain waits for the calls under way. After the limit it cuts off the others, because a watch never ends by itself.
func drain(s *grpc.Server, limit time.Duration) {
	cutOff := time.AfterFunc(min(limit, drainLimit), s.Stop)
	defer cutOff.Stop()
	s.GracefulStop()
}

// drainLimit is short: the cluster is closed by then, so every write already has its outcome.
const drainLimit = 500 * time.Millisecond
