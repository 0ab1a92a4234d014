package tree

// What must always hold here: if all keys agree at a byte position, leaving it
// out changes no comparison.

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
)

// maxVarying is how many byte positions a short key has.
const maxVarying = 16

// A short key has a key's bytes at the positions where the keys of a batch
// differ, its length, and its index in the batch.
type short struct {
	hi, lo uint64
	n, i   uint32
}

func (a short) compare(b short) int {
	if a.hi != b.hi {
		return cmp.Compare(a.hi, b.hi)
	}
	if c := cmp.Compare(a.lo, b.lo); c != 0 {
		return c
	}
	if c := cmp.Compare(a.n, b.n); c != 0 {
		return c
	}
	return cmp.Compare(a.i, b.i)
}

func shortOf(w *[maxVarying]byte, n, i int) short {
	return short{binary.BigEndian.Uint64(w[:8]), binary.BigEndian.Uint64(w[8:]), uint32(n), uint32(i)}
}

// sortPacked sorts the packed changes.
func (t *Tree) sortPacked() error {
	n := len(t.packed)
	if n == 0 {
		return nil
	}
	t.sorted = slices.Grow(t.sorted[:0], n)[:n]
	parts := t.partsOf(n)
	pos, ok := t.varyingPacked(parts)
	if !ok {
		slices.SortFunc(t.packed, func(a, b block) int { return a.compare(&b) })
	} else {
		keys := t.sortShort(pos, parts)
		t.run(parts, func(p int) {
			for i := p * n / parts; i < (p+1)*n/parts; i++ {
				t.sorted[i] = t.packed[keys[i].i]
			}
		})
		t.packed, t.sorted = t.sorted, t.packed
	}
	for i := 1; i < n; i++ {
		if t.packed[i-1].sameKey(&t.packed[i]) {
			return fmt.Errorf("%w: key %x repeats", ErrUnsorted, t.packed[i].key())
		}
	}
	return nil
}

// varyingPacked returns the byte positions at which the zero-padded keys of the packed changes differ. Only they decide
// the order. ok is false if there are more than maxVarying.
func (t *Tree) varyingPacked(parts int) (pos []int, ok bool) {
	n := len(t.packed)
	diffs := make([][tagAt / 8]uint64, parts)
	t.run(parts, func(p int) {
		d := &diffs[p]
		for i := p * n / parts; i < (p+1)*n/parts; i++ {
			for j := range d {
				d[j] |= binary.BigEndian.Uint64(t.packed[i][j*8:]) ^ binary.BigEndian.Uint64(t.packed[0][j*8:])
			}
		}
	})
	for at := 1; at < tagAt; at++ { // byte 0 is the length
		var d byte
		for p := range diffs {
			d |= byte(diffs[p][at/8] >> (56 - at%8*8))
		}
		if d == 0 {
			continue
		}
		if len(pos) == maxVarying {
			return nil, false
		}
		pos = append(pos, at)
	}
	return pos, true
}

// sortShort returns the sorted short keys of the packed changes. It sorts the
// parts side by side, and then merges them in pairs. parts is a power of two.
func (t *Tree) sortShort(pos []int, parts int) []short {
	n := len(t.packed)
	keys, spare := make([]short, n), make([]short, n)
	t.run(parts, func(p int) {
		lo, hi := p*n/parts, (p+1)*n/parts
		for i := lo; i < hi; i++ {
			var w [maxVarying]byte
			for j, at := range pos {
				w[j&(maxVarying-1)] = t.packed[i][at&(tagAt-1)]
			}
			keys[i] = shortOf(&w, int(t.packed[i][0]), i)
		}
		slices.SortFunc(keys[lo:hi], short.compare)
	})
	for ; parts > 1; parts /= 2 {
		t.run(parts/2, func(p int) {
			lo, mid, hi := 2*p*n/parts, (2*p+1)*n/parts, (2*p+2)*n/parts
			merge(spare[lo:hi], keys[lo:mid], keys[mid:hi])
		})
		keys, spare = spare, keys
	}
	return keys
}

func merge(dst, a, b []short) {
	for i := range dst {
		if len(b) == 0 || len(a) > 0 && a[0].compare(b[0]) <= 0 {
			dst[i], a = a[0], a[1:]
		} else {
			dst[i], b = b[0], b[1:]
		}
	}
}
