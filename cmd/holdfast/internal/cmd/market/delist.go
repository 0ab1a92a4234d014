package marketcmd

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/delist"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/literal"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

func newDelist(a *app.App) *cobra.Command {
	var g delist.Goal
	var tick, lot arg.AmountFlag
	c := &cobra.Command{
		Use: "delist MARKET", Short: "Cancel a market's orders and halt it, or replace it with another tick or lot",
		Args: cli.ExactArgs("MARKET"),
		Long: `Delist makes a market cancel-only, cancels all its orders, and halts it, so that no funds stay
locked. If it is interrupted, run the same command again.

With --replacement it first creates that market, with the same assets and fees and the new
--tick or --lot, and in the end moves the symbol there. So MARKET must then be an id.
Traders enter their orders again themselves.

Under a lease in checked mode, delist only prints the transitions for the sequencer to
submit, unless --end-lease is given.` + arg.AmountHelp,
		Example: "  holdfast market delist ETH-BTC\n  holdfast market delist 1 --replacement 9 --tick 0.1USDC",
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			ctx, changed := cmd.Context(), cmd.Flags().Changed
			_, notAnID := literal.Uint(args[0], 32)
			switch {
			case changed("replacement") && g.Replacement == 0,
				changed("tick") && tick.IsZero(), changed("lot") && lot.IsZero():
				return exitcode.Usagef("--replacement, --tick and --lot must not be 0")
			case changed("replacement") != (changed("tick") || changed("lot")):
				return exitcode.Usagef("--replacement, an unused id, goes together with a new --tick or --lot")
			case g.Replacement != 0 && notAnID != nil:
				return exitcode.Usagef("name the old market by its id, which `holdfast market list` shows: "+
					"after an interruption %s may name the new one", args[0])
			}
			if g.Market, err = a.ArgumentID(ctx, args[0], true); err == nil && g.Replacement != 0 {
				err = readTerms(ctx, a, &g, tick, lot)
			}
			if err != nil {
				return err
			}
			return runDelist(ctx, a, g)
		},
	}
	f := c.Flags()
	f.Uint32Var(&g.Replacement, "replacement", 0, "id of a new market that takes this one's place and symbol")
	f.Var(&tick, "tick", "with --replacement: its smallest step of a price (default: the old market's)")
	f.Var(&lot, "lot", "with --replacement: its smallest step of a size (default: the old market's)")
	f.BoolVar(&g.EndLease, "end-lease", false, "submit although that ends a lease in checked mode, up to four times")
	return c
}

// readTerms converts the replacement's tick and lot, which are amounts of the old market's assets.
func readTerms(ctx context.Context, a *app.App, g *delist.Goal, tick, lot arg.AmountFlag) error {
	if err := app.CheckUnmixed(tick.Amount, lot.Amount); err != nil {
		return err
	}
	old, err := remote.Ask(ctx, a.Cluster, pb.NewStateServiceClient, pb.StateServiceClient.GetMarket,
		&pb.GetMarketRequest{Market: g.Market})
	if err == nil && !tick.IsZero() {
		_, g.Tick, err = a.AssetAmount(ctx, arg.Reference(fmt.Sprint(old.GetMarket().GetQuote())), tick.Amount)
	}
	if err == nil && !lot.IsZero() {
		_, g.Lot, err = a.AssetAmount(ctx, arg.Reference(fmt.Sprint(old.GetMarket().GetBase())), lot.Amount)
	}
	return err
}

func runDelist(ctx context.Context, a *app.App, g delist.Goal) error {
	begun := false
	f, err := delist.Run(ctx, a.Cluster, g, func(steps []delist.Step) {
		begun = true
		a.Progress("%s", stepsText(steps))
	})
	if held, ok := errors.AsType[*delist.LeaseError](err); ok {
		return printForHolder(a, held)
	}
	if err != nil && begun {
		return fmt.Errorf("%w; the same command continues from here", err)
	} else if err != nil {
		return err
	}
	doc := map[string]any{"market": output.Document(f.Market)}
	if f.Replacement != nil {
		doc["replacement"] = output.Document(f.Replacement)
	}
	return a.Print(doc, func(w io.Writer) {
		output.Row(w, "delisted", fmt.Sprintf("market %d is halted, and has no orders", g.Market))
		if m := f.Replacement; m != nil {
			output.Row(w, "replaced by", fmt.Sprintf("market %d, %s, symbol %s",
				m.GetId(), output.NameOf(m.GetStatus()), output.OrDash(m.GetSymbol())))
		}
	})
}

// stepsText describes the steps of one action.
func stepsText(steps []delist.Step) string {
	switch last := steps[len(steps)-1]; last.Action {
	case delist.Create:
		return fmt.Sprintf("created market %d", last.Transition.Market)
	case delist.Cancel:
		return fmt.Sprintf("cancelled the orders of market %d", last.Transition.Market)
	case delist.Name:
		return fmt.Sprintf("moved the symbol %s to market %d", last.Symbol, last.Transition.Market)
	default:
		return fmt.Sprintf("market %d is now %s", last.Transition.Market, last.Transition.Status)
	}
}

// printForHolder prints the transitions in the protocol's JSON, one in each line.
func printForHolder(a *app.App, held *delist.LeaseError) error {
	for i := range held.Transitions {
		m, err := wire.TransitionProto(&held.Transitions[i])
		if err != nil {
			return err
		}
		if _, err = fmt.Fprintln(a.Stdout, protojson.MarshalOptions{}.Format(m)); err != nil {
			return err
		}
	}
	return fmt.Errorf("%w; have the sequencer submit the printed transitions in their order, "+
		"and run this command again; or add --end-lease, after which the sequencer reloads and leads again", held)
}
