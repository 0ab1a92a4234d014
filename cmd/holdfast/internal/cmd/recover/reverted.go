package recovercmd

import (
	"context"
	"errors"
	"io"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

func newReverted(a *app.App) *cobra.Command {
	return cli.Group("reverted", "Read the transitions that rollbacks removed, put them back, and acknowledge them",
		newRevertedShow(a), newRevertedReplay(a), newRevertedWatch(a), newRevertedAck(a))
}

func newRevertedWatch(a *app.App) *cobra.Command {
	var rollback uint64
	c := &cobra.Command{
		Use: "watch", Short: "Print the transitions that rollbacks remove, as it happens, one JSON line for each entry",
		Args:        cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		Long: "Watch begins at the oldest rollback that is not acknowledged, and ends with --timeout or ^C. The printed transitions\n" +
			"are not part of the history: their submissions answer REVERTED. Each has its receipt, with the makers.\n" +
			"A transition can come back, so submit it again only once the API's GetRollback says that it is gone for good.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			began := false
			begin := func() { began = true }
			err := a.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
				return c.WatchRevertedFrom(ctx, rollback, begin, func(m *pb.WatchRevertedResponse) error {
					if m.GetMark().GetRollback() < rollback {
						return nil
					}
					return a.PrintLine(m)
				})
			})
			if began && errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
				return nil
			}
			return err
		},
	}
	c.Flags().Uint64Var(&rollback, "first", 0,
		"first rollback to print; of an acknowledged one only its first entry is left")
	return c
}

func newRevertedAck(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "ack ROLLBACK", Args: cli.ExactArgs("ROLLBACK"),
		Short: "Acknowledge all rollbacks up to this one; the cluster then stops keeping their transitions",
		RunE: func(cmd *cobra.Command, args []string) error {
			n, err := arg.BatchNumber(args[0])
			if err != nil || n == 0 {
				return exitcode.Usagef("%q is not a rollback's number", args[0])
			}
			err = a.WithClient(cmd.Context(),
				func(ctx context.Context, c *client.Client) error { return c.AcknowledgeReverted(ctx, n) })
			if wire.ErrorDetails(err).Reason == wire.ReasonRefused {
				return exitcode.NotFoundf("there was no rollback %d: "+
					"`holdfast recover reverted watch` prints the rollbacks to acknowledge", n)
			}
			if err != nil {
				return err
			}
			return a.Print(map[string]any{"acknowledged": n}, func(w io.Writer) { output.Row(w, "acknowledged", n) })
		},
	}
}
