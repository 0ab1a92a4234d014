// Package marketcmd is `holdfast market`, which manages assets, markets and books.
package marketcmd

import (
	"errors"
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/literal"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/submission"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// New returns `holdfast market`.
func New(a *app.App) *cobra.Command {
	return cli.Group("market", "Manage markets and assets; show books, trades and candles",
		newMarketCreate(a), newMarketUpdate(a), newDelist(a), newName(a, true),
		newMarketList(a), newMarketShow(a), newMarketCandles(a),
		newAsset(a), newBook(a), newTrades(a))
}

func marketFlags(c *cobra.Command, t *command.Transition) {
	c.Flags().Var((*arg.Fee)(&t.MakerFee), "maker-fee",
		"fee of the resting side, in millionths of the quote amount, or as 0.1%")
	c.Flags().Var((*arg.Fee)(&t.TakerFee), "taker-fee",
		"fee of the incoming side, in millionths of the quote amount, or as 0.1%")
}

func newMarketCreate(a *app.App) *cobra.Command {
	var s submission.Request
	var symbol newSymbol
	var base, quote arg.Reference
	var tick, lot arg.AmountFlag
	t := command.Transition{Kind: command.CreateMarket}
	c := &cobra.Command{
		Use: "create ID", Short: "Create a market of two registered assets; it cannot be removed",
		Args:    cli.ExactArgs("ID"),
		Long:    "Create makes a market of two registered assets. It cannot be removed." + arg.AmountHelp,
		Example: "  holdfast market create 9 --symbol ETH-BTC --base ETH --quote BTC --tick 0.00001BTC --lot 0.001ETH",
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx := cmd.Context()
			id, err := literal.Uint(args[0], 32)
			if err != nil || id == 0 {
				return exitcode.Usagef("%q is not a market's id; --symbol gives the new market a symbol", args[0])
			}
			if base == "" || quote == "" {
				return exitcode.Usagef(
					"--base and --quote must name the asset that is traded and the asset that pays for it")
			}
			if err = app.CheckUnmixed(lot.Amount, tick.Amount); err != nil {
				return err
			}
			if t.Asset, t.Lot, err = a.AssetAmount(ctx, base, lot.Amount); err != nil {
				return err
			}
			if t.Quote, t.Tick, err = a.AssetAmount(ctx, quote, tick.Amount); errors.Is(err, units.ErrTooFine) {
				return fmt.Errorf("%w; a cheap token gets finer prices if it is traded in thousands, "+
					"which `holdfast market asset register --price` arranges", err)
			} else if err != nil {
				return err
			}
			if err = symbol.check(ctx, a); err != nil {
				return err
			}
			t.Market, s.What = uint32(id), fmt.Sprint("market ", id)
			return s.Run(ctx, a, t, func(r *pb.Receipt) error {
				if failed := symbol.give(ctx, a, cursor.Listing{Market: true, ID: t.Market}); failed != nil {
					return failed
				}
				return a.Print(output.Document(r), func(w io.Writer) {
					names := a.Shown(ctx)
					sold, paid := names.Asset(t.Asset), names.Asset(t.Quote)
					output.Row(w, "created", s.What)
					output.Row(w, "finest price", paid.Worth(t.Tick)+" for "+sold.WithSymbol("1"))
					output.Row(w, "smallest size", sold.Worth(t.Lot))
				})
			})
		},
	}
	s.Add(c.Flags())
	submission.AddForce(a, c.Flags())
	symbol.add(c, "ETH-USDC")
	tick.Amount, lot.Amount = units.Default(1), units.Default(1)
	c.Flags().Var(&base, "base", "id or symbol of the asset that is traded")
	c.Flags().Var(&quote, "quote", "id or symbol of the asset that pays for it")
	c.Flags().Var(&tick, "tick",
		"smallest step of a price, which is an amount of the quote asset for one whole base asset")
	c.Flags().Var(&lot, "lot", "smallest step of a size, which is an amount of the base asset")
	marketFlags(c, &t)
	return c
}

func newMarketUpdate(a *app.App) *cobra.Command {
	var s submission.Request
	t := command.Transition{Kind: command.UpdateMarket, Explicit: true}
	c := &cobra.Command{
		Use: "update MARKET", Short: "Change a market's fees or status", Args: cli.ExactArgs("MARKET"),
		Long: "Update changes the values whose flags are given, and keeps the others.",
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if t.Market, err = a.ArgumentID(cmd.Context(), args[0], true); err != nil {
				return err
			}
			now, err := remote.Ask(cmd.Context(), a.Cluster, pb.NewStateServiceClient, pb.StateServiceClient.GetMarket,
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
			s.What = "market " + args[0]
			return s.Print(cmd.Context(), a, t, func(w io.Writer, _ *pb.Receipt) { output.Row(w, "changed", s.What) })
		},
	}
	s.Add(c.Flags())
	submission.AddForce(a, c.Flags())
	marketFlags(c, &t)
	c.Flags().Var(arg.Choice[command.MarketStatus]{
		Value: &t.Status, All: []command.MarketStatus{command.Open, command.Halted, command.CancelOnly},
	}, "status", "new status")
	return c
}

