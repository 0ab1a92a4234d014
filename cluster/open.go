package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/admission"
	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/internal/transport"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// A node opens its directory, then its listener, then its stores, and starts Raft on them. It takes no Raft message
// before the stores are checked. A failed open releases everything that it acquired.

// hintBuffer is the capacity of the channel on which Raft, which blocks on it, reports changes of leadership.
const hintBuffer = 1024

// Open starts a replica. It returns before there is a leader. The caller must
// Close the node; the machine must be fresh and belongs to the node until then.
func Open(ctx context.Context, cfg Config, machine Machine, logger *slog.Logger) (_ *Node, err error) {
	if err = cfg.Validate(); err != nil {
		return nil, err
	}
	cfg = cfg.WithDefaults()
	n := &Node{
		cfg: cfg, machine: machine, logger: logger.With(slog.String("node", cfg.NodeID)),
		tasks: task.NewGroup(context.WithoutCancel(ctx)), leaderHints: make(chan bool, hintBuffer),
	}
	n.peers = peers.NewSet(peers.NewBook(cfg.NodeID, cfg.Peers), cfg.ExchangeInterval, n.dialPeer)
	defer func() {
		if err != nil {
			n.tasks.Cancel()
			err = errors.Join(err, n.release())
		}
	}()
	if err = n.open(ctx); err != nil {
		return nil, err
	}
	n.wire()
	n.start()
	return n, nil
}

// open acquires all resources; release closes those that were acquired.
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
		n.logRepairs(n.dir.Repaired)
		if err = n.peers.Load(n.dir.Path); err != nil {
			return err
		}
	}
	admit := admission.Config{
		Self: cfg.NodeID, Dir: n.dir, Machine: n.machine, Peers: n.peers,
		Tasks: n.tasks, Logger: n.logger, Fatal: n.fatal,
		Founders: cfg.Peers, Join: cfg.Join, BeginWithoutSilent: cfg.BeginWithoutSilent,
		AwaitVoters: cfg.AwaitVoters, Simulated: cfg.Seams.Transport != nil,
		NoPeerService: cfg.Seams.Transport != nil && cfg.Seams.DialPeer == nil,
	}
	if n.gate, err = admission.New(admit); err != nil {
		return err
	}
	n.lineage = admission.NewLineage(admit)
	n.id = &transport.Identity{
		Node: cfg.NodeID, Cluster: cfg.Cluster, TLS: cfg.TLS, Members: n.peers, DialTCP: cfg.Seams.Dial,
		Lineage: n.lineage.Current, OnForeign: n.lineage.RefusedBy, Excluded: n.gate.Excluded, Compare: n.gate.Compare,
	}
	raftLog := newRaftLogger(n.logger)
	if err = n.openNetwork(ctx, raftLog); err != nil {
		return err
	}
	if err = n.openRaft(raftLog); storage.IsDamage(err) && errors.Is(err, storage.ErrDamagedSnapshot) {
		err = n.replayLog(err, raftLog)
	}
	switch {
	case n.repairable(err):
		return n.startOver(err, raftLog)
	case storage.IsDamage(err) && len(n.peers.Others()) == 0:
		return fmt.Errorf("%w; no other replica has this data: keep %s as it is, "+
			"and see deploy/manual/runbooks/corrupted-node.md", err, cfg.DataDir)
	}
	return err
}

func (n *Node) logRepairs(repaired []string) {
	for _, what := range repaired {
		n.logger.Error("damaged data was corrected, or is not needed: check the disk", slog.String("damage", what))
	}
}

// openNetwork listens for Raft and the peer service, unless the caller gave a transport.
func (n *Node) openNetwork(ctx context.Context, raftLog *raftLogger) error {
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
		if !n.tasks.Closing() && !errors.Is(err, transport.ErrExcluded) { // a node that waits has logged that once
			n.logger.Warn("connection refused", slog.String("remote", remote), slog.Any("error", err))
		}
	})
	calls, abort := context.WithCancel(n.tasks.Context())
	n.abortCalls = abort
	wire := n.mux.RaftWire(calls, transport.WireConfig{
		Advertise: n.self().Addr, Timeout: n.cfg.TransportTimeout, IdleTimeout: n.cfg.TransferIdleLimit,
		Heartbeat: n.cfg.HeartbeatTimeout, Logger: raftLog,
	})
	if wrap := n.cfg.Seams.WrapTransport; wrap != nil {
		wire = wrap(wire)
	}
	n.network = transport.NewGuarded(wire, n.gate, maxAppendEntries)
	n.grpc = transport.NewPeerServer(n.PeerServer())
	return nil
}

