package payplan

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// Refusals of a sweep.
var (
	ErrNewContract    = errors.New("this contract began with the book: name the old contract and the old cluster")
	ErrOtherCluster   = errors.New("the cluster at --endpoints is not the one that anchors on this contract")
	ErrQueuedDeposits = errors.New(
		"the contract has queued deposits that are in no book: let the cluster credit them, and export again")
	ErrOpenDeposits = errors.New("still takes deposits")
)

// SupplyError says that the money to sweep is not the book's. If somebody withdrew after the export, the new contract
// would pay that balance again.
type SupplyError struct {
	Asset       uint32
	Book, Found uint64
}

func (e *SupplyError) Error() string {
	return fmt.Sprintf("the book has %d of asset %d, and %d were found", e.Book, e.Asset, e.Found)
}

// SweepFacts describe an exported book, and the contract and the cluster that are to be emptied.
type SweepFacts struct {
	BookRoot, GenesisRoot           [32]byte
	BookSupply                      map[uint32]uint64
	ClusterLineage, ContractLineage []byte
	Queued                          uint64          // entries of the L1 queue that no batch has consumed
	TakesDeposits                   map[uint32]bool // has every listed asset
	To                              [20]byte        // gets the money
}

// Sweep plans to withdraw all balances of a book.
type Sweep struct {
	Supply  map[uint32]uint64 // of each listed asset, in the book
	Holders []uint64          // the fee account and the book's accounts

	to      [20]byte
	orders  map[uint64]int // how many an account has in the book
	markets []command.Transition
}

// NewSweep refuses a contract that can still get deposits, and above all the new cluster, which has the book's balances
// too.
func NewSweep(f SweepFacts) (*Sweep, error) {
	switch {
	case f.GenesisRoot == f.BookRoot:
		return nil, ErrNewContract
	case !bytes.Equal(f.ClusterLineage, f.ContractLineage):
		return nil, ErrOtherCluster
	case f.Queued != 0:
		return nil, ErrQueuedDeposits
	}
	s := &Sweep{Supply: map[uint32]uint64{}, Holders: []uint64{state.FeeAccount}, to: f.To, orders: map[uint64]int{}}
	for _, asset := range slices.Sorted(maps.Keys(f.TakesDeposits)) {
		if f.TakesDeposits[asset] {
			return nil, fmt.Errorf("asset %d %w: run `holdfast contract deposits close --asset %[1]d`",
				asset, ErrOpenDeposits)
		}
		s.Supply[asset] = f.BookSupply[asset]
	}
	return s, nil
}

// Add notes a record of the book. Each market becomes cancel-only, because a halted one refuses cancels.
func (s *Sweep) Add(t command.Transition) {
	switch t.Kind { //nolint:exhaustive // the other records need no step
	case command.CreateMarket:
		s.markets = append(s.markets, command.Transition{
			Kind: command.UpdateMarket, Market: t.Market, MakerFee: t.MakerFee, TakerFee: t.TakerFee,
			Status: command.CancelOnly,
		})
	case command.ImportAccount:
		s.Holders = append(s.Holders, t.Account)
	case command.ImportOrder:
		s.orders[t.Account]++
	}
}

// Payee is an address that gets withdrawals of an asset.
type Payee struct {
	Address [20]byte
	Asset   uint32
}

// Plan returns the transitions that withdraw the holders' present balances. With what earlier runs have withdrawn,
// those must be the book's supply; otherwise the error is a [*SupplyError].
func (s *Sweep) Plan(balances []Balance, withdrawn map[Payee]uint64) ([]command.Transition, error) {
	steps, found := slices.Clone(s.markets), map[uint32]uint64{}
	for _, account := range s.Holders {
		for range (s.orders[account] + state.MaxTouched - 1) / state.MaxTouched {
			steps = append(steps, command.Transition{Kind: command.CancelAll, Account: account})
		}
	}
	for _, b := range balances {
		if _, listed := s.Supply[b.Asset]; !listed {
			continue
		}
		t := command.Transition{
			Kind: command.Withdraw, Account: b.Account, Asset: b.Asset, Amount: b.Amount, Address: s.to,
		}
		if b.Account == state.FeeAccount {
			t.Status = command.FromFees
		}
		steps = append(steps, t)
		found[b.Asset] += b.Amount
	}
	for _, asset := range slices.Sorted(maps.Keys(s.Supply)) {
		if sum := found[asset] + withdrawn[Payee{s.to, asset}]; sum != s.Supply[asset] {
			return nil, &SupplyError{Asset: asset, Book: s.Supply[asset], Found: sum}
		}
	}
	return steps, nil
}
