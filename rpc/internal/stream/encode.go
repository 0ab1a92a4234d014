package stream

import "github.com/holdfast-rollup/holdfast/rpc/wire"

// Transitions and records are encoded by hand, because the generated code would allocate several times for each. The
// numbers are those of stream.proto.

// Fields of FollowResponse.
const (
	responseMark        = 1
	responseRecords     = 2
	responseTransitions = 3
)

// Estimates for the first size of a buffer.
const (
	markBytes = 128
	itemBytes = 48 // of a transition or a record
)

// number returns the tag of a varint field, and message that of a field with a length. The field's number is below 16.
func number(field byte) byte  { return field << 3 }
func message(field byte) byte { return field<<3 | 2 }

// appendNumbers appends varint fields with consecutive numbers.
func appendNumbers(dst []byte, first byte, values ...uint64) []byte {
	for i, v := range values {
		dst = wire.AppendUvarint(dst, number(first+byte(i)), v)
	}
	return dst
}

func flag(b bool) uint64 {
	if b {
		return 1
	}
	return 0
}

// appendMark appends the mark of a FollowResponse.
func appendMark(dst []byte, m mark) []byte {
	dst, at := wire.Open(dst, message(responseMark))
	dst = wire.AppendBytes(dst, message(1), m.lineage[:])
	dst = appendNumbers(dst, 2, m.rollbacks, m.sequence, m.batch)
	if m.headerHash != ([32]byte{}) {
		dst = wire.AppendBytes(dst, message(5), m.headerHash[:])
	}
	return wire.Close(dst, at)
}
