package payplan

import (
	"bytes"
	"encoding/binary"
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
		"the contract has queued deposits that are in no book: let the cluster credit them first")
	ErrOpenDeposits   = errors.New("still takes deposits")
	ErrOtherSweep     = errors.New("another account has begun a sweep, and only that account can finish it")
	ErrNoHeir         = errors.New("the fee account holds fees, and no account of the book is named that gets them")
	ErrWithdrewBefore = errors.New("the signer withdrew before this sweep began; sign with an account that never did")
	ErrCollector      = errors.New("the collected money has not gone to the signer")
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

// SweepFacts describe the contract and the cluster that are to be emptied.
type SweepFacts struct {
	BookRoot, GenesisRoot           [32]byte          // the first is of the exported book
	BookSupply                      map[uint32]uint64 // nil without an exported book
	ClusterLineage, ContractLineage []byte
	Queued                          int             // entries of the L1 queue that must be consumed first
	TakesDeposits                   map[uint32]bool // has every listed asset
	To                              [20]byte        // gets the money
	Contract                        [20]byte
}

// CollectorAfter returns the id of a collector: the account in which a sweep gathers all balances, so that it needs one
// withdrawal for each asset. The upper half of the id comes from the contract's address, and the lower half is the batch
// after which the sweep began. So the cluster itself tells a later run where to continue.
func (f *SweepFacts) CollectorAfter(batch uint32) uint64 {
	return 1<<63 | uint64(binary.BigEndian.Uint32(f.Contract[:]))<<32 | uint64(batch)
}

// BeganAfter returns the batch after which the sweep with this collector began. ok is false for any other account.
func (f *SweepFacts) BeganAfter(account uint64) (batch uint32, ok bool) {
	return uint32(account), account == f.CollectorAfter(uint32(account))
}

// Sweep plans to withdraw all balances of listed assets. It gets the records of the state in which it began by Add, and
// the transitions since then by Follow.
type Sweep struct {
	Listed map[uint32]bool
	// Holders are the fee account and all others but the collector.
	Holders []uint64
	// Collector is 0 under program 1, which has no transfers. Each balance is then a withdrawal of its own.
	Collector uint64

	facts   SweepFacts
	records []command.Transition
	known   map[uint64]bool // accounts
	orders  map[uint64]int  // how many an account has
	ledger  ledger
}

// NewSweep refuses a contract that can still get deposits, and above all the new cluster, which has the book's balances
// too.
func NewSweep(f SweepFacts) (*Sweep, error) {
	switch {
	case f.BookSupply != nil && f.GenesisRoot == f.BookRoot:
		return nil, ErrNewContract
	case !bytes.Equal(f.ClusterLineage, f.ContractLineage):
		return nil, ErrOtherCluster
	case f.Queued != 0:
		return nil, ErrQueuedDeposits
	}
	s := &Sweep{
		Listed: map[uint32]bool{}, Holders: []uint64{state.FeeAccount}, facts: f, orders: map[uint64]int{},
		known: map[uint64]bool{},
		ledger: ledger{
			moved: map[holding]uint64{}, paid: map[uint32]uint64{}, released: map[uint32]uint64{}, cancelled: map[uint64]bool{},
		},
	}
	for _, asset := range slices.Sorted(maps.Keys(f.TakesDeposits)) {
		if f.TakesDeposits[asset] {
			return nil, fmt.Errorf("asset %d %w: run `holdfast contract deposits close --asset %[1]d`",
				asset, ErrOpenDeposits)
		}
		s.Listed[asset] = true
	}
	return s, nil
}

// Add notes a record, in the form of the transition that would import it. An order has its id. Add refuses the
// collector of an earlier sweep: this one would take the balances that are gathered there for one account's.
func (s *Sweep) Add(t command.Transition) error {
	s.records = append(s.records, t)
	if t.Kind == command.ImportOrder {
		s.orders[t.Account]++
	}
	if t.Kind != command.ImportAccount {
		return nil
	}
	if _, is := s.facts.BeganAfter(t.Account); is && !s.ledger.opened {
		return fmt.Errorf("%w: sign with 0x%x", ErrOtherSweep, t.Address)
	}
	s.Holders, s.known[t.Account] = append(s.Holders, t.Account), true
	return nil
}

// Payee is an address that gets withdrawals of an asset.
type Payee struct {
	Address [20]byte
	Asset   uint32
}

// Check compares the exported book's supply with the present balances and what the signer has withdrawn. If they differ,
// the error is a [*SupplyError]. Without an exported book there is nothing to compare.
func (s *Sweep) Check(balances []Balance, withdrawn map[Payee]uint64) error {
	found := map[uint32]uint64{}
	for _, b := range balances {
		found[b.Asset] += b.Amount
	}
	for _, asset := range slices.Sorted(maps.Keys(s.Listed)) {
		sum := found[asset] + withdrawn[Payee{s.facts.To, asset}]
		if want := s.facts.BookSupply[asset]; s.facts.BookSupply != nil && sum != want {
			return &SupplyError{Asset: asset, Book: want, Found: sum}
		}
	}
	return nil
}

// Plan returns the next transitions for the present balances, the collector's among them; none if all is withdrawn. A
// forced exit may overtake a step, so plan again after submitting them. The collector withdraws once nobody else has a
// balance.
func (s *Sweep) Plan(balances []Balance) []command.Transition {
	var moves, last []command.Transition
	for _, b := range balances {
		t := command.Transition{
			Kind: command.Withdraw, Account: b.Account, Asset: b.Asset, Amount: b.Amount, Address: s.facts.To,
		}
		switch {
		case !s.Listed[b.Asset]:
			continue
		case s.Collector == 0:
		case b.Account == s.Collector:
			last = append(last, t)
			continue
		default:
			t = command.NewTransfer(b.Account, s.Collector, b.Asset, b.Amount)
		}
		if b.Account == state.FeeAccount {
			t.Status = command.FromFees
		}
		moves = append(moves, t)
	}
	if len(moves) == 0 {
		return last
	}
	return append(s.unlock(), moves...)
}

// unlock returns the transitions that cancel all orders. Each market becomes cancel-only, because a halted one refuses
// cancels.
func (s *Sweep) unlock() (steps []command.Transition) {
	for _, t := range s.records {
		if t.Kind == command.CreateMarket {
			steps = append(steps, command.Transition{
				Kind: command.UpdateMarket, Market: t.Market, MakerFee: t.MakerFee, TakerFee: t.TakerFee,
				Status: command.CancelOnly, Explicit: true,
			})
		}
	}
	for _, account := range s.Holders {
		for range (s.orders[account] + state.MaxTouched - 1) / state.MaxTouched {
			steps = append(steps, command.Transition{Kind: command.CancelAll, Account: account})
		}
	}
	return steps
}
