package recovery_test

import (
	"math"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// A history that began with program version 1 and activated version 2 is recovered from L1, and continues
// under version 2.
func TestRecoverAcrossAnActivation(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batch(20)
	first, err := w.contract.Program(t.Context(), 1)
	w.check(err)
	to := w.contract.Address()
	_, err = layer1.Transact(t.Context(), w.client, w.signer(owner), &to, nil,
		contract.NewHoldfast().PackScheduleProgram(2, first.Adapter))
	w.check(err)
	w.trade(10) // the activation comes while batch 2 is open
	activate := command.Activate{MinVersion: fsm.Version, ProgramVersion: 2, AtBatch: 3, TimeMs: w.now()}
	w.must(command.TypeActivate, activate.Append(nil))
	w.submit(command.NewTransfer(1, 2, 2, 1000)) // rejected
	w.batch(10)
	w.submit(command.Transition{Kind: command.OpenAccount, Account: 9, Address: command.Address{9}},
		command.NewTransfer(1, 9, 2, 700))
	last := w.batch(20)
	w.anchor(3)
	w.follow(t.TempDir(), w.archive).reaches(3, 0)

	_, dir, err := w.run("latest", "", nil)
	w.check(err)
	m := w.recovered(dir)
	view, err := m.View(3)
	w.check(err)
	defer view.Close()
	b, _, err := state.ReadBalance(view, 9, 2)
	w.check(err)
	if s := m.Status(); s.Root != last.Header.PostRoot || s.ProgramVersion != 2 || b.Available != 700 {
		t.Errorf("recovered root %x under program %d, and account 9 has %d", s.Root, s.ProgramVersion, b.Available)
	}
}

// Nothing proves a seal time, so L1 may finalize any. The recovered cluster takes neither its clock nor its session ids
// from one in the far future.
func TestRecoverABatchFromTheFarFuture(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.ms = math.MaxInt64 - 100 // the time of the seal is the highest
	last := w.batch(0)
	w.anchor(1)
	f := w.follow(t.TempDir(), w.archive)
	if f.reaches(1, 0); f.Machine().Status().ClockMs > time.Now().UnixMilli() {
		t.Errorf("a follower's clock is at %d", f.Machine().Status().ClockMs)
	}

	_, dir, err := w.run("latest", "", nil)
	w.check(err)
	w.m, w.ms = w.recovered(dir), time.Now().UnixMilli()
	if s := w.m.Status(); s.Root != last.Header.PostRoot || s.ClockMs > w.ms {
		t.Fatalf("recovered root %x at time %d, now is %d", s.Root, s.ClockMs, w.ms)
	}
	if w.openSession(); w.session < uint64(w.ms) || w.session > math.MaxInt64 {
		t.Errorf("the first session has the id %d", w.session)
	}
}
