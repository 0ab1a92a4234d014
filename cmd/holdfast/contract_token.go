package main

// A listing cannot be undone, and a deposit that the cluster cannot credit holds up all later ones. So list-token
// first checks two conditions that the contract cannot know: the cluster registered the asset with this token, and
// their units fit.

import (
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"strconv"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// tokenFlag reads a token's address, or "eth".
func tokenFlag(text string) (token [20]byte, err error) {
	if text == "eth" {
		return token, nil
	}
	if token, err = config.ParseAddress(text); err != nil {
		return token, usage("--token must be eth or the token's address: %v", err)
	}
	if token == ([20]byte{}) {
		return token, usage("--token is the zero address; say eth if you mean ether")
	}
	return token, nil
}

// tokenText is the inverse of tokenFlag.
func tokenText(token [20]byte) string {
	if token == ([20]byte{}) {
		return "eth"
	}
	return addressText(token)
}

func newContractListToken(a *app) *cobra.Command {
	var f orderFlags
	var asset uint32
	var text string
	var scale uint8
	c := &cobra.Command{
		Use: "list-token", Short: "List an asset for deposits and withdrawals, for good (the owner)", Args: noArgs,
		Long: `List-token lists a token under the id of an asset. This cannot be undone. Users can then
deposit the token and claim it. The owner signs. One unit of the asset is 10^--scale of
the token's smallest units, so --scale is the token's decimals less the asset's. The
replicas of --endpoints must have the asset with this token (` + "`holdfast asset register`" + `):
a deposit that they cannot credit would hold up all later ones.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch {
			case asset == 0:
				return usage("--asset must name the asset's id, above 0")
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
			return f.run(cmd.Context(), a, func(ctx context.Context, x *wallet) (layer1.Order, error) {
				if err := checkListing(ctx, a.remote, x, asset, token, scale); err != nil {
					return layer1.Order{}, err
				}
				return x.contract.ListTokenOrder(asset, token, scale), nil
			})
		},
	}
	f.add(c)
	c.Flags().Uint32Var(&asset, "asset", 0, "the asset's id")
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
	var asset uint32
	c := &cobra.Command{
		Use: use, Short: short, Args: noArgs,
		Long: short + ". The owner signs. Earlier deposits are credited all the same:\n`holdfast contract inspect` shows how many are.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if asset == 0 {
				return usage("--asset must name the asset's id, above 0")
			}
			return f.run(cmd.Context(), a, func(_ context.Context, x *wallet) (layer1.Order, error) {
				return x.contract.OpenDepositsOrder(asset, open), nil
			})
		},
	}
	f.add(c)
	c.Flags().Uint32Var(&asset, "asset", 0, "the asset's id")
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
		return nil, notFound("the cluster has no asset %d: register it first with `holdfast asset register`", id)
	}
	if err != nil {
		return nil, err
	}
	if n := len(resp.GetAsset().GetToken()); n != len(command.Address{}) {
		return nil, inconsistent("a replica returned asset %d with a token of %d bytes", id, n)
	}
	return resp.GetAsset(), nil
}

func newContractProgram(a *app) *cobra.Command {
	return group("program", "Show program versions; schedule or retire one (the owner)", newProgramShow(a), newProgramSchedule(a), newProgramRetire(a))
}

func newProgramSchedule(a *app) *cobra.Command {
	var verifier string
	var version uint32
	c := versioned(a, &version, "schedule", "Schedule the verifier of a new program version (the owner)",
		"Schedule names the verifier's adapter of a new program version. The version is in use once the contract's program\ndelay is over. The adapter of a version is never replaced: a new key needs a new version.",
		func(ctx context.Context, x *wallet) (layer1.Order, error) {
			adapter, err := config.ParseAddress(verifier)
			if err != nil {
				return layer1.Order{}, usage("--verifier must be the address of the verifier's adapter: %v", err)
			}
			found, err := x.contract.Adapter(ctx, adapter)
			if err == nil && found.Kind == layer1.AdapterExecution && !layer1.IsDevelopmentChain(x.client.ChainID()) {
				err = usage("--verifier is %s, which is no adapter for proofs, and version %d could never get another one: give the adapter that `holdfast contract verifier` printed",
					addressText(adapter), version)
			}
			return x.contract.ScheduleProgramOrder(version, adapter), err
		})
	c.Flags().StringVar(&verifier, "verifier", "", "address of the verifier's adapter")
	return c
}

func newProgramRetire(a *app) *cobra.Command {
	var version uint32
	return versioned(a, &version, "retire", "End a program version, at once and for good (the owner)",
		"Retire ends a version whose verifier or key turned out to be wrong. Its unverified batches can only be\n"+
			"reverted. Halt intake (`holdfast halt`). Then run `holdfast contract revert`, `holdfast reconcile --to`, and\n"+
			"`holdfast upgrade activate --program` with the version for later batches. End with `holdfast resume`.",
		func(_ context.Context, x *wallet) (layer1.Order, error) {
			return x.contract.RetireProgramOrder(version), nil
		})
}

// versioned is a command for an order about a program version.
func versioned(
	a *app, version *uint32, use, short, long string, order func(context.Context, *wallet) (layer1.Order, error),
) *cobra.Command {
	var f orderFlags
	c := &cobra.Command{
		Use: use, Short: short, Long: long, Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !cmd.Flags().Changed("version") {
				return usage("--version must name the program version")
			}
			return f.run(cmd.Context(), a, order)
		},
	}
	f.add(c)
	c.Flags().Uint32Var(version, "version", 0, "the program version, as headers state it")
	return c
}

func newAsset(a *app) *cobra.Command {
	return group("asset", "Register an asset with the cluster", newAssetRegister(a))
}

func newAssetRegister(a *app) *cobra.Command {
	var asset uint32
	var text string
	var decimals uint8
	var s submission
	c := &cobra.Command{
		Use: "register", Short: "Register an asset and its L1 token, for good", Args: noArgs,
		Long: `Register makes an L1 token known to the cluster as an asset. --decimals is the number of
digits of one whole unit, at most the token's. For deposits and withdrawals the contract
must list the asset too (` + "`holdfast contract list-token`" + `).`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch {
			case asset == 0:
				return usage("--asset must be the new asset's id, above 0")
			case text == "":
				return usage("--token must be eth or the token's address")
			case !cmd.Flags().Changed("decimals"):
				return usage("--decimals must be the digits of one whole unit: 9 for ether with units of a gwei")
			}
			token, err := tokenFlag(text)
			if err != nil {
				return err
			}
			s.what = "asset " + strconv.FormatUint(uint64(asset), 10)
			t := command.Transition{Kind: command.RegisterAsset, Asset: asset, Decimals: decimals, Address: token}
			return s.run(cmd.Context(), a, t, func(*pb.Receipt) error {
				doc := map[string]any{"asset": asset, "token": hex.EncodeToString(token[:]), "decimals": decimals}
				return a.print(doc, func(w io.Writer) {
					row(w, "asset", asset)
					row(w, "token", tokenText(token))
					row(w, "decimals", decimals)
					row(w, "then", "for deposits, list it with `holdfast contract list-token`")
				})
			})
		},
	}
	s.add(c)
	c.Flags().Uint32Var(&asset, "asset", 0, "the asset's id")
	c.Flags().StringVar(&text, "token", "", "the token's address, or eth")
	c.Flags().Uint8Var(&decimals, "decimals", 0, "digits of one whole unit")
	return c
}
