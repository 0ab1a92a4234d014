package feed

import "slices"

// An entry is never overwritten, because readers may still have the slice that holds it.

// Window keeps the newest entries of a sequence, up to a total weight. The zero value is empty.
type Window[T interface{ Weight() int }] struct {
	entries []T
	weight  int
}

// Entries returns the kept entries, oldest first. The caller must not change them.
func (w *Window[T]) Entries() []T { return w.entries }

// Add appends an entry. Once the weight is a quarter above capacity, Add drops the oldest entries down to capacity, and
// returns the newest one that it dropped.
func (w *Window[T]) Add(entry T, capacity int) (last T, dropped bool) {
	w.entries = append(w.entries, entry)
	if w.weight += entry.Weight(); w.weight <= capacity+capacity/4 {
		return last, false
	}
	n := 0
	for ; w.weight > capacity; n++ {
		w.weight -= w.entries[n].Weight()
	}
	last = w.entries[n-1]
	w.entries = append(make([]T, 0, len(w.entries)+1), w.entries[n:]...)
	return last, true
}

// dropNewest removes entries from the end while gone reports true.
func (w *Window[T]) dropNewest(gone func(T) bool) {
	n := len(w.entries)
	for ; n > 0 && gone(w.entries[n-1]); n-- {
		w.weight -= w.entries[n-1].Weight()
	}
	w.entries = slices.Clip(w.entries[:n])
}
