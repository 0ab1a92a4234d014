package main

import (
	"context"
	"encoding/hex"
	"io"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newWithdraw(a *app) *cobra.Command {
	s := submission{what: "the withdrawal"}
	t := command.Transition{Kind: command.Withdraw}
	var to string
	var asset reference
	var fees bool
	c := &cobra.Command{
		Use: "withdraw AMOUNT", Short: "Withdraw from an account to L1", Args: exactArgs("AMOUNT"),
		Long: `Withdraw debits an account. Once the batch is verified on L1, ` + "`holdfast claim`" + ` makes the
contract pay the amount to the address.` + amountHelp,
		Example: "  holdfast withdraw 0.5ETH --account 7",
		RunE: func(cmd *cobra.Command, args []string) error {
			amount, err := amountOf(args[0])
			if err != nil {
				return err
			}
			if t.Asset, t.Amount, err = a.assetAmount(cmd.Context(), asset, amount); err != nil {
				return err
			}
			switch {
			case (t.Account != 0) == fees || t.Asset == 0:
				return usage("--asset or a symbol after the amount, and exactly one of --account and --from-fees, " +
					"must name the balance to debit")
			case fees && to == "":
				return usage("--to must name the address to pay, because the fee account has none")
			case fees:
				t.Status = command.FromFees
			case to == "":
				to, err = ownAddress(cmd.Context(), a.remote, t.Account)
			}
			if err != nil {
				return err
			}
			if err = addressFlag("--to", to, (*[20]byte)(&t.Address)); err != nil {
				return err
			}
			return s.print(cmd.Context(), a, t, func(w io.Writer, r *pb.Receipt) {
				row(w, "withdrawal", r.GetOrderId())
				row(w, "amount", a.shown(cmd.Context()).Asset(t.Asset).Describe(t.Amount))
				row(w, "batch", r.GetBatch())
				row(w, "to", addressText(t.Address))
				row(w, "then", "`holdfast claim "+strconv.FormatUint(r.GetOrderId(), 10)+" --batch "+strconv.FormatUint(r.GetBatch(), 10)+"` once the batch is proven")
			})
		},
	}
	s.add(c)
	c.Flags().Uint64Var(&t.Account, "account", 0, "the account's id")
	c.Flags().BoolVar(&fees, "from-fees", false, "debit the fee account, to pay fees out")
	c.Flags().Var(&asset, "asset", assetHelp)
	c.Flags().StringVar(&to, "to", "", "L1 address to pay to; by default the account's own")
	return c
}

// ownAddress returns the L1 address of an account.
func ownAddress(ctx context.Context, rem *remote, account uint64) (string, error) {
	resp, err := ask(ctx, rem, pb.NewStateServiceClient, pb.StateServiceClient.GetAccount, &pb.GetAccountRequest{Account: account})
	return "0x" + hex.EncodeToString(resp.GetAccount().GetAddress()), err
}
