package accountcmd

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/literal"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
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
An address can own several accounts; its deposits go to the one with the lowest id. So open
refuses an id below that of the address's present account. It needs program version 2.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			id, err := literal.Uint(args[0], 64)
			if err != nil || id == 0 {
				return exitcode.Usagef("%q is not an account's id: a whole number from 1 to 2^64-1", args[0])
			}
			t := command.Transition{Kind: command.OpenAccount, Account: id}
			if err = arg.Address("ADDRESS", args[1], (*[20]byte)(&t.Address)); err != nil {
				return err
			}
			if err = keepDeposits(cmd.Context(), a, &t); err != nil {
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
	a.AddForce(c.Flags(), "open although that redirects the address's deposits, or ends a lease in checked mode")
	return c
}

// keepDeposits refuses a new account that would get the later deposits of an address which has an account already.
func keepDeposits(ctx context.Context, a *app.App, t *command.Transition) error {
	present, err := remote.FindAccount(ctx, a.Cluster, output.AddressText(t.Address))
	if status.Code(err) == codes.NotFound {
		return nil
	}
	if id := present.GetAccount().GetId(); err == nil && id > t.Account {
		return a.Pass(app.Guard{Refusal: "no account was opened", Problems: []string{fmt.Sprintf(
			"the address's deposits go to account %d, and would then go to account %d: choose a higher id", id, t.Account)}})
	}
	return err
}
