package fsm_test

import (
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// A full state rejects new resting orders and nothing else. A restored replica agrees, and a cancel or a rollback makes room.
func TestAFullStateTakesNoNewRecords(t *testing.T) {
	h := newHarness(t, testConfig())
	h.minVersion = fsm.Settings
	f := h.begin(batch.PayloadTransitions)
	ask := command.Transition{Kind: command.Place, Market: 1, Account: 2, Side: command.Ask, Price: 1000, Size: 100}
	expect := func(h *harness, f *flow, want state.Code, tr command.Transition) uint64 {
		t.Helper()
		r := h.submit(f.submission(tr)).Receipts[0]
		if r.Code != want {
			t.Fatalf("%+v: %s, want %s", tr, r.Code, want)
		}
		return r.Order
	}
	expect(h, f, state.Accepted, ask)
	h.seal()
	limit := h.m.Status().Records + 1
	h.must(command.TypeCursor, cursor.Append(nil, cursor.Configured{Setting: cursor.SettingRecords, Value: limit}))
	last := expect(h, f, state.Accepted, ask)
	h.seal()
	if s := h.m.Status(); s.Records != limit || s.MaxRecords != limit {
		t.Fatalf("%d of %d records, want %d", s.Records, s.MaxRecords, limit)
	}
	restored, same := h.restart(testConfig()), *f
	expect(restored, &same, state.StateFull, ask)
	expect(h, f, state.StateFull, ask)
	expect(h, f, state.StateFull, command.Transition{Kind: command.RegisterAsset, Asset: 3})

	expect(restored, &same, state.Accepted, command.Transition{Kind: command.Cancel, Account: 2, Order: last})
	restored.seal()
	expect(restored, &same, state.Accepted, ask)

	expect(h, f, state.Accepted, command.Transition{Kind: command.Place, Market: 1, Account: 1, TIF: command.IOC, Price: 1000, Size: 10})
	expect(h, f, state.Accepted, command.Transition{Kind: command.Withdraw, Account: 1, Asset: 2, Amount: 1, Address: command.Address{9}})
	if r := h.rollback(1); r.Err != nil {
		t.Fatal(r.Err)
	}
	expect(h, f, state.Accepted, ask)
}
