package server

import (
	"context"
	"strconv"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// advise says what to change in a rejected transition. It reads the state, so only SubmitOnce pays for it: the calls of
// a session are a sequencer's, which knows its markets.
func (q *sequencerService) advise(ctx context.Context, t command.Transition, receipt *pb.Receipt) (advice string) {
	code := state.Code(receipt.GetCode())
	if code == state.Accepted {
		return ""
	}
	_ = q.reader.readLocked(ctx, func(r *fsm.Reader) error { // if the read is refused, the receipt goes without advice
		if t.Kind == command.Amend {
			if t.Order == 0 {
				t.Order, _ = r.ClientOrder(t.Account, t.ClientID)
			}
			key, _, _ := r.Order(t.Order)
			t.Market, t.Side = key.Market, key.Side
		}
		x := wire.Rejection{
			Transition: t, Code: code,
			Available: func(asset uint32) uint64 { return r.Balance(t.Account, asset).Available },
			Format:    func(_ uint32, amount uint64) string { return strconv.FormatUint(amount, 10) },
		}
		if x.Market, _ = r.Market(t.Market); t.Kind == command.CreateMarket {
			base, _ := r.Asset(t.Asset)
			x.Market = state.Market{Decimals: base.Decimals}
		}
		advice = x.Advice()
		return nil
	})
	return advice
}
