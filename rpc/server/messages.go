package server

import (
	"bytes"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// Messages own their bytes: they share no memory with the replica's state.

func hashBytes(h [32]byte) []byte { return bytes.Clone(h[:]) }

func positionProto(p fsm.Position) *pb.Position {
	return &pb.Position{Lineage: bytes.Clone(p.Lineage[:]), Index: p.Index, Batch: p.Batch, Root: hashBytes(p.Root)}
}

func headsProto(h cursor.Heads) *pb.Heads {
	return &pb.Heads{
		Applied: h.Applied, Sealed: h.Sealed, Executed: h.Executed, Published: h.Published,
		Committed: h.Committed, Proven: h.Proven, Finalized: h.Finalized, Attested: h.Attested,
	}
}

func receiptStatus(s session.Status) pb.ReceiptStatus {
	switch s {
	case session.Executed:
		return pb.ReceiptStatus_RECEIPT_STATUS_EXECUTED
	case session.Duplicate:
		return pb.ReceiptStatus_RECEIPT_STATUS_DUPLICATE
	case session.Gap:
		return pb.ReceiptStatus_RECEIPT_STATUS_GAP
	case session.UnknownSession:
		return pb.ReceiptStatus_RECEIPT_STATUS_UNKNOWN_SESSION
	case session.Expired:
		return pb.ReceiptStatus_RECEIPT_STATUS_EXPIRED
	case session.Reverted:
		return pb.ReceiptStatus_RECEIPT_STATUS_REVERTED
	case session.Halted:
		return pb.ReceiptStatus_RECEIPT_STATUS_HALTED
	case session.Acknowledged:
		return pb.ReceiptStatus_RECEIPT_STATUS_ACKNOWLEDGED
	case session.WindowFull:
		return pb.ReceiptStatus_RECEIPT_STATUS_WINDOW_FULL
	case session.Fenced:
		return pb.ReceiptStatus_RECEIPT_STATUS_FENCED
	case session.Conflict:
		return pb.ReceiptStatus_RECEIPT_STATUS_CONFLICT
	default:
		return pb.ReceiptStatus_RECEIPT_STATUS_UNSPECIFIED
	}
}

// receiptProto encodes a receipt. Only executed and duplicate submissions have
// a result.
func receiptProto(r *session.Receipt) *pb.Receipt {
	m := &pb.Receipt{}
	if r.Status == session.Executed || r.Status == session.Duplicate {
		m = wire.ReceiptProto(&r.Receipt, r.Batch, r.TimeMs)
		m.Index = r.Index
	}
	m.Session, m.Sequence, m.Status = r.Session, r.Sequence, receiptStatus(r.Status)
	return m
}
