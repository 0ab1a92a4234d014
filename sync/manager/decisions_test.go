package manager

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/archive"
)

// A leader records the decisions when it begins and when they change. Only the last two terms keep their records.
func TestDecisionsAreRecordedWhenTheyChange(t *testing.T) {
	l, m, dir := leaderWithDirectory(t)
	var recorder *decisionsRecorder
	step := func(want int) []string {
		t.Helper()
		_, err := recorder.step(t.Context())
		records, _ := filepath.Glob(filepath.Join(dir, "decisions", "*", "*"))
		if err != nil || len(records) != want {
			t.Fatalf("records %v, want %d: %v", records, want, err)
		}
		return records
	}
	l.seal(1)
	for term, want := range []int{1, 2, 2} {
		m.term.Store(uint64(term) + 1)
		recorder = &decisionsRecorder{replica: m.replica, machine: l.m, lost: &m.Keeper.lostDecisions}
		step(want)
	}
	if err := os.Remove(step(2)[1]); err != nil {
		t.Fatal(err)
	}
	l.seal(2)
	recorder.at = recorder.at.Add(-markInterval)
	step(1)
	l.apply(command.TypeHalt, command.Halt{Scope: command.ScopeIntake, Reason: "operator: theft"}.Append(nil))
	step(2)
}

func TestLeaderLearnsOfABackup(t *testing.T) {
	l, m, _ := leaderWithDirectory(t)
	l.seal(1)
	made, _, err := m.Keeper.CreateCheckpoint(t.Context(), nil)
	if err == nil {
		made.MadeMs = 77
		err = (&archive.Backup{Manifest: made}).Announce(t.Context(), m.parts.DA.Archive())
	}
	if err == nil {
		_, err = m.Keeper.backupStep(t.Context())
	}
	if ms := m.Keeper.backupMs.Load(); ms != 77 {
		t.Errorf("the last backup is of %d: %v", ms, err)
	}
}
