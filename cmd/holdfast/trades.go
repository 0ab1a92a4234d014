package main

import (
	"io"

	"github.com/spf13/cobra"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newTrades(a *app) *cobra.Command {
	req := &pb.ListTradesRequest{}
	var account string
	c := &cobra.Command{
		Use: "trades", Short: "Show the recent trades of a market or an account, newest first", Args: noArgs,
		Example: "  holdfast market trades --market 1",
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
		row(w, timeText(t.GetTimeMs()), f.GetMarket(), f.GetPrice(), f.GetSize(), buyer, seller, taker)
	}
	if !resp.GetMore() && resp.GetSinceMs() > 0 {
		row(w, "the replica does not keep trades before "+timeText(resp.GetSinceMs()))
	}
}
