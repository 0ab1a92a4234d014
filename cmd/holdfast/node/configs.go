package node

import (
	"cmp"
	"path/filepath"
	"strings"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/rpc/server"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/manager"
)

// The cluster, the manager and the API each have a configuration of their own. This file fills them from the replica's.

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
		MemoryBytes: stateMemory(), MaxBacklogBytes: cfg.Intake.MaxBacklogBytes,
	}
	if s.http != nil {
		c.HTTPAddr = s.http.Addr().String()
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

		CoreOptional: !cfg.Core.Required,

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
		if a, err := config.ParseAddress(strings.ToLower(text)); err == nil {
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
		Fractions: cfg.Fractions(),
		Version:   o.Version, ProofPolicy: cfg.ZKVM.Proofs, LogLevel: o.LogLevel,
		Withdrawals:     filepath.Join(cfg.Node.DataDir, withdrawalsFile),
		MaxMessageBytes: cfg.RPC.MaxMessageBytes, MaxStreams: cfg.RPC.MaxStreams, StreamWindow: cfg.RPC.StreamWindow,
		MaxInFlight: cfg.Raft.MaxInFlight, FillHistory: cfg.RPC.FillHistory, CallTimeout: cfg.RPC.CallTimeout,
		KeepaliveInterval: cfg.RPC.KeepaliveInterval, KeepaliveTimeout: cfg.RPC.KeepaliveTimeout,
		Credentials: p.credentials, Roles: cfg.RolesOf(), Rate: server.Rate{Messages: cfg.RPC.MaxRate, Bytes: cfg.RPC.MaxByteRate},
		OperatorAdministers: cfg.TLS.AdminRole == string(server.RoleOperator),
	}
	sc.Prover, sc.Operations, sc.Recovery, sc.Money = p.manager.Prover, p.manager, p.manager.Keeper, p.money
	var contract *layer1.Contract
	if l.l1 != nil {
		contract = layer1.NewContract(l.l1.Client, l.l1.Contract)
		sc.Catalog = archive.NewCatalog(contract, l.da)
	}
	sc.Archive, sc.History = archive.NewClaims(contract, l.da.Archive()), l.da.Archive()
	if l.anchors != nil {
		sc.L1, sc.Anchors = l.anchors, anchorControl{p.manager.Anchorer}
	}
	return server.New(sc)
}
