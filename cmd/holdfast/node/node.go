package node

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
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
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/manager"
	"github.com/holdfast-rollup/holdfast/sync/remedy"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/evidence"
)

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
	// Seams is nil, except in a simulation.
	Seams Seams
}

// Seams let a simulation watch a replica, and put faulty parts between it and the outside. Run calls each method once,
// before it makes that part.
type Seams interface {
	// Executor returns the executor to use instead of the WebAssembly runtime.
	Executor() manager.Executor
	// L1 may change the configuration of the duties' client.
	L1(c *layer1.ClientConfig)
	// Machine may change the state machine's configuration.
	Machine(c *fsm.Config)
	// Cluster may change the cluster's configuration, and returns the state machine that Raft is to call.
	Cluster(c *cluster.Config, m *fsm.Machine) cluster.Machine
	// Manager may change the manager's configuration.
	Manager(c *manager.Config)
}

// Replica gives the process access to its running replica.
type Replica struct {
	Machine *fsm.Machine
	Cluster *cluster.Node
	Manager *manager.Manager
	Calls   prometheus.Collector // the histogram of API calls, by method and code
}

// Run runs one replica until ctx ends (nil) or a part of it fails.
func Run(ctx context.Context, o Options) (err error) {
	aside.MakeRoom()
	reserveHeap()
	cfg, log := o.Config, o.Logger.With("node", o.Config.Node.ID)
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	fatal := fatalHandler(log, stop)

	if err = checkExposure(cfg); err != nil {
		return err
	}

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
	var opened atomic.Pointer[cluster.Node]
	machine := newMachine(log, feed, fatal, &opened, o.Seams)
	metrics := newMetrics(o.Version)

	// The layers come before the log is opened, so that a wrong key or archive ends the start here.
	layers, err := openLayers(ctx, o, log)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, layers.close()) }()

	// The log. From here on the replica votes and applies entries.
	clusterCfg := clusterConfig(cfg, sockets, credentials, feed, fatal)
	clusterCfg.Begin = func(ctx context.Context, of cluster.Beginning) (func(io.Writer) error, error) {
		return layers.beginner(cfg, log).Begin(ctx, of) // made for each call, so that a recovery's memory is freed
	}
	alone := founderOf(&clusterCfg, layers.da.Archive(), log)
	if err = alone.recall(ctx, &clusterCfg); err != nil {
		return err
	}
	var applier cluster.Machine = machine
	if o.Seams != nil {
		applier = o.Seams.Cluster(&clusterCfg, machine)
	}
	raft, err := cluster.Open(ctx, clusterCfg, applier, o.Logger) // it adds the node's name to its logger itself
	if err != nil {
		return fmt.Errorf("open cluster: %w", inUse("raft.bind", cfg.Raft.Bind, err))
	}
	opened.Store(raft)
	closeCluster := sync.OnceValue(func() error { return shutDown(raft, cfg.Node.ShutdownTimeout) })
	defer func() { err = errors.Join(err, closeCluster()) }()

	// The duties, which run while this replica leads, and the checker, which runs on every replica.
	mgr, err := startManager(o, layers, metrics, machine, raft, log)
	if err != nil {
		return err
	}
	money := newMoney(layers.l1, machine, raft, o.Config.Node.DataDir, log)
	rebuild := new(rebuildWatch)
	metrics.source.Store(&source{
		machine: machine, cluster: raft, manager: mgr, anchoring: cfg.Anchoring(), policy: cfg.ZKVM.Proofs, credentials: credentials,
		archive: newArchiveSpace(cfg.ArchiveDirectory(), storage.FileSystemOf), money: money,
		archiveOnly: cfg.ArchiveIsOnlyCopy(), rebuild: rebuild,
	})

	p := &parts{
		machine: machine, cluster: raft, layers: layers, manager: mgr, metrics: metrics, credentials: credentials, sockets: sockets, log: log,
		money: money, rebuild: rebuild, founder: alone,
	}
	return p.serve(ctx, o, closeCluster)
}

