package state_test

import (
	"crypto/sha256"
	"encoding/binary"
	"math/big"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// The twin reads recipients and tokens from the columns that formats.md names, without package command's help.

func (w *twin) transfer(t command.Transition) twinResult {
	_, haveAsset := w.assets[t.Asset]
	_, haveSender := w.accounts[t.Account]
	_, haveRecipient := w.accounts[t.Tick]
	switch {
	case !haveAsset:
		return no(state.UnknownAsset)
	case t.Account != 0 && !haveSender || t.Tick != 0 && !haveRecipient:
		return no(state.UnknownAccount)
	case t.Amount == 0:
		return no(state.InvalidAmount)
	case t.Account == t.Tick:
		return no(state.NoChange)
	case w.available(t.Account, t.Asset).Cmp(num(t.Amount)) < 0:
		return no(state.InsufficientBalance)
	}
	w.move(t.Account, t.Asset, new(big.Int).Neg(num(t.Amount)))
	w.move(t.Tick, t.Asset, num(t.Amount))
	return yes()
}

func (w *twin) openAccount(t command.Transition) twinResult {
	if t.Address == (command.Address{}) {
		return no(state.InvalidAddress)
	}
	t.Kind = command.ImportAccount
	return w.admin(t)
}

func (w *twin) returnDeposit(t command.Transition) twinResult {
	token := slices.Concat(bigEndian(t.Tick), bigEndian(t.Lot), bigEndian(t.Quote))
	asset, haveAsset := w.assets[t.Asset]
	switch {
	case t.Inbox != w.inbox:
		return no(state.InboxGap)
	case haveAsset && asset.token == command.Address(token) && fits(new(big.Int).Add(w.supply(t.Asset), num(t.Amount))):
		return no(state.Creditable)
	}
	w.consume(token, t.Address[:], bigEndian(t.Amount))
	return w.pay(t.Asset, t.Address, t.Amount)
}

func (w *twin) exit(t command.Transition) twinResult {
	address, haveAccount := w.accounts[t.Account]
	owner := haveAccount && address == t.Address
	switch {
	case t.Inbox != w.inbox:
		return no(state.InboxGap)
	case owner && w.locked(t.Account, t.Asset).Sign() != 0:
		return no(state.FundsLocked)
	}
	w.consume([]byte{2}, t.Address[:], bigEndian(t.Account), bigEndian(t.Asset))
	if !owner {
		return yes()
	}
	all := w.holding(t.Account, t.Asset).Uint64()
	w.holding(t.Account, t.Asset).SetUint64(0)
	return w.pay(t.Asset, t.Address, all)
}

// consume extends the queue's hash by the next index and the fields of an entry.
func (w *twin) consume(fields ...[]byte) {
	w.inboxHash = sha256.Sum256(slices.Concat(w.inboxHash[:], bigEndian(w.inbox), slices.Concat(fields...)))
	w.inbox++
}

// pay records a withdrawal, unless the amount is 0.
func (w *twin) pay(asset uint32, to command.Address, amount uint64) twinResult {
	res := yes()
	if amount > 0 {
		res.Order = uint64(len(w.out))
		w.out = append(w.out, state.Withdrawal{Index: res.Order, Asset: asset, Address: to, Amount: amount})
	}
	return res
}

func bigEndian[T uint32 | uint64](v T) []byte {
	b, err := binary.Append(nil, binary.BigEndian, v)
	if err != nil {
		panic(err)
	}
	return b
}
