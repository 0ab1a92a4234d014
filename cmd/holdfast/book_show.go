package main

import (
	"context"
	"io"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// addBookView makes `holdfast market book MARKET` show that market's book, beside the subcommands of book.
func addBookView(a *app, c *cobra.Command) *cobra.Command {
	var limit uint32
	var byOrder bool
	c.Long = "Book shows the best price levels of a market, or its best orders. Its subcommands work on files with all books."
	c.Example = "  holdfast market book 1 --by-order --limit 5"
	c.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 || !numeric(args[0]) {
			return usage("%v; or give a market's id", needsCommand(cmd, args))
		}
		if err := exactArgs("MARKET")(cmd, args); err != nil {
			return err
		}
		id, err := marketID(args[0])
		if err != nil {
			return err
		}
		if err = checkLimit(limit); err != nil {
			return err
		}
		if byOrder {
			return showOrders(cmd.Context(), a, id, limit)
		}
		depth, err := ask(cmd.Context(), a.remote, pb.NewStateServiceClient, pb.StateServiceClient.GetDepth,
			&pb.GetDepthRequest{Market: id, Levels: limit})
		if err != nil {
			return err
		}
		return a.print(document(depth), func(w io.Writer) { depthTable(w, depth) })
	}
	c.Flags().Uint32Var(&limit, "limit", 20, "most levels or orders of each side")
	c.Flags().BoolVar(&byOrder, "by-order", false, "show single orders, in the order in which they trade")
	return c
}

func numeric(text string) bool {
	_, err := strconv.ParseUint(text, 10, 64)
	return err == nil
}

func showOrders(ctx context.Context, a *app, market, limit uint32) error {
	depth, err := ask(ctx, a.remote, pb.NewMarketServiceClient, pb.MarketServiceClient.GetOrderDepth,
		&pb.GetOrderDepthRequest{Market: market, Limit: limit})
	if err != nil {
		return err
	}
	return a.print(document(depth), func(w io.Writer) { ordersTable(w, slices.Concat(depth.GetBids(), depth.GetAsks())) })
}
