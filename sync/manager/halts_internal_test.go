package manager

import (
	"errors"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// overCredited has consumed a deposit that its cursor lacks.
type overCredited struct{ *fakeReplica }

func (overCredited) Creditable() fsm.Creditable {
	return fsm.Creditable{From: 1, To: 1, Orphaned: true}
}

func TestOrphanedDepositsHaltAgain(t *testing.T) {
	f := &fakeReplica{t: t, cursor: cursor.New()}
	a := &Anchorer{replica: managerOf(t, Config{}, Parts{Machine: overCredited{f}, Cluster: f}).replica}
	for round := range 2 {
		for range 2 {
			if _, err := a.creditStep(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		if f.cursor.HaltedFor(cursor.HaltOrphanedDeposits) != bothScopes || f.events != round+1 {
			t.Fatalf("round %d: %d proposals, halts %+v", round, f.events, f.cursor.Halts())
		}
		if err := f.cursor.Resume(bothScopes, "too early", cursor.Context{}); err != nil {
			t.Fatal(err)
		}
	}
}

func TestPlanProgress(t *testing.T) {
	for got, want := range map[string]string{
		planProgress("", 0, 0):         "the plan is recorded",
		planProgress(stepHalted, 1, 2): `step "halted" is done, 1 of 2 batches are adopted`,
	} {
		if got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

// The transitions that a remedy removes may not be sealed yet.
func TestRollbackToTheNewestBatchRemovesTheOpenOne(t *testing.T) {
	l, m := newLoneLeader(t, Config{}, da.Config{Primary: da.ProviderArchive, ArchiveURL: "mem://"})
	l.seal(1)
	sealed := l.m.Status().Heads.Applied
	l.accept(1000)
	plan := cursor.Plan{Action: cursor.ActionRollBack, To: 1, Who: "test", Reason: "test"}
	err := errors.Join(m.record(t.Context(), cursor.Planned{Plan: plan}),
		m.reconciler.advanceRollback(t.Context(), l.m.Cursor(), plan, stepTakenBack))
	if applied := l.m.Status().Heads.Applied; err != nil || applied != sealed {
		t.Errorf("%d transitions are left, %d were sealed: %v", applied, sealed, err)
	}
}
