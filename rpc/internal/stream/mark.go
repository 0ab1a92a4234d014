package stream

import (
	"fmt"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// mark is a reader's place: a StreamMark.
type mark struct {
	lineage    [16]byte
	rollbacks  uint64
	sequence   uint64
	batch      uint64
	headerHash [32]byte // of batch; zero for batch 0, and if it is not known
}

func parseMark(m *pb.StreamMark) (mark, error) {
	at := mark{rollbacks: m.GetRollbacks(), sequence: m.GetSequence(), batch: m.GetBatch()}
	if len(m.GetLineage()) != len(at.lineage) {
		return at, &wire.FieldError{Field: "after.lineage", Problem: "must have 16 bytes"}
	}
	if n := len(m.GetHeaderHash()); n != 0 && n != len(at.headerHash) {
		return at, &wire.FieldError{Field: "after.header_hash", Problem: "must have 32 bytes, or none"}
	}
	copy(at.lineage[:], m.GetLineage())
	copy(at.headerHash[:], m.GetHeaderHash())
	return at, nil
}

func (m mark) proto() *pb.StreamMark {
	p := &pb.StreamMark{Lineage: m.lineage[:], Rollbacks: m.rollbacks, Sequence: m.sequence, Batch: m.batch}
	if m.headerHash != ([32]byte{}) {
		p.HeaderHash = m.headerHash[:]
	}
	return p
}

// badMark refuses a mark that no replica of this history can have sent. A trading core reloads when this field is invalid.
func badMark(format string, args ...any) error {
	return &wire.FieldError{Field: "after", Problem: "is not a mark of this history: " + fmt.Sprintf(format, args...)}
}
