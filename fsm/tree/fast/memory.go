package fast

// What must always hold here: no byte is given out twice, and every piece
// begins at a multiple of 64 bytes.

import (
	"slices"
	"sync"
)

const (
	// slab is the size of the pieces that Memory takes from Go: large objects,
	// which begin at a page of the heap.
	slab  = 8 << 20
	align = 64
)

// A Memory gives trees memory in huge pages, if the system has them. A change
// of a large tree touches cache lines all over its tables. With pages of 4 KiB,
// nearly every one of them also needs a walk of the page tables.
//
// The memory is Go's own: it counts towards the heap, and the garbage collector
// frees it when nothing refers to it. On Linux, Memory asks the system for huge
// pages (madvise(2) with MADV_HUGEPAGE and MADV_COLLAPSE). A system without
// them gives small ones, and only the speed differs.
//
// The zero value is ready. Any number of goroutines and trees may share one.
type Memory struct {
	mu    sync.Mutex // guards rests; only the system is called while it is held
	rests [][]byte   // unused ends of slabs
}

// Take returns n zeroed bytes, from 1 to 8 MiB (tree.Memory).
func (m *Memory) Take(n int) []byte {
	if n < 1 || n > slab {
		panic("fast: a piece has from 1 byte to a slab")
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	size := (n + align - 1) &^ (align - 1)
	for i, r := range m.rests {
		if len(r) >= size {
			return m.cut(i, n, size)
		}
	}
	b := make([]byte, slab)
	advise(b)
	m.rests = append(m.rests, b)
	return m.cut(len(m.rests)-1, n, size)
}

// cut takes n bytes from the beginning of an unused end.
func (m *Memory) cut(i, n, size int) []byte {
	b := m.rests[i][:n:n]
	m.rests[i] = m.rests[i][size:]
	if len(m.rests[i]) == 0 {
		m.rests = slices.Delete(m.rests, i, i+1)
	}
	return b
}

// Spare returns how many bytes were taken from Go and not given out yet.
func (m *Memory) Spare() (n int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, r := range m.rests {
		n += len(r)
	}
	return n
}
