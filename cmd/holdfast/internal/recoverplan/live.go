package recoverplan

// A take-over ends the old cluster for good. So every recovery, and `contract take-over`, first looks for that cluster.

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/offline"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// refusal returns the error of a command that --force would let continue.
func refusal(format string, args ...any) error {
	return exitcode.Usagef("nothing was changed, because %s; --force continues all the same",
		fmt.Sprintf(format, args...))
}

// refuseRunning returns an error if any replica runs.
func (all replicas) refuseRunning() error {
	if ids := all.running(); len(ids) > 0 {
		return refusal("%s must be stopped first", strings.Join(ids, ", "))
	}
	return nil
}

// refuseUnseenLeader returns an error unless the archive shows that the contract's cluster takes no orders. Its
// replicas may be out of this machine's reach.
func refuseUnseenLeader(ctx context.Context, a *app.App, c recovery.Config) error {
	a.Progress("looking for a leader that still writes to the archive")
	switch grow, err := recovery.MarksGrow(ctx, c); {
	case err != nil:
		return fmt.Errorf("look for a cluster that still takes orders, which --force skips: %w", err)
	case grow:
		return refusal("the archive shows that the cluster still takes orders: stop its replicas first")
	}
	return nil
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
	err = refuseUnseenLeader(ctx, a, recovery.Config{Contract: contract, Set: set, Genesis: node.Genesis(cfg)})
	return errors.Join(err, set.Close())
}
