package bench

// A load mints balances, trades them and withdraws them. In a cluster with real money those withdrawals would be paid
// out of other people's deposits. So before it writes anything, a load checks that everything it touches is its own.

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/devnet"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

const ownCluster = "nothing was written; `--replicas 3` runs the load on a cluster of its own"

// Prepare connects the clients and checks the cluster. If mint is true it then imports the setup, whose ids must be
// free. Otherwise the cluster must have got the setup from an earlier run.
func (g *Generator) Prepare(ctx context.Context, setup []command.Transition, mint bool) error {
	if err := g.connect(ctx); err != nil {
		return err
	}
	if err := g.checkCluster(ctx, setup, mint); err != nil {
		return err
	}
	if err := g.openSessions(ctx); err != nil || !mint {
		return err
	}
	g.env.Progress("importing %d markets and at least %d accounts", g.Options.Markets, g.Options.Accounts)
	// Somebody may register an asset after the check. So no balance is imported until the assets are known to be ours.
	registrations := 0
	for setup[registrations].Kind == command.RegisterAsset || setup[registrations].Kind == command.CreateMarket {
		registrations++
	}
	// The first account goes ahead of them, because a cluster whose import has ended would still register assets.
	if err := g.submitAll(ctx, setup[registrations:registrations+1]); err != nil {
		return fmt.Errorf("%w; %s", err, ownCluster)
	}
	if err := g.submitAll(ctx, setup[:registrations]); err != nil {
		return err
	}
	return g.submitAll(ctx, setup[registrations+1:])
}

func (g *Generator) checkCluster(ctx context.Context, setup []command.Transition, mint bool) error {
	c := g.Conns[0]
	asking, cancel := context.WithTimeout(ctx, g.env.Timeout)
	defer cancel()
	if err := devnet.CheckDevelopment(asking, c); err != nil {
		return fmt.Errorf("%w; %s", err, ownCluster)
	}
	verdicts, err := client.Ask(asking, c, pb.NewVerifyServiceClient, pb.VerifyServiceClient.Consistency,
		&pb.ConsistencyRequest{})
	if err != nil {
		return err
	}
	if mint {
		return g.checkFree(ctx, setup, verdicts.GetSolvency())
	}
	// A devnet gives the flow's assets tokens of its own, and funds their imported supply.
	funded := map[uint32]bool{}
	for _, a := range verdicts.GetSolvency().GetAssets() {
		funded[a.GetAsset()] = a.GetListed() && a.GetImported() > 0 && a.GetMissing() == 0
	}
	// The setup's addresses are derived from numbers, and nobody has their keys.
	return g.checkExisting(ctx, setup, func(t *command.Transition, what string, address []byte) error {
		if t.Kind == command.CreateMarket || t.Kind == command.RegisterAsset && funded[t.Asset] ||
			bytes.Equal(address, t.Address[:]) {
			return nil
		}
		return fmt.Errorf("%s was not set up by bench: its address is 0x%x; %s", what, address, ownCluster)
	})
}

// checkFree refuses a cluster that has one of the setup's ids, or whose contract holds money under one.
func (g *Generator) checkFree(ctx context.Context, setup []command.Transition, money *pb.Solvency) error {
	for _, a := range money.GetAssets() { // deposits may wait for an asset that is not registered yet
		uses := func(t command.Transition) bool { return t.Asset == a.GetAsset() }
		if a.GetHeld() > 0 && slices.ContainsFunc(setup, uses) {
			return fmt.Errorf("the cluster is not new: its contract holds money of asset %d; %s",
				a.GetAsset(), ownCluster)
		}
	}
	asking, cancel := context.WithTimeout(ctx, g.env.Timeout)
	defer cancel()
	c := g.Conns[0]
	assets, err := client.Ask(asking, c, pb.NewStateServiceClient, pb.StateServiceClient.ListAssets,
		&pb.ListAssetsRequest{})
	if err != nil {
		return err
	}
	status, err := client.Ask(asking, c, pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
	if err != nil {
		return err
	}
	if len(assets.GetAssets()) == 0 && status.GetHeads().GetApplied() == 0 {
		return nil // an empty cluster needs no read for each account
	}
	return g.checkExisting(ctx, setup, func(_ *command.Transition, what string, _ []byte) error {
		return fmt.Errorf("the cluster is not new: it has %s; if an earlier run set it up, use --setup=false with "+
			"that run's --accounts, --clients and --markets; %s", what, ownCluster)
	})
}

// checkExisting calls check concurrently for each asset, market and account of the setup that the cluster has.
func (g *Generator) checkExisting(
	ctx context.Context, setup []command.Transition, check func(*command.Transition, string, []byte) error,
) error {
	checks, ctx := errgroup.WithContext(ctx)
	checks.SetLimit(64)
	for i := 0; i < len(setup) && ctx.Err() == nil; i++ {
		t := &setup[i]
		if t.Kind != command.RegisterAsset && t.Kind != command.CreateMarket && t.Kind != command.ImportAccount {
			continue
		}
		checks.Go(func() error {
			asking, cancel := context.WithTimeout(ctx, g.env.Timeout)
			defer cancel()
			switch what, address, err := lookUp(asking, g.Conns[0], t); {
			case wire.ErrorDetails(err).Reason == wire.ReasonNotFound:
				return nil
			case err != nil:
				return fmt.Errorf("read %s: %w", what, err)
			default:
				return check(t, what, address)
			}
		})
	}
	return checks.Wait()
}

// lookUp reads the asset, market or account that t would create. A market has no address.
func lookUp(ctx context.Context, c *client.Client, t *command.Transition) (string, []byte, error) {
	switch t.Kind {
	case command.RegisterAsset:
		resp, err := client.Ask(ctx, c, pb.NewStateServiceClient, pb.StateServiceClient.GetAsset,
			&pb.GetAssetRequest{Asset: t.Asset})
		return fmt.Sprint("asset ", t.Asset), resp.GetAsset().GetToken(), err
	case command.CreateMarket:
		_, err := client.Ask(ctx, c, pb.NewStateServiceClient, pb.StateServiceClient.GetMarket,
			&pb.GetMarketRequest{Market: t.Market})
		return fmt.Sprint("market ", t.Market), nil, err
	default:
		resp, err := client.Ask(ctx, c, pb.NewStateServiceClient, pb.StateServiceClient.GetAccount,
			&pb.GetAccountRequest{Account: t.Account})
		return fmt.Sprint("account ", t.Account), resp.GetAccount().GetAddress(), err
	}
}
