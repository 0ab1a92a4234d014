package main

// A listing cannot be undone, and a deposit that the cluster cannot credit holds up all later ones. So list-token
// first checks two conditions that the contract cannot know: the cluster registered the asset with this token, and
// their units fit.

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

func newContractListToken(a *app) *cobra.Command {
	var f orderFlags
	var named reference
	var text string
	var scale uint8
	c := &cobra.Command{
		Use: "list-token", Short: "List an asset for deposits and withdrawals, for good (the owner)", Args: noArgs,
		Long: `List-token lists a token under the id of an asset. This cannot be undone. Users can then
deposit the token and claim it. The owner signs. One unit of the asset is 10^--scale of
the token's smallest units, so --scale is the token's decimals less the asset's. The
replicas of --endpoints must have the asset with this token (` + "`holdfast market asset register`" + `):
a deposit that they cannot credit would hold up all later ones.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch {
			case named == "":
				return usage("--asset must name the asset's id, above 0, or its symbol")
			case text == "":
				return usage("--token must be eth or the token's address")
			case !cmd.Flags().Changed("scale"):
				return usage("--scale must be the token's decimals less the asset's: 9 for ether with units of a gwei, 0 for the token's own units")
			case scale > layer1.MaxScale:
				return usage("--scale is %d; must be 0 to %d", scale, layer1.MaxScale)
			}
			token, err := tokenFlag(text)
			if err != nil {
				return err
			}
			asset, err := a.assetID(cmd.Context(), named)
			if err != nil {
				return err
			}
			return f.run(cmd.Context(), a, func(ctx context.Context, x *wallet) (layer1.Order, error) {
				if err := checkListing(ctx, a.remote, x, asset, token, scale); err != nil {
					return layer1.Order{}, err
				}
				return x.contract.ListTokenOrder(asset, token, scale), nil
			})
		},
	}
	f.add(c)
	c.Flags().Var(&named, "asset", "the asset's id or symbol")
	c.Flags().StringVar(&text, "token", "", "the token's address, or eth")
	c.Flags().Uint8Var(&scale, "scale", 0, "a unit of the asset is 10^scale of the token's smallest units")
	return c
}

func newContractDeposits(a *app) *cobra.Command {
	return group("deposits", "Close deposits of an asset, or open them again (the owner)",
		newContractOpenDeposits(a, "close", "Take no deposits of an asset any more", false),
		newContractOpenDeposits(a, "open", "Take deposits of an asset again", true))
}

func newContractOpenDeposits(a *app, use, short string, open bool) *cobra.Command {
	var f orderFlags
	var named reference
	c := &cobra.Command{
		Use: use, Short: short, Args: noArgs,
		Long: short + ". The owner signs. Earlier deposits are credited all the same:\n`holdfast contract inspect` shows how many are.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if named == "" {
				return usage("--asset must name the asset's id, above 0, or its symbol")
			}
			asset, err := a.assetID(cmd.Context(), named)
			if err != nil {
				return err
			}
			return f.run(cmd.Context(), a, func(ctx context.Context, x *wallet) (layer1.Order, error) {
				return x.contract.OpenDepositsOrder(asset, open), a.checkOnL1(ctx, x, asset)
			})
		},
	}
	f.add(c)
	c.Flags().Var(&named, "asset", "the asset's id or symbol")
	return c
}

// checkListing returns the reason why an asset cannot be listed with this token and scale, or nil.
func checkListing(ctx context.Context, rem *remote, x *wallet, id uint32, token [20]byte, scale uint8) error {
	now, err := x.contract.Token(ctx, id, layer1.Latest)
	if err != nil {
		return err
	}
	if now.Listed {
		return fmt.Errorf("asset %d is listed already, with token %s and units of %s: a listing cannot be changed; deposit, or register another asset",
			id, tokenText(now.Address), now.Unit)
	}
	asset, err := registeredAsset(ctx, rem, id)
	if err != nil {
		return err
	}
	if held := [20]byte(asset.GetToken()); held != token {
		return usage("the cluster registered asset %d with token %s, not %s: list that one, or register another asset", id, tokenText(held), tokenText(token))
	}
	decimals, known, err := x.client.TokenDecimals(ctx, token, layer1.Latest)
	if err != nil || !known {
		return err
	}
	switch want := int(decimals) - int(asset.GetDecimals()); {
	case want < 0:
		return usage("asset %d has %d decimals and its token %d: an asset cannot have more than its token; register another asset", id, asset.GetDecimals(), decimals)
	case want != int(scale):
		return usage("--scale is %d; must be %d: the token has %d decimals, asset %d has %d", scale, want, decimals, id, asset.GetDecimals())
	default:
		return nil
	}
}

// registeredAsset asks the replicas for an asset.
func registeredAsset(ctx context.Context, rem *remote, id uint32) (*pb.Asset, error) {
	resp, err := ask(ctx, rem, pb.NewStateServiceClient, pb.StateServiceClient.GetAsset, &pb.GetAssetRequest{Asset: id})
	if status.Code(err) == codes.NotFound {
		return nil, notFound("the cluster has no asset %d: register it first with `holdfast market asset register`", id)
	}
	if err != nil {
		return nil, err
	}
	if n := len(resp.GetAsset().GetToken()); n != len(command.Address{}) {
		return nil, inconsistent("a replica returned asset %d with a token of %d bytes", id, n)
	}
	return resp.GetAsset(), nil
}
