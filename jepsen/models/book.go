package models

// A resting order is in its side of a book, and in the indexes by id and by client id. Only insert and shrink change
// them, and both tell the Funds.

import (
	"cmp"

	"github.com/RaduBerinde/btreemap"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// book is one market. Each side is sorted best first, and among equal prices by id: the id is the order's time.
type book struct {
	market    uint32
	tick, lot uint64
	status    command.MarketStatus
	sides     [2]*btreemap.BTreeMap[priority, *resting]
}

type resting struct {
	Order
	book *book
}

type (
	priority  struct{ price, id uint64 }
	clientKey struct{ account, clientID uint64 }
)

func newBook(t *command.Transition) *book {
	const degree = 16
	b := &book{market: t.Market, tick: t.Tick, lot: t.Lot, status: t.Status}
	b.sides[command.Bid] = btreemap.New[priority, *resting](degree, func(p, q priority) int {
		return cmp.Or(cmp.Compare(q.price, p.price), cmp.Compare(p.id, q.id))
	})
	b.sides[command.Ask] = btreemap.New[priority, *resting](degree, func(p, q priority) int {
		return cmp.Or(cmp.Compare(p.price, q.price), cmp.Compare(p.id, q.id))
	})
	return b
}

// each calls fn for the orders of a side, best first, until it returns false.
func (b *book) each(side command.Side, fn func(*resting) bool) {
	b.sides[side].AscendFunc(btreemap.Min[priority](), btreemap.Max[priority](), func(_ priority, r *resting) bool {
		return fn(r)
	})
}

// meets says whether the best order of the other side is within the taker's price.
func (b *book) meets(taker Order) bool {
	_, best, ok := b.sides[taker.Side.Opposite()].Min()
	return ok && crosses(taker, best.Order)
}

// Book copies the resting orders of a market, bids first, each side best first.
func (x *Exchange) Book(market uint32) (orders []Order) {
	if b, ok := x.books[market]; ok {
		for _, side := range []command.Side{command.Bid, command.Ask} {
			b.each(side, func(r *resting) bool { orders = append(orders, r.Order); return true })
		}
	}
	return orders
}

// Resting finds an account's live order by its client id.
func (x *Exchange) Resting(account, clientID uint64) (Order, bool) {
	if r := x.find(account, 0, clientID); r != nil {
		return r.Order, true
	}
	return Order{}, false
}

// Owner returns the account of a live order, or 0.
func (x *Exchange) Owner(id uint64) uint64 {
	if r := x.byID[id]; r != nil {
		return r.Account
	}
	return 0
}

// Restore puts an order of a snapshot on the book, without matching it. It returns false if the market is unknown.
func (x *Exchange) Restore(market uint32, o Order) bool {
	b, ok := x.books[market]
	if ok {
		x.insert(b, o)
	}
	return ok
}

// find returns an account's live order by id or, if that is 0, by client id; nil if there is none.
func (x *Exchange) find(account, id, clientID uint64) *resting {
	if id == 0 {
		return x.byClient[clientKey{account, clientID}]
	}
	if r := x.byID[id]; r != nil && r.Account == account {
		return r
	}
	return nil
}

func (x *Exchange) insert(b *book, o Order) {
	r := &resting{o, b}
	b.sides[o.Side].ReplaceOrInsert(priority{o.Price, o.ID}, r)
	x.byID[o.ID] = r
	if o.ClientID != 0 {
		x.name(r)
	}
	x.funds.Resized(b.market, o, 0)
}

// shrink takes size from a resting order, and removes the order if nothing is left.
func (x *Exchange) shrink(r *resting, size uint64) {
	r.Remaining -= size
	x.funds.Resized(r.book.market, r.Order, r.Remaining+size)
	if r.Remaining == 0 {
		r.book.sides[r.Side].Delete(priority{r.Price, r.ID})
		delete(x.byID, r.ID)
		x.unname(r)
	}
}

// name makes an order known by its client id, unless one with a lower id has that too.
func (x *Exchange) name(r *resting) {
	key := clientKey{r.Account, r.ClientID}
	if other := x.byClient[key]; other != nil {
		if other.ID < r.ID {
			r, other = other, r
		}
		x.repeated[key] = append(x.repeated[key], other)
	}
	x.byClient[key] = r
}

// unname forgets an order's client id, and names the other orders that have it again.
func (x *Exchange) unname(r *resting) {
	key := clientKey{r.Account, r.ClientID}
	others := x.repeated[key]
	if others != nil {
		others = append(others, x.byClient[key])
		delete(x.repeated, key)
	}
	delete(x.byClient, key)
	for _, o := range others {
		if o != r {
			x.name(o)
		}
	}
}
