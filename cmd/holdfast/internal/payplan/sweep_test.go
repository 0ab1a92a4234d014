package payplan

import (
	"errors"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/book"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

type step = command.Transition

// collector is that of a sweep after batch 4, of the contract at the zero address.
const collector = 1<<63 | 4

func sweepFacts() SweepFacts {
	return SweepFacts{
		BookRoot: [32]byte{1}, BookSupply: map[uint32]uint64{1: 100, 9: 5}, To: alice,
		TakesDeposits: map[uint32]bool{1: false, 2: false},
	}
}

func TestSweepRefusals(t *testing.T) {
	for want, edit := range map[error]func(*SweepFacts){
		nil:               func(*SweepFacts) {},
		ErrNewContract:    func(f *SweepFacts) { f.GenesisRoot = f.BookRoot },
		ErrOtherCluster:   func(f *SweepFacts) { f.ClusterLineage = []byte{1} },
		ErrQueuedDeposits: func(f *SweepFacts) { f.Queued = 1 },
		ErrOpenDeposits:   func(f *SweepFacts) { f.TakesDeposits[2] = true },
	} {
		f := sweepFacts()
		edit(&f)
		if _, err := NewSweep(f); !errors.Is(err, want) {
			t.Errorf("%v, want %v", err, want)
		}
	}
}

// newSweep returns a sweep of these records. Assets 1 and 2 are listed, and 9 is not.
func newSweep(t *testing.T, into uint64, records ...step) *Sweep {
	t.Helper()
	s, err := NewSweep(sweepFacts())
	for _, r := range records {
		err = errors.Join(err, s.Add(r))
	}
	same(t, "error", err, nil)
	s.Collector = into
	return s
}

func TestSweepEmptiesTheBook(t *testing.T) {
	records := []step{{Kind: command.CreateMarket, Market: 3, MakerFee: 4, TakerFee: 5}}
	for i := range 2 {
		records = append(records, step{Kind: command.ImportAccount, Account: uint64(7 + i)})
		for range state.MaxTouched + i {
			records = append(records, step{Kind: command.ImportOrder, Account: uint64(7 + i)})
		}
	}
	unlock := []step{
		{Kind: command.UpdateMarket, Market: 3, MakerFee: 4, TakerFee: 5, Status: command.CancelOnly, Explicit: true},
		{Kind: command.CancelAll, Account: 7},
		{Kind: command.CancelAll, Account: 8},
		{Kind: command.CancelAll, Account: 8},
	}
	balances, c := []Balance{{state.FeeAccount, 1, 10}, {7, 9, 5}, {8, 1, 90}}, uint64(collector)
	same(t, "without a collector", newSweep(t, 0, records...).Plan(balances), append(unlock,
		step{Kind: command.Withdraw, Asset: 1, Amount: 10, Address: alice, Status: command.FromFees},
		step{Kind: command.Withdraw, Account: 8, Asset: 1, Amount: 90, Address: alice}))

	s, fees := newSweep(t, c, records...), command.NewTransfer(state.FeeAccount, c, 1, 10)
	fees.Status = command.FromFees
	same(t, "while others have money", s.Plan(append(balances, Balance{c, 2, 3})),
		append(unlock, fees, command.NewTransfer(8, c, 1, 90)))
	same(t, "then", s.Plan([]Balance{{7, 9, 5}, {c, 1, 100}}),
		[]step{{Kind: command.Withdraw, Account: c, Asset: 1, Amount: 100, Address: alice}})
	same(t, "at the end", s.Plan([]Balance{{7, 9, 5}}), nil)
}

func TestSweepNeedsTheBooksSupply(t *testing.T) {
	for name, c := range map[string]struct {
		withdrawn map[Payee]uint64
		want      error
	}{
		"an earlier run took the rest": {map[Payee]uint64{{alice, 1}: 40}, nil},
		"a customer took the rest":     {map[Payee]uint64{{bob, 1}: 40}, &SupplyError{1, 100, 60}},
		"more than the book":           {map[Payee]uint64{{alice, 1}: 41}, &SupplyError{1, 100, 101}},
		"an asset that the book lacks": {map[Payee]uint64{{alice, 1}: 40, {alice, 2}: 1}, &SupplyError{2, 0, 1}},
	} {
		same(t, name, newSweep(t, 0).Check([]Balance{{7, 1, 60}}, c.withdrawn), c.want)
	}
	s, err := NewSweep(SweepFacts{TakesDeposits: map[uint32]bool{1: false}})
	same(t, "without an exported book", errors.Join(err, s.Check([]Balance{{7, 1, 60}}, nil)), nil)
}

func TestCollectorNamesItsSweep(t *testing.T) {
	f := SweepFacts{Contract: bob}
	batch, ok := f.BeganAfter(f.CollectorAfter(77))
	_, foreign := f.BeganAfter(collector)
	same(t, "its own, and another contract's", []any{batch, ok, foreign}, []any{uint32(77), true, false})

	own, other := step{Kind: command.OpenAccount, Account: collector}, step{Kind: command.OpenAccount, Account: collector + 1}
	same(t, "the other was opened first", errors.Is(newSweep(t, collector).Follow(other), ErrOtherSweep), true)
	s := newSweep(t, collector)
	same(t, "the other was opened later", errors.Join(s.Follow(own), s.Follow(other)), nil)
}

// What is new since the sweep began is swept too.
func TestSweepFollowsTheHistory(t *testing.T) {
	s := newSweep(t, collector, step{Kind: command.ImportAccount, Account: 7})
	for _, accepted := range []step{
		{Kind: command.Deposit, Account: 7},
		{Kind: command.Deposit, Account: 8},
		{Kind: command.RegisterAsset, Asset: 2},
		{Kind: command.CreateMarket, Market: 3},
		{Kind: command.Place, Account: 8},
		{Kind: command.Amend},
	} {
		same(t, "error", s.Follow(accepted), nil)
	}
	present := []Balance{{8, 2, 5}}
	same(t, "steps", s.Plan(present), []step{
		{Kind: command.UpdateMarket, Market: 3, Status: command.CancelOnly, Explicit: true},
		{Kind: command.CancelAll, Account: 8},
		command.NewTransfer(8, collector, 2, 5),
	})
	records, _, err := s.Book(present, nil, 0)
	same(t, "book", []any{describe(records), err}, []any{[][]uint64{{7}, {8}, {2, 5}, {}, {8, 2, 5}}, nil})
}

// describe lists a book's supplies, balances and orders as rows of numbers.
func describe(records []book.Record) (rows [][]uint64) {
	for _, r := range records {
		t := r.Transition
		rows = append(rows, map[command.Kind][]uint64{
			command.RegisterAsset: {uint64(t.Asset), r.Supply}, command.CreateMarket: {}, command.ImportAccount: {t.Account},
			command.ImportBalance: {t.Account, uint64(t.Asset), t.Amount}, command.ImportOrder: {t.Order, 0, 0, t.ClientID},
		}[t.Kind])
	}
	return rows
}

func TestBookHasWhatWasMoved(t *testing.T) {
	type rows = [][]uint64
	c := uint64(collector)
	balance := func(account uint64, asset uint32, amount uint64) step {
		return step{Kind: command.ImportBalance, Account: account, Asset: asset, Amount: amount}
	}
	order := func(id, account uint64, side command.Side) step {
		return step{Kind: command.ImportOrder, Market: 3, Order: id, Account: account, Side: side, ClientID: 5}
	}
	start := []step{
		{Kind: command.RegisterAsset, Asset: 1},
		{Kind: command.RegisterAsset, Asset: 9},
		{Kind: command.CreateMarket, Market: 3, Asset: 1, Quote: 9},
		{Kind: command.ImportAccount, Account: 7},
		{Kind: command.ImportAccount, Account: 8},
		balance(0, 1, 10), balance(7, 1, 60), balance(7, 9, 5), balance(8, 1, 30),
		order(21, 7, command.Ask), order(22, 7, command.Bid), order(23, 8, command.Ask),
	}
	open, cancel := step{Kind: command.OpenAccount, Account: c}, step{Kind: command.Cancel, Order: 21}
	move := func(account, amount uint64) step { return command.NewTransfer(account, c, 1, amount) }
	pay := func(account, amount uint64, to [20]byte) step {
		return step{Kind: command.Withdraw, Account: account, Asset: 1, Amount: amount, Address: to}
	}
	exit := step{Kind: command.InboxExit, Account: 7, Asset: 1, Amount: 60, Address: bob}
	all := []step{open, {Kind: command.UpdateMarket}, cancel, move(0, 10), move(7, 60), move(8, 30), pay(c, 100, alice)}
	whole := rows{{1, 100}, {9, 5}, {}, {7}, {8}, {8, 1, 10}, {7, 1, 60}, {7, 9, 5}, {8, 1, 30}}
	orders := rows{{21, 0, 0, 5}, {22, 0, 0, 0}, {23, 0, 0, 5}}
	for name, x := range map[string]struct {
		history   []step
		present   []Balance // besides the unlisted one
		withdrawn uint64
		want      rows
		dropped   int
		err       error
	}{
		"before":      {present: []Balance{{0, 1, 10}, {7, 1, 60}, {8, 1, 30}}, want: append(whole, orders...)},
		"halfway":     {history: all[:5], present: []Balance{{8, 1, 30}, {c, 1, 70}}, want: append(whole, orders...)},
		"undisturbed": {history: all, withdrawn: 100, want: append(whole, orders...)},
		"a forced exit": {
			history: []step{open, move(0, 10), exit, move(8, 30), pay(c, 40, alice)}, withdrawn: 40, dropped: 1,
			want: rows{{1, 40}, {9, 5}, {}, {7}, {8}, {8, 1, 10}, {7, 9, 5}, {8, 1, 30}, {22, 0, 0, 5}, {23, 0, 0, 5}},
		},
		"a trader's cancel": {
			history: append([]step{{Kind: command.UpdateMarket}, open, cancel}, all[3:]...), withdrawn: 100, dropped: 1,
			want: append(whole, []uint64{22, 0, 0, 5}, orders[2]),
		},
		"a late order": {history: append(all, step{Kind: command.Place}), withdrawn: 100, dropped: 3, want: whole},
		"a new account, and a gift to the signer": {
			history: []step{
				open,
				{Kind: command.OpenAccount, Account: 6},
				command.NewTransfer(8, 6, 1, 30), pay(6, 1, alice),
				move(6, 29), move(0, 10), move(7, 60), pay(c, 99, alice),
			}, withdrawn: 100, dropped: 1,
			want: rows{{1, 99}, {9, 5}, {}, {7}, {8}, {6}, {8, 1, 10}, {6, 1, 29}, {7, 1, 60}, {7, 9, 5}, orders[0], orders[1]},
		},
		"an earlier withdrawal": {history: all, withdrawn: 101, err: ErrWithdrewBefore},
		"a robbed collector":    {history: append(all[:6:6], pay(c, 100, bob)), err: ErrCollector},
	} {
		s := newSweep(t, c, start...)
		for _, accepted := range x.history {
			same(t, name, s.Follow(accepted), nil)
		}
		present, withdrawn := append(x.present, Balance{7, 9, 5}), map[Payee]uint64{{alice, 1}: x.withdrawn}
		records, dropped, err := s.Book(present, withdrawn, 8)
		same(t, name, []any{describe(records), dropped, errors.Is(err, x.err), s.Opened(), s.Moved()},
			[]any{x.want, x.dropped, true, x.history != nil, x.history != nil})
		for _, heir := range []uint64{state.FeeAccount, 5} {
			if _, _, err = s.Book(present, withdrawn, heir); x.err == nil && !errors.Is(err, ErrNoHeir) {
				t.Errorf("%s: fees to account %d: %v", name, heir, err)
			}
		}
	}
}
