package fsm_test

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

const thief = 4

// venue is a machine of the newest version, with its traders' own record of what they were told.
type venue struct {
	*harness
	flow     *flow
	random   *rand.Rand
	clientID uint64
	told     []session.Receipt // the accepted ones
}

func newVenue(t *testing.T, seed uint64) *venue {
	t.Helper()
	h := newHarness(t, testConfig())
	h.minVersion, h.limits.RecentVersions = fsm.Version, 16
	return &venue{harness: h, flow: h.begin(batch.PayloadTransitions), random: rand.New(rand.NewPCG(seed, 0))}
}

func (x *venue) send(ts ...command.Transition) (last session.Receipt) {
	for _, t := range ts {
		last = x.ackedSubmit(x.flow, []command.Submission{x.flow.submission(t)}).Receipts[0]
		if last.Status != session.Executed {
			x.flow.next--
		} else if last.Code == state.Accepted {
			last.Fills, last.Reductions = slices.Clone(last.Fills), slices.Clone(last.Reductions)
			x.told = append(x.told, last)
		}
	}
	return last
}

func (x *venue) order(account uint64, side command.Side, price, size uint64) command.Transition {
	x.clientID++
	return command.Transition{
		Kind: command.Place, Market: 1, Account: account, Side: side, Price: price, Size: size, ClientID: x.clientID,
	}
}

func status(s command.MarketStatus) command.Transition {
	return command.Transition{Kind: command.UpdateMarket, Market: 1, Status: s | command.KeepFees}
}

// trade sends random transitions of the first accounts, in some batches of which the last stays open.
func (x *venue) trade(traders uint64, batches int) {
	for b := range batches {
		if b > 0 {
			x.seal()
		}
		x.send(status(command.Open))
		for range 40 {
			x.send(x.draw(1 + x.random.Uint64N(traders)))
		}
	}
}

func (x *venue) draw(account uint64) command.Transition {
	n := x.random.Uint64N
	t := x.order(account, command.Side(n(2)), 1000+10*n(8), 10*(1+n(9)))
	t.STP = command.STP(n(5))
	var own []uint64
	_ = x.m.Read(func(r *fsm.Reader) error {
		r.AccountOrders(account, 0, func(_ state.OrderKey, o state.Order) bool { own = append(own, o.ClientID); return true })
		return nil
	})
	switch kind := n(40); {
	case kind < 4:
		t.TIF = command.TIF(n(4))
	case kind < 6:
		t.Type = command.Market
	case kind < 18 && len(own) > 0:
		t.Kind, t.ClientID, t.Status = command.Amend, own[n(uint64(len(own)))], command.AddSize
		if t.Price *= n(2); kind < 11 {
			t.Kind = command.Cancel
		}
	case kind == 18:
		return command.Transition{Kind: command.Withdraw, Account: account, Asset: 2, Amount: 1 + n(50), Address: command.Address{9}}
	case kind == 19:
		return status(command.MarketStatus(n(12) / 10 * (1 + n(2))))
	}
	return t
}

type resting struct {
	account, price, size uint64
	side                 command.Side
}

// holdings has the orders by client id, and the total balances by account and asset.
type holdings struct {
	orders   map[uint64]resting
	balances map[[2]uint64]int64
	status   command.MarketStatus
}

func (x *venue) book() holdings {
	b := holdings{orders: map[uint64]resting{}, balances: map[[2]uint64]int64{}}
	_ = x.m.Read(func(r *fsm.Reader) error {
		for account := range uint64(accounts + 1) {
			r.AccountOrders(account, 0, func(k state.OrderKey, o state.Order) bool {
				b.orders[o.ClientID] = resting{account, k.Price, o.Remaining, k.Side}
				return true
			})
			for _, asset := range []uint32{1, 2} {
				have := r.Balance(account, asset)
				b.balances[[2]uint64{account, uint64(asset)}] = int64(have.Available + have.Locked)
			}
		}
		m, _ := r.Market(1)
		b.status = m.Status
		return nil
	})
	return b
}

