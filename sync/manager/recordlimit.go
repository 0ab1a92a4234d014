package manager

import (
	"context"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// recordBytes is the memory that one record of the state needs: about 200 bytes, twice that while a follower restores
// a snapshot and still holds its old state, and a reserve.
const recordBytes = 500

// recordLimitStep records the default limit of records that follows from the smallest member's memory. A state that is
// beyond it already may still grow by a quarter, so that HoldfastStateFilling fires before an order is rejected.
func (r *replica) recordLimitStep(ctx context.Context) (bool, error) {
	status, memory := r.parts.Machine.Status(), r.parts.Memory()
	if memory == 0 {
		return false, nil
	}
	current := r.parts.Machine.Cursor().DefaultRecords()
	limit := max(min(memory/recordBytes, cursor.MaxRecords), min(current, status.Records+status.Records/4), 1)
	if limit == current {
		return false, nil
	}
	return false, r.record(ctx, cursor.RecordLimit{Records: limit})
}
