package simulation

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/volume"
	"github.com/holdfast-rollup/holdfast/sync/manager"
)

// One goroutine starts and stops all processes. A process cannot be killed inside this program. So when its power goes,
// its disk is recorded, its network ends, and it is told to stop. Nothing that it does afterwards has an effect.

// stallLimit is the longest stall of one step.
const stallLimit = 800 * time.Millisecond

// replica is a member of the cluster, across its restarts.
type replica struct {
	id, addr, rpcAddr string
	skew              atomic.Int64  // of its clock, in nanoseconds
	copied            atomic.Bool   // a copy of its disk exists, so one of its processes may lack what another promised
	lastSeal          atomic.Uint64 // the index of the newest seal that it has applied, and not received in a snapshot
	process           atomic.Pointer[process]
}

// current returns the replica's newest process, which may have ended.
func (r *replica) current() *process { return r.process.Load() }

// process is one life of a replica, a clone, or all programs outside the cluster.
type process struct {
	sim             *simulation
	replica         *replica
	lineage         *lineage
	submitter       common.Address
	calls           prometheus.Collector
	archiveURL, dir string
	volume          *volume.Volume
	stores          *stores
	machine         *fsm.Machine
	node            *cluster.Node
	manager         *manager.Manager
	alarms          alarms

	power     context.Context //nolint:containedctx // it is the process's life
	off       <-chan struct{} // closed when the power goes or the process has ended
	powerOff  func()
	interrupt func()        // asks it to stop cleanly
	ended     chan struct{} // closed when node.Run has returned
	left      volume.Image  // the disk as the next process finds it; set by powerOff
	stopped   atomic.Bool   // it ended while it had power, so its last goroutines could still have written to its disk
	silent    atomic.Bool   // its host is down, so nobody closes its connections

	sent                atomic.Int64  // writes to the connections that it has dialled
	led                 atomic.Uint64 // the newest term in which it has led
	observed            atomic.Pointer[observation]
	stallIn             atomic.Int64 // steps until one stalls for certain
	restore             atomic.Int64 // how long it takes to restore a snapshot, in nanoseconds
	wrongRoots, lacksL1 atomic.Bool
	crashAt             atomic.Pointer[string] // the end of the name of a failpoint at which the power goes
	holdLookup          atomic.Pointer[func()] // holds back the anchor duty's question whether L1 knows a transaction
}

func (s *simulation) newProcess(r *replica) *process {
	p := &process{sim: s, replica: r, lineage: s.lineage.Load(), ended: make(chan struct{})}
	p.submitter = s.submitter().Address()
	p.power, p.powerOff = context.WithCancel(context.Background())
	p.off, p.stores = p.power.Done(), &stores{process: p}
	p.archiveURL, p.alarms.check = p.registerBucket(), p.raised
	return p
}

// edit changes a replica's configuration for one start.
type edit func(c *config.Config)

// launch runs node.Run on a disk, and returns when the replica serves its API.
func (s *simulation) launch(r *replica, disk volume.Image, edits ...edit) (*process, error) {
	s.trace.note("process", "%s starts", r.id)
	p := s.newProcess(r)
	p.mount(disk)
	ready := make(chan struct{})
	o := node.Options{
		Config: s.configOf(r, p.dir, p), Version: "simulated", Seams: seams{p}, Failpoint: p.failpoint,
		Logger: slog.New(slog.NewMultiHandler(&p.alarms, s.log.Handler())),
		Ready: func(running *node.Replica) {
			p.node, p.manager, p.calls = running.Cluster, running.Manager, running.Calls
			close(ready)
		},
	}
	for _, change := range edits {
		change(o.Config)
	}
	var raftErr, err error
	o.Raft, raftErr = p.listen(o.Config.Raft.Bind)
	o.RPC, err = p.listen(o.Config.RPC.Bind)
	if err = errors.Join(raftErr, err, o.Config.Validate()); err != nil {
		p.powerOff()
		return nil, err
	}
	ctx, interrupt := context.WithCancel(p.power)
	p.interrupt = interrupt
	go func() {
		defer close(p.ended)
		err = node.Run(ctx, o)
		p.end(err)
	}()
	select {
	case <-ready:
		return p, nil
	case <-p.ended:
		return nil, fmt.Errorf("it ends at once: %w", err)
	}
}

