package recoverplan

// A take-over ends the old cluster for good. So `contract take-over` first looks for that cluster, as a recovery does.

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/offline"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// refusal returns the error of a command that --force would let continue.
func refusal(format string, args ...any) error {
	return exitcode.WrapRecovery(&recovery.RefusedError{Why: fmt.Sprintf(format, args...)})
}

// RefuseLiveCluster returns an error unless it is safe to hand the contract to a lineage. The configuration's replicas
// may run if they have that lineage, because a recovered cluster waits for its take-over.
func RefuseLiveCluster(
	ctx context.Context, a *app.App, configFile string, contract *layer1.Contract, to [16]byte,
) error {
	if configFile == "" {
		return refusal("only a replica's --config can show whether a cluster still runs on this contract")
	}
	cfg, _, err := a.ReadConfig(configFile, nil)
	if err != nil {
		return err
	}
	s := askReplicas(ctx, a, cfg).led()
	if s != nil && !bytes.Equal(s.GetPosition().GetLineage(), to[:]) {
		return refusal("%s leads a cluster of lineage %x, which the take-over would end for good: stop it first",
			s.GetLeader(), s.GetPosition().GetLineage())
	}
	set, err := offline.OpenArchive(ctx, cfg)
	if err != nil {
		return refusal("the archive cannot show whether the old cluster still takes orders (%v)", err)
	}
	a.Progress("%s", output.StageText(string(recovery.StageLeader)))
	err = recovery.CheckStopped(ctx, recovery.Config{Contract: contract, Set: set, Genesis: node.Genesis(cfg)})
	if err != nil {
		err = refusal("%v", err)
	}
	return errors.Join(err, set.Close())
}
