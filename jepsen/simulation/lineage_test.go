package simulation

import (
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// The second of three clusters rolls back to transition 20, and the third begins with 30 transitions.
func TestOnlyAClusterThatHadTheContractChangesTheHistory(t *testing.T) {
	for _, hadContract := range []bool{false, true} {
		second := &lineage{
			anchored: hadContract, kept: 30, next: &lineage{},
			rollbacks: []cursor.RollbackRecord{{Index: 5, AppliedTo: 20}},
		}
		first := &lineage{anchored: true, kept: 30, next: second}
		for name, c := range map[string]struct {
			of       *lineage
			sequence uint64
			removed  bool
		}{
			"inherited, below the rollback": {first, 20, false},
			"inherited, above the rollback": {first, 21, hadContract},
			"not inherited":                 {first, 31, true},
			"accepted after the rollback":   {second, 21, !hadContract},
		} {
			r := record{lineage: c.of, receipt: &pb.Receipt{Index: 9, AcceptedSequence: c.sequence}}
			if got := r.removed(); got != c.removed {
				t.Errorf("with the contract %t, %s: removed is %t", hadContract, name, got)
			}
		}
	}
}