// parts are the parts of a running replica that serve needs.
type parts struct {
	machine     *fsm.Machine
	cluster     *cluster.Node
	layers      *layers
	manager     *manager.Manager
	money       *server.Money // nil without an L1
	rebuild     *rebuildWatch
	founder     *founder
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
	httpAPI := newHTTPServer(cfg, p.metrics.registry, machine, api, p.cluster.Status, p.credentials)
	if httpAPI.api, err = web.New(api, apiOptions(cfg, p.credentials)); err != nil {
		return err
	}

	g, gctx := errgroup.WithContext(context.WithoutCancel(ctx))
	work, stopWork := context.WithCancel(gctx) // ends after the drain, not with ctx
	defer stopWork()
	g.Go(func() error { return api.Run(work) })
	g.Go(func() error { p.manager.Watch(work); return nil })
	g.Go(func() error { watchMoney(work, p.money, cfg.Consistency.VerificationInterval); return nil })
	if p.money != nil {
		g.Go(func() error {
			p.rebuild.run(work, p.money.Contract, p.layers.da.Beacon(), cfg.Consistency.VerificationInterval, log)
			return nil
		})
		g.Go(func() error { p.publishCheckpoints(work, cfg, machine, log); return nil })
	}
	g.Go(func() error { p.founder.remember(work, p.cluster); return nil })
	g.Go(func() error { p.layers.warmKZG(log); return nil })
	g.Go(func() error { p.layers.watchVerifiers(work, log); return nil })
	g.Go(func() error { return compareGenesis(work, machine, cfg) })
	g.Go(func() error { followSettings(work, o, machine, log); return nil })
	g.Go(func() error { return serveRPC(grpcServer, sockets.rpc) })
	g.Go(func() error { return reloadCredentials(work, p.credentials, cfg, log) })
	g.Go(func() error { return httpAPI.serve(work, sockets.http) })
	log.Info("replica serves", "rpc", sockets.rpc.Addr().String(), "raft", cfg.Raft.Bind, "tls", cfg.TLS.Given(), "anchoring", cfg.Anchoring(), "executor", cfg.ZKVM.Executor)
	if o.Ready != nil {
		o.Ready(&Replica{Machine: machine, Cluster: p.cluster, Manager: p.manager, Calls: p.metrics.calls})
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

// serveRPC serves until the server is stopped, which may happen before it begins.
func serveRPC(s *grpc.Server, l net.Listener) error {
	if err := s.Serve(l); !errors.Is(err, grpc.ErrServerStopped) {
		return err
	}
	return nil
}

// startManager makes the manager, and has the cluster run its duties and serve its executions.
func startManager(o Options, l *layers, metrics *metrics, machine *fsm.Machine, raft *cluster.Node, log *slog.Logger) (*manager.Manager, error) {
	c := managerConfig(o.Config, l, metrics)
	if o.Seams != nil {
		o.Seams.Manager(&c)
	}
	mgr, err := manager.New(c, manager.Parts{
		Machine: machine, Cluster: raft, Executor: l.executor, DA: l.da, Snapshots: raft, Logger: log,
		Evidence: evidence.NewStore(o.Config.EvidenceDir(), evidence.Limits{}), Failpoint: o.Failpoint,
		Attempts: filepath.Join(o.Config.Node.DataDir, attemptsFile), Memory: raft.Memory,
		HandOver: raft.HandOverDuties, OnCopy: raft.BeganOnCopy(),
	})
	if err != nil {
		return nil, fmt.Errorf("make manager: %w", err)
	}
	raft.GuardIntake(mgr.IntakeRefusal)
	raft.RunDuties(mgr.Duties, dutyLimit)
	raft.ServeProbes(mgr.Probe)
	raft.ServeExecutions(mgr.Executions.Execute)
	return mgr, nil
}

func newMachine(
	log *slog.Logger, feed *cluster.SealFeed, fatal func(error), opened *atomic.Pointer[cluster.Node], seams Seams,
) *fsm.Machine {
	c := machineConfig(log)
	c.OnSeal, c.OnFatal = feed.Add, fatal
	c.Awaited = func() bool {
		n := opened.Load()
		return n == nil || n.AwaitsResults()
	}
	if seams != nil {
		seams.Machine(&c)
	}
	return fsm.New(c)
}

func machineConfig(log *slog.Logger) fsm.Config {
	var seed [8]byte
	_, _ = rand.Read(seed[:]) // never fails
	return fsm.Config{
		Remedy: remedy.Exit,
		Seed:   binary.BigEndian.Uint64(seed[:]), Hasher: fast.Hash, Parallel: fast.Parallel,
		Memory: new(fast.Memory).Take, Logger: log, // the logger has the node's name already
		Aside: aside.Run,
	}
}
