package payplan

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// Balance is an account's money in one asset, with the part that its orders lock, in listed units.
type Balance struct {
	Account uint64
	Asset   uint32
	Amount  uint64
}

// Statement is a server's list of balances, with the state that it is from.
type Statement struct {
	Batch    uint64
	Root     []byte
	Balances []Balance
}

// Under returns the balances that are not zero. root, unless it is nil, is the one that the state must have.
func (s Statement) Under(root []byte) ([]Balance, error) {
	if root != nil && !bytes.Equal(s.Root, root) {
		return nil, fmt.Errorf("%w: its batch %d has root %x, L1 has %x", ErrOtherState, s.Batch, s.Root, root)
	}
	return slices.DeleteFunc(slices.Clone(s.Balances), func(b Balance) bool { return b.Amount == 0 }), nil
}

// Filter selects balances. A zero field selects all.
type Filter struct {
	Account uint64
	Asset   uint32
}

// Select divides the selected balances by whether the contract lists their assets. It can pay no others.
func (f Filter) Select(all []Balance, listed []uint32) (payable, unlisted []Balance) {
	for _, b := range all {
		switch {
		case cmp.Or(f.Account, b.Account) != b.Account || cmp.Or(f.Asset, b.Asset) != b.Asset:
		case slices.Contains(listed, b.Asset):
			payable = append(payable, b)
		default:
			unlisted = append(unlisted, b)
		}
	}
	return payable, unlisted
}

// Requestable returns each account and asset of the balances once, in order. Fees cannot be requested.
func Requestable(all []Balance) []Balance {
	all = slices.DeleteFunc(slices.Clone(all), func(b Balance) bool { return b.Account == state.FeeAccount })
	order := func(x, y Balance) int {
		return cmp.Or(cmp.Compare(x.Account, y.Account), cmp.Compare(x.Asset, y.Asset))
	}
	slices.SortFunc(all, order)
	return slices.CompactFunc(all, func(x, y Balance) bool { return order(x, y) == 0 })
}

// Requests returns the exit requests to send for the wanted balances, and the owner's requests that are queued already.
func (f Filter) Requests(
	wanted []Balance, queue []cursor.Deposit, owner [20]byte,
) (send []Balance, queued []cursor.Deposit) {
	own := slices.DeleteFunc(slices.Clone(queue), func(e cursor.Deposit) bool { return e.Address != owner })
	if len(wanted) == 0 && len(own) > 0 && f == (Filter{}) {
		// A deposit that was never credited has no account. A request without effect still starts a deadline.
		wanted = []Balance{{Account: state.FeeAccount, Asset: own[0].Asset}}
	}
	for _, b := range wanted {
		same := func(e cursor.Deposit) bool { return e.IsExit() && e.Account == b.Account && e.Asset == b.Asset }
		if i := slices.IndexFunc(own, same); i >= 0 {
			queued = append(queued, own[i])
		} else {
			send = append(send, b)
		}
	}
	return send, queued
}

// FirstDue returns the exit request of a queue that is late first.
func FirstDue(queue []cursor.Deposit) (first cursor.Deposit, found bool) {
	for _, e := range queue {
		if e.IsExit() && (!found || e.DeadlineMs < first.DeadlineMs) {
			first, found = e, true
		}
	}
	return first, found
}

// Late reports whether an entry of the queue is an exit request past its deadline, which allows a freeze.
func Late(e cursor.Deposit, blockMs int64) bool { return e.IsExit() && blockMs > e.DeadlineMs }

// Deposits returns an owner's deposits in a queue.
func Deposits(queue []cursor.Deposit, owner [20]byte) []cursor.Deposit {
	return slices.DeleteFunc(slices.Clone(queue),
		func(e cursor.Deposit) bool { return e.IsExit() || e.Address != owner })
}
