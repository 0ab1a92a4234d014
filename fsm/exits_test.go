package fsm_test

import (
	"bytes"
	"errors"
	"io"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// beginInbox returns a machine at minimum version 3 whose setup is sealed, and whose next batch has a program version.
func beginInbox(tb testing.TB, program uint32) (*harness, *flow, *l1) {
	tb.Helper()
	h := newHarness(tb, testConfig())
	h.minVersion, h.limits.SessionInFlight, h.limits.RetainedBytes = fsm.Version, 1<<16, 1<<30
	f := h.begin(batch.PayloadTransitions)
	h.seal()
	activate := command.Activate{MinVersion: fsm.Version, ProgramVersion: program, AtBatch: 2}
	h.must(command.TypeActivate, activate.Append(nil))
	return h, f, &l1{h: h}
}

// enqueue records entries in a new block, which is final at once.
func (c *l1) enqueue(entries ...cursor.Deposit) {
	c.h.t.Helper()
	c.mine(c.latest + 1)
	hash := c.h.m.Cursor().Inbox().ToHash
	for i := range entries {
		d := &entries[i]
		d.Index, d.Block = c.h.m.Cursor().Inbox().To+uint64(i), c.block(c.latest)
		d.Hash = d.Extend(hash)
		hash = d.Hash
	}
	c.must(cursor.InboxEvent(entries))
}

// wait mines a block at a later time.
func (c *l1) wait(ms int64) {
	c.h.t.Helper()
	c.latest++
	now := c.block(c.latest)
	now.TimeMs += ms
	c.must(cursor.L1Observed{Latest: now, Safe: now, Finalized: now, Ring: []cursor.BlockRef{now}})
}

func exitOf(sender byte, account uint64, asset uint32) cursor.Deposit {
	return cursor.Deposit{Address: command.Address{sender}, Account: account, Asset: asset, DeadlineMs: 1 << 40}
}

func depositOf(asset uint32, token byte, amount uint64) cursor.Deposit {
	return cursor.Deposit{Address: command.Address{1}, Asset: asset, Token: command.Address{token}, Amount: amount}
}

// creditDue proposes Credits as the leader does, and returns what then blocks the queue.
func (h *harness) creditDue() error {
	h.t.Helper()
	for {
		c := h.m.Creditable()
		if c.From == c.To {
			return c.Blocked
		}
		if err := h.credit(c.From, c.To); err != nil {
			h.t.Fatalf("credit %d to %d: %v", c.From, c.To, err)
		}
	}
}

// accept submits transitions that must be accepted.
func (h *harness) accept(f *flow, ts ...command.Transition) {
	h.t.Helper()
	var subs []command.Submission
	for _, t := range ts {
		subs = append(subs, f.submission(t))
	}
	for i, r := range h.submit(subs...).Receipts {
		if r.Status != session.Executed || r.Code != state.Accepted {
			h.t.Fatalf("%s: %s, %s", ts[i].Kind, r.Status, r.Code)
		}
	}
}

// sealedBatches seals the cut batches and the open one, and returns all batches after the setup's.
func (h *harness) sealedBatches() (all []*fsm.SealedBatch) {
	h.t.Helper()
	for s := h.m.Status(); !s.AllSealed(); s = h.m.Status() {
		seal := command.Seal{Number: s.Batch + 1, TimeMs: h.now(), ProgramVersion: s.ProgramVersion}
		h.must(command.TypeSeal, seal.Append(nil))
	}
	for n := uint64(2); n <= h.m.Position().Batch; n++ {
		b, err := h.m.Sealed(n)
		if err != nil {
			h.t.Fatal(err)
		}
		all = append(all, b)
	}
	return all
}

// paid returns the withdrawals of all batches, without their indices. It first replays the history as a recovery does.
func (h *harness) paid() (all []batch.Withdrawal) {
	h.t.Helper()
	first, err := h.m.Sealed(1)
	if err != nil {
		h.t.Fatal(err)
	}
	replayer := fsm.NewReplayer(testConfig())
	for _, b := range append([]*fsm.SealedBatch{first}, h.sealedBatches()...) {
		if _, err = replayer.Add(b.Header, b.Payload); err != nil {
			h.t.Fatal(err)
		}
		ws, err := b.Withdrawals()
		if err != nil {
			h.t.Fatal(err)
		}
		for _, w := range ws {
			all = append(all, batch.Withdrawal{Asset: w.Asset, Address: w.Address, Amount: w.Amount})
		}
	}
	return all
}

func (h *harness) wantPaid(want ...batch.Withdrawal) {
	h.t.Helper()
	if got := h.paid(); !slices.Equal(got, want) {
		h.t.Errorf("withdrawals %v, want %v", got, want)
	}
}

// resting counts the orders of account 1.
func (h *harness) resting() (n int) {
	_ = h.m.Read(func(r *fsm.Reader) error {
		r.AccountOrders(1, 0, func(state.OrderKey, state.Order) bool { n++; return true })
		return nil
	})
	return n
}

func restingOrder(market uint32, side command.Side) command.Transition {
	return command.Transition{
		Kind: command.Place, Market: market, Account: 1, Side: side, Price: 1000 + 1000*uint64(side), Size: 10,
	}
}

// One command cancels every order that locks the asset, and no other: in open and halted markets, more than one
// cancel-all takes, across several batches, and although the state is at its record limit, and the asset at
// its withdrawal limit.
func TestExitCancelsWhatLocksTheAsset(t *testing.T) {
	const limit, orders = 8000, state.MaxTouched + 100
	h, f, chain := beginInbox(t, 2)
	halt := command.Transition{Kind: command.UpdateMarket, Market: 2, MakerFee: 3, TakerFee: 4, Status: command.Halted}
	h.accept(f, command.Transition{Kind: command.CreateMarket, Market: 2, Asset: 1, Quote: 2, Tick: 10, Lot: 10})
	pair := []command.Transition{restingOrder(1, command.Ask), restingOrder(2, command.Ask), restingOrder(1, command.Bid)}
	h.accept(f, append(slices.Repeat(pair, orders/2), halt)...)
	before := len(h.sealedBatches())
	chain.must(cursor.PayloadLimit{Bytes: limit})
	chain.must(cursor.Configured{Setting: cursor.SettingRecords, Value: 1})
	chain.must(cursor.WithdrawalLimited{Asset: 1, Daily: 1})
	chain.enqueue(exitOf(2, 1, 1), exitOf(1, 99, 1), exitOf(1, 0, 1), exitOf(1, 1, 7))
	if err := h.creditDue(); err != nil || h.resting() != orders/2*3 {
		t.Fatalf("requests without effect: %v, %d orders rest", err, h.resting())
	}
	chain.enqueue(exitOf(1, 1, 1), exitOf(1, 1, 1))
	restored := h.restart(testConfig())
	for _, x := range []*harness{h, restored} {
		if err := x.credit(4, 6); err != nil || x.resting() != orders/2 {
			t.Fatalf("%v, %d orders rest", err, x.resting())
		}
		x.wantPaid(batch.Withdrawal{Asset: 1, Address: command.Address{1}, Amount: 1_000_000})
	}
	if o := h.m.Cursor().Outflows(h.ms); len(o) != 1 || o[0].Forced != 1_000_000 {
		t.Errorf("outflows %+v", o)
	}
	batches := h.sealedBatches()[before:]
	if len(batches) < 2 || h.m.Position() != restored.m.Position() {
		t.Fatalf("%d batches; at %+v, restored at %+v", len(batches), h.m.Position(), restored.m.Position())
	}
	for _, b := range batches {
		ts, _ := batch.DecodePayload(b.Payload, batch.DefaultLimits())
		ts = slices.DeleteFunc(ts, func(t command.Transition) bool { return t.Kind != command.UpdateMarket })
		if len(b.Payload) > limit || len(ts) > 0 && ts[len(ts)-1] != halt {
			t.Errorf("batch %d has %d bytes, or does not end with the market halted", b.Header.Number, len(b.Payload))
		}
	}
}

// An exit whose cancels cost more than one batch may is spread over several.
func TestExitStaysWithinTheBatchCost(t *testing.T) {
	const most = fsm.MaxBatchCost / 5 // a cancel costs 1, and its order's record at least 4
	h, f, chain := beginInbox(t, 2)
	h.accept(f, slices.Repeat([]command.Transition{restingOrder(1, command.Ask)}, most+1)...)
	before := len(h.sealedBatches())
	chain.enqueue(exitOf(1, 1, 1))
	if err := h.creditDue(); err != nil || h.resting() != 0 {
		t.Fatalf("%v, %d orders rest", err, h.resting())
	}
	for _, b := range h.sealedBatches()[before:] {
		if b.Header.Transitions > most {
			t.Errorf("batch %d has %d transitions", b.Header.Number, b.Header.Transitions)
		}
	}
}

// The leader applies exits whoever holds the lease. A core in checked mode cannot see them coming, so its lease ends.
func TestExitUnderALease(t *testing.T) {
	for mode, want := range map[command.CoreMode]fsm.EndCause{command.Attested: "", command.Checked: fsm.EndInboxEntry} {
		h, f, chain := beginInbox(t, 2)
		h.accept(f, restingOrder(1, command.Ask))
		h.lead("primary", mode, command.SwitchOff)
		chain.enqueue(exitOf(1, 1, 1), depositOf(1, 1, 5))
		_ = h.m.Read(func(r *fsm.Reader) error {
			if c, ds := r.Creditable(), r.CreditableDeposits(); !c.Forced || len(ds) != 0 {
				t.Errorf("%s: %+v, and the holder is offered %v", mode, c, ds)
			}
			return nil
		})
		if err := h.creditDue(); err != nil || h.lease().Cause != want || h.balance(1) != 5 {
			t.Errorf("%s: %v, lease %+v, balance %d", mode, err, h.lease(), h.balance(1))
		}
		h.wantPaid(batch.Withdrawal{Asset: 1, Address: command.Address{1}, Amount: 1_000_000})
	}
}

func TestUncreditableDepositsAreReturned(t *testing.T) {
	h, f, chain := beginInbox(t, 2)
	owner := command.Address{1}
	blocked := func(want error, next uint64) {
		t.Helper()
		if err := h.creditDue(); !errors.Is(err, want) || h.m.Status().Deposits != next {
			t.Fatalf("%v at entry %d, want %v at %d", err, h.m.Status().Deposits, want, next)
		}
	}
	// The id belongs to another token, which never changes. That the token has another id does not matter.
	chain.enqueue(depositOf(1, 2, 7), depositOf(3, 3, 8), depositOf(4, 4, 9), depositOf(1, 1, math.MaxUint64))
	blocked(fsm.ErrDepositAsset, 1)
	h.accept(f, command.Transition{Kind: command.RegisterAsset, Asset: 3, Address: command.Address{3}})
	chain.wait(fsm.ReturnGrace.Milliseconds() - 10)
	blocked(fsm.ErrDepositAsset, 2)
	chain.wait(fsm.ReturnGrace.Milliseconds())
	blocked(nil, 4)
	h.wantPaid(batch.Withdrawal{Asset: 1, Address: owner, Amount: 7},
		batch.Withdrawal{Asset: 4, Address: owner, Amount: 9},
		batch.Withdrawal{Asset: 1, Address: owner, Amount: math.MaxUint64})
}

// A deposit that overflows the supply only before an exit is credited, because the program would refuse its return.
func TestExitMakesRoomInTheSupply(t *testing.T) {
	h, _, chain := beginInbox(t, 2)
	const amount = math.MaxUint64 - (accounts-1)*1_000_000
	chain.must(cursor.Contract{Version: 2, ExitDelayMs: 2000})
	chain.enqueue(exitOf(1, 1, 1), depositOf(1, 1, amount))
	chain.wait(100)
	if err := h.credit(0, 2); !errors.Is(err, fsm.ErrStaleCredit) {
		t.Fatalf("both in one command: %v", err)
	}
	if err := h.creditDue(); err != nil || h.balance(1) != amount {
		t.Fatalf("%v, balance %d", err, h.balance(1))
	}
}

// Program 1 passes a deposit whose id belongs to another token only by an asset that nobody can trade.
func TestProgram1ParksADeposit(t *testing.T) {
	h, f, chain := beginInbox(t, 1)
	chain.enqueue(depositOf(1, 2, 7), depositOf(1, 1, 5), depositOf(9, 2, 3))
	chain.wait(fsm.ReturnGrace.Milliseconds())
	if err := h.creditDue(); !errors.Is(err, fsm.ErrDepositAsset) || !strings.Contains(err.Error(), "without a market") {
		t.Fatalf("asset 2 has the token, and a market: %v", err)
	}
	h.accept(f, command.Transition{Kind: command.RegisterAsset, Asset: 8, Address: command.Address{2}})
	err := h.creditDue()
	if !errors.Is(err, fsm.ErrDepositAsset) || !strings.Contains(err.Error(), "--asset 9") || h.balance(1) != 1_000_005 {
		t.Fatalf("an id that is free waits for its own asset: %v, balance %d", err, h.balance(1))
	}
	_ = h.m.Read(func(r *fsm.Reader) error {
		if got := r.Balance(1, 8).Available; got != 7 {
			t.Errorf("%d are parked", got)
		}
		return nil
	})
	expectCode(h, f, state.WithdrawalLimit, withdrawal(8, 1, 9)) // L1 may list asset 8 for somebody else's token
	expectCode(h, f, state.Accepted, withdrawal(1, 1, 9))
}

// The cancels of an exit would end an import that is half done, so the exit waits, but not for long.
func TestExitWaitsForTheImport(t *testing.T) {
	h := newHarness(t, testConfig())
	h.minVersion = fsm.Version
	h.genesis(batch.PayloadTransitions)
	h.must(command.TypeActivate, command.Activate{MinVersion: fsm.Version, ProgramVersion: 2, AtBatch: 1}.Append(nil))
	f, chain, imports := &flow{session: h.openSession(1)}, &l1{h: h}, setup()
	imports[len(imports)-1] = restingOrder(1, command.Ask)
	imports[len(imports)-1].Kind = command.ImportOrder
	h.accept(f, imports...)
	chain.enqueue(exitOf(1, 1, 1))
	if err := h.creditDue(); err == nil || h.resting() != 1 {
		t.Fatalf("during the import: %v, %d orders rest", err, h.resting())
	}
	h.accept(f, command.Transition{Kind: command.ImportBalance, Account: 2, Asset: 1, Amount: 1})
	chain.wait(fsm.ReturnGrace.Milliseconds())
	if err := h.creditDue(); err != nil || h.resting() != 0 {
		t.Fatalf("after the grace period: %v, %d orders rest", err, h.resting())
	}
}

func TestDepositDepthCanBeChanged(t *testing.T) {
	h, _, chain := beginInbox(t, 1)
	chain.mine(0)
	chain.mine(0, 1)
	chain.mine(0, 1)
	chain.must(cursor.Configured{Setting: cursor.SettingDepositDepth, Value: 1})
	if err := h.creditDue(); err != nil || h.m.Status().Deposits != 1 {
		t.Fatalf("%v, %d credited", err, h.m.Status().Deposits)
	}
	chain.must(cursor.Configured{Setting: cursor.SettingDepositDepth, Unset: true})
	if chain.reorg(1); h.m.Status().Deposits != 0 {
		t.Error("a deposit from under the old depth survives its block")
	}
}

func TestFrozenBookIsNotExported(t *testing.T) {
	h, _, chain := beginInbox(t, 2)
	chain.must(cursor.Contract{Version: 2, Frozen: true})
	_, err := fsm.ExportBook(testConfig(), bytes.NewReader(h.snapshot()), 1, io.Discard)
	if !errors.Is(err, cursor.ErrFrozen) {
		t.Fatal(err)
	}
}

// Whatever values the transitions have, no payload exceeds the limit, and a restored replica cuts at the same places.
func TestPayloadsFitTheLimit(t *testing.T) {
	const limit = 3000
	for seed := range uint64(6) {
		h, f, chain := beginInbox(t, 2)
		chain.must(cursor.PayloadLimit{Bytes: limit})
		var restored *harness
		for round := range uint64(2) {
			var subs []command.Submission
			for i := range uint64(600) {
				x := number(seed, round<<32|i)
				tr := f.transition(x)
				switch wide := (x * 0x9e3779b97f4a7c15) >> (seed * 8); {
				case tr.Kind == command.CancelAll && seed%2 == 0:
					tr = command.Transition{Kind: command.OpenAccount, Account: wide, Address: command.Address{1}}
				case tr.Kind == command.Place:
					tr.ClientID = wide
				}
				subs = append(subs, f.submission(tr))
			}
			if h.submit(subs...); restored == nil {
				restored = h.restart(testConfig())
			} else {
				restored.submit(subs...)
			}
		}
		for _, x := range []*harness{h, restored} {
			(&l1{h: x}).enqueue(slices.Repeat([]cursor.Deposit{depositOf(1, 1, 1<<40)}, command.MaxCredit)...)
			if err := x.creditDue(); err != nil {
				t.Fatal(err)
			}
		}
		largest := 0
		for _, b := range h.sealedBatches() {
			largest = max(largest, len(b.Payload))
		}
		if restored.sealedBatches(); largest > limit || largest < limit/3 || h.m.Position() != restored.m.Position() {
			t.Errorf("seed %d: largest payload %d; at %+v and %+v", seed, largest, h.m.Position(), restored.m.Position())
		}
	}
}
