package state

// An account takes two cache lines. The first has its identity and its list of
// orders, the second its first few balances. Further balances are on a shelf.
// An entry in a list of marks has the content from before the batch.

import "github.com/holdfast-rollup/holdfast/fsm/command"

// inlineBalances is how many balances fit into an account's slot.
const inlineBalances = 4

// account is a slot. The fee account has a slot but no record. A free slot has
// the index of the next free one in id.
type account struct {
	id       uint64
	address  command.Address
	used     bool                   // false for a free slot
	present  bool                   // the account has a record
	marked   bool                   // accounts.born has the record from before the batch
	marks    uint8                  // a bit for each balance whose old value is in accounts.moved
	list     ends                   // of the list of its orders
	assets   [inlineBalances]uint32 // 0 for a free place
	_        [8]byte
	balances [inlineBalances]Balance
}

// accountMark is an account's record before the batch.
type accountMark struct {
	slot    uint32
	present bool
	address command.Address
}

// balanceMark is a balance before the batch.
type balanceMark struct {
	slot    uint32
	place   uint8
	balance Balance
}

// accounts holds accounts and balances by id.
type accounts struct {
	hash  *hashKey
	index table
	slab  slab[account]
	free  uint32
	born  []accountMark
	moved []balanceMark
	spill shelf[Balance]

	sum, sealedSum uint64 // Checksums.Funds now, and before the batch
}

func newAccounts(hash *hashKey) accounts {
	return accounts{hash: hash, index: newTable(), spill: newShelf[Balance](hash)}
}

// find returns the slot of an account, or 0.
func (s *accounts) find(id uint64) uint32 {
	tag := s.hash.tag(id, 0)
	seg := s.index.of(tag)
	for i := tag; ; i++ {
		e := seg.entries[i%segmentLen]
		if e == 0 {
			return 0
		}
		if uint32(e>>32) == tag && s.slab.at(uint32(e)).id == id {
			return uint32(e)
		}
	}
}

func (s *accounts) obtain(id uint64) uint32 {
	if i := s.find(id); i != 0 {
		return i
	}
	return s.add(id)
}

// add gives a slot to an account that has none.
func (s *accounts) add(id uint64) uint32 {
	i := s.free
	if i != 0 {
		s.free = uint32(s.slab.at(i).id)
	} else {
		i = s.slab.extend()
	}
	*s.slab.at(i) = account{id: id, used: true}
	s.index.insert(s.hash.tag(id, 0), i)
	return i
}

// reap frees a slot that has no content left.
func (s *accounts) reap(i uint32) {
	a := s.slab.at(i)
	if !a.used || a.present || a.list.first != 0 || a.assets != [inlineBalances]uint32{} {
		return
	}
	s.index.remove(s.hash.tag(a.id, 0), i)
	*a = account{id: uint64(s.free)}
	s.free = i
}

// set writes an account's record, or removes it.
func (s *accounts) set(id uint64, present bool, address command.Address) {
	i := s.obtain(id)
	a := s.slab.at(i)
	if !a.marked {
		a.marked = true
		s.born = append(s.born, accountMark{i, a.present, a.address})
	}
	a.present, a.address = present, address
}

// place returns the place of an asset in an account's slot, or -1.
func (a *account) place(asset uint32) int {
	for i, x := range &a.assets {
		if x == asset {
			return i
		}
	}
	return -1
}

func (s *accounts) balance(id uint64, asset uint32) Balance {
	if i := s.find(id); i != 0 && asset != 0 {
		a := s.slab.at(i)
		if p := a.place(asset); p >= 0 {
			return a.balances[p]
		}
	}
	b, _ := s.spill.get(id, asset)
	return b
}

// setBalance writes a balance in its present place, or in the first free one.
func (s *accounts) setBalance(id uint64, asset uint32, b Balance) {
	i := s.find(id)
	if asset == 0 || i == 0 && b == (Balance{}) {
		s.spillBalance(id, asset, b)
		return
	}
	if i == 0 {
		i = s.obtain(id)
	}
	a := s.slab.at(i)
	p := a.place(asset)
	if p < 0 {
		if p = a.place(0); p < 0 || b == (Balance{}) || s.spill.find(id, asset) != 0 {
			s.spillBalance(id, asset, b)
			return
		}
		a.assets[p] = asset
	}
	if bit := uint8(1) << p; a.marks&bit == 0 {
		a.marks |= bit
		s.moved = append(s.moved, balanceMark{i, uint8(p), a.balances[p]})
	}
	s.sumBalance(id, asset, a.balances[p], b)
	a.balances[p] = b
}

func (s *accounts) spillBalance(id uint64, asset uint32, b Balance) {
	before, _ := s.spill.get(id, asset)
	s.sumBalance(id, asset, before, b)
	if b == (Balance{}) {
		s.spill.remove(id, asset)
		return
	}
	s.spill.put(id, asset, b)
}

// settle ends the batch and keeps its changes.
func (s *accounts) settle() {
	for i := range s.moved {
		m := &s.moved[i]
		a := s.slab.at(m.slot)
		a.marks = 0
		if a.balances[m.place] == (Balance{}) {
			a.assets[m.place] = 0
		}
	}
	for i := range s.born {
		s.slab.at(s.born[i].slot).marked = false
	}
	s.clear()
	s.spill.settle()
	s.sealedSum = s.sum
}

// discard ends the batch and takes its changes back.
func (s *accounts) discard() {
	for i := range s.moved {
		m := &s.moved[i]
		s.slab.at(m.slot).balances[m.place] = m.balance
	}
	for i := range s.born {
		m := &s.born[i]
		a := s.slab.at(m.slot)
		a.present, a.address = m.present, m.address
	}
	s.spill.discard()
	s.sum = s.sealedSum
	s.settle()
}

// clear frees the slots without content, and empties the lists of marks.
func (s *accounts) clear() {
	for i := range s.moved {
		s.reap(s.moved[i].slot)
	}
	for i := range s.born {
		s.reap(s.born[i].slot)
	}
	s.moved, s.born = s.moved[:0], s.born[:0]
}
