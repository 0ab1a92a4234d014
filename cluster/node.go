package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// A node accepts writes exactly while ready holds the current term: from the
// term marker's application to the end of leadership.

// Machine is the state machine as the node uses it; *fsm.Machine is one.
type Machine interface {
	raft.BatchingFSM
	AppliedIndex() uint64
	WaitApplied(ctx context.Context, index uint64) error
	Position() fsm.Position
	Cursor() *cursor.Cursor
	Unfinalized() []fsm.SealInfo
	Status() fsm.Status
	Fatal() error
	// SnapshotIndex reads the index of a snapshot from the beginning of its content.
	SnapshotIndex(content io.Reader) (uint64, error)
}

const notifyBuffer = 1024

// Node is one open replica.
type Node struct {
	cfg     Config
	logger  *slog.Logger
	machine Machine
	dir     *storage.Directory // nil without a data directory
	stores  *storage.Stores
	raft    *raft.Raft
	book    *addressBook
	id      *identity
	mux     *mux // nil with a transport of the caller's
	grpc    *grpc.Server
	network *transport
	follow  *replication // network, as Raft uses it
	peers   *peerSet
	memory  *memory
	disk    *storage.DiskGuard // nil in memory

	// Each part has one job, and the state that it needs for it.
	intake      *intake
	commits     *committer
	reads       *readBarriers
	clock       *logClock
	leadership  *leadership
	handover    *handover
	leaderWatch *leaderWatch
	links       *linkSet
	entrance    *entrance
	testimony   *testimony
	roots       *rootExchange
	space       *diskWatch

	execute     atomic.Pointer[ExecuteFunc]
	ready       atomic.Uint64 // term in which writes are taken, 0 if none
	quarantined atomic.Bool
	audit       atomic.Pointer[Audit] // this replica's newest audit of the leader's record of L1

	damaged []string // paths of the snapshots and stores that were set aside at open

	life      context.Context //nolint:containedctx // the node's own, ends with Close
	end       context.CancelFunc
	leaving   context.Context //nolint:containedctx // ends when Raft begins to stop, before life
	leave     context.CancelFunc
	done      <-chan struct{} // life's: everything must stop, and futures are no longer waited for
	closeOnce sync.Once
	closeErr  error
	isClosing atomic.Bool

	mu      sync.Mutex // guards the fields below; nothing blocks under it
	stopped bool       // no more goroutines are counted
	wg      sync.WaitGroup
	foreign map[string]bool // peers that refused our lineage
}

// Open starts a replica. It returns before there is a leader. The caller must
// Close the node; the machine must be fresh and belongs to the node until then.
func Open(ctx context.Context, cfg Config, machine Machine, logger *slog.Logger) (_ *Node, err error) {
	if err = cfg.Validate(); err != nil {
		return nil, err
	}
	cfg = cfg.WithDefaults()
	n := &Node{
		cfg: cfg, machine: machine, logger: logger.With(slog.String("node", cfg.NodeID)),
		book: newBook(cfg), foreign: map[string]bool{},
	}
	n.life, n.end = context.WithCancel(context.WithoutCancel(ctx))
	n.leaving, n.leave = context.WithCancel(n.life)
	n.done = n.life.Done()
	n.commits, n.intake, n.clock = newCommitter(n), newIntake(cfg), newLogClock(n)
	n.roots = &rootExchange{node: n, claims: newRootBook()}
	n.leadership = &leadership{node: n, notify: make(chan bool, notifyBuffer), duties: make(chan dutySpec, 1)}
	n.entrance = &entrance{node: n, greeted: make(chan struct{}, 1)}
	n.testimony, n.leaderWatch = &testimony{node: n}, &leaderWatch{node: n}
	n.links = &linkSet{node: n, refusals: map[string]bool{}}
	n.space, n.handover, n.reads = &diskWatch{node: n}, &handover{node: n}, &readBarriers{node: n}
	n.reads.confirm = &rounds[readIndex]{run: n.reads.runConfirm, timeout: readRoundTimeout, spawn: n.spawn}
	n.reads.remote = &rounds[readIndex]{run: n.reads.runRemote, timeout: readRoundTimeout, spawn: n.spawn}
	defer func() {
		if err != nil {
			n.end()
			err = errors.Join(err, n.release())
		}
	}()
	if err := n.open(ctx); err != nil {
		return nil, err
	}
	n.start()
	return n, nil
}

