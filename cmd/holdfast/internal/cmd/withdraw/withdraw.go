// Package withdrawcmd is `holdfast withdraw`, which submits a withdrawal.
package withdrawcmd

import (
	"context"
	"encoding/hex"
	"io"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/submission"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// New returns `holdfast withdraw`.
func New(a *app.App) *cobra.Command {
	s := submission.Request{What: "the withdrawal"}
	t := command.Transition{Kind: command.Withdraw}
	var to string
	var asset arg.Reference
	var account arg.Account
	var fees bool
	c := &cobra.Command{
		Use: "withdraw AMOUNT", Short: "Withdraw from an account to L1", Args: cli.ExactArgs("AMOUNT"),
		Long: `Withdraw debits an account. Once the batch is verified on L1, ` + "`holdfast claim`" + ` makes the
contract pay the amount to the address.` + arg.AmountHelp,
		Example: "  holdfast withdraw 0.5ETH --account 7",
		RunE: func(cmd *cobra.Command, args []string) error {
			amount, err := arg.Amount(args[0])
			if err != nil {
				return err
			}
			if t.Asset, t.Amount, err = a.AssetAmount(cmd.Context(), asset, amount); err != nil {
				return err
			}
			if t.Account, err = a.AccountID(cmd.Context(), account); err != nil {
				return err
			}
			switch {
			case (t.Account != 0) == fees || t.Asset == 0:
				return exitcode.Usagef("--asset or a symbol after the amount, and exactly one of --account and --from-fees, " +
					"must name the balance to debit")
			case fees && to == "":
				return exitcode.Usagef("--to must name the address to pay, because the fee account has none")
			case fees:
				t.Status = command.FromFees
			case to == "":
				to, err = ownAddress(cmd.Context(), a.Cluster, t.Account)
			}
			if err != nil {
				return err
			}
			if err = arg.Address("--to", to, (*[20]byte)(&t.Address)); err != nil {
				return err
			}
			return s.Print(cmd.Context(), a, t, func(w io.Writer, r *pb.Receipt) {
				output.Row(w, "withdrawal", r.GetOrderId())
				output.Row(w, "amount", a.Shown(cmd.Context()).Asset(t.Asset).Describe(t.Amount))
				output.Row(w, "batch", r.GetBatch())
				output.Row(w, "to", output.AddressText(t.Address))
				output.Row(w, "then", "`holdfast claim "+strconv.FormatUint(r.GetOrderId(), 10)+" --batch "+
					strconv.FormatUint(r.GetBatch(), 10)+"` once the batch is proven")
			})
		},
	}
	s.AddForMoney(c.Flags())
	c.Flags().Var(&account, "account", "the account's id or L1 address")
	c.Flags().BoolVar(&fees, "from-fees", false, "debit the fee account, to pay fees out")
	c.Flags().Var(&asset, "asset", arg.AssetHelp)
	c.Flags().StringVar(&to, "to", "", "L1 address to pay to; by default the account's own")
	return c
}

// ownAddress returns the L1 address of an account.
func ownAddress(ctx context.Context, rem *remote.Cluster, account uint64) (string, error) {
	resp, err := remote.Ask(ctx, rem, pb.NewStateServiceClient, pb.StateServiceClient.GetAccount,
		&pb.GetAccountRequest{Account: account})
	return "0x" + hex.EncodeToString(resp.GetAccount().GetAddress()), err
}
