package cluster

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"syscall"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/admission"
	"github.com/holdfast-rollup/holdfast/cluster/internal/logclock"
	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/transport"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// A node opens its directory, then its listener, then its stores, and starts Raft on them. It takes no Raft message
// before the stores are checked. A failed open releases everything that it acquired.

// Open starts a replica. It returns before there is a leader. The caller must
// Close the node; the machine must be fresh and belongs to the node until then.
func Open(ctx context.Context, cfg Config, machine Machine, logger *slog.Logger) (_ *Node, err error) {
	if err = cfg.Validate(); err != nil {
		return nil, err
	}
	n := newNode(ctx, cfg.WithDefaults(), machine, logger)
	defer func() {
		if err != nil {
			n.tasks.Cancel()
			err = errors.Join(err, n.shutdown.release())
		}
	}()
	o := &opener{node: n, raftLog: newRaftLogger(n.logger)}
	if err := o.open(ctx); err != nil {
		return nil, err
	}
	n.clock = logclock.New(n.cfg.NodeID, n.cfg.Seams.Clock, n.raft.Voters, func() int64 { return n.machine.Status().ClockMs })
	n.links = peers.NewLinks(n.peers, n.raft, n.tasks, n.logger, n.link)
	o.start()
	return n, nil
}

// opener acquires a new node's resources and starts its goroutines. It lives for one call of Open.
type opener struct {
	node    *Node
	raftLog *raftLogger
}

// open acquires all resources; shutdown.release gives back those that were acquired.
func (o *opener) open(ctx context.Context) (err error) {
	n := o.node
	cfg := n.cfg
	if cfg.DataDir != "" {
		if n.dir, err = storage.OpenDirectory(cfg.storageConfig()); err != nil {
			return err
		}
		n.cfg.LogStore = n.dir.LogStore() // the configuration may leave it open
		for _, left := range n.dir.Swept {
			n.logger.Info("left-over file removed", slog.String("path", left))
		}
		if err = n.peers.Load(n.dir.Path); err != nil {
			return err
		}
	}
	admit := admission.Config{
		Self: cfg.NodeID, Dir: n.dir, Machine: n.machine, Peers: n.peers, Tasks: n.tasks, Logger: n.logger, Fatal: n.fatal,
		Policy: admission.Policy{
			Founders: cfg.Peers, Join: cfg.Join, BeginWithoutSilent: cfg.BeginWithoutSilent, AwaitVoters: cfg.AwaitVoters,
			Simulated: cfg.Seams.Transport != nil,
		},
	}
	if n.gate, err = admission.New(admit); err != nil {
		return err
	}
	n.lineage = admission.NewLineage(admit)
	n.id = &transport.Identity{
		Node: cfg.NodeID, Cluster: cfg.Cluster, TLS: cfg.TLS, Members: n.peers,
		Lineage: n.lineage.Current, OnForeign: n.lineage.RefusedBy, Excluded: n.gate.Excluded,
	}
	if err = o.openNetwork(ctx); err != nil {
		return err
	}
	if err = o.openRaft(); err != nil && o.refillable(err) {
		return o.startOver(err)
	}
	return err
}

// openNetwork listens for Raft and the peer service, unless the caller gave a transport.
func (o *opener) openNetwork(ctx context.Context) error {
	n := o.node
	if n.cfg.Seams.Transport != nil {
		n.network = transport.NewGuarded(n.cfg.Seams.Transport, n.gate, maxAppendEntries)
		return nil
	}
	listener := n.cfg.Listener
	if listener == nil {
		var err error
		if listener, err = (&net.ListenConfig{}).Listen(ctx, "tcp", n.cfg.Bind); err != nil {
			return fmt.Errorf("cluster: listen for Raft and the peer service on %s: %w", n.cfg.Bind, err)
		}
	}
	n.mux = transport.Listen(listener, n.id, func(remote string, err error) {
		if !n.tasks.Closing() && !errors.Is(err, transport.ErrExcluded) { // a node that waits has said so once
			n.logger.Warn("connection refused", slog.String("remote", remote), slog.Any("error", err))
		}
	})
	wire := n.mux.RaftWire(n.shutdown.leaving, transport.WireConfig{
		Advertise: n.self().Addr, Timeout: n.cfg.TransportTimeout, IdleTimeout: n.cfg.TransferIdleLimit, Logger: o.raftLog,
	})
	n.network = transport.NewGuarded(wire, n.gate, maxAppendEntries)
	n.grpc = transport.NewPeerServer(n.PeerServer())
	return nil
}

