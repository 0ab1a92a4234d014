package tree

// What must always hold here: a slot never moves and has no pointer, so the
// garbage collector has nothing to scan and readers need no lock. An entry of a
// directory is written once, and a longer directory is published, before any handle into the new chunk is.

import (
	"sync"
	"sync/atomic"
	"unsafe"
)

// A handle names a node, and 0 stands for none. The top bit marks a leaf. The
// bit below it marks a stub: a subtree of which only the commitment is known
// (fork.go). The rest is an index, counted separately for each kind.
type handle uint32

const (
	leafBit handle = 1 << 31
	stubBit handle = 1 << 30
)

func (h handle) isBranch() bool { return h < stubBit }
func (h handle) isLeaf() bool   { return h >= leafBit }
func (h handle) index() handle  { return h & (stubBit - 1) }

// kind is the index into Tree.commits. So the code finds a commitment without a
// conditional branch, which the processor would mispredict.
func (h handle) kind() int { return int(h>>30) & 3 }

const (
	branchKind = 0
	stubKind   = 1
	leafKind   = 2
)

// A branch has the data that a descent needs, and four fit into a cache line.
// Commitments are in another table, because only hashing and proving read them.
type branch struct {
	kid   [2]handle
	birth uint32
	label uint8
	dirty bool // in a list for hashing
	_     uint16
}

const (
	chunkBits = 13
	chunkLen  = 1 << chunkBits
	refill    = 512 // handles that a worker takes at a time; must divide chunkLen
)

// A table is an array that grows in chunks.
type table[T any] struct {
	dir atomic.Pointer[[]*[chunkLen]T]
}

func (t *table[T]) at(h handle) *T {
	return &(*t.dir.Load())[h.index()>>chunkBits][h&(chunkLen-1)]
}

// grow adds a chunk unless it is there, in memory from m if m is set. Chunks are added in order, and T has no pointers.
func (t *table[T]) grow(chunk handle, m Memory) {
	var dir []*[chunkLen]T
	if old := t.dir.Load(); old != nil {
		dir = *old
	}
	switch {
	case int(chunk) < len(dir):
	case m == nil:
		t.dir.Store(new(append(dir, new([chunkLen]T))))
	default:
		t.dir.Store(new(append(dir, (*[chunkLen]T)(given(m, int(unsafe.Sizeof([chunkLen]T{})), unsafe.Alignof(*new(T)))))))
	}
}

// given returns n bytes of the caller's memory. Bytes that are too few or not aligned would corrupt a table, so it panics.
func given(m Memory, n int, align uintptr) unsafe.Pointer {
	b := m(n)
	p := unsafe.Pointer(unsafe.SliceData(b))
	if len(b) < n || uintptr(p)%align != 0 {
		panic("tree: Options.Memory gave too little, or unaligned, memory")
	}
	return p
}

// A pool gives out free indices of one kind. All workers share it.
type pool struct {
	mu   sync.Mutex // guards the fields below; only grow is called while it is held
	next handle     // lowest index that was never given out
	free []handle
	grow func(chunk handle)
}

// take appends free indices to dst, the lowest of a new run last, and reports
// whether there were any.
func (p *pool) take(dst []handle) ([]handle, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if n := len(p.free); n > 0 {
		k := max(0, n-refill)
		dst = append(dst, p.free[k:]...)
		p.free = p.free[:k]
		return dst, true
	}
	if p.next == stubBit {
		return dst, false
	}
	p.grow(p.next >> chunkBits)
	for h := p.next + refill - 1; h >= p.next; h-- {
		dst = append(dst, h)
	}
	p.next += refill
	return dst, true
}

func (p *pool) give(h []handle) {
	p.mu.Lock()
	p.free = append(p.free, h...)
	p.mu.Unlock()
}

// chunks returns how many chunks the pool's tables have.
func (p *pool) chunks() int { return int(p.next+chunkLen-1) >> chunkBits }
