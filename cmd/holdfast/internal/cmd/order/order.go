// Package ordercmd is `holdfast order`, which places, amends, cancels and shows orders.
package ordercmd

import (
	"cmp"
	"context"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/submission"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// New returns `holdfast order`.
func New(a *app.App) *cobra.Command {
	return cli.Group("order", "Place, change, cancel, list or show orders", newOrderPlace(a),
		newOrderAmend(a), newOrderCancel(a), newOrderList(a), newOrderShow(a))
}

func newOrderPlace(a *app.App) *cobra.Command {
	s := submission.Request{What: "the order"}
	t := command.Transition{Kind: command.Place}
	var market arg.Reference
	var account arg.Account
	var price arg.AmountFlag
	c := &cobra.Command{
		Use: "place buy|sell SIZE", Short: "Place an order", Args: cli.ExactArgs("buy|sell", "SIZE"),
		Long: `Place buys or sells SIZE, an amount of the market's base asset, for an account. A limit order
needs --price, an amount of the quote asset for one whole base asset. With --type market the order
takes any price. ` + "`holdfast market show`" + ` shows the smallest steps of sizes and prices.` + arg.AmountHelp,
		Example: "  holdfast order place buy 0.01ETH --market ETH-USDC --account 7 --price 2000USDC",
		RunE: func(cmd *cobra.Command, args []string) error {
			side := map[string]command.Side{"buy": command.Bid, "sell": command.Ask}
			var ok bool
			if t.Side, ok = side[args[0]]; !ok {
				return exitcode.Usagef("%q is neither buy nor sell", args[0])
			}
			size, err := arg.Amount(args[1])
			if err != nil {
				return err
			}
			if market == "" {
				return exitcode.Usagef("--market must name the market; `holdfast market list` shows them")
			}
			if !account.Given() {
				return exitcode.Usagef("--account must name the account that trades, by its id or its L1 address")
			}
			if a.RefuseUsed != 0 &&
				(t.ClientID == 0 || a.RefuseUsed < time.Second || a.RefuseUsed > session.MaxRefuseMs*time.Millisecond) {
				return exitcode.Usagef("--refuse-used needs --client-id, and a time from 1s to 24h")
			}
			if cmd.Flags().Changed("price") == (t.Type == command.Market) {
				return exitcode.Usagef("give either --price for a limit order, or --type market to take any price")
			}
			if t.Market, err = a.MarketID(cmd.Context(), market); err != nil {
				return err
			}
			if t.Account, err = a.AccountID(cmd.Context(), account); err != nil {
				return err
			}
			if t.Size, t.Price, err = a.SizeAndPrice(cmd.Context(), t.Market, size, price.Amount); err != nil {
				return err
			}
			s.Size, s.Price = size, price.Amount
			return printOrder(cmd.Context(), &s, a, t)
		},
	}
	s.AddForMoney(c.Flags())
	c.Flags().Var(&market, "market", "the market's id or symbol")
	c.Flags().Var(&account, "account", "the id of the account that trades, or its L1 address")
	c.Flags().Var(&price, "price", "limit price")
	c.Flags().Var(arg.Choice[command.OrderType]{
		Value: &t.Type, All: []command.OrderType{command.Limit, command.Market},
	}, "type", "limit, or market to take the best prices at once, however bad they are")
	placeFlags(c, a, &t)
	return c
}

// placeFlags adds the options of a new order.
func placeFlags(c *cobra.Command, a *app.App, t *command.Transition) {
	c.Flags().Uint64Var(&t.ClientID, "client-id", 0, "your own id for the order, unique among the account's resting orders")
	c.Flags().DurationVar(&a.RefuseUsed, "refuse-used", 0,
		"refuse the client id for this long, also after a fill, so that repeating the command cannot trade twice")
	c.Flags().Var(arg.Choice[command.TIF]{
		Value: &t.TIF, All: []command.TIF{command.GTC, command.IOC, command.FOK, command.PostOnly},
	}, "tif",
		"the part that does not trade at once: gtc leaves it in the book, ioc drops it, fok trades all or nothing, post_only never trades at once")
	selfTradeFlag(c, &t.STP)
}

func selfTradeFlag(c *cobra.Command, mode *command.STP) {
	all := []command.STP{command.STPOff, command.STPCancelNewest, command.STPCancelOldest, command.STPCancelBoth, command.STPDecrement}
	c.Flags().Var(arg.Choice[command.STP]{Value: mode, All: all}, "self-trade",
		"how to avoid a trade of the account with itself")
}

// orderNameFlags name one resting order.
func orderNameFlags(c *cobra.Command, t *command.Transition, account *arg.Account) {
	c.Flags().Var(account, "account", "the id of the account that owns it, or its L1 address")
	c.Flags().Uint64Var(&t.Order, "order", 0, "the order's id")
	c.Flags().Uint64Var(&t.ClientID, "client-id", 0, "the order's client id, instead of its id")
}

func checkOrderName(t *command.Transition) error {
	if t.Account == 0 || (t.Order == 0) == (t.ClientID == 0) {
		return exitcode.Usagef("--account must name the owner, and either --order or --client-id the order")
	}
	return nil
}

func newOrderAmend(a *app.App) *cobra.Command {
	s := submission.Request{What: "the change"}
	t := command.Transition{Kind: command.Amend}
	var account arg.Account
	var price arg.AmountFlag
	var addSize bool
	c := &cobra.Command{
		Use: "amend [SIZE]", Short: "Change the remaining size of an order, or its price",
		Long: `Amend gives an order a new remaining SIZE. Only a smaller size at the same price keeps the
order's place in the queue. Any other change gives it a new id.

An amend raises what remains only if it says so: a SIZE above what remains is rejected without
--add-size. To move an order, give only --price. It then keeps the size that remains.` + arg.AmountHelp,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 && !price.IsZero() {
				return nil
			}
			return cli.ExactArgs("SIZE")(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if t.Account, err = a.AccountID(cmd.Context(), account); err != nil {
				return err
			}
			if err = checkOrderName(&t); err != nil {
				return err
			}
			if addSize {
				t.Status = command.AddSize
			}
			var size units.Amount
			if len(args) == 0 {
				t.STP |= command.KeepSize
			} else if size, err = arg.Amount(args[0]); err != nil {
				return err
			}
			var market uint32
			if !size.IsBase() || !price.IsBase() {
				resp,
					failed := remote.Ask(cmd.Context(), a.Cluster, pb.NewStateServiceClient, pb.StateServiceClient.GetOrder,
					submission.OrderRequest(&t))
				if failed != nil && (size.Symbol() != "" || price.Symbol() != "") { // a bare decimal is refused below
					return failed
				}
				// By its id, because the client id may name an order of another market by the time of the change.
				market, t.Order, t.ClientID = resp.GetOrder().GetMarket(), resp.GetOrder().GetId(), 0
				s.Amended = resp.GetOrder()
			}
			if t.Size, t.Price, err = a.SizeAndPrice(cmd.Context(), market, size, price.Amount); err != nil {
				return err
			}
			s.Size, s.Price = size, price.Amount
			return printOrder(cmd.Context(), &s, a, t)
		},
	}
	s.Add(c.Flags())
	orderNameFlags(c, &t, &account)
	c.Flags().Var(&price, "price", "the new price; 0 keeps the old one")
	c.Flags().BoolVar(&addSize, "add-size", false, "allow a SIZE above the size that remains")
	selfTradeFlag(c, &t.STP)
	return c
}

func newOrderCancel(a *app.App) *cobra.Command {
	s := submission.Request{What: "the cancellation"}
	t := command.Transition{Kind: command.Cancel}
	var all bool
	var account arg.Account
	var market arg.Reference
	c := &cobra.Command{
		Use: "cancel", Short: "Cancel an order, or all orders of an account", Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if t.Account, err = a.AccountID(cmd.Context(), account); err != nil {
				return err
			}
			switch {
			case all && t.Account != 0 && t.Order == 0 && t.ClientID == 0:
				t.Kind = command.CancelAll
			case all:
				return exitcode.Usagef("--all needs --account alone, or with --market for the orders of one market")
			case market != "":
				return exitcode.Usagef("--market is only for --all")
			default:
				if err = checkOrderName(&t); err != nil {
					return err
				}
			}
			if t.Market, err = a.MarketID(cmd.Context(), market); err != nil {
				return err
			}
			return printOrder(cmd.Context(), &s, a, t)
		},
	}
	s.Add(c.Flags())
	submission.AddForce(a, c.Flags())
	orderNameFlags(c, &t, &account)
	c.Flags().BoolVar(&all, "all", false, "all resting orders of the account")
	c.Flags().Var(&market, "market", "with --all: only the orders of this market, by id or symbol")
	return c
}

