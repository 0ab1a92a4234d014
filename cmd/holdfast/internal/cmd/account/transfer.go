package accountcmd

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/submission"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newTransfer(a *app.App) *cobra.Command {
	s := submission.Request{What: "the transfer"}
	var (
		debit, credit    arg.Account
		fromFees, toFees bool
		named            arg.Reference
	)
	c := &cobra.Command{
		Use: "transfer AMOUNT", Short: "Move available funds from one account to another",
		Args: cli.ExactArgs("AMOUNT"),
		Long: `Transfer debits one account and credits another, inside the rollup. Either side can be the
fee account, for example to pay a rebate. It needs program version 2.` + arg.AmountHelp,
		RunE: func(cmd *cobra.Command, args []string) error {
			typed, err := arg.Amount(args[0])
			if err != nil {
				return err
			}
			from, err := a.AccountID(cmd.Context(), debit)
			if err != nil {
				return err
			}
			to, err := a.AccountID(cmd.Context(), credit)
			if err != nil {
				return err
			}
			asset, amount, err := a.AssetAmount(cmd.Context(), named, typed)
			switch {
			case err != nil:
				return err
			case (from != 0) == fromFees:
				return exitcode.Usagef("exactly one of --from and --from-fees must name the account to debit")
			case (to != 0) == toFees:
				return exitcode.Usagef("exactly one of --to and --to-fees must name the account to credit")
			case from == to:
				return exitcode.Usagef("the two accounts must differ")
			case asset == 0:
				return exitcode.Usagef("--asset or a symbol after the amount must name the asset to move")
			}
			t := command.NewTransfer(from, to, asset, amount)
			if fromFees {
				t.Status = command.FromFees
			} else if toFees {
				t.Status = command.ToFees
			}
			return s.Print(cmd.Context(), a, t, func(w io.Writer, r *pb.Receipt) {
				output.Row(w, "transition", r.GetAcceptedSequence())
				output.Row(w, "batch", r.GetBatch())
			})
		},
	}
	s.AddForMoney(c.Flags())
	c.Flags().Var(&debit, "from", "id or L1 address of the account to debit")
	c.Flags().Var(&credit, "to", "id or L1 address of the account to credit")
	c.Flags().BoolVar(&fromFees, "from-fees", false, "debit the fee account")
	c.Flags().BoolVar(&toFees, "to-fees", false, "credit the fee account")
	c.Flags().Var(&named, "asset", arg.AssetHelp)
	return c
}
