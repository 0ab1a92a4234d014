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
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
	"github.com/holdfast-rollup/holdfast/sync/manager/internal/duty"
)

const (
	fundsInterval = 10 * time.Second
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
	Spent   *big.Int // wei, in the last day, or since this replica started
	Days    float64  // that the balance lasts at this pace
}

// funds are the two accounts' purses; the zero value is ready.
type funds struct {
	mu      sync.Mutex // guards the fields below
	purses  [2]cost.Purse
	baseFee *big.Int // of the newest L1 block that was looked at
	alarmed time.Time
	began   time.Time // of the first call of nowMs
}

// nowMs reads the monotonic clock, so that a step of the wall clock neither renews nor prolongs the day's budget. The
// caller holds mu.
func (f *funds) nowMs() int64 {
	if f.began.IsZero() {
		f.began = time.Now()
	}
	return f.began.UnixMilli() + time.Since(f.began).Milliseconds()
}

// watchFunds looks at the accounts' balances until ctx ends.
func (a *Anchorer) watchFunds(ctx context.Context) {
	for ctx.Err() == nil {
		if err := a.lookAtFunds(ctx); err != nil && ctx.Err() == nil {
			a.log.DebugContext(ctx, "the L1 accounts' balances cannot be read", slog.Any("error", err))
		}
		duty.Pause(ctx, fundsInterval, nil)
	}
}

func (a *Anchorer) lookAtFunds(ctx context.Context) error {
	for i, signer := range []layer1.Signer{a.l1.config.Submitter, a.l1.config.Prover} {
		balance, err := a.l1.config.Client.Balance(ctx, signer.Address(), layer1.Latest)
		if err != nil {
			return err
		}
		a.funds.mu.Lock()
		a.funds.purses[i].Note(balance, a.funds.nowMs())
		a.funds.mu.Unlock()
	}
	head, err := a.l1.config.Client.Block(ctx, layer1.Latest)
	if err != nil {
		return err
	}
	a.funds.mu.Lock()
	defer a.funds.mu.Unlock()
	a.funds.baseFee = head.BaseFee
	return nil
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

// Funds returns the balances and expenses of the accounts, commits first; none before their balances were read, or without an
// L1.
func (a *Anchorer) Funds() []Funds {
	if a == nil {
		return nil
	}
	f := &a.funds
	f.mu.Lock()
	defer f.mu.Unlock()
	var out []Funds
	for i, kind := range []cursor.Kind{cursor.Commit, cursor.Verify} {
		p := &f.purses[i]
		if p.Balance() == nil {
			continue
		}
		out = append(out, Funds{Kind: kind, Balance: p.Balance(), Spent: p.Spent(), Days: p.Days(f.nowMs())})
	}
	return out
}

// Budget returns the sum that the accounts may spend in a day, in wei; 0 for any sum.
func (a *Anchorer) Budget() *big.Int {
	if a == nil {
		return new(big.Int)
	}
	return layer1.Cap(a.parts.Machine.Cursor(), cursor.SettingDailyBudget, cmp.Or(a.l1.config.DailyBudget, new(big.Int)))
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
