package fsm

import (
	"slices"
	"sort"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/feed"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// The journal has every change of a resting order after its floor. A change has the size before and after it, so a reader
// can take a copy of a book forward and back. No result of a command depends on the journal.

// MaxBookChanges is how many changes the journal keeps, of all markets together. Each command counts for commandWeight more.
const (
	MaxBookChanges = 1 << 18
	commandWeight  = 16
)

// OrderChange is a change of an order's resting size. The size is 0 before the order rests and after it has left.
type OrderChange struct {
	state.OrderKey
	Before, After uint64
}

// BookChanges has the changes that one command made, in the order of their execution.
type BookChanges struct {
	Position
	Orders []OrderChange
}

// Weight returns the command's share of MaxBookChanges.
func (c BookChanges) Weight() int { return len(c.Orders) + commandWeight }

// Journal has the newest changes of all books. Later commands do not change a copy of it.
type Journal struct {
	Floor      uint64 // the changes up to this Raft index are not kept
	RolledBack uint64 // index of the newest rollback, which is not above Floor; 0 for none
	commands   feed.Window[BookChanges]
}

// After returns the kept commands after an index, oldest first. The caller must not change them.
func (j *Journal) After(index uint64) []BookChanges {
	all := j.commands.Entries()
	return all[sort.Search(len(all), func(i int) bool { return all[i].Index > index }):]
}

// Add records the changes of the next command.
func (j *Journal) Add(c BookChanges) {
	if last, dropped := j.commands.Add(c, MaxBookChanges); dropped {
		j.Floor = last.Index
	}
}

// Journal returns the changes that led to the books of this state.
func (r *Reader) Journal() Journal { return r.m.journal }

// AppendBook continues a list of one side's orders in the order in which they trade, each as the change that placed it.
// It appends at most limit orders, and reports whether more follow. The list may be from earlier states without a rollback
// since. Then the result has every order that has rested unchanged all the time, and the journal has the others.
func (r *Reader) AppendBook(list []OrderChange, market uint32, side command.Side, limit int) (longer []OrderChange, more bool) {
	store := r.r.store
	k, o, more := store.Best(market, side)
	for ; len(list) > 0; list = list[:len(list)-1] {
		if last, _, rests := store.Order(list[len(list)-1].ID); rests {
			k, o, more = store.After(last)
			break
		}
	}
	for ; more && limit > 0; limit-- {
		list = append(list, OrderChange{OrderKey: k, After: o.Remaining})
		k, o, more = store.After(k)
	}
	return list, more
}

// recordingStore wraps the native store, and records the changes of resting orders that one command makes.
type recordingStore struct {
	*state.Native
	changed []OrderChange
	fills   []state.Fill // of a batch that is derived from its payload
}

// beginRecording makes r.recorder ready for a command.
func (r *replica) beginRecording() {
	r.recorder = recordingStore{Native: r.store, changed: r.recorder.changed[:0]}
}

// InsertOrder implements state.Store.
func (s *recordingStore) InsertOrder(k state.OrderKey, o state.Order) {
	s.changed = append(s.changed, OrderChange{OrderKey: k, After: o.Remaining})
	s.Native.InsertOrder(k, o)
}

// UpdateOrder implements state.Store.
func (s *recordingStore) UpdateOrder(k state.OrderKey, o state.Order) {
	s.record(k, o.Remaining)
	s.Native.UpdateOrder(k, o)
}

// RemoveOrder implements state.Store.
func (s *recordingStore) RemoveOrder(k state.OrderKey, o state.Order) {
	s.record(k, 0)
	s.Native.RemoveOrder(k, o)
}

func (s *recordingStore) record(k state.OrderKey, after uint64) {
	_, before, _ := s.Order(k.ID)
	s.changed = append(s.changed, OrderChange{OrderKey: k, Before: before.Remaining, After: after})
}

// keepOrderChanges hands the order changes of a command that took effect to the journal.
func (a *applier) keepOrderChanges() { a.effects.orders = slices.Clone(a.r.recorder.changed) }
