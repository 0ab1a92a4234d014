package delist

import (
	"maps"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func TestPlanEmptiesEachAccountBeforeTheHalt(t *testing.T) {
	counts := rapid.SampledFrom([]int{1, state.MaxTouched, state.MaxTouched + 1, 3 * state.MaxTouched})
	rapid.Check(t, func(t *rapid.T) {
		status := rapid.SampledFrom([]pb.MarketStatus{open, cancelOnly, halted}).Draw(t, "status")
		orders := rapid.MapOf(rapid.Uint64Range(1, 9), counts).Draw(t, "orders")
		steps, err := Plan(Goal{Market: 1}, Facts{Market: old(status, ""), Orders: maps.Clone(orders)})
		for _, s := range steps {
			switch account := s.Transition.Account; {
			case s.Action == CancelOnly:
				status = cancelOnly
			case s.Action == Halt:
				status = halted
			case status != cancelOnly || orders[account] == 0:
				t.Fatalf("%s, while the market is %s and has %v", describe(s), status, orders)
			case orders[account] <= state.MaxTouched:
				delete(orders, account)
			default:
				orders[account] -= state.MaxTouched
			}
		}
		if err != nil || status != halted || len(orders) > 0 {
			t.Fatalf("the market is %s and has %v: %v", status, orders, err)
		}
	})
}
