package state

// What must always hold here: records come in order of keys, each once, so the loader need not search for earlier ones.
// The loaded records are the state before the batch, so none is marked as changed.

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/tree"
)

// LoadNative returns the store of a version, or of a tree that is at a seal. Errors: ErrCorrupt, or the
// tree's.
func LoadNative(seed uint64, v Ascender) (*Native, error) {
	l := NewNativeLoader(seed, nil)
	if err := v.Ascend(nil, nil, func(key, value []byte) bool { return l.Add(key, value) == nil }); err != nil {
		return nil, fmt.Errorf("load the native store: %w", err)
	}
	return l.Finish()
}

// NativeLoader fills an empty store. Accounts come before balances, and both are sorted by id. So the loader walks along
// the accounts' slots while it adds balances.
type NativeLoader struct {
	n    *Native
	at   uint32 // slot of the account whose balances are being added
	last uint32 // slot of the last account that has a record

	accounts func(id uint64, a Account)
}

// NewNativeLoader begins a store. accounts, if not nil, is called for every account when it is added.
func NewNativeLoader(seed uint64, accounts func(id uint64, a Account)) *NativeLoader {
	return &NativeLoader{n: NewNative(seed), accounts: accounts}
}

// Finish returns the store of the records that were added, or the error that stopped it.
func (l *NativeLoader) Finish() (*Native, error) {
	n := l.n
	if n.err != nil {
		return nil, fmt.Errorf("load the native store: %w", n.err)
	}
	n.enlistAll()
	n.settle()
	n.seats = nil // batches do not need them
	return n, nil
}

// Add adds the next record. Records must come in order of keys, each once. After an error no more can be added. Errors:
// ErrCorrupt.
func (l *NativeLoader) Add(key, value []byte) error {
	if len(key) == 0 {
		l.n.Fail(ErrCorrupt)
		return l.n.err
	}
	var err error
	switch key[0] {
	case prefixAccount:
		err = install(&tree.Change{Key: key, Value: value}, DecodeAccountKey, DecodeAccount, l.account, nil)
	case prefixBalance:
		err = l.balance(key, value)
	case prefixOrder:
		var k OrderKey
		var o Order
		if k, o, err = decodeResting(key, value); err == nil {
			l.n.reseat(k, o)
		}
	default:
		l.n.install(&tree.Change{Key: key, Value: value})
	}
	if err != nil {
		l.n.Fail(fmt.Errorf("record %x: %w", key, err))
	}
	return l.n.err
}

func (l *NativeLoader) account(id uint64, a Account) {
	l.last = l.n.accounts.add(id)
	slot := l.n.accounts.slab.at(l.last)
	slot.present, slot.address = true, a.Address
	if l.accounts != nil {
		l.accounts(id, a)
	}
}

func (l *NativeLoader) balance(key, value []byte) error {
	id, asset, err := DecodeBalanceKey(key)
	if err != nil {
		return err
	}
	b, err := DecodeBalance(value)
	if err != nil {
		return err
	}
	if b == (Balance{}) {
		return ErrCorrupt // no store writes a zero balance
	}
	s := &l.n.accounts
	s.sumBalance(id, asset, Balance{}, b)
	if l.at == 0 && l.last > 0 {
		l.at = 1
	}
	for l.at < l.last && s.slab.at(l.at).id < id {
		l.at++
	}
	i := l.at
	if i == 0 || s.slab.at(i).id != id {
		i = s.obtain(id) // the account has no record
	}
	if slot := s.slab.at(i); asset != 0 {
		if p := slot.place(0); p >= 0 {
			slot.assets[p], slot.balances[p] = asset, b
			return nil
		}
	}
	s.spill.load(id, asset, b)
	return nil
}
