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
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newAsset(a *app.App) *cobra.Command {
	return cli.Group("asset", "Register, list or name assets", newAssetRegister(a), newAssetList(a), newName(a, false))
}

// registration has the flags of `holdfast market asset register`.
type registration struct {
	asset  units.Asset
	token  string
	price  string
	symbol newSymbol
	submit submission.Request
}

func newAssetRegister(a *app.App) *cobra.Command {
	var r registration
	c := &cobra.Command{
		Use: "register", Short: "Register an asset and its L1 token, for good", Args: cli.NoArgs,
		Long: `Register makes an L1 token known to the cluster as an asset. For deposits and withdrawals the
contract must list the asset too (` + "`holdfast contract list-token`" + `).

--price, roughly what one token costs in dollars, chooses the asset's units. A token below a cent
is then traded in thousands or millions, and its symbol says so: 1000PEPE. Or give --decimals, the
number of digits of one whole unit. The manual's page "Choosing units" explains both.

A registration cannot be undone, so a replica first checks it: the token must have code and
enough decimals, the contract must be able to hold its supply, no other asset may have it, and a
listing of the contract must agree. Register refuses if there is a problem, or if the check
cannot be made, unless you give --force.`,
		Example: "  holdfast market asset register --asset 1 --token eth --symbol ETH --price 3000",
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			switch {
			case r.asset.ID == 0:
				return exitcode.Usagef("--asset must be the new asset's id, above 0")
			case r.token == "":
				return exitcode.Usagef("--token must be eth or the token's address")
			case cmd.Flags().Changed("decimals") == (r.price != ""):
				return exitcode.Usagef("give either --price, about what one token costs in dollars, " +
					"or --decimals, the digits of one whole unit: 9 for ether with units of a gwei")
			}
			if r.asset.Token, err = arg.Token(r.token); err == nil && r.price != "" {
				err = r.chooseUnits(cmd.Context(), a)
			}
			if err != nil {
				return err
			}
			return r.run(cmd.Context(), a)
		},
	}
	r.submit.Add(c.Flags())
	r.symbol.add(c, "ETH")
	c.Flags().Uint32Var(&r.asset.ID, "asset", 0, "the asset's id")
	c.Flags().StringVar(&r.token, "token", "", "the token's address, or eth")
	c.Flags().StringVar(&r.price, "price", "", "about what one token costs in dollars, to choose the units by")
	c.Flags().Uint8Var(&r.asset.Decimals, "decimals", 0, "digits of one whole unit, in place of --price")
	a.AddForce(c.Flags(), "register although the check fails, or that ends a lease in checked mode")
	return c
}

func (r *registration) chooseUnits(ctx context.Context, a *app.App) error {
	price, err := strconv.ParseFloat(strings.TrimPrefix(r.price, "$"), 64)
	if err != nil || !(price >= 1e-20 && price <= 1e12) {
		return exitcode.Usagef("--price is %q; must be dollars for one token, such as 3000 or 0.00001234", r.price)
	}
	if r.symbol == "" {
		return exitcode.Usagef("--price needs --symbol, which declares the asset's unit")
	}
	seen := remote.CheckAsset(ctx, a.Cluster, r.asset)
	if seen.TokenDecimals == nil {
		return errors.New(strings.Join(append(seen.GetProblems(),
			"no replica knows the token's decimals, so give --decimals instead of --price"), "; "))
	}
	symbol, decimals := units.Choose(string(r.symbol), price, uint8(seen.GetTokenDecimals()))
	r.symbol, r.asset.Decimals = newSymbol(symbol), decimals
	return nil
}

func (r *registration) run(ctx context.Context, a *app.App) error {
	if err := r.symbol.check(ctx, a); err != nil {
		return err
	}
	x := r.asset
	x.Symbol = string(r.symbol)
	problems := remote.CheckAsset(ctx, a.Cluster, x).GetProblems()
	if err := a.Pass(app.Guard{Problems: problems, Refusal: "nothing was registered"}); err != nil {
		return err
	}
	r.submit.What = fmt.Sprint("asset ", x.ID)
	t := command.Transition{Kind: command.RegisterAsset, Asset: x.ID, Decimals: x.Decimals, Address: x.Token}
	return r.submit.Run(ctx, a, t, func(*pb.Receipt) error {
		if err := r.symbol.give(ctx, a, cursor.Listing{ID: x.ID}); err != nil {
			return err
		}
		doc := map[string]any{
			"asset": x.ID, "symbol": x.Symbol, "token": hex.EncodeToString(x.Token[:]), "decimals": x.Decimals,
		}
		return a.Print(doc, func(w io.Writer) {
			output.Row(w, "asset", x.ID)
			output.Row(w, "symbol", output.OrDash(x.Symbol))
			output.Row(w, "token", output.TokenText(x.Token))
			output.Row(w, "decimals", x.Decimals)
			output.Row(w, "smallest amount", x.Worth(1)+", which is also the finest price in this asset")
			output.Row(w, "capacity", x.Capacity()+" in the whole exchange")
			output.Row(w, "then", "for deposits, list it with `holdfast contract list-token`")
		})
	})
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
