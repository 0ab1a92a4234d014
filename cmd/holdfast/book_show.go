package main

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// addBookView makes `holdfast market book MARKET` show that market's book, beside the subcommands of book.
func addBookView(a *app, c *cobra.Command) *cobra.Command {
	var limit uint32
	var byOrder bool
	c.Long = "Book shows the best price levels of a market, or its best orders. Its subcommands work on files with all books."
	c.Example = "  holdfast market book ETH-USDC --by-order --limit 5"
	c.Annotations = traits(onlyReads)
	c.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) != 1 {
			return usage("%v; or give one market's id or symbol", needsCommand(cmd, args))
		}
		id, err := a.argumentID(cmd.Context(), args[0], true)
		if err != nil { // the argument may be a mistyped command
			return &exitError{exitCode(err), fmt.Errorf("%w\n  %w", err, needsCommand(cmd, args))}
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
		return a.print(document(depth), func(w io.Writer) { depthTable(w, a.shown(cmd.Context()).Market(id), depth) })
	}
	c.Flags().Uint32Var(&limit, "limit", 20, "most levels or orders of each side")
	c.Flags().BoolVar(&byOrder, "by-order", false, "show single orders, in the order in which they trade")
	return c
}

func showOrders(ctx context.Context, a *app, market, limit uint32) error {
	depth, err := ask(ctx, a.remote, pb.NewMarketServiceClient, pb.MarketServiceClient.GetOrderDepth,
		&pb.GetOrderDepthRequest{Market: market, Limit: limit})
	if err != nil {
		return err
	}
	return a.print(document(depth), func(w io.Writer) {
		ordersTable(w, a.shown(ctx), slices.Concat(depth.GetBids(), depth.GetAsks()))
	})
}
