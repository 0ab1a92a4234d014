// Package delist closes a market for good, and may put another one in its place.
//
//	err := delist.Run(ctx, cluster, delist.Goal{Market: 1, Replacement: 9, Tick: 100_000}, report)
//
// A halted market refuses cancels, so halting it first would lock the funds of its orders. The market therefore becomes
// cancel-only, loses its orders, and is halted last. Nothing is stored about a run: Plan derives what is left to do
// from the cluster's state, so a run can be stopped anywhere and begun again.
package delist

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Goal is what the operator has asked for.
type Goal struct {
	Market      uint32
	Replacement uint32 // id of the market that takes its place; 0 for none
	Tick, Lot   uint64 // of the replacement; 0 for those of the old market
	EndLease    bool   // submit even if that ends a lease in checked mode
}

// Facts are the state of the cluster.
type Facts struct {
	Market      *pb.Market
	Replacement *pb.Market     // nil if it does not exist
	Orders      map[uint64]int // number of the market's resting orders, by account
}

// Action is a kind of step. A plan has them in this order.
type Action string

// The actions.
const (
	Create     Action = "create"
	CancelOnly Action = "cancel_only"
	Cancel     Action = "cancel"
	Halt       Action = "halt"
	Name       Action = "name"
)

// Step is a transition or, for Name, a new symbol of the transition's market.
type Step struct {
	Action     Action
	Transition command.Transition
	Symbol     string
}

// Plan returns the steps that are left. There are none once the market is halted and empty, and its replacement has
// its symbol. It refuses a goal that cannot be reached before any step is taken.
func Plan(g Goal, f Facts) (steps []Step, err error) {
	var naming []Step
	if g.Replacement != 0 {
		if steps, err = planReplacement(g, f); err != nil {
			return nil, err
		}
		if naming, err = planSymbol(g, f); err != nil {
			return nil, err
		}
	}
	return slices.Concat(steps, planClosing(f), naming), nil
}

func withStatus(m *pb.Market, status command.MarketStatus) command.Transition {
	return command.Transition{
		Kind: command.UpdateMarket, Market: m.GetId(), Status: status, Explicit: true,
		MakerFee: uint16(m.GetMakerFee()), TakerFee: uint16(m.GetTakerFee()),
	}
}

func planReplacement(g Goal, f Facts) ([]Step, error) {
	old, t := f.Market, withStatus(f.Market, command.Open)
	t.Kind, t.Market, t.Asset, t.Quote = command.CreateMarket, g.Replacement, old.GetBase(), old.GetQuote()
	t.Tick, t.Lot = cmp.Or(g.Tick, old.GetTick()), cmp.Or(g.Lot, old.GetLot())
	switch m := f.Replacement; {
	case g.Replacement == g.Market:
		return nil, fmt.Errorf("market %d cannot replace itself: choose an unused id", g.Market)
	case m == nil:
		return []Step{{Action: Create, Transition: t}}, nil
	case m.GetBase() != t.Asset || m.GetQuote() != t.Quote:
		return nil, fmt.Errorf("market %d exists, and trades other assets: choose an unused id", m.GetId())
	case m.GetTick() != t.Tick || m.GetLot() != t.Lot:
		return nil, fmt.Errorf("market %d exists with another tick or lot: choose an unused id", m.GetId())
	case m.GetStatus() != pb.MarketStatus_MARKET_STATUS_OPEN:
		return nil, fmt.Errorf("market %d exists, and is not open: open it, or choose an unused id", m.GetId())
	}
	return nil, nil
}

func planClosing(f Facts) (steps []Step) {
	status := f.Market.GetStatus()
	if status == pb.MarketStatus_MARKET_STATUS_HALTED && len(f.Orders) == 0 {
		return nil
	}
	if status != pb.MarketStatus_MARKET_STATUS_CANCEL_ONLY {
		steps = append(steps, Step{Action: CancelOnly, Transition: withStatus(f.Market, command.CancelOnly)})
	}
	for _, account := range slices.Sorted(maps.Keys(f.Orders)) {
		t := command.Transition{Kind: command.CancelAll, Account: account, Market: f.Market.GetId()}
		for left := f.Orders[account]; left > 0; left -= state.MaxTouched {
			steps = append(steps, Step{Action: Cancel, Transition: t})
		}
	}
	return append(steps, Step{Action: Halt, Transition: withStatus(f.Market, command.Halted)})
}

// planSymbol moves the symbol. No two markets may share one, so the old market gives it up first. It keeps the symbol
// with its id as a suffix, from which a run that was stopped between the two steps recovers it.
func planSymbol(g Goal, f Facts) (steps []Step, err error) {
	if f.Market.GetSymbol() == "" || f.Replacement.GetSymbol() != "" {
		return nil, nil
	}
	name := func(market uint32, symbol string) Step {
		return Step{Action: Name, Transition: command.Transition{Market: market}, Symbol: symbol}
	}
	suffix := fmt.Sprint(".", g.Market)
	symbol, renamed := strings.CutSuffix(f.Market.GetSymbol(), suffix)
	if renamed && f.Replacement == nil { // no run has renamed it, and a later one could not tell
		return nil, fmt.Errorf("the symbol of market %d already ends in %s; `holdfast market name` changes it",
			g.Market, suffix)
	}
	if !renamed {
		if err = cursor.CheckSymbol(symbol + suffix); err != nil {
			return nil, fmt.Errorf("market %d would keep the symbol %s, which %w; `holdfast market name` changes it",
				g.Market, symbol+suffix, err)
		}
		steps = append(steps, name(g.Market, symbol+suffix))
	}
	return append(steps, name(g.Replacement, symbol)), nil
}
