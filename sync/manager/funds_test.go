package manager

import (
	"context"
	"errors"
	"log/slog"
	"math/big"
	"testing"

	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// addressOnly is a signer that has an address and cannot sign.
type addressOnly [20]byte

func (a addressOnly) Address() [20]byte { return a }

func (a addressOnly) Sign(context.Context, *types.Transaction, uint64) (*types.Transaction, error) {
	return nil, errors.New("this account signs nothing")
}

// Both accounts spend from one budget: its alarm comes before it is spent, and new anchors end with it.
func TestBudget(t *testing.T) {
	machine := &fakeReplica{cursor: cursor.New()}
	a := &Anchorer{replica: &replica{parts: Parts{Machine: machine}, log: slog.New(slog.DiscardHandler), l1: &l1Reader{config: L1Config{
		Submitter: addressOnly{1}, Prover: addressOnly{2}, DailyBudget: big.NewInt(1000),
	}}}}
	a.funds.accounts = []Funds{{Spent: new(big.Int)}, {Spent: new(big.Int)}}
	spend := func(who int, wei int64) error {
		spent := a.funds.accounts[who].Spent
		spent.Add(spent, big.NewInt(wei))
		return a.checkBudget(t.Context())
	}
	if err := spend(0, 0); err != nil || len(a.Funds()) != 2 {
		t.Errorf("nothing spent: %v, %v", err, a.Funds())
	}
	if err := spend(0, 700); err != nil || a.Alarms() != 0 {
		t.Errorf("70 %% spent: %v, %d alarms", err, a.Alarms())
	}
	for range 2 {
		if err := spend(1, 120); err != nil || a.Alarms() != 1 {
			t.Errorf("more than 80 %% spent: %v, %d alarms", err, a.Alarms())
		}
	}
	if err := spend(0, 60); !errors.Is(err, ErrBudget) {
		t.Errorf("all spent: %v", err)
	}
	if err := machine.cursor.Apply(cursor.Configured{Setting: cursor.SettingDailyBudget, Value: 1}, cursor.Context{}); err != nil {
		t.Fatal(err)
	}
	if err := a.checkBudget(t.Context()); err != nil || a.Budget().Int64() != 1e9 {
		t.Errorf("under an operator's budget of %s: %v", a.Budget(), err)
	}
	machine.cursor, a.l1.config.DailyBudget = cursor.New(), nil
	if err := a.checkBudget(t.Context()); err != nil {
		t.Errorf("without a budget: %v", err)
	}
}
