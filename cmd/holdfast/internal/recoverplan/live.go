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

// mustStop names the replicas that run; it is empty if none does.
func (all replicas) mustStop() string {
	if ids := all.running(); len(ids) > 0 {
		return strings.Join(ids, ", ") + " must be stopped first"
	}
	return ""
}

const stillTrades = "the archive shows that the cluster still takes orders: stop its replicas first"

// seekUnseenLeader reports whether the archive shows that the contract's cluster takes orders. Its replicas may be out
// of this machine's reach.
func seekUnseenLeader(ctx context.Context, a *app.App, c recovery.Config) (bool, error) {
	a.Progress("looking for a leader that still writes to the archive")
	trades, err := recovery.MarksGrow(ctx, c)
	if err != nil {
		return false, fmt.Errorf("look for a cluster that still takes orders, which --force skips: %w", err)
	}
	return trades, nil
}

// refuseUnseenLeader returns an error unless the archive shows that the contract's cluster takes no orders.
func refuseUnseenLeader(ctx context.Context, a *app.App, c recovery.Config) error {
	trades, err := seekUnseenLeader(ctx, a, c)
	if trades {
		return refusal(stillTrades)
	}
	return err
}

// refuseRunning refuses a restricted recovery while the old cluster runs. An operator may give --force only to recover
// less, so that flag must not also end a cluster that trades: it passes this guard only without the guardian's key.
func (f *Flags) refuseRunning(ctx context.Context, a *app.App, c recovery.Config, voters replicas) error {
	if f.force && c.TakeOver == nil {
		return nil
	}
	why := voters.mustStop()
	if why == "" && c.Contract != nil {
		if trades, err := seekUnseenLeader(ctx, a, c); trades {
			why = stillTrades
		} else if err != nil && !f.force {
			return err
		}
	}
	switch {
	case why == "":
		return nil
	case c.TakeOver == nil:
		return refusal("%s", why)
	}
	return exitcode.Usagef("nothing was changed, because %s. To end a cluster that you cannot stop, recover with "+
		"--force and without the guardian's key, and add --force to the printed `holdfast contract take-over`", why)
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
