package main

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newOrder(a *app) *cobra.Command {
	return group("order", "Place, change, cancel, list or show orders", newOrderPlace(a), newOrderAmend(a), newOrderCancel(a), newOrderList(a), newOrderShow(a))
}

func newOrderPlace(a *app) *cobra.Command {
	s := submission{what: "the order"}
	t := command.Transition{Kind: command.Place}
	var market reference
	var price amountFlag
	c := &cobra.Command{
		Use: "place buy|sell SIZE", Short: "Place an order", Args: exactArgs("buy|sell", "SIZE"),
		Long: `Place buys or sells SIZE, an amount of the market's base asset, for an account. With --price
it is a limit order, and without one a market order. A price is an amount of the quote
asset for one whole base asset. ` + "`holdfast market show`" + ` shows the smallest steps of sizes and prices.` +
			amountHelp,
		Example: "  holdfast order place buy 0.01ETH --market ETH-USDC --account 7 --price 2000USDC",
		RunE: func(cmd *cobra.Command, args []string) error {
			side := map[string]command.Side{"buy": command.Bid, "sell": command.Ask}
			var ok bool
			if t.Side, ok = side[args[0]]; !ok {
				return usage("%q is neither buy nor sell", args[0])
			}
			size, err := amountOf(args[1])
			if err != nil {
				return err
			}
			if market == "" {
				return usage("--market must name the market; `holdfast market list` shows them")
			}
			if t.Account == 0 {
				return usage("--account must name the account that trades; `holdfast account ADDRESS` shows its id")
			}
			if a.refuseUsed != 0 && (t.ClientID == 0 || a.refuseUsed < time.Second || a.refuseUsed > session.MaxRefuseMs*time.Millisecond) {
				return usage("--refuse-used needs --client-id, and a time from 1s to 24h")
			}
			if !cmd.Flags().Changed("price") {
				t.Type = command.Market
			}
			if t.Market, err = a.marketID(cmd.Context(), market); err != nil {
				return err
			}
			if t.Size, t.Price, err = a.sizeAndPrice(cmd.Context(), t.Market, size, price.Amount); err != nil {
				return err
			}
			s.size, s.price = size, price.Amount
			return s.printOrder(cmd.Context(), a, t)
		},
	}
	s.add(c)
	c.Flags().Var(&market, "market", "the market's id or symbol")
	c.Flags().Uint64Var(&t.Account, "account", 0, "the id of the account that trades")
	c.Flags().Var(&price, "price", "limit price; without it the order takes the best prices at once")
	c.Flags().Uint64Var(&t.ClientID, "client-id", 0, "your own id for the order, unique among the account's resting orders")
	c.Flags().DurationVar(&a.refuseUsed, "refuse-used", 0, "refuse the client id for this long, also after a fill, so that repeating the command cannot trade twice")
	c.Flags().Var(choice[command.TIF]{&t.TIF, []command.TIF{command.GTC, command.IOC, command.FOK, command.PostOnly}}, "tif",
		"the part that does not trade at once: gtc leaves it in the book, ioc drops it, fok trades all or nothing, post_only never trades at once")
	selfTradeFlag(c, &t.STP)
	return c
}

func selfTradeFlag(c *cobra.Command, mode *command.STP) {
	all := []command.STP{command.STPOff, command.STPCancelNewest, command.STPCancelOldest, command.STPCancelBoth, command.STPDecrement}
	c.Flags().Var(choice[command.STP]{mode, all}, "self-trade", "how to avoid a trade of the account with itself")
}

// orderNameFlags name one resting order.
func orderNameFlags(c *cobra.Command, t *command.Transition) {
	c.Flags().Uint64Var(&t.Account, "account", 0, "the id of the account that owns it")
	c.Flags().Uint64Var(&t.Order, "order", 0, "the order's id")
	c.Flags().Uint64Var(&t.ClientID, "client-id", 0, "the order's client id, instead of its id")
}

func checkOrderName(t *command.Transition) error {
	if t.Account == 0 || (t.Order == 0) == (t.ClientID == 0) {
		return usage("--account must name the owner, and either --order or --client-id the order")
	}
	return nil
}

