package marketcmd

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/submission"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newAsset(a *app.App) *cobra.Command {
	return cli.Group("asset", "Register, list or name assets", newAssetRegister(a), newAssetList(a), newName(a, false))
}

func newAssetRegister(a *app.App) *cobra.Command {
	var asset uint32
	var text string
	var decimals uint8
	var strict bool
	var s submission.Request
	var symbol newSymbol
	c := &cobra.Command{
		Use: "register", Short: "Register an asset and its L1 token, for good", Args: cli.NoArgs,
		Long: `Register makes an L1 token known to the cluster as an asset. --decimals is the number of
digits of one whole unit, at most the token's. For deposits and withdrawals the contract
must list the asset too (` + "`holdfast contract list-token`" + `).

A registration cannot be undone, so a replica first checks it: the token must have code and
enough decimals, no other asset may have it, and a listing of the contract must agree. On a
problem, register asks if it runs on a terminal. Elsewhere it warns, or with --strict refuses.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch {
			case asset == 0:
				return exitcode.Usagef("--asset must be the new asset's id, above 0")
			case text == "":
				return exitcode.Usagef("--token must be eth or the token's address")
			case !cmd.Flags().Changed("decimals"):
				return exitcode.Usagef(
					"--decimals must be the digits of one whole unit: 9 for ether with units of a gwei")
			}
			token, err := arg.Token(text)
			if err != nil {
				return err
			}
			if err = symbol.check(cmd.Context(), a); err != nil {
				return err
			}
			req := &pb.CheckAssetRequest{Asset: asset, Token: token[:], Decimals: uint32(decimals)}
			if err = checkAsset(cmd, a, req, strict); err != nil {
				return err
			}
			s.What = "asset " + strconv.FormatUint(uint64(asset), 10)
			t := command.Transition{Kind: command.RegisterAsset, Asset: asset, Decimals: decimals, Address: token}
			return s.Run(cmd.Context(), a, t, func(*pb.Receipt) error {
				if failed := symbol.give(cmd.Context(), a, cursor.Listing{ID: asset}); failed != nil {
					return failed
				}
				doc := map[string]any{
					"asset": asset, "symbol": symbol, "token": hex.EncodeToString(token[:]), "decimals": decimals,
				}
				return a.Print(doc, func(w io.Writer) {
					output.Row(w, "asset", asset)
					output.Row(w, "symbol", output.OrDash(string(symbol)))
					output.Row(w, "token", output.TokenText(token))
					output.Row(w, "decimals", decimals)
					output.Row(w, "then", "for deposits, list it with `holdfast contract list-token`")
				})
			})
		},
	}
	s.Add(c.Flags())
	symbol.add(c, "ETH")
	c.Flags().Uint32Var(&asset, "asset", 0, "the asset's id")
	c.Flags().StringVar(&text, "token", "", "the token's address, or eth")
	c.Flags().Uint8Var(&decimals, "decimals", 0, "digits of one whole unit")
	c.Flags().BoolVar(&strict, "strict", false, "refuse if the check finds a problem, or cannot be made")
	return c
}

func newAssetList(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List all assets with their symbols, tokens and supplies", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		RunE: func(cmd *cobra.Command, _ []string) error {
			all, err := remote.Obtain(cmd.Context(), a.Cluster, remote.ListAssets)
			if err != nil {
				return err
			}
			return a.Print(output.Document(all), func(w io.Writer) {
				names := units.NewCatalog(all.GetAssets(), nil)
				output.Row(w, "ASSET", "SYMBOL", "DECIMALS", "SUPPLY", "TOKEN")
				for _, x := range all.GetAssets() {
					asset := names.Asset(x.GetId())
					output.Row(w, asset.ID, output.OrDash(asset.Symbol), asset.Decimals, asset.Format(x.GetSupply()),
						output.TokenText(asset.Token))
				}
			})
		},
	}
}

// checkAsset has a replica check a registration, and returns an error unless it is to be submitted.
func checkAsset(cmd *cobra.Command, a *app.App, req *pb.CheckAssetRequest, strict bool) error {
	// The client would retry while L1 is down, and the registration needs no L1. So each replica is asked once.
	var resp *pb.CheckAssetResponse
	err := a.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) (failed error) {
		for _, endpoint := range a.Endpoints {
			resp, failed = client.AskAt(ctx, c, endpoint,
				pb.NewVerifyServiceClient, pb.VerifyServiceClient.CheckAsset, req)
			if failed == nil {
				break
			}
		}
		return failed
	})
	if status.Code(err) == codes.InvalidArgument {
		return nil // the registration is refused for the same reason
	}
	problems := resp.GetProblems()
	if err != nil {
		problems = []string{"the asset could not be checked: " + status.Convert(err).Message()}
	}
	if len(problems) == 0 {
		return nil
	}
	if strict {
		return fmt.Errorf("nothing was registered: %s", strings.Join(problems, "; "))
	}
	a.PrintWarnings(problems)
	question := fmt.Sprintf("A registration cannot be undone. Register asset %d anyway?", req.GetAsset())
	if in := cmd.InOrStdin(); !a.Interactive(in) || a.Confirm(cmd.Context(), in, question) {
		return nil
	}
	return errors.New("nothing was registered")
}
