package marketcmd

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// addBookView makes `holdfast market book MARKET` show that market's book, beside the subcommands of book.
func addBookView(a *app.App, c *cobra.Command) *cobra.Command {
	var limit uint32
	var byOrder bool
	c.Long = "Book shows the best price levels of a market, or its best orders. Its subcommands work on files with all books."
	c.Example = "  holdfast market book ETH-USDC --by-order --limit 5"
	c.Annotations = cli.Traits(cli.OnlyReads)
	c.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) != 1 {
			return exitcode.Usagef("%v; or give one market's id or symbol", cli.NeedsCommand(cmd, args))
		}
		id, err := a.ArgumentID(cmd.Context(), args[0], true)
		if err != nil { // the argument may be a mistyped command
			return &exitcode.Error{
				Code: exitcode.Of(err), Err: fmt.Errorf("%w\n  %w", err, cli.NeedsCommand(cmd, args)),
			}
		}
		if err = arg.CheckLimit(limit); err != nil {
			return err
		}
		if byOrder {
			return showOrders(cmd.Context(), a, id, limit)
		}
		depth, err := remote.Ask(cmd.Context(), a.Cluster, pb.NewStateServiceClient, pb.StateServiceClient.GetDepth,
			&pb.GetDepthRequest{Market: id, Levels: limit})
		if err != nil {
			return err
		}
		return a.Print(output.Document(depth),
			func(w io.Writer) { depthTable(w, a.Shown(cmd.Context()).Market(id), depth) })
	}
	c.Flags().Uint32Var(&limit, "limit", 20, "most levels or orders of each side")
	c.Flags().BoolVar(&byOrder, "by-order", false, "show single orders, in the order in which they trade")
	return c
}

func showOrders(ctx context.Context, a *app.App, market, limit uint32) error {
	depth, err := remote.Ask(ctx, a.Cluster, pb.NewMarketServiceClient, pb.MarketServiceClient.GetOrderDepth,
		&pb.GetOrderDepthRequest{Market: market, Limit: limit})
	if err != nil {
		return err
	}
	return a.Print(output.Document(depth), func(w io.Writer) {
		output.OrdersTable(w, a.Shown(ctx), slices.Concat(depth.GetBids(), depth.GetAsks()))
	})
}
