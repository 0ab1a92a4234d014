package fsm

import (
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// addressBook finds accounts by their L1 address. It knows every account that
// exists, and perhaps some that a rollback removed. So it looks each id up in
// the state before it returns it, and its answers depend on the state alone.
type addressBook struct {
	lowest map[command.Address]uint64
	others map[command.Address]map[uint64]struct{} // for addresses with several accounts
}

func newAddressBook() *addressBook {
	return &addressBook{lowest: map[command.Address]uint64{}, others: map[command.Address]map[uint64]struct{}{}}
}

// loadAddressBook makes the address book of a state.
func loadAddressBook(v state.Ascender) (*addressBook, error) {
	accounts := 0
	if err := state.AscendAccounts(v, func(uint64, state.Account) bool { accounts++; return true }); err != nil {
		return nil, err
	}
	b := newAddressBook()
	b.lowest = make(map[command.Address]uint64, accounts) // growing would cost as much as filling
	err := state.AscendAccounts(v, func(id uint64, a state.Account) bool {
		b.add(a.Address, id)
		return true
	})
	return b, err
}

// apply adds the accounts that transitions created.
func (b *addressBook) apply(ts []command.Transition) {
	for i := range ts {
		if t := &ts[i]; t.Kind == command.ImportAccount || t.Kind == command.OpenAccount || t.Kind == command.Deposit {
			b.add(t.Address, t.Account)
		}
	}
}

// add takes constant time, because an import may give all accounts the same
// address.
func (b *addressBook) add(address command.Address, id uint64) {
	lowest, known := b.lowest[address]
	if !known || id <= lowest {
		b.lowest[address] = id
	}
	if !known || id == lowest {
		return
	}
	if b.others[address] == nil {
		b.others[address] = map[uint64]struct{}{}
	}
	b.others[address][max(id, lowest)] = struct{}{}
}

// find returns the lowest account with an address.
func (b *addressBook) find(s *state.Native, address command.Address) (id uint64, found bool) {
	return b.findAfter(s, address, 0)
}

// findAfter returns the lowest account with an address among those above an id.
func (b *addressBook) findAfter(s *state.Native, address command.Address, after uint64) (id uint64, found bool) {
	has := func(id uint64) bool {
		a, ok := s.Account(id)
		return ok && a.Address == address && id > after
	}
	lowest, known := b.lowest[address]
	if !known || has(lowest) {
		return lowest, known
	}
	for other := range b.others[address] { // the lowest is not wanted, or a rollback removed it
		if (!found || other < id) && has(other) {
			id, found = other, true
		}
	}
	return id, found
}
