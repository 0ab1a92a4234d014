package rangecoder

// Invariants of this file: a walk uses only values that were coded before, so that the decoder's walk takes the same steps. It
// checks every value that it reads, and fails instead of leaving a column's bounds.

import (
	"math/bits"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// Presence bits of a shape (fsm/batch); the bits above hasAmount belong to the columns behind the amounts'.
const (
	hasMarket = 1 << iota
	hasAccount
	hasOrder
	hasClientID
	hasPrice
	hasSize
	hasAmount
)

// shape has the properties of a row that follow from its number in the dictionary.
type shape struct {
	presence uint64
	side     uint8
	rests    bool // an order of this shape may rest
	cancels  bool
}

// walk codes the rows of a payload of transitions, one after another: value by value from their columns or into them.
type walk struct {
	*stream
	cursors [columnLimit]columnCursor
	models  [batch.ColumnTakerFee + 1]*model
	follows *model // whether an account is the one that came after its predecessor the last time
	older   *model // distances of orders that are from other batches or not live
	failed  bool

	shapes     []shape
	shapeBits  int
	markets    [][2]uint64 // last price in units by side; number 0 is for rows without market
	marketBits int
	firstAge   uint64 // how many rows before the cancelling row an order at distance 0 was placed
	decimal    bool   // sizes are long: their trailing decimal zeros are coded separately

	history  uint64   // the shapes of the last rows, a byte each
	follower []uint32 // by an account's number: 1 + the number that followed it last time
	account  uint64   // the last account's number
	hits     uint64   // a bit for each of the last accounts: whether the prediction by follower was right
	newest   uint64   // the last new account
	live     *live
	lastRank uint64
}

// next returns the next value of a column to encode; 0 when decoding.
func (w *walk) next(id batch.ColumnID) uint64 {
	if w.decoding {
		return 0
	}
	v, ok := w.cursors[id].take()
	w.failed = w.failed || !ok
	return v
}

// put writes a decoded value into its column, and charges the column with its cost.
func (w *walk) put(id batch.ColumnID, v uint64) {
	if w.decoding && !w.cursors[id].put(v) {
		w.failed = true
	}
	w.charge(id)
}

// value codes the next value of a column.
func (w *walk) value(id batch.ColumnID, a, b uint64) {
	w.put(id, w.number(w.next(id), w.models[id], a, b))
}

// readShapes reads the dictionary of shapes from its column.
func (w *walk) readShapes(b []byte) bool {
	c := columnCursor{b: b}
	for len(c.b) > 0 {
		kind, ok := c.take()
		presence, also := c.take()
		if !ok || !also || kind > 255 || len(c.b) == 0 {
			return false
		}
		narrow := c.b[0]
		values := c.b[1:]
		if len(values) < bits.OnesCount8(narrow) || len(w.shapes) == 1<<maxSymbolBits {
			return false
		}
		var fields [8]byte
		for left := narrow; left != 0; left &= left - 1 {
			fields[bits.TrailingZeros8(left)], values = values[0], values[1:]
		}
		c.b = values
		k, kindOf, tif := command.Kind(kind), command.OrderType(fields[1]), command.TIF(fields[2])
		w.shapes = append(w.shapes, shape{
			presence: presence,
			side:     fields[0] & 1,
			rests: k == command.ImportOrder ||
				k == command.Place && kindOf == command.Limit && (tif == command.GTC || tif == command.PostOnly),
			cancels: k == command.Cancel,
		})
	}
	w.shapeBits = bits.Len(uint(max(len(w.shapes), 1) - 1))
	return true
}

// findFirstAge returns the age at which most of the last referenced orders are resting rows of the batch. It is 1 if an order was
// cancelled right after it was placed, and not much more in any large batch.
func (w *walk) findFirstAge(rows int) uint64 {
	const looked, candidates = 512, 64
	numbers, distances := w.cursors[batch.ColumnRows], w.cursors[batch.ColumnOrder]
	rests := newLive(rows)
	var last [looked]uint64 // row less distance
	count := 0
	for i := range rows {
		number, ok := numbers.take()
		if !ok || number >= uint64(len(w.shapes)) {
			break // the walk fails at this row
		}
		rests.mark(i, w.shapes[number].rests)
		if w.shapes[number].presence&hasOrder != 0 {
			distance, _ := distances.take()
			last[count%looked] = uint64(i) - distance
			count++
		}
	}
	best, most := uint64(1), 0
	for age := uint64(1); age <= candidates; age++ {
		hits := 0
		for _, from := range last[:min(count, looked)] {
			if rests.has(from - age) {
				hits++
			}
		}
		if hits > most {
			best, most = age, hits
		}
	}
	return best
}

func (w *walk) rows(n int) {
	for i := 0; i < n && !w.failed && w.over == 0; i++ {
		w.row(i)
	}
}

func (w *walk) row(i int) {
	number := w.next(batch.ColumnRows)
	if number >= uint64(len(w.shapes)) {
		w.failed = true
		return
	}
	number = w.symbol(number, w.shapeBits, w.models[batch.ColumnRows], w.history&0xff, 1<<16|w.history&0xffff)
	w.put(batch.ColumnRows, number)
	if number >= uint64(len(w.shapes)) {
		w.failed = true
		return
	}
	w.history = w.history<<8 | number
	sh := &w.shapes[number]
	has, market, fresh := sh.presence, uint64(0), uint64(0)
	if has&hasMarket != 0 {
		market = w.market()
	}
	if has&hasAccount != 0 && w.accountNumber() == 0 {
		fresh = 1
	}
	if has&hasOrder != 0 {
		w.order(i, number, sh)
	}
	if has&hasClientID != 0 {
		w.clientID(number, fresh)
	}
	if has&hasPrice != 0 {
		w.price(market, uint64(sh.side))
	}
	if has&hasSize != 0 {
		w.size()
	}
	if sh.rests {
		w.live.add(i)
	}
	if has >= hasAmount {
		w.rare(has)
	}
}

func (w *walk) market() uint64 {
	m := w.models[batch.ColumnMarket]
	v := w.next(batch.ColumnMarket)
	if w.marketBits <= maxSymbolBits {
		if v>>w.marketBits != 0 {
			w.failed = true
			return 0
		}
		v = w.symbol(v, w.marketBits, m, 0, noContext)
	} else {
		v = w.number(v, m, 0, noContext)
	}
	w.put(batch.ColumnMarket, v)
	if v >= uint64(len(w.markets)-1) {
		w.failed = true
		return 0
	}
	return v + 1
}

// accountNumber codes an account's number, and the account's id if the number is 0. If accounts send orders in turns, an account
// is often followed by the same one as last time.
func (w *walk) accountNumber() uint64 {
	v := w.next(batch.ColumnAccount)
	expected := uint64(w.follower[w.account])
	hit := w.symbol(boolBit(v+1 == expected), 1, w.follows, w.hits&0xf, 1<<8|min(expected, 1))
	w.hits = w.hits<<1 | hit
	if hit != 0 {
		v = expected - 1
	} else {
		v = w.number(v, w.models[batch.ColumnAccount], 0, noContext)
	}
	w.put(batch.ColumnAccount, v)
	if v >= uint64(len(w.follower)) {
		w.failed = true
		return v
	}
	w.follower[w.account] = uint32(v) + 1
	w.account = v
	if v == 0 {
		w.newAccount()
	}
	return v
}

// newAccount codes the id of an account that the batch has not named before. Often it is one more than the last such id.
func (w *walk) newAccount() {
	id := w.newest + unzigzag(w.next(batch.ColumnNewAccount))
	m := w.models[batch.ColumnNewAccount]
	if w.symbol(boolBit(id == w.newest+1), 1, m, 1, noContext) != 0 {
		id = w.newest + 1
	} else {
		id = w.fresh(id, m, 2)
	}
	w.put(batch.ColumnNewAccount, zigzag(id-w.newest))
	w.newest = id
}

// order codes a reference to an order. If the order was placed in this batch and not cancelled in it, the code is its rank: the
// number of newer live orders. Otherwise it is the column's distance.
func (w *walk) order(i int, shape uint64, sh *shape) {
	distance := w.next(batch.ColumnOrder)
	rank := uint64(0) // one more than the order's rank
	if row := uint64(i) - distance - w.firstAge; !w.decoding && w.live.has(row) {
		rank = uint64(w.live.rank(int(row))) + 1
	}
	rank = w.number(rank, w.models[batch.ColumnOrder], shape, 1<<16|uint64(bits.Len64(w.lastRank))<<8|shape)
	w.lastRank = rank
	switch {
	case rank == 0:
		distance = w.number(distance, w.older, 0, noContext)
	case rank > uint64(w.live.size):
		w.failed = true
		return
	default:
		row := w.live.row(uint32(rank - 1))
		distance = uint64(i) - uint64(row) - w.firstAge
		if sh.cancels {
			w.live.remove(row)
		}
	}
	w.put(batch.ColumnOrder, distance)
}

func (w *walk) clientID(shape, fresh uint64) {
	m := w.models[batch.ColumnClientID]
	v := w.next(batch.ColumnClientID)
	if w.symbol(min(v, 1), 1, m, 4+fresh, 8+shape) != 0 {
		v = w.number(v, m, fresh, 2)
	} else {
		v = 0
	}
	w.put(batch.ColumnClientID, v)
}

// price codes the difference from the side's last price. A context is the distance to the other side's last price, because after
// an order far from the market the next price returns to it.
func (w *walk) price(market, side uint64) {
	last := &w.markets[market]
	gap := int64(last[side^1] - last[side])
	distance := uint64(bits.Len64(uint64(max(gap, -gap))))
	m := w.models[batch.ColumnPrice]
	v := w.number(w.next(batch.ColumnPrice), m, market<<1|side, 1<<40|distance<<2|uint64(gap)>>63<<1|side)
	w.put(batch.ColumnPrice, v)
	from := last[side]
	if from == 0 {
		from = last[side^1]
	}
	last[side] = from + unzigzag(v)
}

// size codes a size. If sizes are long, it codes the trailing zeros of the decimal form separately from the digits before them.
func (w *walk) size() {
	v := w.next(batch.ColumnSize)
	m := w.models[batch.ColumnSize]
	if w.decimal {
		zeros, digits := decimalZeros(v)
		zeros = w.symbol(zeros, 5, m, 1, noContext)
		v = w.number(digits, m, 2+zeros, noContext)
		for range zeros {
			v *= 10
		}
	} else {
		v = w.number(v, m, 0, noContext)
	}
	w.put(batch.ColumnSize, v)
}

// decimalZeros splits v into the number of trailing zeros of its decimal form, and the digits before them.
func decimalZeros(v uint64) (zeros, digits uint64) {
	for v != 0 && v%10 == 0 {
		v /= 10
		zeros++
	}
	return zeros, v
}

// rare codes the columns that orders do not use. It leaves out addresses, because their column is coded as a whole.
func (w *walk) rare(has uint64) {
	for left := has &^ (hasAmount - 1); left != 0; left &= left - 1 {
		id := batch.ColumnAmount + batch.ColumnID(bits.TrailingZeros64(left/hasAmount))
		if id > batch.ColumnTakerFee {
			w.failed = true
			return
		}
		if id != batch.ColumnAddress {
			w.value(id, 0, noContext)
		}
	}
}

func boolBit(b bool) uint64 {
	if b {
		return 1
	}
	return 0
}

func zigzag(d uint64) uint64   { return d<<1 ^ uint64(int64(d)>>63) }
func unzigzag(z uint64) uint64 { return z>>1 ^ -(z & 1) }
