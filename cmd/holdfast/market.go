package main

import (
	"io"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newMarket(a *app) *cobra.Command {
	return group("market", "Manage markets and assets; show books, trades and candles",
		newMarketCreate(a), newMarketUpdate(a), newMarketList(a), newMarketShow(a), newMarketCandles(a),
		newAsset(a), newBook(a), newTrades(a))
}

func marketFlags(c *cobra.Command, t *command.Transition) {
	c.Flags().Uint16Var(&t.MakerFee, "maker-fee", 0, "fee of the resting side, in millionths of the quote amount")
	c.Flags().Uint16Var(&t.TakerFee, "taker-fee", 0, "fee of the incoming side, in millionths of the quote amount")
}

func newMarketCreate(a *app) *cobra.Command {
	var s submission
	t := command.Transition{Kind: command.CreateMarket}
	c := &cobra.Command{
		Use: "create ID", Short: "Create a market of two registered assets; it cannot be removed", Args: exactArgs("ID"),
		Example: "  holdfast market create 1 --base 1 --quote 2 --tick 1 --lot 1000",
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if t.Market, err = marketID(args[0]); err != nil {
				return err
			}
			if t.Asset == 0 || t.Quote == 0 {
				return usage("--base and --quote must name the asset that is traded and the asset that pays for it")
			}
			s.what = "market " + args[0]
			return s.print(cmd.Context(), a, t, func(w io.Writer, _ *pb.Receipt) { row(w, "created", s.what) })
		},
	}
	s.add(c)
	c.Flags().Uint32Var(&t.Asset, "base", 0, "id of the asset that is traded")
	c.Flags().Uint32Var(&t.Quote, "quote", 0, "id of the asset that pays for it")
	c.Flags().Uint64Var(&t.Tick, "tick", 1, "smallest step of a price; prices are in units of the quote asset for one whole base asset")
	c.Flags().Uint64Var(&t.Lot, "lot", 1, "smallest step of a size, in units of the base asset")
	marketFlags(c, &t)
	return c
}

func newMarketUpdate(a *app) *cobra.Command {
	var s submission
	t := command.Transition{Kind: command.UpdateMarket}
	c := &cobra.Command{
		Use: "update ID", Short: "Change a market's fees or status", Args: exactArgs("ID"),
		Long: "Update changes the values whose flags are given, and keeps the others.",
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if t.Market, err = marketID(args[0]); err != nil {
				return err
			}
			now, err := ask(cmd.Context(), a.remote, pb.NewStateServiceClient, pb.StateServiceClient.GetMarket,
				&pb.GetMarketRequest{Market: t.Market})
			if err != nil {
				return err
			}
			flags := cmd.Flags()
			if !flags.Changed("maker-fee") {
				t.MakerFee = uint16(now.GetMarket().GetMakerFee())
			}
			if !flags.Changed("taker-fee") {
				t.TakerFee = uint16(now.GetMarket().GetTakerFee())
			}
			if !flags.Changed("status") {
				t.Status = command.MarketStatus(now.GetMarket().GetStatus() - pb.MarketStatus_MARKET_STATUS_OPEN)
			}
			s.what = "market " + args[0]
			return s.print(cmd.Context(), a, t, func(w io.Writer, _ *pb.Receipt) { row(w, "changed", s.what) })
		},
	}
	s.add(c)
	marketFlags(c, &t)
	c.Flags().Var(choice[command.MarketStatus]{&t.Status, []command.MarketStatus{command.Open, command.Halted, command.CancelOnly}}, "status", "new status")
	return c
}

func newMarketList(a *app) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List all markets with their rules", Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			all, req := &pb.ListMarketsResponse{More: true}, &pb.ListMarketsRequest{Limit: fullPage}
			for all.GetMore() {
				page, err := ask(cmd.Context(), a.remote, pb.NewStateServiceClient, pb.StateServiceClient.ListMarkets, req)
				if err != nil {
					return err
				}
				for _, m := range page.GetMarkets() {
					all.Markets, req.After = append(all.Markets, m), m.GetId()
				}
				all.Position, all.More = page.GetPosition(), page.GetMore()
			}
			return a.print(document(all), func(w io.Writer) {
				row(w, "MARKET", "BASE", "QUOTE", "TICK", "LOT", "MAKER FEE", "TAKER FEE", "STATUS")
				for _, m := range all.GetMarkets() {
					row(w, m.GetId(), m.GetBase(), m.GetQuote(), m.GetTick(), m.GetLot(), m.GetMakerFee(), m.GetTakerFee(),
						nameOf(m.GetStatus()))
				}
			})
		},
	}
}

func newMarketShow(a *app) *cobra.Command {
	var levels uint32
	c := &cobra.Command{
		Use: "show ID", Short: "Show a market's rules and its best prices", Args: exactArgs("ID"),
		RunE: func(cmd *cobra.Command, args []string) error {
			id, err := marketID(args[0])
			if err != nil {
				return err
			}
			market, err := ask(cmd.Context(), a.remote, pb.NewStateServiceClient, pb.StateServiceClient.GetMarket,
				&pb.GetMarketRequest{Market: id})
			if err != nil {
				return err
			}
			depth, err := ask(cmd.Context(), a.remote, pb.NewStateServiceClient, pb.StateServiceClient.GetDepth,
				&pb.GetDepthRequest{Market: id, Levels: levels})
			if err != nil {
				return err
			}
			doc := document(market)
			doc["depth"] = document(depth)
			return a.print(doc, func(w io.Writer) { marketTable(w, market.GetMarket(), depth) })
		},
	}
	c.Flags().Uint32Var(&levels, "levels", 10, "best price levels of each side")
	return c
}

func marketTable(w io.Writer, m *pb.Market, depth *pb.GetDepthResponse) {
	row(w, "market", m.GetId())
	row(w, "status", nameOf(m.GetStatus()))
	row(w, "trades asset", m.GetBase())
	row(w, "for asset", m.GetQuote())
	row(w, "tick", m.GetTick())
	row(w, "lot", m.GetLot())
	row(w, "fees", strconv.Itoa(int(m.GetMakerFee()))+" maker, "+strconv.Itoa(int(m.GetTakerFee()))+" taker, in millionths")
	row(w)
	depthTable(w, depth)
}

func depthTable(w io.Writer, depth *pb.GetDepthResponse) {
	row(w, "BID SIZE", "BID", "ASK", "ASK SIZE")
	bids, asks := depth.GetBids(), depth.GetAsks()
	for i := range max(len(bids), len(asks)) {
		cells := []any{"", "", "", ""}
		if i < len(bids) {
			cells[0], cells[1] = bids[i].GetSize(), bids[i].GetPrice()
		}
		if i < len(asks) {
			cells[2], cells[3] = asks[i].GetPrice(), asks[i].GetSize()
		}
		row(w, cells...)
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
					row(w, timeText(x.GetStartMs()), x.GetOpen(), x.GetHigh(), x.GetLow(), x.GetClose(),
						x.GetVolume(), x.GetTrades(), yesNo(x.GetPartial()))
				}
			})
		},
	}
	c.Flags().DurationVar(&interval, "interval", time.Minute, "length of a candle")
	c.Flags().Uint32Var(&req.Limit, "limit", 20, "most candles")
	return c
}
