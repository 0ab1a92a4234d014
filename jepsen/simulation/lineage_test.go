package simulation

import (
	"encoding/hex"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// The second of three clusters begins with 25 transitions and rolls back to 20. The third begins with 30.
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
		second := &lineage{next: &lineage{}, rollbacks: []cursor.RollbackRecord{{Index: 5, AppliedTo: 20}}}
		report := recovery.Report{Way: c.way, OldLineage: c.reported}
		second.bypassed = !continues(report, id, c.hadContract, c.openedEpoch)
		first := &lineage{kept: 25, next: second}
		first.recoveredUpTo(second, 30)
		survives := func(l *lineage, sequence uint64) bool {
			return !record{lineage: l, receipt: &pb.Receipt{Index: 9, AcceptedSequence: sequence}}.removed()
		}
		got := [...]bool{
			survives(first, 20), survives(first, 21), survives(first, 30), survives(second, 21), survives(first, 31),
		}
		if want := [...]bool{true, !c.continued, !c.continued, c.continued, false}; got != want {
			t.Errorf("%s: %v survive, want %v", name, got, want)
		}
	}
}

// The second cluster was bypassed. Unless the third is too, the transitions after 25 are the third's own.
func TestAThirdRecoveryExtendsOnlyTheLineageThatItContinues(t *testing.T) {
	for bypassed, want := range map[bool]uint64{false: 25, true: 100} {
		third := &lineage{bypassed: bypassed}
		first := &lineage{kept: 25, next: &lineage{kept: 25, bypassed: true, next: third}}
		if first.recoveredUpTo(third, 100); first.kept != want {
			t.Errorf("third bypassed = %t: the first keeps %d transitions, want %d", bypassed, first.kept, want)
		}
	}
}

func TestAnUnseenRollbackExcusesOnlyWhatItRemoves(t *testing.T) {
	rollbacks := []cursor.RollbackRecord{
		{Number: 1, Index: 70, AppliedTo: 10, AppliedFrom: 40}, // a replica had applied it
		{Number: 2, Index: 90, AppliedTo: 20, AppliedFrom: 30},
		{Number: 3, Index: 91, AppliedTo: 10, AppliedFrom: 40}, // no log had it
	}
	report := &recovery.Report{Sequence: 10}
	report.Lost.Basis = "evidence"
	for sequence, excused := range map[uint64]bool{20: false, 21: true, 30: true, 31: false} {
		acked := []record{{receipt: &pb.Receipt{AcceptedSequence: sequence}}}
		for name, lost := range map[string]lostCluster{"acknowledged": {records: acked}, "saved": {saved: acked}} {
			lost.rollbacks, lost.logged = []cursor.RollbackRecord{{Number: 1, Index: 80, AppliedTo: 10, AppliedFrom: 40}}, 90
			if err := checkLoss(report, lost.afterUnseen(rollbacks)); (err == nil) != excused {
				t.Errorf("%s transition %d: got %v, want excused = %t", name, sequence, err, excused)
			}
		}
	}
}
