package node

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/production"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// On a real chain a new history begins only by the rules of package production. A cluster that has a history keeps
// running although it breaks one, because a stop would let exit requests expire and protect nobody. The exception is
// plaintext off loopback, through which money can be taken for as long as the replica runs.

var errOpenToAll = errors.New(
	"raft.insecure: on a real chain whoever reaches this replica could withdraw any balance; " +
		"issue certificates with `holdfast cluster tls`, and set tls.directory instead on all replicas")

// checkExposure refuses plaintext off loopback on a real chain.
func checkExposure(cfg *config.Config) error {
	local := cluster.IsLoopback(cfg.Raft.Bind) && cluster.IsLoopback(cfg.RPC.Bind) &&
		(cfg.HTTP.Bind == "" || cfg.HTTPOnLoopback() || !cfg.Raft.Insecure) // else HTTP serves the API too
	if cfg.OnRealChain() && !cfg.TLS.Given() && !local {
		return errOpenToAll
	}
	return nil
}

// checkDeployment returns nil if a new history may begin with the configuration and its contract.
func checkDeployment(ctx context.Context, client *layer1.Client, cfg *config.Config) error {
	if !cfg.OnRealChain() {
		return nil
	}
	d, err := production.Read(ctx, client, cfg)
	if err != nil {
		return recovery.WaitForContract(err)
	}
	if _, err = d.Check(); err != nil {
		return fmt.Errorf("%w: %w", cluster.ErrUnsafeBeginning, err)
	}
	return nil
}
