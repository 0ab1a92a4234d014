package accountcmd

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/literal"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/submission"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newAccountOpen(a *app.App) *cobra.Command {
	s := submission.Request{What: "the account"}
	c := &cobra.Command{
		Use: "open ID ADDRESS", Short: "Open an account with a chosen id, without a deposit",
		Args: cli.ExactArgs("ID", "ADDRESS"),
		Long: `Open creates an empty account that an L1 address owns. The address cannot be changed later.
An address can own several accounts; its deposits go to the one with the lowest id. It needs
program version 2.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			id, err := literal.Uint(args[0], 64)
			if err != nil || id == 0 {
				return exitcode.Usagef("%q is not an account's id: a whole number from 1 to 2^64-1", args[0])
			}
			t := command.Transition{Kind: command.OpenAccount, Account: id}
			if err = arg.Address("ADDRESS", args[1], (*[20]byte)(&t.Address)); err != nil {
				return err
			}
			return s.Print(cmd.Context(), a, t, func(w io.Writer, r *pb.Receipt) {
				output.Row(w, "account", id)
				output.Row(w, "L1 address", output.AddressText(t.Address))
				output.Row(w, "batch", r.GetBatch())
			})
		},
	}
	s.Add(c.Flags())
	submission.AddForce(a, c.Flags())
	return c
}
