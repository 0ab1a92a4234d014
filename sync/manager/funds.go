package manager

// What must hold here: no new anchor is begun once the accounts have spent the day's budget, and an alarm tells the operator
// before. The leader still looks after the anchors in flight: one that never lands costs nothing.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/big"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/anchoring"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
	"github.com/holdfast-rollup/holdfast/sync/manager/internal/duty"
)

const (
	fundsInterval = 10 * time.Second
	// balanceEvery is after how many blocks the balances are read again, if nothing was spent.
	balanceEvery = 8
	// budgetWarning is the share of the budget, in percent, from which its alarm is raised.
	budgetWarning = 80
	budgetAlarms  = 10 * time.Minute // between two
)

// ErrBudget says that the accounts have spent the budget of a day.
var ErrBudget = errors.New("the L1 budget of the day is spent")

// Funds are the balance and the expenses of an account that anchors.
type Funds struct {
	Kind    cursor.Kind
	Balance *big.Int // wei
	Spent   *big.Int // wei, in the last day
	Days    float64  // that the balance lasts at this pace
}

// funds has the last look at the two accounts; the zero value is ready.
type funds struct {
	mu       sync.Mutex // guards the fields below
	accounts []Funds    // commits first; replaced, never changed
	baseFee  *big.Int   // of the newest L1 block that was looked at
	alarmed  time.Time
	readAt   uint64 // block of the balances; only watchFunds uses it
}

// watchFunds looks at the accounts' balances and receipts until ctx ends.
func (a *Anchorer) watchFunds(ctx context.Context) {
	for spending := layer1.NewSpending(a.l1.contract); ctx.Err() == nil; {
		more, err := a.lookAtFunds(ctx, spending)
		if err != nil && ctx.Err() == nil {
			a.log.DebugContext(ctx, "the L1 accounts' funds cannot be read", slog.Any("error", err))
		}
		pause := fundsInterval
		if more {
			pause = time.Second
		}
		duty.Pause(ctx, pause, nil)
	}
}

func (a *Anchorer) lookAtFunds(ctx context.Context, spending *layer1.Spending) (more bool, _ error) {
	now, err := a.l1.contract.InspectHead(ctx, cursor.BlockRef{})
	if err != nil {
		return false, err
	}
	more, uncounted := spending.Poll(ctx, now, a.parts.Machine.Cursor())
	head, before := now.Block, a.Funds()
	due := before == nil || head.Number-a.funds.readAt >= balanceEvery
	accounts := []Funds{{Kind: cursor.Commit}, {Kind: cursor.Verify}}
	for i, signer := range []layer1.Signer{a.l1.config.Submitter, a.l1.config.Prover} {
		f := &accounts[i]
		spent, sinceMs := spending.Spent(signer.Address())
		if !due && spent.Cmp(before[i].Spent) == 0 {
			f.Balance = before[i].Balance
		} else if f.Balance, err = a.l1.config.Client.Balance(ctx, signer.Address(), head.View()); err != nil {
			return false, err
		}
		f.Spent, f.Days = spent, cost.Days(f.Balance, spent, head.TimeMs-sinceMs)
	}
	a.funds.mu.Lock()
	defer a.funds.mu.Unlock()
	if a.funds.accounts, a.funds.baseFee = accounts, head.BaseFee; due {
		a.funds.readAt = head.Number
	}
	return more, uncounted
}

// Fees returns L1's base fee and the most that an anchor may pay, in wei per gas; nil before the first look, or without an L1.
func (a *Anchorer) Fees() (base, most *big.Int) {
	if a == nil {
		return nil, nil
	}
	a.funds.mu.Lock()
	defer a.funds.mu.Unlock()
	return a.funds.baseFee, a.commits.MaxFeePerGas()
}

// Capped reports whether a cap on fees has lately prevented a bid for an anchor.
func (a *Anchorer) Capped() bool { return a != nil && (a.commits.Capped() || a.verifies.Capped()) }

// Funds returns the balances and expenses of the accounts, commits first; none before their balances were read, or without an
// L1.
func (a *Anchorer) Funds() []Funds {
	if a == nil {
		return nil
	}
	f := &a.funds
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.accounts)
}

// Budget returns the sum that the accounts may spend in a day, in wei; 0 for any sum.
func (a *Anchorer) Budget() *big.Int {
	if a == nil {
		return new(big.Int)
	}
	return anchoring.Cap(a.parts.Machine.Cursor(), cursor.SettingDailyBudget, cmp.Or(a.l1.config.DailyBudget, new(big.Int)))
}

// checkBudget refuses new anchors beyond the day's budget, and raises an alarm before it is spent.
func (a *Anchorer) checkBudget(ctx context.Context) error {
	budget := a.Budget()
	if budget.Sign() == 0 {
		return nil
	}
	spent := new(big.Int)
	for _, f := range a.Funds() {
		spent.Add(spent, f.Spent)
	}
	percent := new(big.Int).Div(new(big.Int).Mul(spent, big.NewInt(100)), budget)
	if percent.Cmp(big.NewInt(budgetWarning)) < 0 {
		return nil
	}
	f := &a.funds
	f.mu.Lock()
	alarm := time.Since(f.alarmed) > budgetAlarms
	if alarm {
		f.alarmed = time.Now()
	}
	f.mu.Unlock()
	if alarm {
		a.alarms.Add(1)
		a.log.ErrorContext(ctx, "L1 alarm: the budget of the day is nearly spent", slog.String("spent_wei", spent.String()),
			slog.String("budget_wei", budget.String()))
	}
	if spent.Cmp(budget) < 0 {
		return nil
	}
	return fmt.Errorf("%w: %s of %s wei; anchoring resumes as older costs leave the 24-hour window, or after `holdfast config set l1.daily_budget_gwei GWEI`", ErrBudget, spent, budget)
}
