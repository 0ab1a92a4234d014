package meter

import "encoding/binary"

// HTTP/2 (RFC 9113): a client begins with a preface. Then both ends send frames of length u24 | type u8 | flags u8 |
// stream u32 | payload. The payload of a padded frame begins with the length of its padding.
const (
	prefaceBytes = 24
	frameHeader  = 9

	frameData    = 0
	frameHeaders = 1
	frameReset   = 3

	flagEnd    = 0x1
	flagPadded = 0x8
)

// frameHead describes a frame.
type frameHead struct {
	kind, flags byte
	stream      uint32
	data        int // bytes of the payload, without the padding of a data frame
}

// frameScanner finds the frames in one direction of a connection. It checks nothing: gRPC ends a malformed connection.
type frameScanner struct {
	skip int // bytes before the next frame
	head [frameHeader + 1]byte
	have int // bytes of head
}

// scan takes the next bytes, and calls found as soon as it has the head of a frame.
func (s *frameScanner) scan(b []byte, found func(frameHead)) {
	for len(b) > 0 {
		if s.skip > 0 {
			n := min(s.skip, len(b))
			s.skip, b = s.skip-n, b[n:]
			continue
		}
		n := copy(s.head[s.have:max(frameHeader, s.have+1)], b)
		if s.have, b = s.have+n, b[n:]; s.have < frameHeader {
			return
		}
		length, padding := int(binary.BigEndian.Uint32(s.head[:])>>8), 0
		f := frameHead{kind: s.head[3], flags: s.head[4], stream: binary.BigEndian.Uint32(s.head[5:]) &^ (1 << 31)}
		if f.kind == frameData && f.flags&flagPadded != 0 && length > 0 {
			if s.have == frameHeader {
				continue
			}
			length, padding = length-1, int(s.head[frameHeader])
		}
		f.data, s.skip, s.have = max(0, length-padding), length, 0
		found(f)
	}
}
