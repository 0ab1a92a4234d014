package simulation

import (
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

func TestAReorgExcusesOnlyTheCommitOfABatchThatMerelyWaits(t *testing.T) {
	header := batch.Header{Number: 9, PostRoot: cursor.Hash{1}}
	for why, excused := range map[cursor.HaltKind]bool{cursor.HaltOperator: true, cursor.HaltL1Differs: false} {
		var d day
		d.heldBack.Store(held{root: header.PostRoot, why: why}, nil)
		if d.checkDecided(header, false) == nil {
			t.Errorf("%s: a new transaction may commit the batch", why)
		}
		if err := d.checkDecided(header, true); (err == nil) != excused {
			t.Errorf("%s: a transaction is mined again: %v", why, err)
		}
	}
}
