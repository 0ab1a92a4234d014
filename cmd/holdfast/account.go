package main

import (
	"context"
	"encoding/hex"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// findAccount reads the account that a command line names by its id or by its L1 address.
func findAccount(ctx context.Context, rem *remote, name string) (*pb.GetAccountResponse, error) {
	req := &pb.GetAccountRequest{}
	var err error
	if strings.HasPrefix(name, "0x") {
		req.Address = name
		if err = addressFlag("the account", name, new([20]byte)); err != nil {
			return nil, err
		}
	} else if req.Account, err = strconv.ParseUint(name, 10, 64); err != nil {
		return nil, usage("%q is neither an account's id nor an L1 address (0x and 40 hexadecimal digits)", name)
	}
	return ask(ctx, rem, pb.NewStateServiceClient, pb.StateServiceClient.GetAccount, req)
}

func listBalances(ctx context.Context, rem *remote, account uint64) (*pb.ListBalancesResponse, error) {
	return ask(ctx, rem, pb.NewStateServiceClient, pb.StateServiceClient.ListBalances, &pb.ListBalancesRequest{Account: account})
}

func newAccount(a *app) *cobra.Command {
	c := &cobra.Command{
		Use: "account ID|ADDRESS", Short: "Show or open an account, or transfer between accounts",
		Annotations: traits(onlyReads),
		Long:        "Account shows an account's id, L1 address and balances.", Args: exactArgs("ID|ADDRESS"),
		RunE: func(cmd *cobra.Command, args []string) error {
			found, err := findAccount(cmd.Context(), a.remote, args[0])
			if err != nil {
				return err
			}
			balances, err := listBalances(cmd.Context(), a.remote, found.GetAccount().GetId())
			if err != nil {
				return err
			}
			doc := document(found)
			doc["balances"] = document(balances)["balances"]
			return a.print(doc, func(w io.Writer) {
				row(w, "account", found.GetAccount().GetId())
				row(w, "L1 address", "0x"+hex.EncodeToString(found.GetAccount().GetAddress()))
				row(w)
				balancesTable(w, a.shown(cmd.Context()), balances)
			})
		},
	}
	c.SuggestFor = []string{"balance"}
	c.AddCommand(newAccountOpen(a), newBalances(a), newTransfer(a))
	return c
}

func newBalances(a *app) *cobra.Command {
	return &cobra.Command{
		Use: "balances ID|ADDRESS", Short: "Show an account's balances; account 0 has the fees", Args: exactArgs("ID|ADDRESS"),
		Annotations: traits(onlyReads),
		RunE: func(cmd *cobra.Command, args []string) error {
			id := state.FeeAccount // it has balances, and no record of an account
			if args[0] != "0" {
				found, err := findAccount(cmd.Context(), a.remote, args[0])
				if err != nil {
					return err
				}
				id = found.GetAccount().GetId()
			}
			balances, err := listBalances(cmd.Context(), a.remote, id)
			if err != nil {
				return err
			}
			return a.print(document(balances), func(w io.Writer) { balancesTable(w, a.shown(cmd.Context()), balances) })
		},
	}
}

func balancesTable(w io.Writer, names units.Catalog, balances *pb.ListBalancesResponse) {
	row(w, "ASSET", "AVAILABLE", "LOCKED")
	for _, b := range balances.GetBalances() {
		asset := names.Asset(b.GetAsset())
		row(w, asset, asset.Format(b.GetAvailable()), asset.Format(b.GetLocked()))
	}
}
