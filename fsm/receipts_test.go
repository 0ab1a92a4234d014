package fsm_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

func limitOrder(account uint64, side command.Side, size, clientID uint64) command.Transition {
	return command.Transition{
		Kind: command.Place, Market: 1, Account: account, Side: side, Price: 1000, Size: size, ClientID: clientID,
	}
}

// sweep submits an order that trades with another account, removes an order of its own, and drops the rest. It returns
// the submission and its receipt.
func (h *harness) sweep(f *flow) (command.Submission, session.Receipt) {
	h.submit(f.submission(limitOrder(1, command.Ask, 10, 11)), f.submission(limitOrder(2, command.Ask, 20, 22)))
	taker := limitOrder(2, command.Bid, 50, 33)
	taker.TIF, taker.STP = command.IOC, command.STPCancelOldest
	s := f.submission(taker)
	return s, h.submit(s).Receipts[0]
}

// A receipt has its details from the minimum version Cores on, and they count towards the limit of stored receipts. In
// both versions a retry gets the first receipt, also from a restored replica, and published trades have their details.
func TestReceiptDetails(t *testing.T) {
	h := newHarness(t, testConfig())
	h.minVersion = fsm.Cores - 1
	f := h.begin(batch.PayloadTransitions)
	held := h.m.Status().Receipts
	early, plain := h.sweep(f)
	fill := state.Fill{
		Maker: plain.Order - 2, Taker: plain.Order, MakerAccount: 1, TakerAccount: 2, Market: 1, Price: 1000, Size: 10,
		Quote: 100, MakerFee: 1, TakerFee: 1,
	}
	want := state.Receipt{
		Order: plain.Order, Sequence: plain.Order, Filled: 10, QuoteFilled: 100,
		Fills: []state.Fill{fill},
	}
	if diff := cmp.Diff(want, plain.Receipt); diff != "" || plain.TimeMs != 0 || h.m.Status().Receipts != held+4 {
		t.Errorf("below the version: time %d, %d more held\n%s", plain.TimeMs, h.m.Status().Receipts-held, diff)
	}
	_ = h.m.Read(func(r *fsm.Reader) error {
		if runs, _ := r.Trades(); runs[0].Fills[0].MakerClientID != 11 || runs[0].Fills[0].TakerClientID != 33 {
			t.Errorf("below the version the trade is %+v", runs[0].Fills[0])
		}
		return nil
	})

	h.must(command.TypeActivate, command.Activate{
		MinVersion: fsm.Cores, ProgramVersion: 1, AtBatch: 2,
		TimeMs: h.now(),
	}.Append(nil))
	held = h.m.Status().Receipts
	late, full := h.sweep(f)
	fill.Maker, fill.Taker, fill.MakerClientID, fill.TakerClientID = full.Order-2, full.Order, 11, 33
	want = state.Receipt{
		Order: full.Order, Sequence: full.Order, Filled: 10, QuoteFilled: 100, Fills: []state.Fill{fill},
		Dropped: 40, DropCause: state.CauseNoLiquidity,
		Reductions: []state.Reduction{{
			Order: full.Order - 1, Account: 2, ClientID: 22, Market: 1, Side: command.Ask, Price: 1000, Size: 20,
			Cause: state.CauseSelfTrade,
		}},
	}
	if diff := cmp.Diff(want, full.Receipt); diff != "" || full.TimeMs != h.ms || h.m.Status().Receipts != held+5 {
		t.Errorf("from the version on: time %d, %d more held\n%s", full.TimeMs, h.m.Status().Receipts-held, diff)
	}

	h.submit(f.submission(limitOrder(3, command.Ask, 10, 0)),
		f.submission(command.Transition{Kind: command.UpdateMarket, Market: 1, Status: command.Halted}))
	cancelAll := f.submission(command.Transition{Kind: command.CancelAll, Account: 3})
	refused := h.submit(cancelAll).Receipts[0]
	if refused.Code != state.NothingToCancel || refused.RemainingOrders != 1 {
		t.Errorf("a cancel-all with an order in a halted market: %+v", refused)
	}

	first := []session.Receipt{plain, full, refused}
	for i := range first {
		first[i].Status = session.Duplicate
	}
	for name, x := range map[string]*harness{"running": h, "restored": h.restart(testConfig())} {
		if diff := cmp.Diff(first, x.submit(early, late, cancelAll).Receipts); diff != "" {
			t.Errorf("%s: retries (-first +again):\n%s", name, diff)
		}
	}
}

// The cancels and amends that a rollback removed have their orders' owners from the minimum version Cores on, whether
// the order survived the rollback or not. Below it the snapshot stays as older replicas write it.
func TestRevertedCancelsHaveTheirOwners(t *testing.T) {
	for version, want := range map[uint32][][2]uint64{
		fsm.Cores - 1: {{}, {}, {}},
		fsm.Cores:     {{1, 11}, {2, 22}, {2, 22}},
	} {
		h := newHarness(t, testConfig())
		h.minVersion = version
		f := h.begin(batch.PayloadTransitions)
		h.submit(f.submission(limitOrder(1, command.Ask, 10, 11)))
		h.seal()
		h.submit(f.submission(command.Transition{Kind: command.Cancel, Account: 1, ClientID: 11}),
			f.submission(limitOrder(2, command.Ask, 10, 22)))
		h.seal()
		h.submit(f.submission(command.Transition{Kind: command.Amend, Account: 2, ClientID: 22, Size: 20}),
			f.submission(command.Transition{Kind: command.CancelAll, Account: 2}))
		if r := h.rollback(1); r.Err != nil {
			t.Fatal(r.Err)
		}
		for name, x := range map[string]*harness{"running": h, "restored": h.restart(testConfig())} {
			reverted, err := x.m.Reverted(1)
			var got [][2]uint64
			for _, b := range reverted.Batches {
				ts, failed := b.Decode()
				err = errors.Join(err, failed)
				for _, tr := range ts {
					if tr.Kind != command.Place {
						got = append(got, [2]uint64{tr.Account, tr.ClientID})
					}
				}
			}
			if err != nil || !slices.Equal(got, want) {
				t.Errorf("version %d, %s: accounts and client ids %v, want %v (%v)", version, name, got, want, err)
			}
		}
	}
}

// Entries that no caller awaits reuse their receipts' memory. That changes neither the state nor the awaited receipts.
func TestUnawaitedEntries(t *testing.T) {
	awaited := true
	config := testConfig()
	config.Awaited = func() bool { return awaited }
	plain, reusing := newHarness(t, testConfig()), newHarness(t, config)
	f, g := plain.begin(batch.PayloadTransitions), reusing.begin(batch.PayloadTransitions)
	var want, got [][]session.Receipt
	for i := range uint64(30) {
		awaited = i%3 == 0
		receipts := plain.trade(f, i, 40).Receipts
		if !awaited {
			receipts = nil
		}
		want, got = append(want, receipts), append(got, reusing.trade(g, i, 40).Receipts)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("receipts (-want +got):\n%s", diff)
	}
	if !slices.Equal(plain.snapshot(), reusing.snapshot()) {
		t.Error("the snapshots differ")
	}
}
