package fsm

import (
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// An exit request withdraws a whole balance, so no order may lock any of it. One command cancels these orders and
// executes the exit, and so no new order comes between. The cancels are ordinary transitions. If there are many, the
// command cuts batches between them, as a large group of submissions does.
//
// A halted market refuses cancels, also in a replay. So the machine makes it cancel-only for a few cancels at a time,
// and halts it again within the same batch. No sealed state, and so no rollback, shows the market as cancel-only.

// cancelStep is the most cancels that go into a batch together. With the updates of their markets they stay far below
// MinPayloadLimit.
const cancelStep = 64

// exitWaits refuses, for a grace period, an exit that would cancel orders during the import. A cancel ends the import,
// so one holder could otherwise shut the rest of the book out.
func (r *replica) exitWaits(d *cursor.Deposit) error {
	account, _ := r.store.Account(d.Account)
	cancels := account.Address == d.Address && r.store.Balance(d.Account, d.Asset).Locked != 0
	if !cancels || r.store.Counters().ImportEnded || r.graceIsOver(d) {
		return nil
	}
	return fmt.Errorf("this exit request would end the import; it waits for that, at most %d s after its block",
		r.graceMs()/1000)
}

// cancelLocking cancels the orders that stand in the way of an exit, oldest first. It cancels nothing unless the
// request's sender owns the account.
func (a *applier) cancelLocking(exit *command.Transition) error {
	store := a.r.store
	if account, ok := store.Account(exit.Account); !ok || account.Address != exit.Address {
		return nil
	}
	for after := uint64(0); store.Balance(exit.Account, exit.Asset).Locked != 0; {
		var step []command.Transition
		if step, after = a.r.nextCancels(exit, after); len(step) == 0 {
			break // a defect, which the exit's rejection reports
		}
		if err := a.execute(step...); err != nil {
			return err
		}
	}
	return nil
}

// nextCancels returns the transitions that cancel some of the orders after the id after, and the place to continue
// from. That place is an order that stays, because the store finds only those without a search.
func (r *replica) nextCancels(exit *command.Transition, after uint64) (step []command.Transition, next uint64) {
	var reopen, restore []command.Transition
	next = after
	state.AscendAccountOrders(r.store, exit.Account, after, func(k state.OrderKey, _ state.Order) bool {
		m, _ := r.store.Market(k.Market)
		if k.Side == command.Bid && m.Quote != exit.Asset || k.Side == command.Ask && m.Base != exit.Asset {
			next = k.ID
			return true
		}
		if update := statusUpdate(k.Market, &m, m.Status); m.Status == command.Halted && !slices.Contains(restore, update) {
			reopen, restore = append(reopen, statusUpdate(k.Market, &m, command.CancelOnly)), append(restore, update)
		}
		step = append(step, command.Transition{Kind: command.Cancel, Account: exit.Account, Order: k.ID})
		return len(step) < cancelStep
	})
	return slices.Concat(reopen, step, restore), next
}
