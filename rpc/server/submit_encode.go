package server

import (
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// The frequent answers are encoded by hand, straight from the core's values. The bytes equal those that the generated
// code makes of receiptProto and positionProto.

// Field numbers and wire types.
const (
	wireVarint = 0
	wireBytes  = 2

	responseReceipts = 1<<3 | wireBytes // in a SubmitResponse; in a SubmitOneResponse the only receipt
	responsePosition = 2<<3 | wireBytes
	responseLeader   = 3<<3 | wireBytes
	responseFinality = 4<<3 | wireBytes
)

// responseSize estimates the size of an answer, in bytes.
func responseSize(receipts []session.Receipt) int {
	const rest, receipt, fill, reduction = 96, 72, 104, 48
	n := rest + receipt*len(receipts)
	for i := range receipts {
		n += fill*len(receipts[i].Fills) + reduction*len(receipts[i].Reductions)
	}
	return n
}

func appendResponse(dst []byte, receipts []session.Receipt, p fsm.Position, leader string) []byte {
	for i := range receipts {
		var at int
		dst, at = wire.Open(dst, responseReceipts)
		dst = wire.Close(appendReceipt(dst, &receipts[i]), at)
	}
	dst, at := wire.Open(dst, responsePosition)
	dst = wire.Close(appendPosition(dst, p), at)
	return wire.AppendBytes(dst, responseLeader, leader)
}

func appendPosition(dst []byte, p fsm.Position) []byte {
	dst = wire.AppendBytes(dst, 1<<3|wireBytes, p.Lineage[:])
	dst = wire.AppendUvarint(dst, 2<<3|wireVarint, p.Index)
	dst = wire.AppendUvarint(dst, 3<<3|wireVarint, p.Batch)
	return wire.AppendBytes(dst, 4<<3|wireBytes, p.Root[:])
}

func appendReceipt(dst []byte, r *session.Receipt) []byte {
	dst = wire.AppendUvarint(dst, 1<<3|wireVarint, r.Session)
	dst = wire.AppendUvarint(dst, 2<<3|wireVarint, r.Sequence)
	dst = wire.AppendUvarint(dst, 3<<3|wireVarint, uint64(receiptStatus(r.Status)))
	if r.Status != session.Executed && r.Status != session.Duplicate {
		return dst
	}
	dst = wire.AppendUvarint(dst, 4<<3|wireVarint, uint64(r.Code))
	dst = wire.AppendBytes(dst, 5<<3|wireBytes, session.CodeName(r.Code))
	dst = wire.AppendUvarint(dst, 6<<3|wireVarint, r.Order)
	dst = wire.AppendUvarint(dst, 7<<3|wireVarint, r.Receipt.Sequence)
	dst = wire.AppendUvarint(dst, 8<<3|wireVarint, r.Remaining)
	dst = wire.AppendUvarint(dst, 9<<3|wireVarint, r.Filled)
	dst = wire.AppendUvarint(dst, 10<<3|wireVarint, r.QuoteFilled)
	batch := r.Batch
	if r.Code != state.Accepted {
		batch = 0
	}
	for i := range r.Fills {
		var at int
		dst, at = wire.Open(dst, 11<<3|wireBytes)
		dst = wire.Close(appendFill(dst, &r.Fills[i], batch, r.TimeMs), at)
	}
	dst = wire.AppendUvarint(dst, 12<<3|wireVarint, r.Index)
	dst = wire.AppendUvarint(dst, 13<<3|wireVarint, batch)
	dst = wire.AppendUvarint(dst, 14<<3|wireVarint, uint64(r.TimeMs))
	for i := range r.Reductions {
		var at int
		dst, at = wire.Open(dst, 15<<3|wireBytes)
		dst = wire.Close(appendReduction(dst, &r.Reductions[i]), at)
	}
	dst = wire.AppendUvarint(dst, 16<<3|wireVarint, r.Dropped)
	dst = wire.AppendUvarint(dst, 17<<3|wireVarint, uint64(r.DropCause))
	dst = wire.AppendUvarint(dst, 18<<3|wireVarint, uint64(r.CancelledOrders()))
	return wire.AppendUvarint(dst, 19<<3|wireVarint, uint64(r.RemainingOrders))
}

func appendFill(dst []byte, f *state.Fill, batch uint64, timeMs int64) []byte {
	return appendScalars(dst,
		f.Maker, f.Taker, f.MakerAccount, f.TakerAccount, uint64(f.Market), f.Price, f.Size, f.Quote, f.MakerFee, f.TakerFee,
		uint64(wire.SideProto(f.TakerSide)), f.MakerClientID, f.TakerClientID, f.MakerRemaining, uint64(timeMs), batch)
}

func appendReduction(dst []byte, r *state.Reduction) []byte {
	return appendScalars(dst,
		r.Order, r.Account, r.ClientID, uint64(r.Market), uint64(wire.SideProto(r.Side)), r.Price, r.Size, r.Remaining,
		uint64(r.Cause))
}

// appendScalars appends the fields of a message that has only varints, numbered from 1.
func appendScalars(dst []byte, fields ...uint64) []byte {
	for i, v := range fields {
		dst = wire.AppendUvarint(dst, byte(i+1)<<3|wireVarint, v)
	}
	return dst
}

// appendWatched appends a WatchFillsResponse.
func appendWatched(dst []byte, lineage [16]byte, m mark, f *state.Fill, batch uint64, timeMs int64) []byte {
	dst, at := wire.Open(dst, 1<<3|wireBytes)
	dst = wire.AppendBytes(dst, 1<<3|wireBytes, lineage[:])
	dst = wire.AppendUvarint(dst, 2<<3|wireVarint, m.index)
	dst = wire.Close(wire.AppendUvarint(dst, 3<<3|wireVarint, uint64(m.offset)), at)
	dst, at = wire.Open(dst, 2<<3|wireBytes)
	return wire.Close(appendFill(dst, f, batch, timeMs), at)
}
