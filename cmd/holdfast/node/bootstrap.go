package node

import (
	"cmp"
	"context"
	"log/slog"
	"path/filepath"
	"slices"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/tree/fast"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// join takes the state that a recovery has left for this replica in the archive, if there is one.
func (l *layers) join(ctx context.Context, cfg *config.Config, log *slog.Logger) error {
	voters := SeedConfig(cfg).Peers
	i := slices.IndexFunc(voters, func(p cluster.Peer) bool { return p.ID == cfg.Node.ID })
	if l.l1 == nil || i < 0 {
		return nil
	}
	return recovery.Joiner{
		Storage: storage.Config{
			NodeID: cfg.Node.ID, Cluster: cfg.Node.Cluster, DataDir: cfg.Node.DataDir, LogStore: cfg.Raft.LogStore,
		},
		Address: voters[i].Addr, Derived: []string{withdrawalsFile, attemptsFile, inputsDirectory},
		Contract: layer1.NewContract(l.l1.Client, l.l1.Contract), Archive: l.da.Archive(), Logger: log,
	}.Join(ctx)
}

// These entries of the data directory are valid for only one history.
const (
	withdrawalsFile = "withdrawals"
	attemptsFile    = "executions.json"
	inputsDirectory = "inputs"
)

// beginner returns what a leader does that finds no history.
func (l *layers) beginner(cfg *config.Config, log *slog.Logger) recovery.Beginner {
	b := recovery.Beginner{
		Config: recovery.Config{
			Set: l.da, Directory: cfg.Node.DataDir,
			Work:    filepath.Join(cfg.Node.DataDir, "recovery"), // the one directory that a replica can surely write to
			Machine: fsm.Config{Hasher: fast.Hash, Parallel: fast.Parallel, Memory: new(fast.Memory).Take},
			Cluster: SeedConfig(cfg), Genesis: Genesis(cfg), Logger: log,
		},
		Automatic: cfg.Recovery.Automatic, AcceptDataLoss: cfg.Recovery.AcceptDataLoss, RealChain: cfg.OnRealChain(),
	}
	if l.l1 == nil {
		return b
	}
	contract := layer1.NewContract(l.l1.Client, l.l1.Contract)
	b.Config.Contract, b.Config.Client = contract, l.l1.Client
	b.Prepare = func(ctx context.Context, genesis *command.Genesis) (err error) {
		if genesis.ProgramVersion, err = FirstProgram(ctx, contract, cfg); err != nil {
			return err
		}
		return checkDeployment(ctx, l.l1.Client, cfg)
	}
	return b
}

// SeedConfig names the cluster and the members of a data directory that init or a recovery makes.
func SeedConfig(cfg *config.Config) storage.SeedConfig {
	c := storage.SeedConfig{Cluster: cfg.Node.Cluster, LogStore: cfg.Raft.LogStore}
	for _, p := range cfg.Raft.Peers {
		c.Peers = append(c.Peers, cluster.Peer{ID: p.ID, Addr: p.Address, RPCAddr: p.RPCAddress})
	}
	if len(c.Peers) == 0 {
		c.Peers = []cluster.Peer{
			{ID: cfg.Node.ID, Addr: cmp.Or(cfg.Raft.Advertise, cfg.Raft.Bind), RPCAddr: cfg.RPC.Bind},
		}
	}
	return c
}
