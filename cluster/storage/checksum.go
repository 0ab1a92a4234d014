package storage

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc64"
	"math/bits"
	"slices"
)

// The small records of a directory end in a CRC-64 of their content. It also locates one flipped bit, so a replica
// corrects that itself and needs no majority for it.
//
// A downgraded replica must read these records, and must not leave a stale checksum behind. So each trailer is
// something that earlier releases skip when they read, and drop when they write. A record without one is accepted, and
// gets it at the next start.

// trailer is one way to append a checksum.
type trailer struct {
	encode  func(sum uint64) []byte  // always of one length
	present func(stored []byte) bool // whether there is a trailer, right or wrong
}

// condition is the result of a check.
type condition int

const (
	intact    condition = iota
	unchecked           // an earlier release wrote it
	corrected           // one bit was flipped
	ruined              // more than that
)

// jsonTrailer is a last line of 64 spaces and tabs. A field would not do: earlier releases refuse unknown fields in
// VERSION, and other files are no objects.
var jsonTrailer = trailer{
	encode: func(sum uint64) []byte {
		return bytes.Map(func(bit rune) rune {
			if bit == '0' {
				return ' '
			}
			return '\t'
		}, fmt.Appendf(nil, "%064b", sum))
	},
	present: func(stored []byte) bool {
		tail := stored[max(0, len(stored)-64):]
		tabs := bytes.Count(tail, []byte("\t"))
		return tabs > 0 && tabs+bytes.Count(tail, []byte(" ")) >= 48
	},
}

// valueMagic begins the trailer of a value in the stable store. Earlier releases read only the first eight bytes of a
// number. To their protobuf record (peer.v1.Memory) the trailer is an entry of the map in field 2 with the unknown
// fields 14 and 15, which protobuf discards inside a map entry and nowhere else.
const valueMagic = "\x12\x0e\x75HFs1\x79"

var valueTrailer = trailer{
	encode:  func(sum uint64) []byte { return binary.LittleEndian.AppendUint64([]byte(valueMagic), sum) },
	present: func(stored []byte) bool { return bytes.Contains(stored, []byte(valueMagic)) },
}

// of returns the trailer for a content.
func (t trailer) of(content []byte) []byte {
	return t.encode(crc64.Checksum(content, crc64.MakeTable(crc64.ECMA)))
}

// add returns a content with its trailer.
func (t trailer) add(content []byte) []byte { return slices.Concat(content, t.of(content)) }

// check returns the content of a stored record, corrected if need be. It is nil if the record is damaged.
func (t trailer) check(stored []byte) ([]byte, condition) {
	end := max(0, len(stored)-len(t.encode(0)))
	content, sum := bytes.Clone(stored[:end]), stored[end:]
	wrong := 0 // bits of the trailer
	for i, b := range t.of(content) {
		if i >= len(sum) {
			wrong += 8
		} else {
			wrong += bits.OnesCount8(b ^ sum[i])
		}
	}
	switch {
	case wrong == 0:
		return content, intact
	case wrong == 1:
		return content, corrected
	case !t.present(stored):
		return stored, unchecked
	case correctBit(content, func() bool { return bytes.Equal(t.of(content), sum) }):
		return content, corrected
	}
	return nil, ruined
}

// correctBit flips the one bit of b that makes it valid, if there is one. The work grows with the square of the length:
// milliseconds for the records of a directory.
func correctBit(b []byte, valid func() bool) bool {
	for bit := range 8 * len(b) {
		if b[bit/8] ^= 1 << (bit % 8); valid() {
			return true
		}
		b[bit/8] ^= 1 << (bit % 8)
	}
	return false
}