func (x *venue) record(ev cursor.Event) {
	x.t.Helper()
	x.must(command.TypeCursor, cursor.Append(nil, ev))
}

// rollBackClosed rolls back as the leader does for an operator.
func (x *venue) rollBackClosed(to uint64) {
	x.t.Helper()
	x.record(cursor.ClosedByRollback(to, fsm.Version))
	if r := x.rollback(to); r.Err != nil {
		x.t.Fatal(r.Err)
	}
}

func (x *venue) resume() {
	x.t.Helper()
	x.record(cursor.Resuming{Scope: cursor.ScopeIntake, Kinds: []cursor.HaltKind{cursor.HaltRolledBack}})
}

func (x *venue) beginRedo(except command.Exceptions) error {
	begin := command.Redo{Begins: true, Doubts: x.m.Cursor().Doubts(), Except: except, TimeMs: x.now()}
	return x.apply(command.TypeRedo, begin.Append(nil)).Err
}

// redo runs a redo to its end, with a restart from a snapshot before each command.
func (x *venue) redo(except command.Exceptions) {
	x.t.Helper()
	x.harness = x.restart(testConfig())
	if err := x.beginRedo(except); err != nil {
		x.t.Fatal(err)
	}
	for x.harness = x.restart(testConfig()); x.m.Status().Redo.Running; x.harness = x.restart(testConfig()) {
		x.must(command.TypeRedo, command.Redo{TimeMs: x.now()}.Append(nil))
	}
}

func (x *venue) wantBook(want holdings) {
	x.t.Helper()
	if got := x.book(); !reflect.DeepEqual(got, want) {
		x.t.Fatalf("the book is\n%v, want\n%v", got, want)
	}
}

func eachSeed(t *testing.T, test func(*testing.T, *venue)) {
	t.Helper()
	for seed := range uint64(30) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { test(t, newVenue(t, seed)) })
	}
}

func TestARedoOfEverythingRestoresTheRoot(t *testing.T) {
	eachSeed(t, func(t *testing.T, x *venue) {
		t.Helper()
		x.trade(accounts, 6)
		x.seal()
		before := x.m.Position().Root
		x.rollBackClosed(4)
		x.rollBackClosed(2) // the operator has found an earlier theft
		x.redo(command.Exceptions{})
		x.resume()
		if x.seal(); x.m.Position().Root != before {
			t.Error("the root differs")
		}
	})
}

func TestProtectiveActsSurviveEveryRollback(t *testing.T) {
	eachSeed(t, func(t *testing.T, x *venue) {
		t.Helper()
		x.trade(accounts, 2)
		x.seal()
		want := x.book()
		x.told = nil
		x.trade(accounts, 3)
		if last := x.book().status; want.status != command.Halted && last != command.Open {
			want.status = last
		}
		for _, r := range x.told {
			for _, cut := range r.Reductions {
				if o, rests := want.orders[cut.ClientID]; rests {
					o.size = min(o.size, cut.Remaining)
					want.orders[cut.ClientID] = o
				}
			}
		}
		maps.DeleteFunc(want.orders, func(_ uint64, o resting) bool { return o.size == 0 })
		if x.random.IntN(2) == 0 {
			x.rollback(2) // as after a reorg
		} else {
			x.rollBackClosed(3)
			x.rollback(2)
			x.harness = x.restart(testConfig())
			x.resume()
		}
		x.wantBook(want)
		x.seal()
	})
}

func TestARedoSparesEverybodyButTheThiefsCounterparties(t *testing.T) {
	eachSeed(t, func(t *testing.T, x *venue) {
		t.Helper()
		x.trade(thief-1, 2)
		x.seal()
		thiefHad := x.book().balances
		x.told = nil
		x.trade(thief, 4)
		want := x.book()
		maps.DeleteFunc(want.orders, func(_ uint64, o resting) bool { return o.account == thief })
		for _, r := range x.told {
			for _, f := range r.Fills {
				if f.MakerAccount == thief || f.TakerAccount == thief {
					want.undo(f)
				}
			}
		}
		want.balances[[2]uint64{thief, 2}] = thiefHad[[2]uint64{thief, 2}] // with the withdrawals
		x.rollBackClosed(2)
		x.redo(command.Exceptions{Accounts: []uint64{thief}})
		x.wantBook(want)
		x.checkFates()
	})
}

