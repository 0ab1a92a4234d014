package rangecoder

// Invariant of this file: measuring does not change the coded bytes.

import (
	"math/bits"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
)

// meter adds up the coded size of each column, in the unit of position.
type meter struct {
	at     uint64
	column [columnLimit]uint64
}

// positionBits says that positions are in 1/65536 of a bit.
const positionBits = 16

// position returns how much was coded so far. It interpolates the logarithm of width linearly between powers of two, so it is
// off by a tenth of a bit at most.
func (c *coder) position() uint64 {
	n := bits.Len32(c.width)
	fraction := uint64(c.width) << (32 - n) >> (31 - positionBits) & (1<<positionBits - 1)
	return uint64(len(c.out)+c.behind)<<(3+positionBits) + uint64(32-n)<<positionBits - fraction
}

// charge adds the size that was coded since the last call to a column.
func (s *stream) charge(id batch.ColumnID) {
	if s.meter == nil {
		return
	}
	at := s.position()
	s.meter.column[id] += at - s.meter.at
	s.meter.at = at
}