// open acquires all resources; release gives back those that were acquired.
func (n *Node) open(ctx context.Context) (err error) {
	cfg := n.cfg
	if cfg.DataDir != "" {
		if n.dir, err = storage.OpenDirectory(cfg.storageConfig()); err != nil {
			return err
		}
		n.cfg.LogStore = n.dir.LogStore() // the configuration may leave it open
		for _, left := range n.dir.Swept {
			n.logger.Info("left-over file removed", slog.String("path", left))
		}
		r, rerr := n.dir.Refill()
		if rerr != nil {
			return rerr
		}
		n.entrance.refill.Store(r)
		if err = n.book.recall(n.dir); err != nil {
			return err
		}
		if err = n.checkAddresses(); err != nil {
			return err
		}
	}
	n.id = &identity{
		node: cfg.NodeID, cluster: cfg.Cluster, lineage: n.lineage, foreign: n.sawForeign,
		member: func(id string) bool { _, ok := n.book.peer(id); return ok },
		at:     n.book.idAt, tls: cfg.TLS, uninvited: n.standsAside,
	}
	n.entrance.uninvited.Store(true) // until the stores are read, because a connection that is let in before that stays
	n.testimony.unproven.Store(true)
	n.testimony.process = draw()
	n.peers = newPeerSet(cfg, n.book, n.id)
	hlog := newRaftLogger(n.logger)
	if err = n.openNetwork(ctx, hlog); err != nil {
		return err
	}
	if err = n.openRaft(hlog); err != nil && n.refillable(err) {
		return n.startOver(hlog, err)
	}
	return err
}

// openRaft opens the stores and starts Raft on them.
func (n *Node) openRaft(hlog *raftLogger) (err error) {
	cfg := n.cfg
	n.disk = storage.NewDiskGuard(cfg.storageConfig())
	if n.stores, err = storage.Open(cfg.storageConfig(), n.dir, n.disk, &n.network.keep, &n.network.terms, n.machine.SnapshotIndex, hlog); err != nil {
		return err
	}
	if err = n.stores.CheckLog(n.dir.Initialized()); err != nil {
		return err
	}
	if err = n.bearWitness(); err != nil {
		return err
	}
	rc := cfg.raftConfig()
	rc.Logger, rc.NotifyCh = hlog, n.leadership.notify
	remembers, err := n.bootstrap(rc)
	if err != nil {
		return err
	}
	n.follow = newReplication(n)
	n.raft, err = raft.NewRaft(rc, n.machine, n.stores.Log, n.stores.Stable, n.stores.Snapshots, n.follow)
	if err != nil {
		return fmt.Errorf("cluster: start Raft: %w", errors.Join(err, n.stores.DamagedSnapshot(cfg.DataDir)))
	}
	if n.damaged, err = n.stores.Started(n.raft, cfg.DataDir); err != nil {
		return err
	}
	n.network.follow(n.raft, n.stores.Config)
	n.book.configure(n.raft.GetConfiguration().Configuration().Servers)
	n.entrance.uninvited.Store(!remembers)
	for _, path := range n.damaged {
		n.logger.Error("snapshot could not be restored, it is set aside and an older one was taken", slog.String("path", path))
	}
	return nil
}

func (n *Node) openNetwork(ctx context.Context, hlog *raftLogger) error {
	if n.cfg.Seams.Transport != nil {
		n.network = newTransport(n.cfg.Seams.Transport, maxAppendEntries)
		return nil
	}
	listener := n.cfg.Listener
	if listener == nil {
		var err error
		if listener, err = (&net.ListenConfig{}).Listen(ctx, "tcp", n.cfg.Bind); err != nil {
			return fmt.Errorf("cluster: listen for Raft and the peer service on %s: %w", n.cfg.Bind, err)
		}
	}
	n.mux = newMux(listener, n.id, func(remote string, err error) {
		if !n.closing() && !errors.Is(err, errUninvited) { // a node that waits has said so once
			n.logger.Warn("connection refused", slog.String("remote", remote), slog.Any("error", err))
		}
	})
	wire := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream:  &streamLayer{muxListener: newMuxListener(n.mux, n.mux.raft), advertise: n.self().Addr, patience: n.cfg.TransferIdleLimit, leaving: n.leaving},
		MaxPool: 3, Timeout: n.cfg.TransportTimeout, Logger: hlog,
		MsgpackUseNewTimeFormat: true, // fixed for the life of a cluster
	})
	wire.TimeoutScale = restoreScale
	n.network = newTransport(wire, maxAppendEntries)
	n.grpc = grpc.NewServer(peerOptions()...)
	peerv1.RegisterPeerServiceServer(n.grpc, n.PeerServer())
	return nil
}