func (b holdings) undo(f state.Fill) {
	bought := int64(1 - 2*int(f.TakerSide)) // by the taker
	b.balances[[2]uint64{f.TakerAccount, 1}] -= bought * int64(f.Size)
	b.balances[[2]uint64{f.MakerAccount, 1}] += bought * int64(f.Size)
	b.balances[[2]uint64{f.TakerAccount, 2}] += bought*int64(f.Quote) + int64(f.TakerFee)
	b.balances[[2]uint64{f.MakerAccount, 2}] -= bought*int64(f.Quote) - int64(f.MakerFee)
	b.balances[[2]uint64{state.FeeAccount, 2}] -= int64(f.TakerFee + f.MakerFee)
}

// checkFates checks that the newest rollback's runs lead from each order's old id to its present one.
func (x *venue) checkFates() {
	x.t.Helper()
	number := x.m.Cursor().RollbackCount()
	fates, err := x.m.Fates(number)
	removed, _ := x.m.Reverted(number)
	if err != nil || fates.Stage != fsm.StageFinal {
		x.t.Fatalf("stage %d: %v", fates.Stage, err)
	}
	old := map[uint64]command.Transition{}
	for _, b := range removed.Batches {
		_ = b.Each(func(r *fsm.Removed) error { old[r.Sequence] = r.Transition; return nil })
	}
	returned := map[uint64]command.Transition{}
	for _, run := range fates.Runs {
		for i := range run.Count {
			returned[run.As+i] = old[run.From+i]
		}
	}
	_ = x.m.Read(func(r *fsm.Reader) error {
		for account := range uint64(accounts + 1) {
			r.AccountOrders(account, fates.Record.AppliedTo, func(k state.OrderKey, o state.Order) bool {
				if returned[k.ID].ClientID != o.ClientID {
					x.t.Errorf("order %d has the client id %d, and is said to be %+v", k.ID, o.ClientID, returned[k.ID])
				}
				return true
			})
		}
		return nil
	})
}

func TestTheTrialOfARollbackShowsWhatItRemoves(t *testing.T) {
	x := newVenue(t, 1)
	x.trade(accounts, 2)
	x.seal()
	x.told = nil
	x.trade(accounts, 3)
	list := func(r fsm.Reverted, err error) (text []string) {
		if err != nil {
			t.Fatal(err)
		}
		for _, b := range r.Batches {
			_ = b.Each(func(r *fsm.Removed) error {
				text = append(text, fmt.Sprint(r.TimeMs, *r.Receipt))
				return nil
			})
		}
		return text
	}
	var want []string
	for _, r := range x.told {
		want = append(want, fmt.Sprint(r.TimeMs, r.Receipt))
	}
	before := list(x.m.TryRollback(2))
	x.rollBackClosed(2)
	x.record(cursor.RevertedAcked{Rollback: 1})
	if after := list(x.restart(testConfig()).m.StillReverted(1)); !slices.Equal(before, want) || !slices.Equal(after, want) {
		t.Errorf("the plan has\n%v, the rollback\n%v, and the traders\n%v", before, after, want)
	}
}