// openRaft opens the stores and starts Raft on them.
func (o *opener) openRaft() (err error) {
	n := o.node
	cfg := n.cfg
	n.disk = storage.NewDiskGuard(cfg.storageConfig())
	n.stores, err = storage.Open(cfg.storageConfig(), n.dir, n.disk, &n.network.Retention, &n.network.Terms,
		n.machine.SnapshotIndex, o.raftLog)
	if err != nil {
		return err
	}
	if err = n.stores.CheckLog(n.dir.Initialized()); err != nil {
		return err
	}
	rc := cfg.raftConfig()
	rc.Logger, rc.NotifyCh = o.raftLog, n.leadership.notify
	err = n.gate.Guard(n.stores, func() error {
		return raft.BootstrapCluster(rc, n.stores.Log, n.stores.Stable, n.stores.Snapshots, n.network, storage.Voters(cfg.Peers))
	})
	if err != nil {
		return err
	}
	n.replication = transport.NewReplication(n.network, n.stores.LastIndex, n.peers.Resolve,
		max(n.peers.PresenceTimeout(), cfg.HeartbeatTimeout))
	r, err := raft.NewRaft(rc, n.machine, n.stores.Log, n.stores.Stable, n.stores.Snapshots, n.replication)
	if err != nil {
		return fmt.Errorf("cluster: start Raft: %w", errors.Join(err, n.stores.DamagedSnapshot(cfg.DataDir)))
	}
	n.raft = &consensus{Raft: r, config: n.stores.Config}
	if n.damaged, err = n.stores.Started(r, cfg.DataDir); err != nil {
		return err
	}
	n.network.Attach(r, n.stores.Config)
	n.peers.Configure(n.raft.Servers())
	for _, path := range n.damaged {
		n.logger.Error("snapshot could not be restored, it is set aside and an older one was taken", slog.String("path", path))
	}
	return nil
}

// refillable reports whether an error of openRaft is damage that the other replicas can repair. A disk that is full, or
// that this process may not use, is not damaged.
func (o *opener) refillable(err error) bool {
	n := o.node
	if !errors.Is(err, storage.ErrDamagedLog) && !errors.Is(err, storage.ErrDamagedSnapshot) {
		return false
	}
	for _, passing := range []error{syscall.ENOSPC, syscall.EDQUOT, syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM, syscall.EROFS, fs.ErrPermission} {
		if errors.Is(err, passing) {
			return false
		}
	}
	return n.dir != nil && n.mux != nil && !n.cfg.Seams.anyStore() && len(n.peers.Others()) > 0 && n.machine.AppliedIndex() == 0
}

// startOver sets the stores aside because of cause, and opens Raft with empty ones.
func (o *opener) startOver(cause error) error {
	n := o.node
	if n.stores != nil {
		err := n.stores.Close()
		n.stores = nil
		if err != nil {
			return errors.Join(cause, err)
		}
	}
	aside, err := n.gate.DiscardStores(cause)
	if err != nil {
		return err
	}
	n.logger.Error("the stores are damaged: they are set aside, and the other replicas fill this one", slog.String("path", aside), slog.Any("error", cause))
	if err = o.openRaft(); err != nil {
		return err
	}
	n.damaged = append(n.damaged, aside)
	return nil
}

// start starts the goroutines that run beside Raft.
func (o *opener) start() {
	n := o.node
	n.gate.Start(n.raft, n.exchangeStatus, n.links.Refresh) // first: everything below may call the gate
	if n.grpc != nil {
		n.tasks.Go(func() {
			if err := n.grpc.Serve(n.mux.PeerService()); err != nil && !n.tasks.Closing() {
				n.fatal(fmt.Errorf("cluster: peer service: %w", err))
			}
		})
	}
	n.tasks.Go(n.leadership.run)
	n.tasks.Go(n.commits.run)
	n.tasks.Go(n.commits.settle)
	n.tasks.Go(n.lineage.Persist)
	n.tasks.Go(func() { n.stores.Writes.Run(n.tasks.Context(), n.cfg.DiskHangLimit, n.leadership.diskHung) })
	n.tasks.Go(n.diskWatch.run)
	n.tasks.Go(func() { n.clock.WatchSkew(n.tasks.Context(), n.logger) })
	n.tasks.Go(func() { n.peers.ReportMismatch(n.tasks.Context(), n.logger, n.raft.LeaderID) })
	n.tasks.Go(func() {
		if err := n.stores.MarkLog(n.tasks.Context(), n.raft.CommitIndex); err != nil {
			n.fatal(err)
		}
	})
	n.links.Refresh() // first, because a root is offered once, to the links that exist
	if n.cfg.Seals != nil {
		n.tasks.Go(n.roots.run)
	}
	n.tasks.Go(n.followMembers)
	n.tasks.Go(func() { n.dir.Watch(n.tasks.Context(), n.fatal) })
	if n.mux != nil {
		n.tasks.Go(n.probeLineage)
	}
}
