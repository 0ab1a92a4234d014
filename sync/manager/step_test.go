package manager

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// A plan stops if a reorganization removed its last common batch. Otherwise it would block every other plan, and its halt would
// have no exit.
func TestAPlanWhoseCommonBatchIsGoneStops(t *testing.T) {
	a, m := newFakeReplica(t)
	a.sealedTo(3)
	plan := cursor.Plan{Action: cursor.ActionAdopt, To: 3, Adopts: []cursor.Hash{{9}}, Who: "test", Reason: "L1 holds another batch"}
	for _, ev := range []cursor.Event{cursor.Planned{Plan: plan}, cursor.Stepped{Digest: plan.Digest(), Step: stepHalted, Outcome: cursor.UnderWay}} {
		if err := a.cursor.Apply(ev, cursor.Context{}); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := a.cursor.RollbackTo(2, 2, "an L1 reorganization", nil, cursor.Context{}); err != nil {
		t.Fatal(err)
	}
	if progress, err := m.reconciler.reconcileStep(t.Context()); err != nil || !progress {
		t.Fatalf("%v, %v", progress, err)
	}
	if r, _ := a.cursor.Reconciliation(); r.Outcome != cursor.Stopped || r.Detail != errWentBack.Error() {
		t.Errorf("%+v", r)
	}
}

// The census skips a batch that L1 does not hold yet, because L1 names no payload for it.
func TestWhatIsNotCommittedIsInNoCensus(t *testing.T) {
	a, m := newFakeReplica(t)
	a.sealedTo(3)
	if progress, err := m.Census.censusStep(t.Context()); err != nil || progress || m.Census.sampled != 0 {
		t.Errorf("%v, %v, batch %d sampled", progress, err, m.Census.sampled)
	}
}

// slowSealer takes a second to seal a batch that was cut.
type slowSealer struct {
	*fakeReplica
	status fsm.Status
	due    time.Time
	cuts   []uint64
}

func (s *slowSealer) Status() fsm.Status {
	if s.status.Cut.Number != 0 && !time.Now().Before(s.due) {
		s.status.Heads.Sealed, s.status.Cut.Number = s.status.Cut.Number, 0
	}
	return s.status
}

func (s *slowSealer) Propose(_ context.Context, _ command.Type, body []byte) (*fsm.Result, error) {
	cut, err := command.DecodeCut(body)
	s.cuts = append(s.cuts, cut.Number)
	s.status.Cut.Number, s.status.Open.Transitions, s.due = cut.Number, 0, time.Now().Add(time.Second)
	return &fsm.Result{}, err
}

// Synchronize covers every transition that was accepted before the call, also those behind a batch that is being sealed.
func TestWhatIsOpenBehindACutIsSealedToo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, m := newFakeReplica(t)
		s := &slowSealer{fakeReplica: a, due: time.Now().Add(time.Second)}
		s.status.Heads.Sealed, s.status.Cut.Number = 1, 2
		s.status.Open = fsm.OpenBatch{Number: 3, Transitions: 5}
		m.parts.Machine, m.parts.Cluster = s, s
		target, err := m.sealer.sealNow(t.Context())
		if err != nil || target != 3 || s.status.Heads.Sealed != 3 || !slices.Equal(s.cuts, []uint64{3}) {
			t.Errorf("batch %d of %+v, cut %v: %v", target, s.status, s.cuts, err)
		}
	})
}

// Each unfinalized batch costs time at every seal. So batches grow during an L1 outage: a day gives thousands, not one a second.
// While L1 works, a batch is sealed at the configured age.
func TestBatchesGrowWhileL1IsAway(t *testing.T) {
	p := SealPolicy{MaxAge: time.Second}
	heads := cursor.Heads{Sealed: 9000, Finalized: 7200}
	if age := p.age(heads); age != p.MaxAge {
		t.Errorf("a batch becomes %v old with %d that are not final", age, heads.Sealed-heads.Finalized)
	}
	for away := time.Duration(0); away < 24*time.Hour; away += p.age(heads) {
		heads.Sealed++
	}
	if n := heads.Sealed - heads.Finalized; n > 20_000 || p.age(heads) > 10*time.Second {
		t.Errorf("%d batches after a day, the next becomes %v old", n, p.age(heads))
	}
	synctest.Test(t, func(t *testing.T) {
		a, m := newFakeReplica(t)
		s := &slowSealer{fakeReplica: a}
		s.status.Heads = heads
		s.status.Open = fsm.OpenBatch{Number: heads.Sealed + 1, Transitions: 1, FirstTimeMs: time.Now().UnixMilli()}
		m.parts.Machine, m.parts.Cluster = s, s
		m.config.Seal = SealPolicy{MaxTransitions: 2, MaxBytes: 2, MaxAge: p.MaxAge}
		time.Sleep(p.age(heads) - time.Millisecond)
		if progress, err := m.sealer.sealStep(t.Context()); progress || err != nil || len(s.cuts) != 0 {
			t.Errorf("cut %v too early: %v, %v", s.cuts, progress, err)
		}
	})
}

// skewedLog is a log whose time runs 100 times faster than the clocks, as it does while it catches up, or stands still.
type skewedLog struct {
	*fakeReplica
	status fsm.Status
	cuts   int
	began  time.Time
	speed  int64
}

func (f *skewedLog) Status() fsm.Status                { return f.status }
func (f *skewedLog) WaitSealing(context.Context) error { return nil }

func (f *skewedLog) Propose(_ context.Context, kind command.Type, _ []byte) (*fsm.Result, error) {
	if kind == command.TypeCut {
		f.cuts++
	}
	return &fsm.Result{}, nil
}

func (f *skewedLog) TimeMs() int64 {
	return f.began.UnixMilli() + f.speed*time.Since(f.began).Milliseconds()
}

// Batches are sealed at their age, whatever the log's time does.
func TestTheLogsTimeSealsNothing(t *testing.T) {
	for _, speed := range []int64{0, 100} {
		synctest.Test(t, func(t *testing.T) {
			a, m := newFakeReplica(t)
			f := &skewedLog{fakeReplica: a, began: time.Now(), speed: speed}
			m.parts.Machine, m.parts.Cluster = f, f
			m.config.Seal = SealPolicy{MaxTransitions: 10, MaxBytes: 10, MaxAge: time.Second}
			for number := range uint64(3) {
				f.status.Open = fsm.OpenBatch{Number: number + 1, Transitions: 1, FirstTimeMs: f.TimeMs()}
				began := time.Now()
				for f.cuts == int(number) && time.Since(began) < time.Minute {
					if _, err := m.sealer.sealStep(t.Context()); err != nil {
						t.Fatal(err)
					}
					time.Sleep(10 * time.Millisecond)
				}
				if age := time.Since(began); age < 900*time.Millisecond || age > 1100*time.Millisecond {
					t.Errorf("the log's time at speed %d: batch %d is sealed after %v", speed, number+1, age)
				}
			}
		})
	}
}