func orderRequest(t *command.Transition) *pb.GetOrderRequest {
	return &pb.GetOrderRequest{OrderId: t.Order, Account: t.Account, ClientOrderId: t.ClientID}
}

func newOrderAmend(a *app) *cobra.Command {
	s := submission{what: "the change"}
	t := command.Transition{Kind: command.Amend}
	var price amountFlag
	c := &cobra.Command{
		Use: "amend SIZE", Short: "Change the remaining size of an order, and its price", Args: exactArgs("SIZE"),
		Long: `Amend gives an order a new remaining SIZE. Only a smaller size at the same price keeps the
order's place in the queue. Any other change gives it a new id.` + amountHelp,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if err = checkOrderName(&t); err != nil {
				return err
			}
			size, err := amountOf(args[0])
			if err != nil {
				return err
			}
			var market uint32
			if !size.IsBase() || !price.IsBase() {
				resp, failed := ask(cmd.Context(), a.remote, pb.NewStateServiceClient, pb.StateServiceClient.GetOrder,
					orderRequest(&t))
				if failed != nil && (size.Symbol() != "" || price.Symbol() != "") { // a bare decimal is refused below
					return failed
				}
				// By its id, because the client id may name an order of another market by the time of the change.
				market, t.Order, t.ClientID = resp.GetOrder().GetMarket(), resp.GetOrder().GetId(), 0
			}
			if t.Size, t.Price, err = a.sizeAndPrice(cmd.Context(), market, size, price.Amount); err != nil {
				return err
			}
			s.size, s.price = size, price.Amount
			return s.printOrder(cmd.Context(), a, t)
		},
	}
	s.add(c)
	orderNameFlags(c, &t)
	c.Flags().Var(&price, "price", "the new price; 0 keeps the old one")
	selfTradeFlag(c, &t.STP)
	return c
}

func newOrderCancel(a *app) *cobra.Command {
	s := submission{what: "the cancellation"}
	t := command.Transition{Kind: command.Cancel}
	var all bool
	var market reference
	c := &cobra.Command{
		Use: "cancel", Short: "Cancel an order, or all orders of an account", Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			switch {
			case all && t.Account != 0 && t.Order == 0 && t.ClientID == 0:
				t.Kind = command.CancelAll
			case all:
				return usage("--all needs --account alone, or with --market for the orders of one market")
			case market != "":
				return usage("--market is only for --all")
			default:
				if err = checkOrderName(&t); err != nil {
					return err
				}
			}
			if t.Market, err = a.marketID(cmd.Context(), market); err != nil {
				return err
			}
			return s.printOrder(cmd.Context(), a, t)
		},
	}
	s.add(c)
	orderNameFlags(c, &t)
	c.Flags().BoolVar(&all, "all", false, "all resting orders of the account")
	c.Flags().Var(&market, "market", "with --all: only the orders of this market, by id or symbol")
	return c
}

func newOrderList(a *app) *cobra.Command {
	var account string
	var only reference
	c := &cobra.Command{
		Use: "list", Short: "List an account's resting orders, oldest first", Args: noArgs,
		Annotations: traits(onlyReads),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if account == "" {
				return usage("--account must name the owner; " +
					"`holdfast market book MARKET --by-order` shows a market's orders")
			}
			found, err := findAccount(cmd.Context(), a.remote, account)
			if err != nil {
				return err
			}
			market, err := a.marketID(cmd.Context(), only)
			if err != nil {
				return err
			}
			all, req := &pb.ListOrdersResponse{More: true}, &pb.ListOrdersRequest{Account: found.GetAccount().GetId(), Limit: fullPage}
			for all.GetMore() {
				page, err := ask(cmd.Context(), a.remote, pb.NewStateServiceClient, pb.StateServiceClient.ListOrders, req)
				if err != nil {
					return err
				}
				for _, o := range page.GetOrders() {
					if req.After = o.GetId(); market == 0 || o.GetMarket() == market {
						all.Orders = append(all.Orders, o)
					}
				}
				all.Position, all.More = page.GetPosition(), page.GetMore()
			}
			return a.print(document(all), func(w io.Writer) { ordersTable(w, a.shown(cmd.Context()), all.GetOrders()) })
		},
	}
	c.Flags().StringVar(&account, "account", "", "the owner, by id or L1 address")
	c.Flags().Var(&only, "market", "only the orders of this market, by id or symbol")
	return c
}

