package offline

import (
	"cmp"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/tree/fast"
)

// MachineConfig configures a state machine that no replica runs.
func MachineConfig() fsm.Config {
	return fsm.Config{Hasher: fast.Hash, Parallel: fast.Parallel, Memory: new(fast.Memory).Take}
}

// SeedConfig names the cluster and the members of a data directory that init or a recovery makes.
func SeedConfig(cfg *config.Config) storage.SeedConfig {
	c := storage.SeedConfig{Cluster: cfg.Node.Cluster, LogStore: cfg.Raft.LogStore}
	for _, p := range cfg.Raft.Peers {
		c.Peers = append(c.Peers, cluster.Peer{ID: p.ID, Addr: p.Address, RPCAddr: p.RPCAddress})
	}
	if len(c.Peers) == 0 {
		c.Peers = []cluster.Peer{{ID: cfg.Node.ID, Addr: cmp.Or(cfg.Raft.Advertise, cfg.Raft.Bind), RPCAddr: cfg.RPC.Bind}}
	}
	return c
}
