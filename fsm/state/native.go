package state

// Every read here gives the same answer as the tree store. A read writes
// nothing, so readers may run at the same time while nobody writes.

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// Native is the store of a replica. All its records are in slabs, and every
// read is a lookup. It touches no tree; Changes returns the changes of a batch.
// It has one user at a time, but methods that only read may run at the same
// time while nobody writes.
type Native struct {
	err  error
	hash *hashKey

	counters Counters
	inbox    Inbox
	sealed   struct { // as of the last Changes
		counters Counters
		inbox    Inbox
	}
	withdrawals []Withdrawal // since the last Changes

	assets   shelf[Asset]
	markets  shelf[Market]
	accounts accounts

	ladders
	orders    slab[resting]
	freeOrder uint32
	ordersSum uint64 // Checksums.Orders
	byID      table
	byClient  table
	// repeated counts the orders that are not in byClient, because another one had their client id. Only a replayed
	// payload can have such orders.
	repeated map[clientKey]int
	touched  []touchedOrder
	gone     []placed
	back     []placed // working memory of Rewind
	seats    []seat   // working memory of restore
	ids      []uint64 // the result of AccountOrders
}

var _ Store = (*Native)(nil)

// NewNative returns the empty state. The seed is the key of the hash tables,
// and influences no result. Each replica draws a random one and keeps it
// secret, so that clients cannot choose ids that collide.
func NewNative(seed uint64) *Native {
	key := newHashKey(seed)
	return &Native{
		hash:     &key,
		assets:   newShelf[Asset](&key),
		markets:  newShelf[Market](&key),
		accounts: newAccounts(&key),
		byID:     newTable(),
		byClient: newTable(),
		repeated: map[clientKey]int{},
	}
}

// Err returns the first error.
func (n *Native) Err() error { return n.err }

// Fail records err unless an error is recorded already.
func (n *Native) Fail(err error) {
	if n.err == nil {
		n.err = err
	}
}

func (n *Native) corrupt(format string, args ...any) {
	n.Fail(fmt.Errorf(format+": %w", append(args, ErrCorrupt)...))
}

// Len returns the number of resting orders.
func (n *Native) Len() int { return n.byID.count }

// Counters reads the counters.
func (n *Native) Counters() Counters {
	if n.err != nil {
		return Counters{}
	}
	return n.counters
}

// PutCounters writes the counters.
func (n *Native) PutCounters(c Counters) {
	if n.err == nil {
		n.counters = c
	}
}

// Inbox reads the inbox position.
func (n *Native) Inbox() Inbox {
	if n.err != nil {
		return Inbox{}
	}
	return n.inbox
}

// PutInbox writes the inbox position.
func (n *Native) PutInbox(i Inbox) {
	if n.err == nil {
		n.inbox = i
	}
}

// Asset reads an asset.
func (n *Native) Asset(id uint32) (Asset, bool) {
	if n.err != nil {
		return Asset{}, false
	}
	return n.assets.get(uint64(id), 0)
}

// PutAsset writes an asset.
func (n *Native) PutAsset(id uint32, a Asset) {
	if n.err == nil {
		n.assets.put(uint64(id), 0, a)
	}
}

// Market reads a market.
func (n *Native) Market(id uint32) (Market, bool) {
	if n.err != nil {
		return Market{}, false
	}
	return n.markets.get(uint64(id), 0)
}

// PutMarket writes a market. Its tick never changes.
func (n *Native) PutMarket(id uint32, m Market) {
	if n.err != nil {
		return
	}
	i := n.markets.put(uint64(id), 0, m)
	for n.books.n <= i*2+1 {
		n.books.extend()
	}
	for side := range command.Ask + 1 {
		b := n.books.at(i*2 + uint32(side))
		if b.root != 0 && (b.tick != m.Tick || b.market != id) {
			n.corrupt("market %d changes its tick", id)
			return
		}
		b.tick, b.market, b.side = m.Tick, id, uint8(side)
	}
}

