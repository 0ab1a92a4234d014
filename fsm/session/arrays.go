package session

import (
	"math/bits"
	"slices"
)

// A session that has acknowledged its receipts gives up their arrays, so that an idle session holds no memory. A busy
// one needs the arrays again with its next request. So the table keeps a bounded number of them. No result depends on
// that.

// spareArrays are arrays that no record or capture refers to. T has no pointers, so they are not cleared.
type spareArrays[T any] struct {
	byBits      [bits.UintSize][][]T // those at k have the length 1<<k
	total, most int                  // elements of all arrays
}

// take returns an array with room for n elements, one at least.
func (s *spareArrays[T]) take(n int) []T {
	k := bits.Len(uint(n - 1))
	last := len(s.byBits[k]) - 1
	if last < 0 {
		return make([]T, 1<<k)
	}
	array := s.byBits[k][last]
	s.byBits[k][last], s.byBits[k] = nil, s.byBits[k][:last]
	s.total -= len(array)
	return array
}

// give keeps an array of take. At the bound it drops all others, because they may have lengths that are not used any
// more.
func (s *spareArrays[T]) give(array []T) {
	if len(array) == 0 || len(array) > s.most {
		return
	}
	if s.total+len(array) > s.most {
		*s = spareArrays[T]{most: s.most}
	}
	k := bits.TrailingZeros(uint(len(array)))
	s.byBits[k] = append(s.byBits[k], array)
	s.total += len(array)
}

// queue is a list that grows at its end and shrinks at its beginning.
type queue[T any] struct {
	items []T
	array []T // the backing array of items if it is from spareArrays, or nil
}

func (q *queue[T]) clone() queue[T] { return queue[T]{items: slices.Clone(q.items)} }

// push appends items. To make room it moves the list to the beginning of its array, or of a larger one if it would fill
// two thirds of it.
func (q *queue[T]) push(spare *spareArrays[T], items ...T) {
	if n := len(q.items) + len(items); n > cap(q.items) {
		if room := n * 3 / 2; len(q.array) < room {
			q.move(spare, room)
		} else {
			q.items = q.array[:copy(q.array, q.items)]
		}
	}
	q.items = append(q.items, items...)
}

// drop removes the first n items, and frees their memory if they were the majority.
func (q *queue[T]) drop(spare *spareArrays[T], n int) {
	if q.items = q.items[n:]; len(q.items) < n {
		q.move(spare, len(q.items))
	}
}

// move moves the list to an array with room for n, or to none if n is 0.
func (q *queue[T]) move(spare *spareArrays[T], n int) {
	var array []T
	if n > 0 {
		array = spare.take(n)
	}
	items := array[:copy(array, q.items)]
	spare.give(q.array)
	q.items, q.array = items, array
}
