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

// Every halt has an exit. A plan whose last common batch is gone, because a reorganization took back what that
// had consumed, stops: until it ends no other one can be made.
func TestAPlanWhoseCommonBatchIsGoneStops(t *testing.T) {
	a, m := newAlone(t)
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

// A batch that L1 does not hold yet is in no census: there is nothing that L1 names as its payload.
func TestWhatIsNotCommittedIsInNoCensus(t *testing.T) {
	a, m := newAlone(t)
	a.sealedTo(3)
	if progress, err := m.Census.censusStep(t.Context()); err != nil || progress || m.Census.sampled != 0 {
		t.Errorf("%v, %v, batch %d sampled", progress, err, m.Census.sampled)
	}
}

// sealing takes a second to seal what was cut.
type sealing struct {
	*alone
	status fsm.Status
	due    time.Time
	cuts   []uint64
}

func (s *sealing) Status() fsm.Status {
	if s.status.Cut.Number != 0 && !time.Now().Before(s.due) {
		s.status.Heads.Sealed, s.status.Cut.Number = s.status.Cut.Number, 0
	}
	return s.status
}

func (s *sealing) Propose(_ context.Context, _ command.Type, body []byte) (*fsm.Result, error) {
	cut, err := command.DecodeCut(body)
	s.cuts = append(s.cuts, cut.Number)
	s.status.Cut.Number, s.status.Open.Transitions, s.due = cut.Number, 0, time.Now().Add(time.Second)
	return &fsm.Result{}, err
}

// Synchronize is about everything that was accepted before it, also what came in behind a batch that was being sealed.
func TestWhatIsOpenBehindACutIsSealedToo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, m := newAlone(t)
		s := &sealing{alone: a, due: time.Now().Add(time.Second)}
		s.status.Heads.Sealed, s.status.Cut.Number = 1, 2
		s.status.Open = fsm.OpenBatch{Number: 3, Transitions: 5}
		m.parts.Machine, m.parts.Cluster = s, s
		target, err := m.sealer.sealNow(t.Context())
		if err != nil || target != 3 || s.status.Heads.Sealed != 3 || !slices.Equal(s.cuts, []uint64{3}) {
			t.Errorf("batch %d of %+v, cut %v: %v", target, s.status, s.cuts, err)
		}
	})
}

// An L1 outage heals by itself, however long it was. What waits for L1 costs at every seal, so of a day's
// batches there are thousands and not one a second; while L1 is there a batch is as old as configured.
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
		a, m := newAlone(t)
		s := &sealing{alone: a}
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

// hasty is a log whose time runs 100 times faster than the clocks, as it does while it catches up, or stands still.
type hasty struct {
	*alone
	status fsm.Status
	cuts   int
	began  time.Time
	speed  int64
}

func (f *hasty) Status() fsm.Status                { return f.status }
func (f *hasty) WaitSealing(context.Context) error { return nil }

func (f *hasty) Propose(_ context.Context, kind command.Type, _ []byte) (*fsm.Result, error) {
	if kind == command.TypeCut {
		f.cuts++
	}
	return &fsm.Result{}, nil
}

func (f *hasty) TimeMs() int64 {
	return f.began.UnixMilli() + f.speed*time.Since(f.began).Milliseconds()
}

// Batches are sealed at their age, whatever the log's time does.
func TestTheLogsTimeSealsNothing(t *testing.T) {
	for _, speed := range []int64{0, 100} {
		synctest.Test(t, func(t *testing.T) {
			a, m := newAlone(t)
			f := &hasty{alone: a, began: time.Now(), speed: speed}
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