// bootstrap writes the static configuration into empty stores if no other replica can hold a history.
// Otherwise it leaves them empty, and awaitInvitation decides. It reports whether this replica
// remembers its promises, or never made any.
func (n *Node) bootstrap(rc *raft.Config) (remembers bool, err error) {
	exists, err := raft.HasExistingState(n.stores.Log, n.stores.Stable, n.stores.Snapshots)
	if err != nil {
		return false, fmt.Errorf("%w: read state: %w", storage.ErrDamagedLog, err)
	}
	if !exists {
		if n.dir.Initialized() {
			return false, fmt.Errorf("%w: %s was in use and its stores are empty", storage.ErrDamagedLog, n.dir.Path)
		}
		if n.cfg.Join || n.entrance.refill.Load() != nil {
			return false, nil
		}
		if (n.mux != nil || n.dir != nil) && len(n.cfg.Peers) > 1 { // replicas that live in memory alone begin at once
			number, failed := n.dir.Number()
			if failed != nil {
				return false, failed
			}
			n.entrance.empty.Store(number)
			return false, nil
		}
		founders := storage.Voters(n.cfg.Peers)
		if err = raft.BootstrapCluster(rc, n.stores.Log, n.stores.Stable, n.stores.Snapshots, n.network, founders); err != nil {
			return false, fmt.Errorf("cluster: bootstrap: %w", err)
		}
	}
	reach, err := n.stores.Reach()
	if err != nil {
		return false, err
	}
	if reach == 0 { // it was invited and got no further
		return !n.cfg.Join && n.entrance.refill.Load() == nil, nil
	}
	r := n.entrance.refill.Load()
	return r == nil || !r.Forgot || r.Since != 0, n.dir.SetInitialized()
}

// start starts the goroutines that run beside Raft.
func (n *Node) start() {
	if n.grpc != nil {
		n.spawn(func() {
			if err := n.grpc.Serve(newMuxListener(n.mux, n.mux.grpc)); err != nil && !n.closing() {
				n.fatal(fmt.Errorf("cluster: peer service: %w", err))
			}
		})
	}
	n.spawn(n.leadership.run)
	n.spawn(n.commits.run)
	n.spawn(n.commits.settle)
	n.spawn(n.learnLineage)
	n.spawn(func() { n.stores.Writes.Run(n.life, n.cfg.DiskHangLimit, n.diskHung) })
	n.spawn(n.space.run)
	n.spawn(n.watchClock)
	n.spawn(n.compareAddresses)
	n.spawn(func() {
		if err := n.stores.MarkLog(n.life, n.raft.CommitIndex); err != nil {
			n.fatal(err)
		}
	})
	n.links.refresh() // first, because a root is offered once, to the links that exist
	if n.cfg.Seals != nil {
		n.spawn(n.roots.run)
	}
	n.spawn(n.links.followMembers)
	if n.entrance.uninvited.Load() {
		n.spawn(n.entrance.awaitInvitation)
	}
	n.spawn(n.testimony.prove)
	n.spawn(func() { n.dir.Watch(n.life, n.fatal) })
	n.spawn(func() {
		if err := n.memory.keep(n.life, n.committed); err != nil {
			n.fatal(err)
		}
	})
	if n.mux != nil {
		n.spawn(n.links.greetConfigured)
	}
}

// spawn starts a goroutine that Close waits for.
func (n *Node) spawn(fn func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.stopped {
		go fn() // finds everything ended, and so ends
		return
	}
	n.wg.Go(fn)
}

// learnLineage records the lineage once the state machine knows it.
func (n *Node) learnLineage() {
	for n.life.Err() == nil {
		index := n.machine.AppliedIndex()
		if lineage := n.machine.Position().Lineage; lineage != ([16]byte{}) {
			err := errors.Join(n.dir.SetInitialized(), n.dir.SetLineage(lineage))
			if err == nil && n.cfg.Lineage != ([16]byte{}) && n.cfg.Lineage != lineage {
				err = storage.OtherLineage("state", n.cfg.Lineage, lineage)
			}
			if err != nil {
				n.fatal(err)
			}
			return
		}
		if err := n.machine.WaitApplied(n.life, index+1); err != nil {
			return // the node closes, or the machine has called its own OnFatal
		}
	}
}

// lineage returns the lineage that this node states in a hello.
func (n *Node) lineage() [16]byte {
	return cmp.Or(n.machine.Position().Lineage, n.dir.Lineage(), n.cfg.Lineage)
}

