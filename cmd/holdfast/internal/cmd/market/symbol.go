package marketcmd

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/server"
	"github.com/holdfast-rollup/holdfast/sync/solvency"
)

// newName returns the command that changes the symbol of an asset, or of a market.
func newName(a *app.App, market bool) *cobra.Command {
	arg, short := "ASSET", "Give an asset a symbol, such as ETH"
	if market {
		arg, short = "MARKET", "Give a market a symbol, such as ETH-USDC"
	}
	c := &cobra.Command{
		Use: "name " + arg + " SYMBOL", Short: short, Args: cli.ExactArgs(arg, "SYMBOL"),
		Long: short + `. An empty SYMBOL removes it.

A symbol has up to 32 ASCII letters, digits, hyphens, points and
underscores. No two assets or markets share one, in any letter case. Changing one needs the
operator's role, and is audited. A symbol that begins with digits, such as 1INCH, needs a space
in an amount: '5 1INCH'.

Symbols are in snapshots, checkpoints and backups, but not in the state root or on L1. A recovery
from L1 reads them from the archive, and a watcher has none.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := checkSymbol(args[1]); err != nil {
				return err
			}
			id, err := a.ArgumentID(cmd.Context(), args[0], market)
			if err != nil {
				return err
			}
			if !market {
				if err = keepUnit(cmd.Context(), a, id, args[1]); err != nil {
					return err
				}
			}
			l := cursor.Listing{Market: market, ID: id}
			resp, err := setSymbol(cmd.Context(), a.Cluster, l, args[1])
			if err != nil {
				return err
			}
			return a.Print(output.Document(resp), func(w io.Writer) {
				output.Row(w, arg, "SYMBOL", "BEFORE")
				output.Row(w, id, output.OrDash(resp.GetAfter().GetValue()), output.OrDash(resp.GetBefore().GetValue()))
			})
		},
	}
	if !market {
		a.AddForce(c.Flags(), "rename although the new symbol declares another number of tokens, as 1000PEPE and PEPE do")
	}
	return c
}

// keepUnit refuses a new symbol that changes how many tokens an asset's whole unit seems to be.
func keepUnit(ctx context.Context, a *app.App, id uint32, symbol string) error {
	names, err := a.Catalog(ctx)
	old := names.Asset(id).Symbol
	if err != nil || old == "" || symbol == "" || solvency.UnitDigits(old) == solvency.UnitDigits(symbol) {
		return err
	}
	return a.Pass(app.Guard{Refusal: "the symbol stays", Problems: []string{fmt.Sprintf(
		"one %s is 10^%d tokens and one %s would seem to be 10^%d, but no amount would be converted",
		old, solvency.UnitDigits(old), symbol, solvency.UnitDigits(symbol))}})
}

func checkSymbol(symbol string) error {
	if err := cursor.CheckSymbol(symbol); err != nil && symbol != "" {
		return exitcode.Usagef("the symbol %q %v", symbol, err)
	}
	return nil
}

func setSymbol(
	ctx context.Context, rem *remote.Cluster, l cursor.Listing, symbol string,
) (*pb.ChangeSettingResponse, error) {
	return remote.Ask(ctx, rem, pb.NewAdminServiceClient, pb.AdminServiceClient.ChangeSetting,
		&pb.ChangeSettingRequest{Name: server.SymbolKey(l), Value: symbol})
}

// newSymbol is the --symbol of a new asset or market. Creating it and naming it are two steps, and the first cannot be
// undone. So check comes before both.
type newSymbol string

func (s *newSymbol) add(c *cobra.Command, example string) {
	c.Flags().StringVar((*string)(s), "symbol", "", "its symbol, such as "+example+"; needs the operator's role")
}

func (s *newSymbol) check(ctx context.Context, a *app.App) error {
	if err := checkSymbol(string(*s)); err != nil || *s == "" {
		return err
	}
	c, err := a.Catalog(ctx)
	if owner, taken := c.Find(string(*s)); taken {
		return fmt.Errorf("%s has the symbol %s already", owner, *s)
	}
	return err
}

func (s *newSymbol) give(ctx context.Context, a *app.App, l cursor.Listing) error {
	if *s == "" {
		return nil
	}
	again := "`holdfast market asset name`"
	if l.Market {
		again = "`holdfast market name`"
	}
	if _, err := setSymbol(ctx, a.Cluster, l, string(*s)); err != nil {
		return fmt.Errorf("%s exists now, but naming it failed: %s; %s tries again, with the symbol %s",
			l, status.Convert(err).Message(), again, *s)
	}
	return nil
}
