package bench

// A load mints balances, trades them and withdraws them. In a cluster with real money those withdrawals would be paid
// out of other people's deposits. So before it writes anything, a load checks that everything it touches is its own.

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/devnet"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

const ownCluster = "nothing was written; `--replicas 3` runs the load on a cluster of its own"

// prepare connects the clients and checks the cluster. If mint is true it then imports the setup, which needs an empty
// cluster. Otherwise the cluster must have got the setup from an earlier run.
func (g *generator) prepare(ctx context.Context, setup []command.Transition, mint bool) error {
	if err := g.connect(ctx); err != nil {
		return err
	}
	if err := g.checkCluster(ctx, setup, mint); err != nil {
		return err
	}
	if err := g.openSessions(ctx); err != nil || !mint {
		return err
	}
	g.env.Progress("importing %d markets and at least %d accounts", g.options.Markets, g.options.Accounts)
	// Somebody may register an asset after the check. So no balance is imported until the assets are known to be ours.
	registrations := 0
	for setup[registrations].Kind == command.RegisterAsset || setup[registrations].Kind == command.CreateMarket {
		registrations++
	}
	if err := g.submitAll(ctx, setup[:registrations]); err != nil {
		return err
	}
	return g.submitAll(ctx, setup[registrations:])
}

func (g *generator) checkCluster(ctx context.Context, setup []command.Transition, mint bool) error {
	c := g.conns[0]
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
		return checkEmpty(asking, c, verdicts.GetSolvency())
	}
	// A devnet gives the flow's assets tokens of its own, and funds their imported supply.
	funded := map[uint32]bool{}
	for _, a := range verdicts.GetSolvency().GetAssets() {
		funded[a.GetAsset()] = a.GetListed() && a.GetImported() > 0 && a.GetMissing() == 0
	}
	checks, ctx := errgroup.WithContext(ctx)
	checks.SetLimit(64)
	for i := 0; i < len(setup) && ctx.Err() == nil; i++ {
		kind := setup[i].Kind
		if kind == command.RegisterAsset && !funded[setup[i].Asset] || kind == command.ImportAccount {
			checks.Go(func() error {
				asking, cancel := context.WithTimeout(ctx, g.env.Timeout)
				defer cancel()
				return checkOwn(asking, c, &setup[i])
			})
		}
	}
	return checks.Wait()
}

func checkEmpty(ctx context.Context, c *client.Client, money *pb.Solvency) error {
	for _, a := range money.GetAssets() {
		if a.GetHeld() > 0 { // deposits may wait for an asset that is not registered yet
			return fmt.Errorf("the cluster is not new: its contract holds money of asset %d; %s",
				a.GetAsset(), ownCluster)
		}
	}
	assets, err := client.Ask(ctx, c, pb.NewStateServiceClient, pb.StateServiceClient.ListAssets, &pb.ListAssetsRequest{})
	if err != nil {
		return err
	}
	status, err := client.Ask(ctx, c, pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
	if err != nil {
		return err
	}
	if len(assets.GetAssets()) > 0 || status.GetHeads().GetApplied() > 0 {
		return errors.New("the cluster is not new; if an earlier run set it up, use --setup=false with that run's " +
			"--accounts, --clients and --markets; " + ownCluster)
	}
	return nil
}

// checkOwn refuses an asset or an account that has another address than the setup gives it. The setup's addresses are
// derived from numbers, and nobody has their keys. What does not exist cannot be harmed.
func checkOwn(ctx context.Context, c *client.Client, t *command.Transition) error {
	var what string
	var address []byte
	var err error
	if t.Kind == command.RegisterAsset {
		var resp *pb.GetAssetResponse
		resp, err = client.Ask(ctx, c, pb.NewStateServiceClient, pb.StateServiceClient.GetAsset,
			&pb.GetAssetRequest{Asset: t.Asset})
		what, address = fmt.Sprint("asset ", t.Asset), resp.GetAsset().GetToken()
	} else {
		var resp *pb.GetAccountResponse
		resp, err = client.Ask(ctx, c, pb.NewStateServiceClient, pb.StateServiceClient.GetAccount,
			&pb.GetAccountRequest{Account: t.Account})
		what, address = fmt.Sprint("account ", t.Account), resp.GetAccount().GetAddress()
	}
	switch {
	case wire.ErrorDetails(err).Reason == wire.ReasonNotFound:
		return nil
	case err != nil:
		return fmt.Errorf("read %s: %w", what, err)
	case !bytes.Equal(address, t.Address[:]):
		return fmt.Errorf("%s was not set up by bench: its address is 0x%x; %s", what, address, ownCluster)
	}
	return nil
}