// sawForeign notes that a peer refused this node's lineage. If a majority does, this directory
// belongs to another history, and the process ends.
func (n *Node) sawForeign(peer string, err *storage.ForeignError) {
	n.mu.Lock()
	n.foreign[peer] = true
	count := len(n.foreign)
	n.mu.Unlock()
	n.logger.Error("peer has another lineage", slog.String("peer", peer), slog.Any("error", err))
	if count > len(n.book.peers())/2 {
		n.fatal(err)
	}
}

// self returns this node as the others know it.
func (n *Node) self() Peer {
	return n.cfg.peer(n.cfg.NodeID)
}

// version returns the version of this replica's state machine.
func (n *Node) version() uint32 { return n.cfg.Seams.Version }

// fatal ends the process. If the data directory is gone, it names that as the cause, because most
// writes fail then.
func (n *Node) fatal(err error) { n.cfg.OnFatal(cmp.Or(n.dir.Moved(), err)) }

func (n *Node) closing() bool { return n.isClosing.Load() }

// accepting reports whether writes are taken.
func (n *Node) accepting() bool {
	return n.ready.Load() != 0 && !n.closing() && !n.quarantined.Load()
}

func (n *Node) notLeader() error {
	id, rpc := n.Leader()
	return &NotLeaderError{LeaderID: id, LeaderRPC: rpc}
}

// Leader returns the leader's id and public address, empty if none is known.
func (n *Node) Leader() (id, rpcAddr string) {
	_, server := n.raft.LeaderWithID()
	peer, _ := n.book.peer(string(server))
	return string(server), peer.RPCAddr
}

// IsLeader reports whether this node leads and takes writes. It may be wrong by
// the time it returns; ConfirmLeadership is not.
func (n *Node) IsLeader() bool { return n.accepting() && n.raft.State() == raft.Leader }

// leadsIn reports whether Raft has this node as the leader of a term.
func (n *Node) leadsIn(term uint64) bool {
	return n.raft.State() == raft.Leader && n.raft.CurrentTerm() == term
}

// Term returns Raft's current term.
func (n *Node) Term() uint64 { return n.raft.CurrentTerm() }

// Close hands leadership over, stops and releases everything. If ctx ends before, it returns with
// goroutines running and the stores open; only the end of the process ends these. Later calls return
// the first one's result.
func (n *Node) Close(ctx context.Context) error {
	n.closeOnce.Do(func() { n.closeErr = n.close(ctx) })
	return n.closeErr
}

func (n *Node) close(ctx context.Context) error {
	n.isClosing.Store(true)
	signal(n.commits.wake)
	if n.raft.State() == raft.Leader && len(n.voters()) > 1 && !n.follow.muted.Load() {
		transfer, cancel := context.WithTimeout(ctx, n.cfg.CloseTimeout)
		if err := n.TransferLeadership(transfer, ""); err != nil {
			n.logger.Warn("leadership not handed over at close", slog.Any("error", err))
		}
		cancel()
	}
	n.drain(ctx)
	return n.stop(ctx)
}

// stop ends Raft and all goroutines, and releases the stores.
func (n *Node) stop(ctx context.Context) error {
	n.leave()
	shutdown := make(chan error, 1)
	go func() { shutdown <- n.raft.Shutdown().Error() }()
	var err error
	select {
	case err = <-shutdown:
	case <-ctx.Done():
		err = fmt.Errorf("cluster: close: %w", context.Cause(ctx))
	}
	n.end()
	if n.grpc != nil {
		n.grpc.Stop()
	}
	n.mu.Lock()
	n.stopped = true
	n.mu.Unlock()
	idle := make(chan struct{})
	go func() { n.wg.Wait(); close(idle) }()
	select {
	case <-idle:
	case <-ctx.Done():
		return errors.Join(err, fmt.Errorf("cluster: close: %w", context.Cause(ctx)))
	}
	if err != nil {
		return err // Raft still runs on the stores
	}
	return n.release()
}

// drain waits for the entries that Raft has, as long as they get outcomes.
func (n *Node) drain(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, n.cfg.CloseTimeout)
	defer cancel()
	for n.commits.pending.Load() > 0 && ctx.Err() == nil {
		sleep(ctx, time.Millisecond)
	}
}

// release closes what open acquired.
func (n *Node) release() error {
	var errs []error
	if n.peers != nil {
		errs = append(errs, n.peers.close())
	}
	if n.network != nil {
		errs = append(errs, n.network.Close())
	}
	if n.mux != nil {
		errs = append(errs, n.mux.close())
	} else if n.cfg.Listener != nil {
		errs = append(errs, n.cfg.Listener.Close())
	}
	if n.stores != nil {
		errs = append(errs, n.stores.Close())
	}
	return errors.Join(append(errs, n.dir.Close())...)
}
