package fsm_test

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// withBids is a machine whose book holds one-lot bids of accounts 2 to 4, into which account 1 can sell.
func withBids(t *testing.T, minVersion uint32, bids int) (*harness, *flow) {
	t.Helper()
	limits := testLimits()
	limits.SessionInFlight, limits.RetainedBytes = 1<<17, 1<<30
	h := newHarness(t, testConfig())
	h.limits, h.minVersion = limits, minVersion
	f := h.begin(batch.PayloadTransitions)
	subs := make([]command.Submission, bids)
	for i := range subs {
		subs[i] = f.submission(command.Transition{
			Kind: command.Place, Market: 1, Account: uint64(2 + i%3), Side: command.Bid, Price: uint64(10 + 10*(i%7)), Size: 10,
		})
	}
	for part := range slices.Chunk(subs, 5000) {
		for i, r := range h.submit(part...).Receipts {
			if r.Status != session.Executed || r.Code != state.Accepted {
				t.Fatalf("bid %d: %s %s", i, r.Status, r.Code)
			}
		}
	}
	h.sealAll()
	return h, f
}

// sealAll seals the cut batches and the open one, as a leader does.
func (h *harness) sealAll() {
	h.t.Helper()
	for !h.m.Status().AllSealed() {
		h.seal()
	}
}

// sales are market orders that sell from one lot to more than one transition may trade with.
func sales(f *flow, seed uint64, lots int) (subs []command.Submission) {
	rng := rand.New(rand.NewPCG(seed, 1))
	for lots > 0 {
		n := min(lots, 1+rng.IntN([]int{3, 200, state.MaxTouched + 100}[rng.IntN(3)]))
		subs = append(subs, f.submission(command.Transition{
			Kind: command.Place, Type: command.Market, TIF: command.IOC, Market: 1, Account: 1, Side: command.Ask, Size: uint64(10 * n),
		}))
		lots -= n
	}
	return subs
}

// mostExpensive is the cost that the machine reserves for a submission: that of a trade with state.MaxTouched orders.
const mostExpensive = 4*state.MaxRecords + state.MaxTouched

// The machine divides a group that exceeds MaxBatchCost among batches. A second machine gets the submissions one by one, and
// is sealed whenever the next one might not fit. Both have the same receipts, batches and roots.
func TestGroupIsSharedAmongBatches(t *testing.T) {
	for lots, batches := range map[int]uint64{1000: 1, 95_000: 2} {
		h, f := withBids(t, 2, lots)
		twin, fTwin := withBids(t, 1, lots)
		before, beforeTwin := h.m.Position().Batch, twin.m.Position().Batch
		got := h.submit(sales(f, 7, lots)...).Receipts
		for i, s := range sales(fTwin, 7, lots) {
			if twin.m.Status().Open.Cost+mostExpensive > fsm.MaxBatchCost {
				twin.seal()
			}
			want := twin.submit(s).Receipts[0]
			if got[i].Batch-before != want.Batch-beforeTwin || got[i].Code != want.Code || !slices.Equal(got[i].Fills, want.Fills) || len(want.Fills) == 0 {
				t.Fatalf("%d lots, submission %d: %s in batch %d, the twin has %s in batch %d",
					lots, i, got[i].Code, got[i].Batch-before, want.Code, want.Batch-beforeTwin)
			}
			if cost := twin.m.Status().Open.Cost; cost > fsm.MaxBatchCost {
				t.Fatalf("%d lots, submission %d: the batch costs %d", lots, i, cost)
			}
		}
		if s, open := h.m.Status(), twin.m.Status().Open; s.Open.Number != before+batches || s.Open.Cost != open.Cost || (s.Cut.Number != 0) != (batches > 1) {
			t.Errorf("%d lots: open is %+v, the twin's %+v, cut is %+v", lots, s.Open, open, s.Cut)
		}
		restored := h.restart(testConfig())
		for _, m := range []*harness{h, restored, twin} {
			m.sealAll()
		}
		if restored.m.Position() != h.m.Position() || !slices.Equal(restored.m.Unfinalized(), h.m.Unfinalized()) {
			t.Errorf("%d lots: a replica that was restored seals otherwise", lots)
		}
		for n := uint64(1); n <= batches; n++ {
			a, errA := h.m.Sealed(before + n)
			b, errB := twin.m.Sealed(beforeTwin + n)
			if errA != nil || errB != nil || a.Header.PostRoot != b.Header.PostRoot || !slices.Equal(a.Payload, b.Payload) {
				t.Errorf("%d lots: batch %d differs (%v, %v)", lots, n, errA, errB)
			}
		}
	}
}

// If the queue of cut batches is full, a group that needs another batch seals the oldest one. The leader's Seal of that
// batch is then stale.
func TestGroupSealsABatchThatWaits(t *testing.T) {
	h, f := withBids(t, 2, 60_000)
	for range fsm.MaxCuts {
		h.submit(sales(f, 8, 1)...)
		if err := h.m.MakeRoom(); err != nil {
			t.Fatal(err)
		}
	}
	cut, sealed := h.m.Status().Cut.Number, len(h.seals)
	h.submit(sales(f, 8, 60_000-fsm.MaxCuts)...)
	if s := h.m.Status(); s.Batch != cut || s.Cut.Number != cut+1 || s.Open.Number != cut+1+fsm.MaxCuts || len(h.seals) != sealed+1 || h.seals[sealed].Batch != cut {
		t.Fatalf("%+v, cut %+v, open %+v, sealed %+v", s.Position, s.Cut, s.Open, h.seals[sealed:])
	}
	late := command.Seal{Number: cut, TimeMs: h.now(), ProgramVersion: 1}
	if r := h.apply(command.TypeSeal, late.Append(nil)); !errors.Is(r.Err, fsm.ErrStaleSeal) {
		t.Errorf("the late seal: %v", r.Err)
	}
	h.sealAll()
}

// A rollback to a batch that ends within a group keeps the group's trades of that batch.
func TestRollbackWithinAGroupKeepsItsEarlierTrades(t *testing.T) {
	h, f := withBids(t, 2, 70_000)
	receipts := h.submit(sales(f, 7, 70_000)...).Receipts
	h.sealAll()
	if r := h.rollback(receipts[0].Batch); r.Err != nil || receipts[len(receipts)-1].Batch == receipts[0].Batch {
		t.Fatalf("the group was not cut, or: %v", r.Err)
	}
	var want []state.Fill
	for _, r := range receipts {
		if r.Batch == receipts[0].Batch {
			want = append(want, r.Fills...)
		}
	}
	_ = h.m.Read(func(r *fsm.Reader) error {
		runs, _ := r.Trades()
		candles, _ := r.Candles(1, 1000)
		if c := slices.Collect(candles); len(runs) != 1 || !slices.Equal(runs[0].Fills, want) || len(c) != 1 || c[0].Trades != uint64(len(want)) {
			t.Errorf("%d runs and the candles %+v, want %d trades", len(runs), c, len(want))
		}
		return nil
	})
}
