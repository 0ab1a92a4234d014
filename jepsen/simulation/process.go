package simulation

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/sync/manager"
)

// One goroutine starts and stops all processes. A process stalls only where its caller holds no lock: a bubble's time
// stands still while a goroutine waits for one.

const (
	// stallLimit is the longest stall of one step.
	stallLimit = 800 * time.Millisecond
	// shutdownTimeout is how long a process with a hung disk takes to end.
	shutdownTimeout = 15 * time.Second
)

// replica is a member of the cluster, across its restarts.
type replica struct {
	id, addr string
	skew     atomic.Int64 // of its clock, in nanoseconds
	process  atomic.Pointer[process]
}

// current returns the replica's newest process, which may have ended.
func (r *replica) current() *process { return r.process.Load() }

// process is one life of a replica, or a clone.
type process struct {
	sim     *simulation
	replica *replica
	mount   *mount
	wire    *transport
	machine *fsm.Machine
	node    *cluster.Node
	manager *manager.Manager
	alarms  alarms
	off     chan struct{} // closed when the power goes or the process has ended
	calls   atomic.Int64  // that it has made to others
	stallIn atomic.Int64  // steps until one stalls for certain
	restore atomic.Int64  // how long it takes to restore a snapshot, in nanoseconds

	background sync.WaitGroup         // the manager's work outside the duties
	crashAt    atomic.Pointer[string] // the end of the name of a failpoint at which the power goes
	holdLookup atomic.Pointer[func()] // holds back the anchor duty's question whether L1 knows a transaction
}

// launch starts a process on a disk. No other process can call it yet.
func (s *simulation) launch(r *replica, d *disk) (p *process, err error) {
	s.trace.note("process", "%s starts with entries %d to %d", r.id, d.first, d.last)
	p = &process{sim: s, replica: r, off: make(chan struct{})}
	p.mount = &mount{process: p, held: d}
	p.wire = &transport{process: p, addr: r.addr, incoming: make(chan raft.RPC)}
	feed := cluster.NewSealFeed()
	p.machine = fsm.New(fsm.Config{
		NodeID: r.id,
		OnSeal: func(info fsm.SealInfo) {
			s.checks.sealed(r.id, info)
			if wrong := s.checks.conserved(p.machine, info.Batch); wrong != nil {
				s.checks.fail("%s, batch %d: %w", r.id, info.Batch, wrong)
			}
			feed.Add(info)
		},
		OnFatal: func(err error) { s.checks.fail("%s: machine: %w", r.id, err) },
	})
	cfg := cluster.Config{
		NodeID: r.id, DataDir: d.dir, Peers: s.peers(), Seals: feed, Genesis: s.genesis(), OnFatal: p.end,
		SnapshotThreshold: 120, SnapshotInterval: 500 * time.Millisecond, CloseTimeout: 200 * time.Millisecond,
		Seams: cluster.Seams{
			Transport: p.wire, LogStore: p.mount, Stable: p.mount, Space: p.mount.space,
			DialPeer: func(_, addr string) (peerv1.PeerServiceClient, error) { return s.net.dial(p, addr), nil },
			Clock:    func() time.Time { return time.Now().Add(time.Duration(r.skew.Load())) },
		},
	}
	if s.shortLog {
		cfg.SnapshotThreshold, cfg.TrailingLogs = 40, 10
	}
	log := slog.New(slog.NewMultiHandler(&p.alarms, s.log.Handler()))
	if p.node, err = cluster.Open(context.Background(), cfg, watchedMachine{p.machine, p}, log); err != nil {
		return nil, err
	}
	return p, p.startManager(d.dir, log.With(slog.String("node", r.id)))
}

func (s *simulation) peers() (peers []cluster.Peer) {
	for _, r := range s.replicas {
		peers = append(peers, cluster.Peer{ID: r.id, Addr: r.addr})
	}
	return peers
}

// open starts a replica at its address.
func (s *simulation) open(r *replica, d *disk) error {
	p, err := s.launch(r, d)
	if err == nil {
		r.process.Store(p)
		s.net.listen(r.addr, p)
	}
	return err
}

// start starts a replica that has no reason to refuse its disk.
func (s *simulation) start(r *replica, d *disk) {
	s.summary.Crashes++
	if err := s.open(r, d); err != nil {
		s.checks.fail("%s does not start: %w", r.id, err)
	}
}

func (s *simulation) restart(r *replica) { s.start(r, r.current().crash()) }

// crash cuts the power within the next few writes, unless it is off, and returns the disk that the process leaves.
func (p *process) crash() *disk {
	writes := 1 + p.sim.random.below(6)
	p.mount.setFaults(func(a *diskFaults) { a.cutsPower = func(string) bool { writes--; return writes == 0 } })
	p.pause(20 * time.Millisecond)
	left := p.mount.powerOff()
	time.Sleep(time.Millisecond) // stalled steps end
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if err := p.node.Close(ctx); err != nil {
		p.sim.checks.fail("close %s: %w", p.replica.id, err)
	}
	p.background.Wait()
	return left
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

// end handles a node that ends its own process, which takes a while. Only its disk is a reason for that.
func (p *process) end(err error) {
	takes := p.sim.random.upTo(300 * time.Millisecond)
	switch {
	case p.isOff():
		return
	case errors.As(err, new(*storage.DiskHungError)):
		takes = shutdownTimeout
	case !errors.As(err, new(*storage.StoreError)) && !errors.As(err, new(*storage.MovedError)):
		p.sim.checks.fail("%s: node: %w", p.replica.id, err)
	}
	p.alarms.messages.Store(err.Error(), nil)
	time.AfterFunc(takes, func() { p.mount.powerOff() })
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

// watchedMachine is the state machine as Raft sees it: it stalls, and its entries are checked.
type watchedMachine struct {
	*fsm.Machine
	process *process
}

// ApplyBatch implements raft.BatchingFSM.
func (m watchedMachine) ApplyBatch(entries []*raft.Log) []any {
	m.process.step()
	defer m.process.step()
	m.process.applies(entries)
	before := m.Cursor()
	results := m.Machine.ApplyBatch(entries)
	m.process.sim.must(m.process.checkApplied(before, len(entries)))
	return results
}

// Restore implements raft.FSM.
func (m watchedMachine) Restore(snapshot io.ReadCloser) error {
	m.process.pause(time.Duration(m.process.restore.Load()))
	return m.Machine.Restore(snapshot)
}

// alarms is a slog.Handler that keeps the messages of a process's warnings and errors.
type alarms struct{ messages sync.Map }

func (a *alarms) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelWarn }

func (a *alarms) WithAttrs([]slog.Attr) slog.Handler { return a }

func (a *alarms) WithGroup(string) slog.Handler { return a }

func (a *alarms) Handle(_ context.Context, r slog.Record) error {
	a.messages.Store(r.Message, nil)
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