func TestTheTrialOfARedoExecutesTheSame(t *testing.T) {
	eachSeed(t, func(t *testing.T, x *venue) {
		t.Helper()
		x.trade(accounts, 4)
		x.rollBackClosed(1)
		except := command.Exceptions{Accounts: []uint64{thief}, Sequences: []command.SequenceRange{{From: 70, To: 80}}}
		trial, err := x.m.TryRedo(except)
		var tried []command.Transition
		if err == nil {
			err = trial.Run(func(_ int, t *command.Transition, _ *state.Receipt, _ *state.Native) {
				tried = append(tried, *t)
			}, func(*fsm.Removed, *fsm.Redone) {})
		}
		x.redo(except)
		_ = x.m.Read(func(r *fsm.Reader) error {
			if done := r.Unsealed(); err != nil || len(tried) == 0 || !slices.Equal(done[:len(tried)], tried) {
				t.Errorf("the trial executes\n%v (%v), and the redo\n%v", tried, err, done)
			}
			return nil
		})
	})
}

func TestALongRedoTakesStepsAndNoCancels(t *testing.T) {
	x := newVenue(t, 1)
	x.seal()
	for range 3 {
		for range 300 {
			x.harness.trade(x.flow, x.random.Uint64(), 24)
		}
		x.seal()
	}
	want := x.book()
	x.rollBackClosed(1)
	if err := x.beginRedo(command.Exceptions{}); err != nil || !x.m.Status().Redo.Running || x.m.Status().TakesCancels {
		t.Fatalf("after the first step: %v, %+v", err, x.m.Status())
	}
	if err := x.beginRedo(command.Exceptions{Accounts: []uint64{thief}}); !errors.Is(err, fsm.ErrRedoRunning) {
		t.Errorf("other exceptions: %v", err)
	}
	x.rollback(1) // as after a reorg; it stops the redo, and loses nothing
	x.redo(command.Exceptions{})
	if got := x.book(); !maps.Equal(got.balances, want.balances) {
		t.Errorf("the balances are %v, want %v", got.balances, want.balances)
	}
	if err := x.beginRedo(command.Exceptions{}); !errors.Is(err, fsm.ErrNothingToRedo) {
		t.Errorf("a second redo: %v", err)
	}
}

func TestARedoCreditsDepositsInTheirPlaces(t *testing.T) {
	x := newVenue(t, 1)
	chain := &l1{h: x.harness}
	x.seal()
	chain.mine(1, 200)
	if err := x.credit(0, 1); err != nil {
		t.Fatal(err)
	}
	const opened = 1 << 32
	x.send(x.order(opened, command.Ask, 1000, 300), x.order(1, command.Bid, 1000, 100))
	x.seal()
	before := x.m.Position().Root
	x.rollBackClosed(1)
	x.redo(command.Exceptions{})
	if x.seal(); x.m.Position().Root != before || x.balance(opened) == 300 {
		t.Errorf("the account of the deposit has %d, and the root differs: %t", x.balance(opened), x.m.Position().Root != before)
	}
}

func TestAnAdoptedBatchDoesNotBringACancelledOrderBack(t *testing.T) {
	x := newVenue(t, 1)
	x.seal()
	bid := x.order(1, command.Bid, 1000, 100)
	x.send(bid, x.order(2, command.Bid, 990, 100))
	x.seal()
	x.send(command.Transition{Kind: command.Cancel, Account: 1, ClientID: bid.ClientID}, status(command.CancelOnly))
	x.seal()
	want := x.book()
	returning, _ := x.m.Sealed(2)
	x.rollback(1) // as after a reorg
	x.record(cursor.RevertedAcked{Rollback: 1})
	x.harness = x.restart(testConfig())

	x.rollBackClosed(1) // L1 holds batch 2 after all
	if r := x.adopt(header(returning.Header), returning.Payload, 1<<10); r.Err != nil {
		t.Fatal(r.Err)
	}
	x.resume()
	x.wantBook(want)
	if fates, _ := x.m.Fates(1); len(fates.Runs) != 2 || fates.Runs[0].Count != 2 {
		t.Errorf("the runs are %+v; want the adopted batch and the cancel", fates.Runs)
	}
}

