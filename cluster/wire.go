package cluster

import (
	"context"
	"fmt"

	"github.com/holdfast-rollup/holdfast/cluster/internal/diskwatch"
	"github.com/holdfast-rollup/holdfast/cluster/internal/failover"
	"github.com/holdfast-rollup/holdfast/cluster/internal/logclock"
	"github.com/holdfast-rollup/holdfast/cluster/internal/membership"
	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/readindex"
	"github.com/holdfast-rollup/holdfast/cluster/internal/roots"
	"github.com/holdfast-rollup/holdfast/cluster/internal/stall"
	"github.com/holdfast-rollup/holdfast/cluster/internal/transport"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// wire makes the node's parts, each after those that it uses. Raft runs already, but the admission gate is still
// closed.
func (n *Node) wire() {
	cfg := &n.cfg
	appliedMs := func() int64 { return n.machine.Status().ClockMs }
	n.clock = logclock.New(cfg.NodeID, cfg.Seams.Clock, n.raft.Voters, appliedMs)
	n.links = peers.NewLinks(n.peers, n.raft, n.tasks, n.logger, n.link)
	n.writes = &writeGate{raft: n.raft, book: n.peers.Book, tasks: n.tasks}
	n.proposer = &proposer{
		writeGate: n.writes, self: cfg.NodeID, maxBytes: cfg.MaxEntryBytes, machine: n.machine,
		records: recordQueue{raft: n.raft, gap: cfg.EntryGap, waiting: make(chan record)},
	}
	n.health = &membership.Health{
		Self: cfg.NodeID, Peers: n.peers, Replication: n.replication, Leads: n.raft.Leads, Own: n.ownStatus,
	}
	n.reads = readindex.New(cfg.NodeID, n.raft, n.writes, n.gate, n.peers, n.tasks)
	n.stall = stall.New(cfg.StallLimit, n.raft, n.reads.Unanswered)
	n.handover = &handover{
		self: n.self(), electionTimeout: cfg.ElectionTimeout, raft: n.raft, writes: n.writes, peers: n.peers,
		health: n.health, replication: n.replication, ownStatus: n.ownStatus, receiveStatus: n.receiveStatus,
		favoured: n.favoured, durable: n.stores.End, stall: n.stall, tasks: n.tasks,
	}
	n.diskWatch = diskwatch.New(diskwatch.Config{
		Self: cfg.NodeID, SlowLimit: cfg.DiskSlowLimit, Disk: n.disk,
		Writes: n.stores.Writes, Raft: n.raft, Peers: n.peers, Transfer: n.TransferLeadership,
		Stalled: n.stall.Why, StepDown: n.handover.stepDown, Tasks: n.tasks, Logger: n.logger,
	})
	n.wireLeader()
}

// wireLeader makes the parts that serve requests and act as the leader.
func (n *Node) wireLeader() {
	cfg := &n.cfg
	n.commits = &committer{
		cfg: cfg, raft: n.raft, machine: n.machine, writes: n.writes, proposer: n.proposer, intake: newIntake(n.cfg),
		clock: n.clock, disk: n.diskWatch, tasks: n.tasks, limit: backlogLimit{configured: cfg.MaxBacklogBytes},
		wake: make(chan struct{}, 1), grown: make(chan struct{}, 1),
		handedOver: make(chan *pendingEntry, maxPendingEntries),
	}
	n.noteMemory()
	n.members = &membership.Manager{
		Self: cfg.NodeID, Version: cfg.Seams.Version, Interval: cfg.ExchangeInterval,
		CleanUpAfter: cfg.CleanUpAfter, CleanUpVoters: cfg.CleanUpVoters,
		Raft: n.raft, Leader: n.proposer, Peers: n.peers, Health: n.health, Applied: n.machine.AppliedIndex,
		Confirm: n.ConfirmLeadership, OnChange: n.links.Refresh, Logger: n.logger,
		OtherNode: transport.IsOtherNode,
		Audit:     func() []cursor.AuditEntry { return n.machine.Cursor().AuditAfter(0) },
	}
	n.roots = roots.New(roots.Config{
		Self: cfg.NodeID, Machine: n.machine, Raft: n.raft, Log: n.proposer, NowMs: n.clock.NowMs, Peers: n.peers,
		Dir: n.dir, Resign: n.resign, Mutate: cfg.Seams.MutateRoot, Tasks: n.tasks, Logger: n.logger, Fatal: n.fatal,
		RefuseWrites: func() { n.writes.quarantined.Store(true) },
	})
	n.failover = &failover.Detector{
		Self: cfg.NodeID, HeartbeatTimeout: cfg.HeartbeatTimeout, Raft: n.raft, Peers: n.peers,
		Tasks: n.tasks, Logger: n.logger,
		Refuses: func(ctx context.Context, addr string) bool { // a simulated network has no hosts to ask
			return n.mux != nil && peers.RefusesConnections(ctx, addr)
		},
		Campaign: n.Campaign,
	}
	n.leadership = &leadership{
		cfg: cfg, raft: n.raft, machine: n.machine, writes: n.writes, proposer: n.proposer, clock: n.clock,
		peers: n.peers, background: n.leaderBackground, tasks: n.tasks, logger: n.logger, fatal: n.fatal,
		notify: n.leaderHints, duties: make(chan dutySpec, 1),
	}
}

// start starts the goroutines that run concurrently with Raft.
func (n *Node) start() {
	ctx := n.tasks.Context()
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
	n.tasks.Go(func() { n.stores.Writes.Run(ctx, n.cfg.DiskHangLimit, n.diskHung) })
	n.tasks.Go(n.diskWatch.Run)
	n.tasks.Go(func() { n.keepLeaderPreferred(ctx) })
	n.tasks.Go(func() { n.clock.WatchSkew(ctx, n.logger) })
	n.tasks.Go(func() { n.peers.ReportMismatch(ctx, n.logger, n.raft.LeaderID) })
	n.tasks.Go(func() {
		if err := n.stores.MarkLog(ctx, n.raft.CommitIndex); err != nil {
			n.fatal(err)
		}
	})
	n.links.Refresh() // before the roots, because a root is offered once, to the links that exist
	if n.cfg.Seals != nil {
		n.tasks.Go(func() { n.roots.Run(n.cfg.Seals.ch) })
	}
	n.tasks.Go(n.followMembers)
	n.tasks.Go(func() { n.dir.Watch(ctx, n.fatal) })
	if n.mux != nil {
		n.tasks.Go(n.probeLineage)
	}
}
