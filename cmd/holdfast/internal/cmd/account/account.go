// Package accountcmd is `holdfast account`, which shows and opens accounts, and transfers between them.
package accountcmd

import (
	"context"
	"encoding/hex"
	"io"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func listBalances(ctx context.Context, rem *remote.Cluster, account uint64) (*pb.ListBalancesResponse, error) {
	return remote.Ask(ctx, rem, pb.NewStateServiceClient, pb.StateServiceClient.ListBalances,
		&pb.ListBalancesRequest{Account: account})
}

// New returns `holdfast account`.
func New(a *app.App) *cobra.Command {
	c := &cobra.Command{
		Use: "account ID|ADDRESS", Short: "Show or open an account, or transfer between accounts",
		Annotations: cli.Traits(cli.OnlyReads),
		Long:        "Account shows an account's id, L1 address and balances.", Args: cli.ExactArgs("ID|ADDRESS"),
		RunE: func(cmd *cobra.Command, args []string) error {
			found, err := remote.FindAccount(cmd.Context(), a.Cluster, args[0])
			if err != nil {
				return err
			}
			balances, err := listBalances(cmd.Context(), a.Cluster, found.GetAccount().GetId())
			if err != nil {
				return err
			}
			doc := output.Document(found)
			doc["balances"] = output.Document(balances)["balances"]
			return a.Print(doc, func(w io.Writer) {
				output.Row(w, "account", found.GetAccount().GetId())
				output.Row(w, "L1 address", "0x"+hex.EncodeToString(found.GetAccount().GetAddress()))
				output.Row(w)
				balancesTable(w, a.Shown(cmd.Context()), balances)
			})
		},
	}
	c.SuggestFor = []string{"balance"}
	c.AddCommand(newAccountOpen(a), newBalances(a), newTransfer(a))
	return c
}

func newBalances(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "balances ID|ADDRESS", Short: "Show an account's balances; account 0 has the fees",
		Args:        cli.ExactArgs("ID|ADDRESS"),
		Annotations: cli.Traits(cli.OnlyReads),
		RunE: func(cmd *cobra.Command, args []string) error {
			id := state.FeeAccount // it has balances, and no record of an account
			if args[0] != "0" {
				found, err := remote.FindAccount(cmd.Context(), a.Cluster, args[0])
				if err != nil {
					return err
				}
				id = found.GetAccount().GetId()
			}
			balances, err := listBalances(cmd.Context(), a.Cluster, id)
			if err != nil {
				return err
			}
			return a.Print(output.Document(balances),
				func(w io.Writer) { balancesTable(w, a.Shown(cmd.Context()), balances) })
		},
	}
}

func balancesTable(w io.Writer, names units.Catalog, balances *pb.ListBalancesResponse) {
	output.Row(w, "ASSET", "AVAILABLE", "LOCKED")
	for _, b := range balances.GetBalances() {
		asset := names.Asset(b.GetAsset())
		output.Row(w, asset, asset.Format(b.GetAvailable()), asset.Format(b.GetLocked()))
	}
}
