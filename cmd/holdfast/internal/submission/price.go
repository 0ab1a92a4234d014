package submission

import (
	"cmp"
	"context"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// PriceHelp describes the check of a bare price.
const PriceHelp = "\nNext to a symbol, a bare price is refused if it is over 100 times worse for the trader than\n" +
	"the book, or than the order that it amends."

// worstFactor is how many times worse than the market a bare price may be.
const worstFactor = 100

// checkBarePrice refuses a price that probably lacks its symbol: `sell 1BTC --price 60000` offers a bitcoin for 0.06
// USDC. A command that has only ids and base units mixes nothing, and is not checked.
func (s *Request) checkBarePrice(ctx context.Context, a *app.App, t *command.Transition) error {
	if !a.UsesSymbols() || !s.Price.IsBase() || t.Price == 0 || t.Price == s.Amended.GetPrice() {
		return nil
	}
	market := a.Known().Market(cmp.Or(t.Market, s.Amended.GetMarket()))
	depth, err := remote.Ask(ctx, a.Cluster, pb.NewStateServiceClient, pb.StateServiceClient.GetDepth,
		&pb.GetDepthRequest{Market: market.ID, Levels: 1})
	if err != nil {
		return err
	}
	p := barePrice{
		price: t.Price, quote: market.Quote, sells: t.Side == command.Ask || s.Amended.GetSide() == pb.Side_SIDE_ASK,
		bid: best(depth.GetBids()), ask: best(depth.GetAsks()), amended: s.Amended.GetPrice(),
	}
	return p.check()
}

func best(levels []*pb.Level) uint64 {
	if len(levels) == 0 {
		return 0
	}
	return levels[0].GetPrice()
}

// barePrice is a limit in base units, with the prices that it is compared to. Those that do not exist are 0.
type barePrice struct {
	price             uint64
	quote             units.Asset
	sells             bool
	bid, ask, amended uint64
}

// check compares the price with the side that it would trade against. The order's own side may hold nothing but a
// stray order, so it counts only if the other is empty, or if the price would fit it as whole units.
func (p *barePrice) check() error {
	whole, err := p.quote.FromWhole(p.price)
	fitsAsWhole := err == nil && !farAbove(whole, p.ask)
	switch {
	case p.quote.Decimals == 0: // both readings are the same
		return nil
	case p.farWorse(p.amended):
		return p.refusal("the order's price", p.amended)
	case p.farWorse(p.bid) && (p.sells || p.ask == 0):
		return p.refusal("the best bid", p.bid)
	case p.farWorse(p.ask) && (!p.sells || p.bid == 0 || fitsAsWhole):
		return p.refusal("the best ask", p.ask)
	}
	return nil
}

func (p *barePrice) farWorse(than uint64) bool {
	if p.sells {
		return farAbove(than, p.price)
	}
	return farAbove(p.price, than)
}

// farAbove reports whether both prices exist and x > worstFactor * y. It divides, because the product may overflow.
func farAbove(x, y uint64) bool { return x != 0 && y != 0 && (x-1)/worstFactor >= y }

func (p *barePrice) refusal(what string, reference uint64) error {
	base := "write " + p.quote.Format(p.price)
	if p.quote.Symbol == "" {
		base = "use no symbol in the command"
	}
	whole := "as whole units it is too large"
	if n, err := p.quote.FromWhole(p.price); err == nil {
		whole = "for whole units write " + p.quote.Format(n)
	}
	return exitcode.Usagef("nothing was sent: the price %d is in base units, so it is %s, over %d times worse than "+
		"%s, %s; %s; if you mean base units, %s",
		p.price, p.quote.Worth(p.price), worstFactor, what, p.quote.Worth(reference), whole, base)
}
