package archive

// The content of a stream alone decides where it is cut. So two streams that differ in a few places share the chunks between
// these. A transfer then moves only the chunks that changed, and an interrupted one goes on where it was.

import (
	"bufio"
	"errors"
	"io"
	"math/bits"
)

// Sizes of chunks, in bytes. A boundary is where 20 bits of the rolling hash are zero: every MiB on average.
const (
	minChunk = 256 << 10
	maxChunk = 4 << 20
	cutBits  = 20
)

// chunker cuts a stream by a rolling hash over its last 64 bytes (the gear hash of Xia et al., "Ddelta", 2014; cutting
// by content is from Muthitacharoen et al., "LBFS", 2001).
type chunker struct {
	in   *bufio.Reader
	gear [256]uint64
}

func newChunker(in io.Reader) *chunker {
	c := &chunker{in: bufio.NewReaderSize(in, maxChunk)}
	seed := uint64(0x486f6c6466617374) // "Holdfast"; fixed, because every writer must cut at the same places
	for i := range c.gear {
		seed += 0x9e3779b97f4a7c15 // splitmix64
		z := seed
		z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
		z = (z ^ z>>27) * 0x94d049bb133111eb
		c.gear[i] = z ^ z>>31
	}
	return c
}

// next returns the next chunk; io.EOF after the last.
func (c *chunker) next() ([]byte, error) {
	b, err := c.in.Peek(maxChunk)
	if len(b) == 0 || err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	chunk := make([]byte, c.boundary(b))
	_, err = io.ReadFull(c.in, chunk)
	return chunk, err
}

func (c *chunker) boundary(b []byte) int {
	if len(b) <= minChunk {
		return len(b)
	}
	var h uint64
	for i := minChunk - 64; i < len(b); i++ {
		h = h<<1 + c.gear[b[i]]
		if i >= minChunk && bits.LeadingZeros64(h) >= cutBits {
			return i + 1
		}
	}
	return len(b)
}