// mount gives the process its disk, and has powerOff record what is left of it.
func (p *process) mount(disk volume.Image) {
	s, cancel := p.sim, p.powerOff
	p.dir = s.place(disk)
	p.volume = s.mountVolume(p.dir)
	p.powerOff = sync.OnceFunc(func() {
		survives := pick(s.random, 0, 50, 100) // all unsynced writes survive if only the process was killed
		p.silent.Store(survives < 100)
		cancel()
		s.disks.mounted.Delete(filepath.Base(p.dir))
		p.left = s.cut(p.volume, survives)
		s.trace.note("process", "%s is down, and keeps %d%% of its unsynced writes", p.replica.id, survives)
	})
}

// isSilent reports whether the process's host is down.
func (p *process) isSilent() bool { return p.silent.Load() }

// start starts a replica that has no reason to refuse its disk.
func (s *simulation) start(r *replica, disk volume.Image, edits ...edit) {
	if before := r.current(); before != nil {
		s.summary.Crashes++
		before.silent.Store(false)
	}
	p, err := s.launch(r, disk, edits...)
	if err != nil {
		s.checks.fail("%s does not start: %w", r.id, err)
		return
	}
	r.process.Store(p)
}

func (s *simulation) restart(r *replica) { s.start(r, r.current().crash()) }

// crash cuts the power within the next few writes, unless it is off, and returns the disk that the process leaves.
func (p *process) crash() volume.Image {
	writes := 1 + p.sim.random.below(6)
	p.stores.setFaults(func(a *diskFaults) { a.cutsPower = func(string) bool { writes--; return writes == 0 } })
	p.pause(20 * time.Millisecond)
	p.powerOff()
	select {
	case <-p.ended:
	case <-time.After(time.Minute):
		p.sim.checks.fail("%s does not stop", p.replica.id)
	}
	return p.left
}

// snapshot returns the disk as it is now, as a snapshot of a volume does.
func (p *process) snapshot() volume.Image {
	p.replica.copied.Store(true)
	return p.sim.cut(p.volume, 100)
}

// crashAll cuts the power of all replicas at once.
func (s *simulation) crashAll() {
	var all sync.WaitGroup
	for _, r := range s.replicas {
		if p := r.current(); p != nil {
			all.Go(func() { p.crash() })
		}
	}
	all.Wait()
}

// end handles the return of node.Run. Only its disk or its memory is a reason for a replica to stop by itself.
func (p *process) end(err error) {
	if err != nil && !p.isOff() && !p.wrongRoots.Load() && !errors.As(err, new(*storage.DiskHungError)) &&
		!errors.As(err, new(*storage.StoreError)) && !errors.As(err, new(*storage.MovedError)) {
		p.sim.checks.fail("%s: node: %w", p.replica.id, err)
	}
	p.stopped.Store(!p.isOff())
	if p.powerOff(); p.manager == nil {
		return
	}
	for _, d := range p.manager.Status() {
		p.sim.trace.reach("duty", d.Name)
	}
	p.sim.must(p.sim.trace.reachCalls(p.calls))
}

func (p *process) isOff() bool {
	select {
	case <-p.off:
		return true
	default:
		return false
	}
}

// pause waits for d, or until the power goes.
func (p *process) pause(d time.Duration) {
	if d > 0 {
		select {
		case <-p.off:
		case <-time.After(d):
		}
	}
}

// wait is a pause in a call to another system. It returns an error if ctx ends or the power goes first.
func (p *process) wait(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-p.off:
		return errLost
	}
}

// step stands before and after each write to the log, each call and each application of entries, and before each read of
// the log. It may stall its goroutine while the process's others go on, as a busy host does.
func (p *process) step() {
	if p.stallIn.Add(-1) == 0 || p.sim.random.faultOneIn(2000) {
		p.pause(p.sim.random.upTo(stallLimit))
	}
}

// alarms is a slog.Handler that keeps the messages of a process's warnings and errors.
type alarms struct {
	messages sync.Map
	check    func(message string) // gets each one as it is logged
}

func (a *alarms) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelWarn }

func (a *alarms) WithAttrs([]slog.Attr) slog.Handler { return a }

func (a *alarms) WithGroup(string) slog.Handler { return a }

func (a *alarms) Handle(_ context.Context, r slog.Record) error {
	a.messages.Store(r.Message, nil)
	a.check(r.Message)
	return nil
}

func (a *alarms) contain(words string) bool {
	for message := range a.messages.Range {
		if strings.Contains(message.(string), words) {
			return true
		}
	}
	return false
}
