package undone

import (
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/effects"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// Review is what a replay would do.
type Review struct {
	Cursor      *cursor.Cursor // of the state that it was tried on
	FirstBatch  uint64         // the oldest removed one
	Transitions uint64         // that were removed
	Differences []Difference   // in order
	Changes     []Change       // of the balances, relative to those before the rollback
	// Withdrawals are those that are not left out, under their old indices. Some may be rejected.
	Withdrawals []batch.Withdrawal
}

// Difference is a removed transition that would have another result.
type Difference struct {
	Sequence      uint64
	Kind          command.Kind
	Account       uint64
	ClientID      uint64
	Market, Asset uint32 // of the amounts; 0 if the kind has none
	Outcome       Outcome
	Code          state.Code // of OutcomeRejected
	Was, Is       Result
}

// Outcome says in which way a result differs.
type Outcome string

// The outcomes.
const (
	OutcomeExcepted Outcome = "excepted" // the operator leaves it out
	OutcomeRejected Outcome = "rejected"
	OutcomeChanged  Outcome = "changed"  // it runs, with other fills or another amount
	OutcomeNeedless Outcome = "needless" // a cancel or an amend whose order is gone, or small enough already
	OutcomeLater    Outcome = "later"    // an entry of the L1 queue that the leader consumes after the resume
)

// Result has the amounts of a receipt, or those of an entry of the L1 queue.
type Result struct{ Filled, Quote, Fee, Remaining, Amount uint64 }

func resultOf(t *command.Transition, r *state.Receipt) Result {
	result := Result{Filled: r.Filled, Quote: r.QuoteFilled, Remaining: r.Remaining, Amount: t.Amount}
	for i := range r.Fills {
		result.Fee += r.Fills[i].TakerFee
	}
	return result
}

// Machine is the state machine: *fsm.Machine.
type Machine interface {
	TryRedo(except command.Exceptions) (*fsm.RedoTrial, error)
}

// ErrException says that an exception leaves nothing out, so it is probably mistyped.
var ErrException = errors.New("it would leave nothing out")

// ReviewReplay tries a replay on a copy of the state. Errors: ErrException, and those of [fsm.Machine.TryRedo].
func ReviewReplay(machine Machine, except command.Exceptions) (Review, error) {
	trial, err := machine.TryRedo(except)
	if err != nil {
		return Review{}, err
	}
	r := reviewer{
		Cursor: trial.Cursor, FirstBatch: trial.Batches[0].Number, trial: trial, except: except,
		balances: tally{}, created: map[uint32]state.Market{},
		usedAccounts: make([]bool, len(except.Accounts)), usedRanges: make([]bool, len(except.Sequences)),
	}
	if err = trial.Run(r.executed, r.settled); err != nil {
		return Review{}, err
	}
	if i := slices.Index(r.usedAccounts, false); i >= 0 {
		return Review{}, fmt.Errorf("account %d has no removed order, transfer or withdrawal: %w",
			except.Accounts[i], ErrException)
	}
	if i := slices.Index(r.usedRanges, false); i >= 0 {
		return Review{}, fmt.Errorf("sequence %d is not of a removed transition, or is that of a cancel or of an entry of "+
			"the L1 queue, which always stay: %w", except.Sequences[i].From, ErrException)
	}
	r.Changes = r.balances.changes()
	return r.Review, nil
}

// reviewer compares the results of a trial with the old ones.
type reviewer struct {
	Review
	trial  *fsm.RedoTrial
	except command.Exceptions

	effects  effects.Effects
	balances tally
	created  map[uint32]state.Market // by removed transitions, which may be left out
	amount   uint64                  // of the entry of the L1 queue that was consumed last

	usedAccounts, usedRanges []bool
}

// Market implements effects.Markets for the old transitions.
func (r *reviewer) Market(id uint32) (state.Market, bool) {
	if m, ok := r.created[id]; ok {
		return m, true
	}
	return r.trial.Market(id)
}

func (r *reviewer) executed(_ int, t *command.Transition, receipt *state.Receipt, after *state.Native) {
	r.effects.Compute(t, receipt, after)
	if r.balances.add(r.effects.Postings, false); t.Kind.FromInbox() {
		r.amount = t.Amount
	}
}

func (r *reviewer) settled(x *fsm.Removed, done *fsm.Redone) {
	t := &x.Transition
	if r.Transitions++; t.Kind == command.CreateMarket {
		r.created[t.Market] = state.Market{Base: t.Asset, Quote: t.Quote}
	}
	r.effects.Compute(t, x.Receipt, r)
	r.balances.add(r.effects.Postings, true)
	if t.Kind == command.Withdraw && !done.Excepted {
		r.Withdrawals = append(r.Withdrawals,
			batch.Withdrawal{Index: x.Receipt.Order, Asset: t.Asset, Address: t.Address, Amount: t.Amount})
	}
	if done.Excepted {
		r.noteExceptions(x)
	}
	d := Difference{Sequence: x.Sequence, Kind: t.Kind, Account: t.Account, ClientID: t.ClientID, Code: done.Code}
	if d.Was, d.Asset = resultOf(t, x.Receipt), t.Asset; len(r.effects.Orders) > 0 {
		d.Market = r.effects.Orders[0].Market
	}
	if d.Outcome, d.Is = r.compare(x, done); d.Outcome != "" {
		r.Differences = append(r.Differences, d)
	}
}

// compare returns no outcome if a transition has its old result.
func (r *reviewer) compare(x *fsm.Removed, done *fsm.Redone) (Outcome, Result) {
	t := &x.Transition
	switch {
	case done.Excepted:
		return OutcomeExcepted, Result{}
	case done.Code != state.Accepted:
		return OutcomeRejected, Result{}
	case done.Sequence == 0 && t.Kind.FromInbox():
		return OutcomeLater, Result{}
	case done.Sequence == 0:
		return OutcomeNeedless, Result{}
	case t.Kind.FromInbox() && r.amount != t.Amount:
		return OutcomeChanged, Result{Amount: r.amount}
	case done.Receipt != nil && (done.Receipt.Remaining != x.Receipt.Remaining ||
		!slices.EqualFunc(done.Receipt.Fills, x.Receipt.Fills, sameTrade)):
		return OutcomeChanged, resultOf(t, done.Receipt)
	}
	return "", Result{}
}

func sameTrade(a, b state.Fill) bool {
	a.Maker, a.Taker = b.Maker, b.Taker // orders may have new ids
	return a == b
}

func (r *reviewer) noteExceptions(x *fsm.Removed) {
	if i, found := r.except.Range(x.Sequence); found {
		r.usedRanges[i] = true
	}
	for _, account := range x.Transition.Accounts() {
		if i, found := slices.BinarySearch(r.except.Accounts, account); found {
			r.usedAccounts[i] = true
		}
	}
}