// Account reads an account.
func (n *Native) Account(id uint64) (Account, bool) {
	if n.err != nil {
		return Account{}, false
	}
	if i := n.accounts.find(id); i != 0 {
		a := n.accounts.slab.at(i)
		return Account{Address: a.address}, a.present
	}
	return Account{}, false
}

// PutAccount writes an account.
func (n *Native) PutAccount(id uint64, a Account) {
	if n.err == nil {
		n.accounts.set(id, true, a.Address)
	}
}

// Balance reads a balance; zero if it has no record.
func (n *Native) Balance(account uint64, asset uint32) Balance {
	if n.err != nil {
		return Balance{}
	}
	return n.accounts.balance(account, asset)
}

// PutBalance writes a balance; zero removes its record.
func (n *Native) PutBalance(account uint64, asset uint32, b Balance) {
	if n.err == nil {
		n.accounts.setBalance(account, asset, b)
	}
}

// PutWithdrawal records a withdrawal.
func (n *Native) PutWithdrawal(w Withdrawal) {
	if n.err == nil {
		n.withdrawals = append(n.withdrawals, w)
	}
}

// Withdrawals returns the withdrawals since the last Changes, by index.
// Only the versions have earlier ones. The result is valid until the next
// write.
func (n *Native) Withdrawals() []Withdrawal { return n.withdrawals }

// Best returns the first order of a side in price-time priority.
func (n *Native) Best(market uint32, side command.Side) (OrderKey, Order, bool) {
	b := n.book(market, side)
	if b == nil || b.best == 0 {
		return OrderKey{}, Order{}, false
	}
	return n.resting(n.levels.at(b.best).queue.first)
}

// book returns one side of a market; nil if there is no such market.
func (n *Native) book(market uint32, side command.Side) *book {
	if n.err != nil || side > command.Ask {
		return nil
	}
	i := n.markets.find(uint64(market), 0)
	if i == 0 {
		return nil
	}
	return n.books.at(i*2 + uint32(side))
}

// After returns the order that follows k on its side of the book.
func (n *Native) After(k OrderKey) (OrderKey, Order, bool) {
	i := n.order(k.ID)
	if i == 0 {
		return OrderKey{}, Order{}, false
	}
	o := n.orders.at(i)
	if next := o.links[inQueue].next; next != 0 {
		return n.resting(next)
	}
	if worse := n.levels.at(o.level).next; worse != 0 {
		return n.resting(n.levels.at(worse).queue.first)
	}
	return OrderKey{}, Order{}, false
}

// Order finds a resting order by its id.
func (n *Native) Order(id uint64) (OrderKey, Order, bool) {
	i := n.order(id)
	if i == 0 {
		return OrderKey{}, Order{}, false
	}
	return n.resting(i)
}

// ClientOrder finds the lowest id of an account's live orders with a client id.
func (n *Native) ClientOrder(account, clientID uint64) (uint64, bool) {
	i := n.client(account, clientID)
	if len(n.repeated) > 0 && n.err == nil && n.repeated[clientKey{account, clientID}] > 0 {
		i = n.accounts.slab.at(n.accounts.find(account)).list.first
		for n.orders.at(i).clientID != clientID {
			i = n.orders.at(i).links[inAccount].next
		}
	}
	if i != 0 {
		return n.orders.at(i).id, true
	}
	return 0, false
}

// AccountOrders lists the ids of an account's live orders, ascending. Unlike
// other reads it allows one user at a time. Readers use AppendOrders.
func (n *Native) AccountOrders(account uint64) []uint64 {
	n.ids = n.AppendOrders(account, n.ids[:0])
	return n.ids
}

// AppendOrders appends the ids of an account's live orders, ascending.
func (n *Native) AppendOrders(account uint64, dst []uint64) []uint64 {
	if n.err != nil {
		return dst
	}
	owner := n.accounts.find(account)
	if owner == 0 {
		return dst
	}
	for i := n.accounts.slab.at(owner).list.first; i != 0; {
		o := n.orders.at(i)
		dst = append(dst, o.id)
		i = o.links[inAccount].next
	}
	return dst
}
