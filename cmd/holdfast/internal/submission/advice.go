package submission

import (
	"context"
	"fmt"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// advise says what to change in a rejected transition, in whole units. It returns "" if it cannot read the state.
func (s *Request) advise(ctx context.Context, c *client.Client, t command.Transition, code state.Code) string {
	if code == state.UnknownAccount {
		return "a first deposit opens an account, and so does `holdfast account open`"
	}
	names, err := remote.ReadCatalog(ctx, c)
	if err == nil && t.Kind == command.Amend {
		var resp *pb.GetOrderResponse
		resp, err = client.Ask(ctx, c, pb.NewStateServiceClient, pb.StateServiceClient.GetOrder, OrderRequest(&t))
		if t.Market = resp.GetOrder().GetMarket(); resp.GetOrder().GetSide() == pb.Side_SIDE_ASK {
			t.Side = command.Ask
		}
	}
	if err != nil {
		return ""
	}
	x := wire.Rejection{
		Transition: t, Code: code, Market: names.Market(t.Market).Terms,
		Format: func(asset uint32, amount uint64) string { return names.Asset(asset).Format(amount) },
		Available: func(asset uint32) uint64 {
			var resp *pb.ListBalancesResponse
			resp, err = client.Ask(ctx, c, pb.NewStateServiceClient, pb.StateServiceClient.ListBalances,
				&pb.ListBalancesRequest{Account: t.Account})
			for _, b := range resp.GetBalances() {
				if b.GetAsset() == asset {
					return b.GetAvailable()
				}
			}
			return 0
		},
	}
	if t.Kind == command.CreateMarket {
		x.Market = state.Market{Decimals: names.Asset(t.Asset).Decimals}
	}
	switch advice, m := x.Advice(), names.Market(t.Market); {
	case err != nil || advice == "":
		return ""
	case code == state.InvalidSize:
		return advice + wholeUnitsHint(s.Size, m.Base)
	case code == state.InvalidPrice:
		return advice + wholeUnitsHint(s.Price, m.Quote)
	default:
		return advice
	}
}

// wholeUnitsHint is for a user who may have left out the symbol.
func wholeUnitsHint(typed units.Amount, asset units.Asset) string {
	if !typed.IsBase() || typed.IsZero() || asset.Symbol == "" || asset.Decimals == 0 {
		return ""
	}
	return fmt.Sprintf("; %s is in base units: for whole units write %s", typed, asset.WithSymbol(typed.String()))
}

// OrderRequest returns the request for the order that a transition names.
func OrderRequest(t *command.Transition) *pb.GetOrderRequest {
	return &pb.GetOrderRequest{OrderId: t.Order, Account: t.Account, ClientOrderId: t.ClientID}
}
