package simulation

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/ethereum/go-ethereum/common"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/jepsen/models"
)

// Under version 2 of the program and the contract, traders also force exits through L1's queue.

// requestExits requests exits until ctx ends. A quarter come from a stranger, and must pay nothing. No balance is
// requested twice, so a request that a reorg has dropped never comes back.
func (s *simulation) requestExits(ctx context.Context) {
	for n, address := range s.traders.accounts {
		if !harness.Sleep(ctx, s.random.upTo(6*time.Second)) {
			return
		}
		sender := common.Address(address)
		if s.random.chance(25) {
			sender = stranger
		}
		data := holdfast2.PackRequestExit(uint64(n+1), uint32(1+s.random.below(len(s.traders.assets))))
		s.l1.with(func() { s.l1.chain.Impersonate(sender, &s.l1.address, data) })
	}
}

// modelExit does to the models what must come before an exit: it cancels the orders that lock the asset, oldest first.
// It checks that the exit pays the whole balance to the account's owner, and nothing to others.
func (s *simulation) modelExit(x *models.Exchange, ledger *models.Ledger, exit *command.Transition) error {
	var due uint64
	var locking []uint64
	if s.traders.accounts[exit.Account-1] == exit.Address {
		due = ledger.Owned(holding{Account: exit.Account, Asset: exit.Asset})
		for _, m := range s.traders.markets {
			for _, o := range x.Book(m.Market) {
				locks := o.Side == command.Bid && m.Quote == exit.Asset || o.Side == command.Ask && m.Asset == exit.Asset
				if locks && o.Account == exit.Account {
					locking = append(locking, o.ID)
				}
			}
		}
	}
	slices.Sort(locking)
	for _, id := range locking {
		s.count(exitCancel)
		x.Apply(&command.Transition{Kind: command.Cancel, Account: exit.Account, Order: id})
	}
	if exit.Amount != due {
		return fmt.Errorf("invariant 7: the exit at entry %d pays %d instead of %d", exit.Inbox, exit.Amount, due)
	}
	if due > 0 {
		s.count(exitPaid)
	}
	return nil
}
