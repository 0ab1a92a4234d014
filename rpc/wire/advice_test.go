package wire_test

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// Whoever follows the advice gets an order accepted, and one unit less than the missing amount is not enough.
func TestAdviceLeadsToAnAcceptedOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		number := func(what string, most uint64) uint64 { return rapid.Uint64Range(1, most).Draw(t, what) }
		store := state.NewNative(1)
		var receipt state.Receipt
		apply := func(x command.Transition) state.Code {
			state.Version1.Apply(store, &x, &receipt, nil)
			return receipt.Code
		}
		// advised returns the number after a phrase in the advice for a transition, or 0 if that gets another code.
		advised := func(x command.Transition, code state.Code, phrase string) (n uint64) {
			if apply(x) != code {
				return 0
			}
			r := wire.Rejection{
				Transition: x, Code: code, Market: state.Market{Decimals: 3},
				Available: func(asset uint32) uint64 { return store.Balance(7, asset).Available },
				Format:    func(_ uint32, amount uint64) string { return fmt.Sprint(amount) },
			}
			if m, ok := store.Market(1); ok {
				r.Market = m
			}
			_, rest, _ := strings.Cut(r.Advice(), phrase)
			if _, err := fmt.Sscan(strings.ReplaceAll(rest, ",", ""), &n); err != nil {
				t.Fatalf("%s: %q", code, r.Advice())
			}
			return n
		}
		apply(command.Transition{Kind: command.RegisterAsset, Asset: 1, Decimals: 3})
		apply(command.Transition{Kind: command.RegisterAsset, Asset: 2})
		apply(command.Transition{Kind: command.ImportAccount, Account: 7})
		market := command.Transition{
			Kind: command.CreateMarket, Market: 1, Asset: 1, Quote: 2,
			Tick: number("tick", 50), Lot: number("lot", 2000),
			MakerFee: uint16(number("maker fee", 9000)), TakerFee: uint16(number("taker fee", 9000)),
		}
		market.Lot = advised(market, state.InvalidMarket, "lot a multiple of ")
		apply(market) // refused if the first attempt was accepted

		order := command.Transition{
			Kind: command.Place, Market: 1, Account: 7, Side: command.Side(number("side", 2) - 1),
			Price: number("price", 1e4), Size: number("size", 1e5),
		}
		order.Size = cmp.Or(advised(order, state.InvalidSize, "use "), order.Size)
		order.Price = cmp.Or(advised(order, state.InvalidPrice, "use "), order.Price)
		fund := command.Transition{Kind: command.ImportBalance, Account: 7, Asset: 2 - uint32(order.Side)}
		fund.Amount = advised(order, state.InsufficientBalance, "") - 1
		apply(fund)
		if fund.Amount = advised(order, state.InsufficientBalance, ""); fund.Amount != 1 {
			t.Fatalf("%d is missing, want 1", fund.Amount)
		}
		if apply(fund); apply(order) != state.Accepted {
			t.Fatalf("%+v: %s", order, receipt.Code)
		}
	})
}