func TestAnUpdateOfAClosedClusterHasTheLastWord(t *testing.T) {
	x := newVenue(t, 1)
	x.seal()
	x.send(status(command.Halted))
	x.rollBackClosed(1)
	x.flow = &flow{session: x.openSession(2)}
	if r := x.send(x.order(1, command.Bid, 1000, 10)); r.Status != session.Halted {
		t.Errorf("a closed cluster answers an order with %s", r.Status)
	}
	x.send(status(command.Open))
	if x.resume(); x.book().status != command.Open {
		t.Error("the market is halted again")
	}
}

func TestARedoWaitsUntilNoRemovedBatchCanReturn(t *testing.T) {
	x := newVenue(t, 1)
	chain := &l1{h: x.harness}
	x.seal()
	x.send(x.order(1, command.Bid, 1000, 10))
	x.seal()
	x.must(command.TypeEpoch, command.Epoch{TimeMs: x.now()}.Append(nil))
	chain.mine(0)
	chain.commit(1, chain.block(1))
	chain.commit(2, chain.block(1))
	chain.mine(1)
	x.record(cursor.TakenBack{To: 1, Block: chain.block(2)})
	x.rollBackClosed(1)
	if err := x.beginRedo(command.Exceptions{}); !errors.Is(err, cursor.ErrRemovalNotFinal) {
		t.Fatalf("before the revert is final: %v", err)
	}
	chain.mine(2)
	if err := x.beginRedo(command.Exceptions{}); err != nil {
		t.Errorf("after that: %v", err)
	}
}

func TestARollbackWithoutReceiptsCloses(t *testing.T) {
	h := newHarness(t, testConfig())
	h.minVersion, h.limits.RetainedBytes, h.limits.RecentVersions = fsm.Version, 1, 16
	x := &venue{harness: h, flow: h.begin(batch.PayloadTransitions)}
	chain := &l1{h: h}
	x.seal()
	x.send(x.order(1, command.Bid, 1000, 10))
	x.seal()
	x.must(command.TypeEpoch, command.Epoch{TimeMs: x.now()}.Append(nil))
	chain.mine(0)
	chain.commit(1, chain.block(1))
	chain.commit(2, chain.block(1))
	if x.rollback(1); x.m.Cursor().HaltedFor(cursor.HaltRolledBack) != cursor.ScopeIntake|cursor.ScopeAnchoring {
		t.Errorf("the halts are %+v", x.m.Cursor().Halts())
	}
	if _, err := x.m.TryRedo(command.Exceptions{}); !errors.Is(err, fsm.ErrNoReceipts) {
		t.Errorf("a redo: %v", err)
	}
}

func TestARedoStopsTheSessionsAgainAndKeepsUsedIDs(t *testing.T) {
	x := newVenue(t, 1)
	x.seal()
	refusing := command.SessionOpen{Nonce: [16]byte{7}, Owner: "sequencer", TimeMs: x.now()}
	x.flow = &flow{session: x.must(command.TypeSessionOpen, fsm.RefuseUsed(refusing.Append(nil), 60_000)).Session}
	rule := func(acknowledged uint64) {
		c := command.SessionRollback{Session: x.flow.session, Stop: true, Acknowledged: acknowledged, TimeMs: x.now()}
		x.must(command.TypeSessionRollback, c.Append(nil))
	}
	rule(0)
	bid := x.order(1, command.Bid, 1000, 10)
	x.send(bid, x.order(2, command.Ask, 1000, 10))
	x.rollBackClosed(1)
	rule(1)
	x.redo(command.Exceptions{})
	x.resume()
	if r := x.send(x.order(1, command.Bid, 900, 10)); r.Code != state.RollbackUnacknowledged {
		t.Errorf("after the redo the session gets %s", r.Code)
	}
	rule(1)
	if r := x.send(bid); r.Code != state.DuplicateClientID {
		t.Errorf("the filled order, sent again, gets %s", r.Code)
	}
}

