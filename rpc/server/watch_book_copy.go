package server

import (
	"cmp"
	"slices"
	"sync"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// A copy is the state's book at the copy's position. An update is the difference between the books before and after a
// command, so it is the same on every replica.

// readOrders is how many orders are read at a time. The machine applies commands in between.
const readOrders = 2048

// bookKey names a book and the form of its updates.
type bookKey struct {
	market  uint32
	byOrder bool
}

// bookCopy is one market's book. It has the single orders only if its updates are by order.
type bookCopy struct {
	bookKey
	book       *wire.Book
	position   fsm.Position
	rolledBack uint64 // index of the newest rollback before the position; 0 for none
}

// journalOf returns the machine's journal and the position at its end.
func journalOf(m Machine) (j fsm.Journal, at fsm.Position) {
	_ = m.Read(func(r *fsm.Reader) error {
		j, at = r.Journal(), r.Position()
		return nil
	})
	return j, at
}

// readBook copies a book from the machine. It also returns the journal up to the copy's position.
func readBook(m Machine, key bookKey) (bookCopy, fsm.Journal, error) {
	began := m.Position().Index
	var sides [2][]fsm.OrderChange
	for side := range sides {
		for more := true; more; {
			sides[side] = slices.Grow(sides[side], readOrders) // outside the machine's lock
			_ = m.Read(func(r *fsm.Reader) error {
				sides[side], more = r.AppendBook(sides[side], key.market, command.Side(side), readOrders)
				return nil
			})
		}
	}
	journal, at := journalOf(m)
	if journal.Floor > began {
		return bookCopy{}, journal, fail(wire.ReasonStale, "the state changed too much while the book of market %d was read; ask again", key.market)
	}
	c := bookCopy{bookKey: key, book: wire.NewBook(), position: at, rolledBack: journal.RolledBack}
	lists := sides[:]
	for _, meanwhile := range journal.After(began) {
		lists = append(lists, meanwhile.Orders)
	}
	for _, orders := range lists {
		for _, o := range c.ofMarket(orders) {
			c.book.SetOrder(o.Side, wire.BookOrder{ID: o.ID, Price: o.Price, Size: o.After})
		}
	}
	if !key.byOrder {
		c.book.ForgetOrders()
	}
	return c, journal, nil
}

// ofMarket returns the changes of the copy's market, in a new slice.
func (c *bookCopy) ofMarket(orders []fsm.OrderChange) (own []fsm.OrderChange) {
	for i := range orders {
		if orders[i].Market == c.market {
			own = append(own, orders[i])
		}
	}
	return own
}

// pastUpdates returns the updates of the commands that led to the copy. It undoes them, and applies them again.
func (c *bookCopy) pastUpdates(commands []fsm.BookChanges) (updates []bookUpdate) {
	own := make([][]fsm.OrderChange, len(commands))
	for i := range slices.Backward(commands) {
		own[i] = c.ofMarket(commands[i].Orders)
		for _, o := range slices.Backward(own[i]) {
			c.resize(o.OrderKey, o.After, o.Before)
		}
	}
	for i := range commands {
		if u, changed := c.apply(commands[i].Position, own[i]); changed {
			updates = append(updates, u)
		}
	}
	return updates
}

func (c *bookCopy) resize(k state.OrderKey, from, to uint64) (before, after state.Level) {
	if c.byOrder {
		return c.book.SetOrder(k.Side, wire.BookOrder{ID: k.ID, Price: k.Price, Size: to})
	}
	return c.book.Resize(k.Side, k.Price, from, to)
}

// apply applies one command's changes of this market, and reports whether watchers see a difference. It sorts orders.
func (c *bookCopy) apply(at fsm.Position, orders []fsm.OrderChange) (u bookUpdate, changed bool) {
	slices.SortFunc(orders, byPriority)
	var rows bookRows
	for len(orders) > 0 {
		first, n := orders[0], 1
		before, after := c.resize(first.OrderKey, first.Before, first.After)
		for ; n < len(orders) && c.sameRow(first.OrderKey, orders[n].OrderKey); n++ {
			_, after = c.resize(orders[n].OrderKey, orders[n].Before, orders[n].After)
		}
		switch size := orders[n-1].After; {
		case c.byOrder && size != first.Before:
			rows.orders[first.Side] = append(rows.orders[first.Side], wire.BookOrder{ID: first.ID, Price: first.Price, Size: size})
		case !c.byOrder && after != before:
			rows.levels[first.Side] = append(rows.levels[first.Side], after)
		}
		orders = orders[n:]
	}
	if rows.count() == 0 {
		return u, false
	}
	checksum := c.book.Checksum()
	return bookUpdate{index: at.Index, cost: rows.count() + updateCost, messages: sync.OnceValue(func() []wire.Raw {
		return encodeBook(pb.BookUpdate_BOOK_UPDATE_CHANGE, at, rows, checksum)
	})}, true
}

func (c *bookCopy) sameRow(a, b state.OrderKey) bool {
	return a.Side == b.Side && a.Price == b.Price && (!c.byOrder || a.ID == b.ID)
}

// byPriority sorts by side, then as orders trade. A resting order only shrinks, so its changes stay in their order.
func byPriority(a, b fsm.OrderChange) int {
	switch {
	case a.Side != b.Side:
		return cmp.Compare(a.Side, b.Side)
	case a.Price == b.Price:
		return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(b.After, a.After))
	case a.Side == command.Bid:
		return cmp.Compare(b.Price, a.Price)
	default:
		return cmp.Compare(a.Price, b.Price)
	}
}

// kindAfter returns the kind of a whole book for a watcher whose copy is at an index.
func (c *bookCopy) kindAfter(index uint64) pb.BookUpdate {
	if c.rolledBack > index {
		return pb.BookUpdate_BOOK_UPDATE_ROLLED_BACK
	}
	return pb.BookUpdate_BOOK_UPDATE_SNAPSHOT
}

// asSnapshot returns an update that replaces the watcher's copy.
func (c *bookCopy) asSnapshot(kind pb.BookUpdate) bookUpdate {
	book, at, byOrder := c.book.Clone(), c.position, c.byOrder
	cost := min(book.Len(), bookHistory/4) + updateCost // a large book must not push itself out of the history
	return bookUpdate{index: at.Index, cost: cost, messages: sync.OnceValue(func() []wire.Raw {
		var rows bookRows
		for side := range command.Ask + 1 {
			if byOrder {
				rows.orders[side] = slices.Collect(book.Orders(side))
			} else {
				rows.levels[side] = slices.Collect(book.Levels(side))
			}
		}
		return encodeBook(kind, at, rows, book.Checksum())
	})}
}
