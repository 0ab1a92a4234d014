package main

import (
	"context"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// fullPage is the longest list that a replica sends in one answer.
const fullPage = 1000

func checkLimit(limit uint32) error {
	if limit < 1 || limit > fullPage {
		return usage("--limit is %d; must be 1 to %d", limit, fullPage)
	}
	return nil
}

// showsBook makes the command book show the market that its argument names.
func showsBook(a *app, c *cobra.Command) *cobra.Command {
	var limit uint32
	var byOrder bool
	c.Long = "Book shows the best price levels of a market, or its best orders. Its subcommands work on files with all books."
	c.Example = "  holdfast book 1 --by-order --limit 5"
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
		depth, err := ask(cmd.Context(), a.remote, pb.NewStateServiceClient, pb.StateServiceClient.GetDepth, &pb.GetDepthRequest{Market: id, Levels: limit})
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
	depth, err := ask(ctx, a.remote, pb.NewMarketServiceClient, pb.MarketServiceClient.GetOrderDepth, &pb.GetOrderDepthRequest{Market: market, Limit: limit})
	if err != nil {
		return err
	}
	return a.print(document(depth), func(w io.Writer) { ordersTable(w, slices.Concat(depth.GetBids(), depth.GetAsks())) })
}

func newTrades(a *app) *cobra.Command {
	req := &pb.ListTradesRequest{}
	var account string
	c := &cobra.Command{
		Use: "trades", Short: "Show the recent trades of a market or an account, newest first", Args: noArgs,
		Example: "  holdfast trades --market 1",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := checkLimit(req.GetLimit()); err != nil {
				return err
			}
			if cmd.Flags().Changed("account") {
				found, err := findAccount(cmd.Context(), a.remote, account)
				if err != nil {
					return err
				}
				req.Account = found.GetAccount().GetId()
			}
			resp, err := ask(cmd.Context(), a.remote, pb.NewMarketServiceClient, pb.MarketServiceClient.ListTrades, req)
			if err != nil {
				return err
			}
			return a.print(document(resp), func(w io.Writer) { tradesTable(w, resp) })
		},
	}
	c.Flags().Uint32Var(&req.Market, "market", 0, "only trades of this market")
	c.Flags().StringVar(&account, "account", "", "only trades of this account, by id or L1 address")
	c.Flags().Uint32Var(&req.Limit, "limit", 20, "most trades")
	return c
}

func tradesTable(w io.Writer, resp *pb.ListTradesResponse) {
	row(w, "TIME", "MARKET", "PRICE", "SIZE", "BUYER", "SELLER", "TAKER")
	for _, t := range resp.GetTrades() {
		f := t.GetFill()
		buyer, seller, taker := f.GetTakerAccount(), f.GetMakerAccount(), "buyer"
		if f.GetTakerSide() == pb.Side_SIDE_ASK {
			buyer, seller, taker = seller, buyer, "seller"
		}
		row(w, clock(t.GetTimeMs()), f.GetMarket(), f.GetPrice(), f.GetSize(), buyer, seller, taker)
	}
	if !resp.GetMore() && resp.GetSinceMs() > 0 {
		row(w, "the replica does not keep trades before "+clock(resp.GetSinceMs()))
	}
}

func newMarketCandles(a *app) *cobra.Command {
	req := &pb.ListCandlesRequest{}
	var interval time.Duration
	c := &cobra.Command{
		Use: "candles ID", Short: "Show a market's recent candles, newest first", Args: exactArgs("ID"),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if req.Market, err = marketID(args[0]); err != nil {
				return err
			}
			if err = checkLimit(req.GetLimit()); err != nil {
				return err
			}
			if interval < time.Second || interval > 24*time.Hour || interval%time.Second != 0 {
				return usage("--interval is %s; must be whole seconds, from 1s to 24h", interval)
			}
			req.IntervalMs = interval.Milliseconds()
			resp, err := ask(cmd.Context(), a.remote, pb.NewMarketServiceClient, pb.MarketServiceClient.ListCandles, req)
			if err != nil {
				return err
			}
			return a.print(document(resp), func(w io.Writer) {
				row(w, "START", "OPEN", "HIGH", "LOW", "CLOSE", "VOLUME", "TRADES", "PARTIAL")
				for _, x := range resp.GetCandles() {
					row(w, clock(x.GetStartMs()), x.GetOpen(), x.GetHigh(), x.GetLow(), x.GetClose(), x.GetVolume(), x.GetTrades(), yesNo(x.GetPartial()))
				}
			})
		},
	}
	c.Flags().DurationVar(&interval, "interval", time.Minute, "length of a candle")
	c.Flags().Uint32Var(&req.Limit, "limit", 20, "most candles")
	return c
}