// Whatever is left out, no order trades with somebody whom it had not met, or for more.
func TestARedoMakesNoNewTrade(t *testing.T) {
	eachSeed(t, func(t *testing.T, x *venue) {
		t.Helper()
		x.trade(2, 1)
		x.seal()
		x.told = nil
		x.trade(2, 4)
		traded := map[[2]uint64]uint64{}
		var out []command.SequenceRange
		for _, r := range x.told {
			for _, f := range r.Fills {
				traded[[2]uint64{f.MakerClientID, f.TakerClientID}] += f.Size
			}
			if n := r.Receipt.Sequence; x.random.IntN(5) == 0 {
				out = append(out, command.SequenceRange{From: n, To: n})
			}
		}
		x.rollBackClosed(1)
		trial, err := x.m.TryRedo(command.NewExceptions(nil, out))
		if err != nil {
			t.Fatal(err)
		}
		err = trial.Run(func(_ int, _ *command.Transition, r *state.Receipt, _ *state.Native) {
			for _, f := range r.Fills {
				if pair := [2]uint64{f.MakerClientID, f.TakerClientID}; f.Size <= traded[pair] {
					traded[pair] -= f.Size
				} else {
					t.Errorf("the trade %+v is new", f)
				}
			}
		}, func(*fsm.Removed, *fsm.Redone) {})
		if err != nil {
			t.Error(err)
		}
	})
}

func TestACancelOfAClosedClusterSurvivesADeeperRollback(t *testing.T) {
	x := newVenue(t, 1)
	x.seal()
	bid := x.order(1, command.Bid, 1000, 100)
	x.send(bid)
	x.seal()
	x.send(command.Transition{Kind: command.Amend, Account: 1, ClientID: bid.ClientID, Price: 990, Size: 100})
	x.rollBackClosed(2)
	if r := x.send(command.Transition{Kind: command.Cancel, Account: 1, ClientID: bid.ClientID}); r.Code != state.Accepted {
		t.Fatal(r.Code)
	}
	x.rollBackClosed(1)
	if x.redo(command.Exceptions{}); len(x.book().orders) > 0 {
		t.Errorf("%v rest", x.book().orders)
	}
}

func TestAnAdoptedBatchMeetsTheCancelsOfAnEarlierRollback(t *testing.T) {
	x := newVenue(t, 1)
	x.seal()
	bid := x.order(1, command.Bid, 1000, 100)
	x.send(bid)
	x.seal()
	returning, _ := x.m.Sealed(2)
	x.send(command.Transition{Kind: command.Cancel, Account: 1, ClientID: bid.ClientID})
	x.rollBackClosed(2)
	x.rollBackClosed(1)
	x.resume()
	x.record(cursor.ClosedByRollback(1, fsm.Version))
	if r := x.adopt(header(returning.Header), returning.Payload, 1<<10); r.Err != nil {
		t.Fatal(r.Err)
	}
	if x.resume(); len(x.book().orders) > 0 {
		t.Errorf("%v rest", x.book().orders)
	}
}

func TestAnHonestHaltDoesNotBringAThiefsFeesBack(t *testing.T) {
	x := newVenue(t, 1)
	x.seal()
	stolen := x.send(command.Transition{Kind: command.UpdateMarket, Market: 1, MakerFee: 9000, TakerFee: 9000}).Receipt.Sequence
	x.send(status(command.Halted))
	x.rollBackClosed(1)
	x.redo(command.Exceptions{Sequences: []command.SequenceRange{{From: stolen, To: stolen}}})
	_ = x.m.Read(func(r *fsm.Reader) error {
		if m, _ := r.Market(1); m.MakerFee != 10 || m.Status != command.Halted {
			t.Errorf("the market is %+v", m)
		}
		return nil
	})
}

func TestNothingIsCalledGoneWhoseFateIsUnknown(t *testing.T) {
	h := newHarness(t, testConfig())
	h.minVersion = fsm.BaseVersion
	h.begin(batch.PayloadTransitions)
	h.rollback(0)
	h.must(command.TypeActivate, h.m.Status().Activation(fsm.Version, 1, h.now()).Append(nil))
	if fates, err := h.m.Fates(1); !errors.Is(err, fsm.ErrRevertedReleased) {
		t.Errorf("%+v, %v", fates, err)
	}
}
