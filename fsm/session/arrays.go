package session

import "math/bits"

// A session that has acknowledged its receipts gives up their array, so that an idle session holds no memory. A busy
// one needs the array again with its next request. So the table keeps a bounded number of them. No result depends on
// that.

// maxSpare is how many receipts the spare arrays hold together: those of four entries of the default size.
const maxSpare = 1 << 14

// spareArrays are zeroed arrays that no record or capture refers to.
type spareArrays struct {
	byBits [bits.UintSize][][]storedReceipt // those at k have the length 1<<k
	total  int
}

// take returns a zeroed array with room for n receipts, one at least.
func (s *spareArrays) take(n int) []storedReceipt {
	k := bits.Len(uint(n - 1))
	last := len(s.byBits[k]) - 1
	if last < 0 {
		return make([]storedReceipt, 1<<k)
	}
	array := s.byBits[k][last]
	s.byBits[k][last], s.byBits[k] = nil, s.byBits[k][:last]
	s.total -= len(array)
	return array
}

// give keeps an array of take. At the bound it drops all others, because they may have lengths that are not used any
// more.
func (s *spareArrays) give(array []storedReceipt) {
	if len(array) == 0 || len(array) > maxSpare {
		return
	}
	if s.total+len(array) > maxSpare {
		*s = spareArrays{}
	}
	clear(array)
	k := bits.TrailingZeros(uint(len(array)))
	s.byBits[k] = append(s.byBits[k], array)
	s.total += len(array)
}

// makeRoom moves a record's receipts to the beginning of their array, or of a larger one if they fill two thirds of it.
func (t *Table) makeRoom(r *record) {
	if room := len(r.receipts)*3/2 + 1; len(r.array) < room {
		t.move(r, room)
		return
	}
	n := copy(r.array, r.receipts)
	clear(r.array[n:])
	r.receipts = r.array[:n]
}

// move moves a record's receipts to an array with room for n, or to none if n is 0.
func (t *Table) move(r *record, n int) {
	var array []storedReceipt
	if n > 0 {
		array = t.spare.take(n)
	}
	kept := array[:copy(array, r.receipts)]
	t.spare.give(r.array)
	r.receipts, r.array = kept, array
}