func newMarketList(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List all markets with their rules", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		RunE: func(cmd *cobra.Command, _ []string) error {
			all, err := remote.Obtain(cmd.Context(), a.Cluster, remote.ListMarkets)
			if err != nil {
				return err
			}
			return a.Print(output.Document(all), func(w io.Writer) {
				names := a.Shown(cmd.Context())
				output.Row(w, "MARKET", "SYMBOL", "BASE", "QUOTE", "TICK", "LOT", "MAKER FEE", "TAKER FEE", "STATUS")
				for _, m := range all.GetMarkets() {
					base, quote := names.Asset(m.GetBase()), names.Asset(m.GetQuote())
					output.Row(w, m.GetId(), output.OrDash(m.GetSymbol()), base, quote,
						quote.Format(m.GetTick()), base.Format(m.GetLot()),
						percent(m.GetMakerFee()), percent(m.GetTakerFee()), output.NameOf(m.GetStatus()))
				}
			})
		},
	}
}

func newMarketShow(a *app.App) *cobra.Command {
	var levels uint32
	c := &cobra.Command{
		Use: "show MARKET", Short: "Show a market's rules and its best prices", Args: cli.ExactArgs("MARKET"),
		Annotations: cli.Traits(cli.OnlyReads),
		RunE: func(cmd *cobra.Command, args []string) error {
			id, err := a.ArgumentID(cmd.Context(), args[0], true)
			if err != nil {
				return err
			}
			market,
				err := remote.Ask(cmd.Context(), a.Cluster, pb.NewStateServiceClient, pb.StateServiceClient.GetMarket,
				&pb.GetMarketRequest{Market: id})
			if err != nil {
				return err
			}
			depth, err := remote.Ask(cmd.Context(), a.Cluster, pb.NewStateServiceClient, pb.StateServiceClient.GetDepth,
				&pb.GetDepthRequest{Market: id, Levels: levels})
			if err != nil {
				return err
			}
			doc := output.Document(market)
			doc["depth"] = output.Document(depth)
			return a.Print(doc, func(w io.Writer) {
				marketTable(w, a.Shown(cmd.Context()), market.GetMarket(), depth)
			})
		},
	}
	c.Flags().Uint32Var(&levels, "levels", 10, "best price levels of each side")
	return c
}

func marketTable(w io.Writer, names units.Catalog, m *pb.Market, depth *pb.GetDepthResponse) {
	base, quote := names.Asset(m.GetBase()), names.Asset(m.GetQuote())
	output.Row(w, "market", m.GetId())
	output.Row(w, "symbol", output.OrDash(m.GetSymbol()))
	output.Row(w, "status", output.NameOf(m.GetStatus()))
	output.Row(w, "trades asset", base)
	output.Row(w, "for asset", quote)
	output.Row(w, "tick", quote.Format(m.GetTick()))
	output.Row(w, "lot", base.Format(m.GetLot()))
	output.Row(w, "fees",
		strconv.Itoa(int(m.GetMakerFee()))+" maker, "+strconv.Itoa(int(m.GetTakerFee()))+" taker, in millionths")
	output.Row(w)
	depthTable(w, names.Market(m.GetId()), depth)
}

func depthTable(w io.Writer, m units.Market, depth *pb.GetDepthResponse) {
	output.Row(w, "BID SIZE", "BID", "ASK", "ASK SIZE")
	bids, asks := depth.GetBids(), depth.GetAsks()
	for i := range max(len(bids), len(asks)) {
		cells := []any{"", "", "", ""}
		if i < len(bids) {
			cells[0], cells[1] = m.Base.Format(bids[i].GetSize()), m.Quote.Format(bids[i].GetPrice())
		}
		if i < len(asks) {
			cells[2], cells[3] = m.Quote.Format(asks[i].GetPrice()), m.Base.Format(asks[i].GetSize())
		}
		output.Row(w, cells...)
	}
}

func newMarketCandles(a *app.App) *cobra.Command {
	req := &pb.ListCandlesRequest{}
	var interval time.Duration
	c := &cobra.Command{
		Use: "candles MARKET", Short: "Show a market's recent candles, newest first", Args: cli.ExactArgs("MARKET"),
		Annotations: cli.Traits(cli.OnlyReads),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if req.Market, err = a.ArgumentID(cmd.Context(), args[0], true); err != nil {
				return err
			}
			if err = arg.CheckLimit(req.GetLimit()); err != nil {
				return err
			}
			if interval < time.Second || interval > 24*time.Hour || interval%time.Second != 0 {
				return exitcode.Usagef("--interval is %s; must be whole seconds, from 1s to 24h", interval)
			}
			req.IntervalMs = interval.Milliseconds()
			resp, err := remote.Ask(cmd.Context(), a.Cluster, pb.NewMarketServiceClient,
				pb.MarketServiceClient.ListCandles, req)
			if err != nil {
				return err
			}
			return a.Print(output.Document(resp), func(w io.Writer) {
				m := a.Shown(cmd.Context()).Market(req.GetMarket())
				price := m.Quote.Format
				output.Row(w, "START", "OPEN", "HIGH", "LOW", "CLOSE", "VOLUME", "TRADES", "PARTIAL")
				for _, x := range resp.GetCandles() {
					output.Row(w, output.TimeText(x.GetStartMs()), price(x.GetOpen()),
						price(x.GetHigh()), price(x.GetLow()),
						price(x.GetClose()), m.Base.Format(x.GetVolume()), x.GetTrades(), output.YesNo(x.GetPartial()))
				}
			})
		},
	}
	c.Flags().DurationVar(&interval, "interval", time.Minute, "length of a candle")
	c.Flags().Uint32Var(&req.Limit, "limit", 20, "most candles")
	return c
}

// percent formats a fee, which is in millionths.
func percent(fee uint32) string { return units.Asset{Decimals: 4}.Whole(uint64(fee)) + "%" }