func ordersTable(w io.Writer, names units.Catalog, orders []*pb.Order) {
	row(w, "ORDER", "MARKET", "SIDE", "PRICE", "REMAINING", "ACCOUNT", "CLIENT ID")
	for _, o := range orders {
		m := names.Market(o.GetMarket())
		row(w, o.GetId(), m, nameOf(o.GetSide()), m.Quote.Format(o.GetPrice()), m.Base.Format(o.GetRemaining()),
			o.GetAccount(), dashZero(o.GetClientOrderId()))
	}
}

func newOrderShow(a *app) *cobra.Command {
	var t command.Transition
	c := &cobra.Command{
		Use: "show", Short: "Show a resting order, by its id or by its client id", Args: noArgs,
		Annotations: traits(onlyReads),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if t.Order == 0 {
				if err := checkOrderName(&t); err != nil {
					return err
				}
			}
			resp, err := ask(cmd.Context(), a.remote, pb.NewStateServiceClient, pb.StateServiceClient.GetOrder,
				orderRequest(&t))
			if err != nil {
				return err
			}
			return a.print(document(resp), func(w io.Writer) {
				o := resp.GetOrder()
				m := a.shown(cmd.Context()).Market(o.GetMarket())
				row(w, "order", o.GetId())
				row(w, "client id", dashZero(o.GetClientOrderId()))
				row(w, "account", o.GetAccount())
				row(w, "market", m)
				row(w, "side", nameOf(o.GetSide()))
				row(w, "price", m.Quote.Format(o.GetPrice()))
				row(w, "remaining", m.Base.Format(o.GetRemaining()))
			})
		},
	}
	orderNameFlags(c, &t)
	return c
}

// printOrder submits a transition about orders, and prints its receipt for a trader.
func (s *submission) printOrder(ctx context.Context, a *app, t command.Transition) error {
	return s.print(ctx, a, t, func(w io.Writer, r *pb.Receipt) {
		if changed := r.GetReductions(); t.Market == 0 && len(changed) > 0 { // an amend or a cancel names no market
			t.Market = changed[0].GetMarket()
		}
		orderTable(w, a.shown(ctx), t.Market, r)
	})
}

func orderTable(w io.Writer, names units.Catalog, market uint32, r *pb.Receipt) {
	size, quote := names.Market(market).Base.Format, names.Market(market).Quote.Format
	row(w, "order", dashZero(r.GetOrderId()))
	row(w, "filled", size(r.GetFilled()))
	row(w, "for", quote(r.GetQuoteFilled()))
	row(w, "remaining", size(r.GetRemaining()))
	if r.GetDropped() > 0 {
		row(w, "dropped", fmt.Sprintf("%s (%s)", size(r.GetDropped()), nameOf(r.GetDropCause())))
	}
	row(w, "batch", r.GetBatch())
	if r.GetTimeMs() != 0 {
		row(w, "time", timeText(r.GetTimeMs()))
	}
	if r.GetCancelledOrders() > 0 {
		row(w, "orders cancelled", r.GetCancelledOrders())
	}
	if r.GetRemainingOrders() > 0 {
		row(w, "orders left", r.GetRemainingOrders())
	}
	for _, f := range r.GetFills() {
		row(w, "trade", fmt.Sprintf("%s at %s with %s", size(f.GetSize()), quote(f.GetPrice()),
			orderText(f.GetMakerOrderId(), f.GetMakerClientOrderId())))
	}
	for _, x := range r.GetReductions() {
		m := names.Market(x.GetMarket())
		row(w, "removed", fmt.Sprintf("%s at %s from %s, %s left (%s)",
			m.Base.Format(x.GetSize()), m.Quote.Format(x.GetPrice()), orderText(x.GetOrderId(), x.GetClientOrderId()),
			m.Base.Format(x.GetRemaining()), nameOf(x.GetCause())))
	}
}

func orderText(id, clientID uint64) string {
	if clientID == 0 {
		return fmt.Sprintf("order %d", id)
	}
	return fmt.Sprintf("order %d (client id %d)", id, clientID)
}