// openRaft opens the stores and starts Raft on them.
func (n *Node) openRaft(raftLog *raftLogger) (err error) {
	cfg := n.cfg
	n.disk = storage.NewDiskGuard(cfg.storageConfig())
	n.stores, err = storage.Open(cfg.storageConfig(), n.dir, n.disk, &n.network.Retention, &n.network.Terms,
		n.machine.SnapshotIndex, raftLog)
	if err != nil {
		return err
	}
	if err = n.stores.CheckLog(n.dir.Initialized()); err != nil {
		return err
	}
	n.logRepairs(n.stores.Repaired)
	rc := cfg.raftConfig()
	rc.Logger, rc.NotifyCh = raftLog, n.leaderHints
	err = n.gate.Guard(n.stores, func() error {
		founders := storage.Voters(cfg.Peers)
		return raft.BootstrapCluster(rc, n.stores.Log, n.stores.Stable, n.stores.Snapshots, n.network, founders)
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
	n.raft = &consensus{Raft: r, config: n.stores.Config, exclusive: make(chan struct{}, 1)}
	aside, err := n.stores.Started(r, cfg.DataDir)
	if err != nil {
		return err
	}
	n.damaged = append(n.damaged, aside...)
	n.network.Attach(cfg.NodeID, r, n.stores.Config, n.stores.AwaitDurable)
	n.replication.Attach(r)
	n.stores.WriteInBackground(n.mayWriteInBackground)
	n.peers.Configure(n.raft.Servers())
	for _, path := range n.damaged {
		n.logger.Error("snapshot could not be restored, it is quarantined and an older one is used",
			slog.String("path", path))
	}
	return nil
}

// mayWriteInBackground reports whether this replica leads and needs a follower for every commit.
func (n *Node) mayWriteInBackground() bool {
	return n.raft.Leads() && n.raft.ConfigCommitted() && n.raft.SeveralVoters()
}

// repairable reports whether an error of openRaft is damage that the other replicas can repair.
func (n *Node) repairable(err error) bool {
	return storage.IsDamage(err) && n.dir != nil && n.mux != nil && !n.cfg.Seams.anyStore() &&
		len(n.peers.Others()) > 0 && n.machine.AppliedIndex() == 0
}

// replayLog opens Raft without the damaged snapshots, if the log has all their entries. Otherwise it returns cause.
func (n *Node) replayLog(cause error, raftLog *raftLogger) error {
	if n.stores == nil || n.machine.AppliedIndex() != 0 {
		return cause
	}
	aside, err := n.stores.DropSnapshots(n.cfg.DataDir)
	if err != nil || len(aside) == 0 {
		return errors.Join(cause, err)
	}
	if n.damaged, err = aside, n.stores.Close(); err != nil {
		return err
	}
	return n.openRaft(raftLog)
}

// startOver quarantines the stores because of cause, and opens Raft with empty ones.
func (n *Node) startOver(cause error, raftLog *raftLogger) error {
	var end *storage.LogPoint
	if n.stores != nil {
		end = n.stores.IntactEnd()
		err := n.stores.Close()
		n.stores = nil
		if err != nil {
			return errors.Join(cause, err)
		}
	}
	aside, err := n.gate.DiscardStores(cause, end)
	if err != nil {
		return err
	}
	n.logger.Error("the stores are damaged: they are quarantined, and this replica is resynced from the others",
		slog.String("path", aside), slog.Any("error", cause))
	if err = n.openRaft(raftLog); err != nil {
		return err
	}
	n.damaged = append(n.damaged, aside)
	return nil
}