func newOrderList(a *app.App) *cobra.Command {
	var account string
	var only arg.Reference
	c := &cobra.Command{
		Use: "list", Short: "List an account's resting orders, oldest first", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if account == "" {
				return exitcode.Usagef("--account must name the owner; " +
					"`holdfast market book MARKET --by-order` shows a market's orders")
			}
			found, err := remote.FindAccount(cmd.Context(), a.Cluster, account)
			if err != nil {
				return err
			}
			market, err := a.MarketID(cmd.Context(), only)
			if err != nil {
				return err
			}
			all, req := &pb.ListOrdersResponse{
				More: true,
			}, &pb.ListOrdersRequest{Account: found.GetAccount().GetId(), Limit: arg.FullPage}
			for all.GetMore() {
				page, err := remote.Ask(cmd.Context(), a.Cluster, pb.NewStateServiceClient,
					pb.StateServiceClient.ListOrders, req)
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
			return a.Print(output.Document(all),
				func(w io.Writer) { output.OrdersTable(w, a.Shown(cmd.Context()), all.GetOrders()) })
		},
	}
	c.Flags().StringVar(&account, "account", "", "the owner, by id or L1 address")
	c.Flags().Var(&only, "market", "only the orders of this market, by id or symbol")
	return c
}

func newOrderShow(a *app.App) *cobra.Command {
	var t command.Transition
	var account arg.Account
	c := &cobra.Command{
		Use: "show", Short: "Show a resting order, by its id or by its client id", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if t.Account, err = a.AccountID(cmd.Context(), account); err != nil {
				return err
			}
			if t.Order == 0 {
				if err = checkOrderName(&t); err != nil {
					return err
				}
			}
			resp, err := remote.Ask(cmd.Context(), a.Cluster, pb.NewStateServiceClient, pb.StateServiceClient.GetOrder,
				submission.OrderRequest(&t))
			if err != nil {
				return err
			}
			return a.Print(output.Document(resp), func(w io.Writer) {
				o := resp.GetOrder()
				m := a.Shown(cmd.Context()).Market(o.GetMarket())
				output.Row(w, "order", o.GetId())
				output.Row(w, "client id", output.DashZero(o.GetClientOrderId()))
				output.Row(w, "account", o.GetAccount())
				output.Row(w, "market", m)
				output.Row(w, "side", output.NameOf(o.GetSide()))
				output.Row(w, "price", m.Quote.Format(o.GetPrice()))
				output.Row(w, "remaining", m.Base.Format(o.GetRemaining()))
			})
		},
	}
	orderNameFlags(c, &t, &account)
	return c
}

// printOrder submits a transition about orders, and prints its receipt for a trader.
func printOrder(ctx context.Context, s *submission.Request, a *app.App, t command.Transition) error {
	return s.Run(ctx, a, t, func(r *pb.Receipt) error {
		if changed := r.GetReductions(); t.Market == 0 && len(changed) > 0 { // an amend or a cancel names no market
			t.Market = changed[0].GetMarket()
			if t.Kind == command.Amend {
				t.Price = cmp.Or(t.Price, changed[0].GetPrice())
			}
		}
		t.Market, t.Price = cmp.Or(t.Market, s.Amended.GetMarket()), cmp.Or(t.Price, s.Amended.GetPrice())
		doc := output.Document(r)
		if t.Price != 0 {
			doc["limit_price"] = t.Price
		}
		return a.Print(doc, func(w io.Writer) { output.ReceiptTable(w, a.Shown(ctx), t.Market, t.Price, r) })
	})
}
