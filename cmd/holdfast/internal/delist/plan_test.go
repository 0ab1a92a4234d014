package delist

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

const (
	open       = pb.MarketStatus_MARKET_STATUS_OPEN
	cancelOnly = pb.MarketStatus_MARKET_STATUS_CANCEL_ONLY
	halted     = pb.MarketStatus_MARKET_STATUS_HALTED
)

func old(status pb.MarketStatus, symbol string) *pb.Market {
	return &pb.Market{
		Id: 1, Base: 2, Quote: 3, Tick: 10, Lot: 20, MakerFee: 4, TakerFee: 5, Status: status, Symbol: symbol,
	}
}

func replacement(symbol string) *pb.Market {
	return &pb.Market{Id: 9, Base: 2, Quote: 3, Tick: 50, Lot: 20, Status: open, Symbol: symbol}
}

func describe(s Step) string {
	switch t := s.Transition; t.Kind {
	case command.CreateMarket:
		return fmt.Sprintf("%s %d of %d/%d by %d/%d at %d/%d %s",
			s.Action, t.Market, t.Asset, t.Quote, t.Tick, t.Lot, t.MakerFee, t.TakerFee, t.Status)
	case command.UpdateMarket:
		return fmt.Sprintf("%s %d at %d/%d %s", s.Action, t.Market, t.MakerFee, t.TakerFee, t.Status)
	case command.CancelAll:
		return fmt.Sprintf("%s %d of %d", s.Action, t.Market, t.Account)
	default:
		return fmt.Sprintf("%s %d %s", s.Action, t.Market, s.Symbol)
	}
}

func TestPlan(t *testing.T) {
	const (
		create  = "create 9 of 2/3 by 50/20 at 4/5 open; "
		closing = "cancel_only 1 at 4/5 cancel_only; "
		cancels = "cancel 1 of 7; cancel 1 of 8; "
		halt    = "halt 1 at 4/5 halted; "
		name    = "name 9 A-B; "
		move    = "name 1 A-B.1; " + name
	)
	delist, replace, orders := Goal{Market: 1}, Goal{Market: 1, Replacement: 9, Tick: 50}, map[uint64]int{8: 1, 7: 4096}
	for _, c := range []struct {
		name  string
		goal  Goal
		facts Facts
		want  string // the steps, or a part of the refusal
	}{
		{"open", delist, Facts{old(open, "A-B"), nil, orders}, closing + cancels + halt},
		{"empty, but an order may come", delist, Facts{old(open, ""), nil, nil}, closing + halt},
		{"halted too early", delist, Facts{old(halted, ""), nil, orders}, closing + cancels + halt},
		{
			"more orders than one cancel-all takes", delist,
			Facts{old(cancelOnly, ""), nil, map[uint64]int{7: 4097}},
			"cancel 1 of 7; cancel 1 of 7; " + halt,
		},
		{"delisted", delist, Facts{old(halted, "A-B"), nil, nil}, ""},

		{"replace", replace, Facts{old(open, "A-B"), nil, orders}, create + closing + cancels + halt + move},
		{"after create", replace, Facts{old(open, "A-B"), replacement(""), orders}, closing + cancels + halt + move},
		{"after cancel-only", replace, Facts{old(cancelOnly, "A-B"), replacement(""), orders}, cancels + halt + move},
		{"after the cancels", replace, Facts{old(cancelOnly, "A-B"), replacement(""), nil}, halt + move},
		{"after the halt", replace, Facts{old(halted, "A-B"), replacement(""), nil}, move},
		{"between the names", replace, Facts{old(halted, "A-B.1"), replacement(""), nil}, name},
		{"replaced", replace, Facts{old(halted, "A-B.1"), replacement("A-B"), nil}, ""},

		{"no symbol", replace, Facts{old(halted, ""), nil, nil}, create},
		{"named by hand", replace, Facts{old(halted, "A-B"), replacement("C"), nil}, ""},
		{
			"another lot",
			Goal{Market: 1, Replacement: 9, Lot: 7},
			Facts{old(halted, ""), nil, nil},
			"create 9 of 2/3 by 10/7 at 4/5 open; ",
		},

		{"itself", Goal{Market: 1, Replacement: 1}, Facts{old(open, ""), old(open, ""), nil}, "!cannot replace itself"},
		{"other base", replace, Facts{old(open, ""), &pb.Market{Base: 4, Quote: 3}, nil}, "!trades other assets"},
		{"other quote", replace, Facts{old(open, ""), &pb.Market{Base: 2, Quote: 4}, nil}, "!trades other assets"},
		{"other tick", Goal{Market: 1, Replacement: 9}, Facts{old(open, ""), replacement(""), nil}, "!another tick"},
		{
			"other lot",
			Goal{Market: 1, Replacement: 9, Tick: 50, Lot: 7},
			Facts{old(open, ""), replacement(""), nil},
			"!another tick or lot",
		},
		{
			"closed replacement", replace,
			Facts{old(open, ""), &pb.Market{Base: 2, Quote: 3, Tick: 50, Lot: 20, Status: halted}, nil},
			"!is not open",
		},
		{"symbol that looks renamed", replace, Facts{old(open, "A-B.1"), nil, nil}, "!already ends in .1"},
		{"long symbol", replace, Facts{old(open, strings.Repeat("A", 31)), nil, nil}, "!would keep the symbol"},
	} {
		steps, err := Plan(c.goal, c.facts)
		var got strings.Builder
		for _, s := range steps {
			got.WriteString(describe(s) + "; ")
		}
		if refusal, refused := strings.CutPrefix(c.want, "!"); refused {
			if err == nil || !strings.Contains(err.Error(), refusal) || len(steps) > 0 {
				t.Errorf("%s: got %q and %v, want the refusal %q", c.name, &got, err, refusal)
			}
		} else if err != nil || got.String() != c.want {
			t.Errorf("%s: got %q and %v, want %q", c.name, &got, err, c.want)
		}
	}
}
