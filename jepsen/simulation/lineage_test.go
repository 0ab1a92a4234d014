package simulation

import (
	"encoding/hex"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// The second of three clusters rolls back to transition 20, and the third begins with 30 transitions.
func TestWhatSurvivesTwoRecoveries(t *testing.T) {
	id := [16]byte{2}
	own := hex.EncodeToString(id[:])
	for name, c := range map[string]struct {
		way, reported                       string
		hadContract, openedEpoch, continued bool
	}{
		"L1, after anchoring":            {"l1", own, true, true, true},
		"L1, without the take-over":      {"l1", "", false, true, false},
		"quorum, without the contract":   {"quorum", own, false, false, true},
		"restore, after anchoring":       {"restore", "", true, true, true},
		"restore, of a halted holder":    {"restore", own, true, false, true},
		"restore, without a trace of it": {"restore", "", true, false, false},
		"restore, without the contract":  {"restore", own, false, false, false},
	} {
		second := &lineage{kept: 30, next: &lineage{}, rollbacks: []cursor.RollbackRecord{{Index: 5, AppliedTo: 20}}}
		report := recovery.Report{Way: c.way, OldLineage: c.reported}
		second.bypassed = !continues(report, id, c.hadContract, c.openedEpoch)
		first := &lineage{kept: 30, next: second}
		survives := func(l *lineage, sequence uint64) bool {
			return !record{lineage: l, receipt: &pb.Receipt{Index: 9, AcceptedSequence: sequence}}.removed()
		}
		got := [...]bool{survives(first, 20), survives(first, 21), survives(second, 21), survives(first, 31)}
		if want := [...]bool{true, !c.continued, c.continued, false}; got != want {
			t.Errorf("%s: %v survive, want %v", name, got, want)
		}
	}
}

func TestAnUnseenRollbackExcusesOnlyWhatItRemoves(t *testing.T) {
	lost := lostCluster{rollbacks: 1}
	rollbacks := []cursor.RollbackRecord{
		{Number: 1, AppliedTo: 10, AppliedFrom: 40}, {Number: 2, AppliedTo: 20, AppliedFrom: 30},
	}
	for sequence, left := range map[uint64]int{20: 1, 21: 0, 30: 0, 31: 1} {
		lost.records = []record{{receipt: &pb.Receipt{AcceptedSequence: sequence}}}
		if got := len(lost.afterUnseen(rollbacks)); got != left {
			t.Errorf("transition %d: %d records are left, want %d", sequence, got, left)
		}
	}
}
