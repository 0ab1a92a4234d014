package contractcmd

// A listing cannot be undone, and a deposit that the cluster cannot credit holds up all later ones. So list-token
// first checks two conditions that the contract cannot know: the cluster registered the asset with this token, and
// their units fit.

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

func newContractListToken(a *app.App) *cobra.Command {
	var f onchain.OrderFlags
	var named arg.Reference
	var text string
	var scale uint8
	c := &cobra.Command{
		Use: "list-token", Short: "List an asset for deposits and withdrawals, for good (the owner)", Args: cli.NoArgs,
		Long: `List-token lists a token under the id of an asset. This cannot be undone. Users can then
deposit the token and claim it. The owner signs. One unit of the asset is 10^--scale of
the token's smallest units, so --scale is the token's decimals less the asset's. The
replicas of --endpoints must have the asset with this token (` + "`holdfast market asset register`" + `):
a deposit that they cannot credit would hold up all later ones.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch {
			case named == "":
				return exitcode.Usagef("--asset must name the asset's id, above 0, or its symbol")
			case text == "":
				return exitcode.Usagef("--token must be eth or the token's address")
			case !cmd.Flags().Changed("scale"):
				return exitcode.Usagef("--scale must be the token's decimals less the asset's: 9 for ether with units of a gwei, 0 for the token's own units")
			case scale > layer1.MaxScale:
				return exitcode.Usagef("--scale is %d; must be 0 to %d", scale, layer1.MaxScale)
			}
			token, err := arg.Token(text)
			if err != nil {
				return err
			}
			asset, err := a.AssetID(cmd.Context(), named)
			if err != nil {
				return err
			}
			return f.Run(cmd.Context(), a, func(ctx context.Context, x *onchain.Wallet) (layer1.Order, error) {
				if err := checkListing(ctx, a.Cluster, x, asset, token, scale); err != nil {
					return layer1.Order{}, err
				}
				return x.Contract.ListTokenOrder(asset, token, scale), nil
			})
		},
	}
	f.Add(c.Flags())
	c.Flags().Var(&named, "asset", "the asset's id or symbol")
	c.Flags().StringVar(&text, "token", "", "the token's address, or eth")
	c.Flags().Uint8Var(&scale, "scale", 0, "a unit of the asset is 10^scale of the token's smallest units")
	return c
}

func newContractDeposits(a *app.App) *cobra.Command {
	return cli.Group("deposits", "Close deposits of an asset, or open them again (the owner)",
		newContractOpenDeposits(a, "close", "Take no deposits of an asset any more", false),
		newContractOpenDeposits(a, "open", "Take deposits of an asset again", true))
}

func newContractOpenDeposits(a *app.App, use, short string, open bool) *cobra.Command {
	var f onchain.OrderFlags
	var named arg.Reference
	c := &cobra.Command{
		Use: use, Short: short, Args: cli.NoArgs,
		Long: short + ". The owner signs. Earlier deposits are credited all the same:\n`holdfast contract inspect` shows how many are.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if named == "" {
				return exitcode.Usagef("--asset must name the asset's id, above 0, or its symbol")
			}
			asset, err := a.AssetID(cmd.Context(), named)
			if err != nil {
				return err
			}
			return f.Run(cmd.Context(), a, func(ctx context.Context, x *onchain.Wallet) (layer1.Order, error) {
				return x.Contract.OpenDepositsOrder(asset, open), onchain.CheckAsset(ctx, a, x, asset)
			})
		},
	}
	f.Add(c.Flags())
	c.Flags().Var(&named, "asset", "the asset's id or symbol")
	return c
}

// checkListing returns the reason why an asset cannot be listed with this token and scale, or nil.
func checkListing(
	ctx context.Context, rem *remote.Cluster, x *onchain.Wallet, id uint32, token [20]byte, scale uint8,
) error {
	now, err := x.Contract.Token(ctx, id, layer1.Latest)
	if err != nil {
		return err
	}
	if now.Listed {
		return fmt.Errorf("asset %d is listed already, with token %s and units of %s: a listing cannot be changed; deposit, or register another asset",
			id, output.TokenText(now.Address), now.Unit)
	}
	asset, err := registeredAsset(ctx, rem, id)
	if err != nil {
		return err
	}
	if held := [20]byte(asset.GetToken()); held != token {
		return exitcode.Usagef(
			"the cluster registered asset %d with token %s, not %s: list that one, or register another asset",
			id, output.TokenText(held), output.TokenText(token))
	}
	decimals, known, err := x.Client.TokenDecimals(ctx, token, layer1.Latest)
	if err != nil || !known {
		return err
	}
	switch want := int(decimals) - int(asset.GetDecimals()); {
	case want < 0:
		return exitcode.Usagef("asset %d has %d decimals and its token %d: an asset cannot have more than its token; register another asset", id, asset.GetDecimals(), decimals)
	case want != int(scale):
		return exitcode.Usagef("--scale is %d; must be %d: the token has %d decimals, asset %d has %d",
			scale, want, decimals, id, asset.GetDecimals())
	default:
		return nil
	}
}

// registeredAsset asks the replicas for an asset.
func registeredAsset(ctx context.Context, rem *remote.Cluster, id uint32) (*pb.Asset, error) {
	resp, err := remote.Ask(ctx, rem, pb.NewStateServiceClient, pb.StateServiceClient.GetAsset,
		&pb.GetAssetRequest{Asset: id})
	if status.Code(err) == codes.NotFound {
		return nil, exitcode.NotFoundf(
			"the cluster has no asset %d: register it first with `holdfast market asset register`", id)
	}
	if err != nil {
		return nil, err
	}
	if n := len(resp.GetAsset().GetToken()); n != len(command.Address{}) {
		return nil, exitcode.Inconsistentf("a replica returned asset %d with a token of %d bytes", id, n)
	}
	return resp.GetAsset(), nil
}
