package rangecoder

import (
	"math/bits"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
)

// Cost is the size of a column in a payload, and in Encode's output, in bytes.
type Cost struct {
	Column       batch.ColumnID
	Bytes, Coded int
}

// Costs returns the cost of each column of a payload of transitions; nil for other payloads.
func Costs(payload []byte) []Cost {
	s := &stream{coder: encodeTo(nil), tables: newTables(), meter: &meter{}}
	var d directory
	columns, ok := d.parse(payload)
	if !ok || !d.code(s, len(payload)) {
		return nil
	}
	s.meter.at = s.position()
	if !transitions(s, &d, columns) {
		return nil
	}
	var costs []Cost
	for left := d.present; left != 0; left &= left - 1 {
		id := bits.TrailingZeros64(left)
		costs = append(costs, Cost{
			Column: batch.ColumnID(id), Bytes: int(d.size[id]), Coded: int(s.meter.column[id] >> (3 + positionBits)),
		})
	}
	return costs
}
