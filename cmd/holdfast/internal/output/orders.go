package output

import (
	"fmt"
	"io"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// OrdersTable prints one row for each order.
func OrdersTable(w io.Writer, names units.Catalog, orders []*pb.Order) {
	Row(w, "ORDER", "MARKET", "SIDE", "PRICE", "REMAINING", "ACCOUNT", "CLIENT ID")
	for _, o := range orders {
		m := names.Market(o.GetMarket())
		Row(w, o.GetId(), m, NameOf(o.GetSide()), m.Quote.Format(o.GetPrice()), m.Base.Format(o.GetRemaining()),
			o.GetAccount(), DashZero(o.GetClientOrderId()))
	}
}

// ReceiptTable prints what a transition did to the orders of a market. limit is its price, or 0.
func ReceiptTable(w io.Writer, names units.Catalog, market uint32, limit uint64, r *pb.Receipt) {
	size, quote := names.Market(market).Base.Format, names.Market(market).Quote.Format
	Row(w, "order", DashZero(r.GetOrderId()))
	if limit != 0 {
		Row(w, "limit", quote(limit))
	}
	Row(w, "filled", size(r.GetFilled()))
	Row(w, "for", quote(r.GetQuoteFilled()))
	Row(w, "remaining", size(r.GetRemaining()))
	if r.GetDropped() > 0 {
		Row(w, "dropped", fmt.Sprintf("%s (%s)", size(r.GetDropped()), NameOf(r.GetDropCause())))
	}
	Row(w, "batch", r.GetBatch())
	if r.GetTimeMs() != 0 {
		Row(w, "time", TimeText(r.GetTimeMs()))
	}
	if r.GetCancelledOrders() > 0 {
		Row(w, "orders cancelled", r.GetCancelledOrders())
	}
	if r.GetRemainingOrders() > 0 {
		Row(w, "orders left", r.GetRemainingOrders())
	}
	for _, f := range r.GetFills() {
		Row(w, "trade", fmt.Sprintf("%s at %s with %s", size(f.GetSize()), quote(f.GetPrice()),
			orderText(f.GetMakerOrderId(), f.GetMakerClientOrderId())))
	}
	for _, x := range r.GetReductions() {
		m := names.Market(x.GetMarket())
		Row(w, "removed", fmt.Sprintf("%s at %s from %s, %s left (%s)",
			m.Base.Format(x.GetSize()), m.Quote.Format(x.GetPrice()), orderText(x.GetOrderId(), x.GetClientOrderId()),
			m.Base.Format(x.GetRemaining()), NameOf(x.GetCause())))
	}
}

func orderText(id, clientID uint64) string {
	if clientID == 0 {
		return fmt.Sprintf("order %d", id)
	}
	return fmt.Sprintf("order %d (client id %d)", id, clientID)
}
