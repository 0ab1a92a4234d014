package node

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/tree/fast"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// Invariant 12: if all replicas are empty and the contract holds a history, they are the remains of an old cluster, not a
// new one. A voter that does not answer may hold transitions that L1 lacks, so the leader waits for it.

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

// bootstrapper decides how a leader that finds no history begins.
type bootstrapper struct {
	cfg    *config.Config
	layers *layers
	log    *slog.Logger
}

// begin implements cluster.Config.Begin. Without an answer of L1, a new history begins only on a development chain, if
// every other voter has said that it is empty and the archive is empty too.
func (b *bootstrapper) begin(ctx context.Context, of cluster.Beginning) (func(io.Writer) error, error) {
	if len(of.Holding) > 0 { // without asking L1, which may not know that history yet
		return nil, fmt.Errorf("%w that hold a history and must lead: %s", cluster.ErrWaitForVoters, strings.Join(of.Holding, ", "))
	}
	if b.layers.l1 == nil {
		return nil, nil
	}
	contract := layer1.NewContract(b.layers.l1.Client, b.layers.l1.Contract)
	seen, err := contract.Inspect(ctx, 0, layer1.Latest)
	if err != nil {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if b.cfg.OnRealChain() {
			return nil, waitForContract(err)
		}
		if err = mayBeginWithoutL1(ctx, of, b.layers.da.Archive(), err); err == nil {
			b.log.Warn("L1 does not answer; every voter and the archive are empty: a new history begins")
		}
		return nil, err
	}
	if seen.State.LastCommitted == 0 && seen.State.LastRoot == ([32]byte{}) { // neither a batch nor an opening book
		if of.Genesis.ProgramVersion, err = FirstProgram(ctx, contract, b.cfg); err != nil {
			return nil, err
		}
		return nil, b.checkDeployment(ctx)
	}
	if err = b.mayRestore(of, seen.State.LastCommitted); err != nil {
		return nil, err
	}
	b.log.Warn("every voter is empty: the state comes back from L1 and DA", "l1_batch", seen.State.LastCommitted, "silent", strings.Join(of.Silent, ","))
	plan, err := recovery.PlanNewest(ctx, recovery.Config{
		Contract: contract, Client: b.layers.l1.Client, Set: b.layers.da,
		Directory: b.cfg.Node.DataDir, Work: filepath.Join(b.cfg.Node.DataDir, "recovery"), // the one directory that a replica can surely write to
		Machine: fsm.Config{Hasher: fast.Hash, Parallel: fast.Parallel, Memory: new(fast.Memory).Take},
		Cluster: SeedConfig(b.cfg), Genesis: Genesis(b.cfg),
		Logger: b.log,
	}, recovery.Sources{OnlySealed: true})
	if err != nil {
		return nil, err
	}
	defer plan.Close()
	switch refused := plan.Refusal(); {
	case refused == nil:
	case !refused.Needless:
		return nil, fmt.Errorf("%w, or for a recovery to be safe: %s", cluster.ErrWaitForVoters, refused.Why)
	default:
		return nil, fmt.Errorf("%w: `holdfast recover` has left it in the archive; "+
			"stop all replicas, then start them", cluster.ErrHistoryExists)
	}
	write, err := plan.Restore(ctx, of.Index)
	if err == nil {
		r := plan.Report
		b.log.Warn("the state is recovered", "lost", r.Lost.Text, "not_used", r.Refused,
			"decisions_from", r.Decisions.Source, "warnings", strings.Join(r.Decisions.Warnings, "; "))
	}
	return write, err
}

// mayBeginWithoutL1 returns nil if a new history may begin while L1 does not answer, and otherwise the reason to wait.
func mayBeginWithoutL1(ctx context.Context, of cluster.Beginning, archive *da.Archive, l1Err error) error {
	if len(of.Silent) > 0 {
		return fmt.Errorf("%w that are silent (%s), or for L1 to say whether there is a history: %w",
			cluster.ErrWaitForVoters, strings.Join(of.Silent, ", "), l1Err)
	}
	err := archive.Entries(ctx, "", func(e da.Entry) error {
		return fmt.Errorf("the archive is not empty (%s)", e.Name)
	})
	if err != nil {
		return fmt.Errorf("%w and for L1 to say whether there is a history: %w: %w", cluster.ErrWaitForVoters, err, l1Err)
	}
	return nil
}

// mayRestore returns nil if the state may be restored from L1 and DA without an operator, and otherwise the reason why not.
func (b *bootstrapper) mayRestore(of cluster.Beginning, batch uint64) error {
	switch {
	case !b.cfg.Recovery.Automatic:
		return fmt.Errorf("%w: the contract holds batch %d (0 is the book that it was created with); start the replicas "+
			"that hold the history, or stop all and run `holdfast recover --config FILE`, or set recovery.automatic: true",
			cluster.ErrHistoryExists, batch)
	case len(of.Silent) > 0 && !b.cfg.Recovery.AcceptDataLoss:
		return fmt.Errorf("%w that are silent and may hold transitions that L1 lacks: %s; if they are lost for good, set recovery.accept_data_loss: true",
			cluster.ErrWaitForVoters, strings.Join(of.Silent, ", "))
	}
	return nil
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
