package wire

import (
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// ReceiptProto returns the message of a transition that was executed in a batch at a time; timeMs is 0 if that is not
// known. The message has the status EXECUTED, and no session, sequence or index.
func ReceiptProto(r *state.Receipt, batch uint64, timeMs int64) *pb.Receipt {
	if r.Code != state.Accepted {
		batch = 0
	}
	m := &pb.Receipt{
		Status: pb.ReceiptStatus_RECEIPT_STATUS_EXECUTED, Code: uint32(r.Code), CodeName: session.CodeName(r.Code),
		OrderId: r.Order, AcceptedSequence: r.Sequence, Batch: batch, TimeMs: timeMs,
		Remaining: r.Remaining, Filled: r.Filled, QuoteFilled: r.QuoteFilled,
		Dropped: r.Dropped, DropCause: pb.Cause(r.DropCause),
		CancelledOrders: uint32(r.CancelledOrders()), RemainingOrders: r.RemainingOrders,
	}
	for i := range r.Fills {
		m.Fills = append(m.Fills, FillProto(&r.Fills[i], batch, timeMs))
	}
	for i := range r.Reductions {
		x := &r.Reductions[i]
		m.Reductions = append(m.Reductions, &pb.Reduction{
			OrderId: x.Order, Account: x.Account, ClientOrderId: x.ClientID, Market: x.Market, Side: SideProto(x.Side),
			Price: x.Price, Size: x.Size, Remaining: x.Remaining, Cause: pb.Cause(x.Cause),
		})
	}
	return m
}

// FillProto returns the message of a trade in a batch at a time.
func FillProto(f *state.Fill, batch uint64, timeMs int64) *pb.Fill {
	return &pb.Fill{
		MakerOrderId: f.Maker, TakerOrderId: f.Taker, MakerAccount: f.MakerAccount, TakerAccount: f.TakerAccount,
		Market: f.Market, Price: f.Price, Size: f.Size, Quote: f.Quote, MakerFee: f.MakerFee, TakerFee: f.TakerFee,
		TakerSide: SideProto(f.TakerSide), MakerClientOrderId: f.MakerClientID, TakerClientOrderId: f.TakerClientID,
		MakerRemaining: f.MakerRemaining, TimeMs: timeMs, Batch: batch,
	}
}

// AcceptedReceipt gives the core value of an accepted transition's receipt.
func AcceptedReceipt(m *pb.Receipt) state.Receipt {
	side := func(s pb.Side) command.Side { return command.Side(s - pb.Side_SIDE_BID) }
	r := state.Receipt{
		Order: m.GetOrderId(), Sequence: m.GetAcceptedSequence(), Remaining: m.GetRemaining(), Filled: m.GetFilled(),
		QuoteFilled: m.GetQuoteFilled(), Dropped: m.GetDropped(), DropCause: state.Cause(m.GetDropCause()),
		RemainingOrders: m.GetRemainingOrders(),
	}
	for _, f := range m.GetFills() {
		r.Fills = append(r.Fills, state.Fill{
			Maker: f.GetMakerOrderId(), Taker: f.GetTakerOrderId(), MakerAccount: f.GetMakerAccount(),
			TakerAccount: f.GetTakerAccount(), Market: f.GetMarket(), Price: f.GetPrice(), Size: f.GetSize(),
			Quote: f.GetQuote(), MakerFee: f.GetMakerFee(), TakerFee: f.GetTakerFee(), TakerSide: side(f.GetTakerSide()),
			MakerClientID: f.GetMakerClientOrderId(), TakerClientID: f.GetTakerClientOrderId(),
			MakerRemaining: f.GetMakerRemaining(),
		})
	}
	for _, x := range m.GetReductions() {
		r.Reductions = append(r.Reductions, state.Reduction{
			Order: x.GetOrderId(), Account: x.GetAccount(), ClientID: x.GetClientOrderId(), Price: x.GetPrice(),
			Size: x.GetSize(), Remaining: x.GetRemaining(), Market: x.GetMarket(), Side: side(x.GetSide()),
			Cause: state.Cause(x.GetCause()),
		})
	}
	return r
}
