package wire

import (
	"cmp"
	"hash/crc32"
	"iter"
	"math"
	"math/bits"
	"strconv"

	"github.com/RaduBerinde/btreemap"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// ChecksumLevels is how many levels of each side a book's checksum covers.
const ChecksumLevels = 10

// degree of the trees: a node has up to twice as many levels.
const degree = 32

// BookOrder is a resting order in a copy of a book.
type BookOrder struct{ ID, Price, Size uint64 }

// Book is a copy of one market's order book. Keep it by level with Set or with Resize, or by order with SetOrder. It has
// one user at a time.
type Book struct {
	// A tree for each side. Go compiles a generic type's methods again in every package that can reach the type through
	// fields or methods, which for these trees is most of the module. So only levelsOf and ordersOf name their types.
	levels, orders [2]any
}

// levelsOf returns the levels of a side, by rank.
func levelsOf(b *Book, s command.Side) *btreemap.BTreeMap[uint64, levelSum] {
	tree, _ := b.levels[s].(*btreemap.BTreeMap[uint64, levelSum])
	return tree
}

// ordersOf returns the sizes of a side's orders.
func ordersOf(b *Book, s command.Side) *btreemap.BTreeMap[priority, uint64] {
	tree, _ := b.orders[s].(*btreemap.BTreeMap[priority, uint64])
	return tree
}

// levelSum has 128 bits, because the sizes of bids at a low price can exceed 64 together.
type levelSum struct {
	high, low uint64
	orders    int
}

func (s levelSum) level(price uint64) state.Level {
	if s.high != 0 {
		s.low = math.MaxUint64
	}
	return state.Level{Price: price, Size: s.low, Orders: s.orders}
}

type priority struct{ rank, id uint64 }

// rank turns a price into a number that is lowest for the best price, and back.
func rank(s command.Side, price uint64) uint64 {
	if s == command.Bid {
		return ^price
	}
	return price
}

// NewBook returns an empty book.
func NewBook() *Book {
	b := &Book{}
	for s := range b.levels {
		b.levels[s] = btreemap.New[uint64, levelSum](degree, cmp.Compare[uint64])
	}
	b.ForgetOrders()
	return b
}

// ForgetOrders turns a book by order into a book by level.
func (b *Book) ForgetOrders() {
	for s := range b.orders {
		b.orders[s] = btreemap.New[priority, uint64](degree, func(x, y priority) int {
			return cmp.Or(cmp.Compare(x.rank, y.rank), cmp.Compare(x.id, y.id))
		})
	}
}

// Set replaces a level; a size of 0 removes it.
func (b *Book) Set(s command.Side, l state.Level) {
	b.put(s, l.Price, levelSum{low: l.Size, orders: l.Orders})
}

func (b *Book) put(s command.Side, price uint64, sum levelSum) {
	if sum.high == 0 && sum.low == 0 {
		levelsOf(b, s).Delete(rank(s, price))
	} else {
		levelsOf(b, s).ReplaceOrInsert(rank(s, price), sum)
	}
}

// Resize changes the size of one order within its level, and returns the level before and after. An order that does not
// rest has size 0.
func (b *Book) Resize(s command.Side, price, from, to uint64) (before, after state.Level) {
	_, old, _ := levelsOf(b, s).Get(rank(s, price))
	low, borrow := bits.Sub64(old.low, from, 0)
	low, carry := bits.Add64(low, to, 0)
	sum := levelSum{high: old.high + carry - borrow, low: low, orders: old.orders + int(min(to, 1)) - int(min(from, 1))}
	b.put(s, price, sum)
	return old.level(price), sum.level(price)
}

// SetOrder replaces an order; a size of 0 removes it. It returns the order's level before and after.
func (b *Book) SetOrder(s command.Side, o BookOrder) (before, after state.Level) {
	var from uint64
	if key := (priority{rank(s, o.Price), o.ID}); o.Size == 0 {
		_, from, _ = ordersOf(b, s).Delete(key)
	} else {
		_, from, _ = ordersOf(b, s).ReplaceOrInsert(key, o.Size)
	}
	return b.Resize(s, o.Price, from, o.Size)
}

// Levels gives the levels of one side, best first.
func (b *Book) Levels(s command.Side) iter.Seq[state.Level] {
	return func(yield func(state.Level) bool) {
		levelsOf(b, s).AscendFunc(btreemap.Min[uint64](), btreemap.Max[uint64](), func(r uint64, sum levelSum) bool {
			return yield(sum.level(rank(s, r)))
		})
	}
}

// Orders gives the orders of one side in the order in which they trade. A book by level has none.
func (b *Book) Orders(s command.Side) iter.Seq[BookOrder] {
	return func(yield func(BookOrder) bool) {
		first, last := btreemap.Min[priority](), btreemap.Max[priority]()
		ordersOf(b, s).AscendFunc(first, last, func(p priority, size uint64) bool {
			return yield(BookOrder{ID: p.id, Price: rank(s, p.rank), Size: size})
		})
	}
}

// Len returns how many levels and orders the book has together.
func (b *Book) Len() (n int) {
	for s := range command.Side(len(b.levels)) {
		n += levelsOf(b, s).Len() + ordersOf(b, s).Len()
	}
	return n
}

// Best returns the best levels of one side, at most limit.
func (b *Book) Best(s command.Side, limit int) []state.Level {
	out := make([]state.Level, 0, max(0, min(limit, levelsOf(b, s).Len())))
	for l := range b.Levels(s) {
		if len(out) >= limit {
			break
		}
		out = append(out, l)
	}
	return out
}

// Clone returns a copy. It costs little: both books share the nodes that neither changes.
func (b *Book) Clone() *Book {
	c := &Book{}
	for s := range command.Side(len(b.levels)) {
		c.levels[s], c.orders[s] = levelsOf(b, s).Clone(), ordersOf(b, s).Clone()
	}
	return c
}

// Checksum is Kraken's checksum of a book: CRC-32 (IEEE) over the price and then the size of each of the best levels in
// decimal digits, without anything in between. Asks come first, and of each side the best level.
func (b *Book) Checksum() uint32 {
	const digits = 20 // of a number, at most
	text := make([]byte, 0, 2*ChecksumLevels*2*digits)
	for _, s := range [...]command.Side{command.Ask, command.Bid} {
		for _, l := range b.Best(s, ChecksumLevels) {
			text = strconv.AppendUint(text, l.Price, 10)
			text = strconv.AppendUint(text, l.Size, 10)
		}
	}
	return crc32.ChecksumIEEE(text)
}
