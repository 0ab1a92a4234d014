package marketcmd

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newTrades(a *app.App) *cobra.Command {
	req := &pb.ListTradesRequest{}
	var account string
	var market arg.Reference
	c := &cobra.Command{
		Use: "trades", Short: "Show the recent trades of a market or an account, newest first", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		Example:     "  holdfast market trades --market ETH-USDC",
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if err = arg.CheckLimit(req.GetLimit()); err != nil {
				return err
			}
			if req.Market, err = a.MarketID(cmd.Context(), market); err != nil {
				return err
			}
			if cmd.Flags().Changed("account") {
				found, failed := remote.FindAccount(cmd.Context(), a.Cluster, account)
				if failed != nil {
					return failed
				}
				req.Account = found.GetAccount().GetId()
			}
			resp, err := remote.Ask(cmd.Context(), a.Cluster, pb.NewMarketServiceClient,
				pb.MarketServiceClient.ListTrades, req)
			if err != nil {
				return err
			}
			return a.Print(output.Document(resp), func(w io.Writer) { tradesTable(w, a.Shown(cmd.Context()), resp) })
		},
	}
	c.Flags().Var(&market, "market", "only trades of this market, by id or symbol")
	c.Flags().StringVar(&account, "account", "", "only trades of this account, by id or L1 address")
	c.Flags().Uint32Var(&req.Limit, "limit", 20, "most trades")
	return c
}

func tradesTable(w io.Writer, names units.Catalog, resp *pb.ListTradesResponse) {
	output.Row(w, "TIME", "MARKET", "PRICE", "SIZE", "BUYER", "SELLER", "TAKER")
	for _, t := range resp.GetTrades() {
		f := t.GetFill()
		buyer, seller, taker := f.GetTakerAccount(), f.GetMakerAccount(), "buyer"
		if f.GetTakerSide() == pb.Side_SIDE_ASK {
			buyer, seller, taker = seller, buyer, "seller"
		}
		m := names.Market(f.GetMarket())
		output.Row(w, output.TimeText(t.GetTimeMs()), m, m.Quote.Format(f.GetPrice()), m.Base.Format(f.GetSize()),
			buyer, seller, taker)
	}
	if !resp.GetMore() && resp.GetSinceMs() > 0 {
		output.Row(w, "the replica does not keep trades before "+output.TimeText(resp.GetSinceMs()))
	}
}
