package fsm_test

import (
	"math"
	"slices"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

func withdrawal(asset uint32, amount uint64, to byte) command.Transition {
	return command.Transition{Kind: command.Withdraw, Account: 1, Asset: asset, Amount: amount, Address: command.Address{to}}
}

func expectCode(h *harness, f *flow, want state.Code, tr command.Transition) {
	h.t.Helper()
	if r := h.submit(f.submission(tr)).Receipts[0]; r.Code != want {
		h.t.Fatalf("%+v: %s, want %s", tr, r.Code, want)
	}
}

// The limit counts accepted withdrawals of its asset only, and neither a restart, a rollback nor a new value resets it.
func TestDailyWithdrawalLimit(t *testing.T) {
	h := newHarness(t, testConfig())
	h.minVersion = fsm.Cores
	f := h.begin(batch.PayloadTransitions)
	h.seal()
	limit := func(e cursor.WithdrawalLimited) { h.must(command.TypeCursor, cursor.Append(nil, e)) }
	limit(cursor.WithdrawalLimited{Asset: 1, Daily: 100})

	expectCode(h, f, state.InvalidAddress, withdrawal(1, 100, 0))
	expectCode(h, f, state.Accepted, withdrawal(1, 60, 9))
	expectCode(h, f, state.WithdrawalLimit, withdrawal(1, 41, 9))
	expectCode(h, f, state.WithdrawalLimit, withdrawal(1, math.MaxUint64, 9))
	expectCode(h, f, state.Accepted, withdrawal(2, 5000, 9))
	before := h.m.Cursor()
	expectCode(h, f, state.Accepted, withdrawal(1, 40, 9))
	if got := before.Outflows(h.ms); !slices.Equal(got, []cursor.Outflow{{Asset: 1, Daily: 100, Withdrawn: 60}}) {
		t.Errorf("a published cursor has changed to %+v", got)
	}

	restored, same := h.restart(testConfig()), *f
	expectCode(restored, &same, state.WithdrawalLimit, withdrawal(1, 1, 9))
	if r := h.rollback(1); r.Err != nil {
		t.Fatal(r.Err)
	}
	expectCode(h, f, state.WithdrawalLimit, withdrawal(1, 1, 9))
	limit(cursor.WithdrawalLimited{Asset: 1, Daily: 50})
	expectCode(h, f, state.WithdrawalLimit, withdrawal(1, 1, 9))
	limit(cursor.WithdrawalLimited{Asset: 1, Daily: 110})
	expectCode(h, f, state.WithdrawalLimit, withdrawal(1, 11, 9))
	expectCode(h, f, state.Accepted, withdrawal(1, 10, 9))
	limit(cursor.WithdrawalLimited{Asset: 1, Unset: true})
	expectCode(h, f, state.Accepted, withdrawal(1, 1000, 9))
}

// Replicas of an older release must give the same receipts, so both rules begin at minimum version 3.
func TestWithdrawalRulesWaitForTheMinimumVersion(t *testing.T) {
	for version, want := range map[uint32]state.Code{fsm.Settings: state.Accepted, fsm.Cores: state.InvalidAddress} {
		h := newHarness(t, testConfig())
		h.minVersion = version
		f := h.begin(batch.PayloadTransitions)
		expectCode(h, f, want, withdrawal(2, 1, 2)) // to the token's own address
		if r := h.event(cursor.WithdrawalLimited{Asset: 1}); (r.Err == nil) != (version == fsm.Cores) {
			t.Errorf("a limit at minimum version %d: %v", version, r.Err)
		}
	}
}
