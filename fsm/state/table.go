package state

// A table maps hashes to indexes in a slab, and the caller compares the
// record's key. Two properties hold for any keys: each growth step rehashes one
// segment and never the whole table, and without the seed nobody can choose
// keys that collide.

import "math/bits"

const (
	segmentBits = 10
	segmentLen  = 1 << segmentBits
	segmentMax  = segmentLen / 2 // in fuller segments, probes of uneven length cost mispredicted branches
	maxDepth    = 32 - segmentBits
)

// hashKey is secret to each replica, so that clients cannot choose ids that
// collide. No result depends on it.
type hashKey [4]uint64

// newHashKey derives the key from a seed (SplitMix64).
func newHashKey(seed uint64) hashKey {
	var k hashKey
	for i := range k {
		seed += 0x9E3779B97F4A7C15
		z := seed
		z = (z ^ z>>30) * 0xBF58476D1CE4E5B9
		z = (z ^ z>>27) * 0x94D049BB133111EB
		k[i] = z ^ z>>31
	}
	k[1] |= 1
	k[3] |= 1
	return k
}

// tag hashes a key of two words: two folded multiplications, as in wyhash.
func (k *hashKey) tag(a, b uint64) uint32 {
	hi, lo := bits.Mul64(a^k[0], b^k[1])
	hi, lo = bits.Mul64(hi^lo^k[2], k[3])
	return uint32((hi ^ lo) >> 32)
}

// segment is a hash table with open addressing and linear probing. An entry is
// tag<<32 | index, and 0 is an empty place. A segment is never full.
type segment struct {
	entries [segmentLen]uint64
	used    int
	depth   uint8 // number of upper bits that all its tags share
}

// table is an extendible hash table. The upper bits of a tag select a segment
// in the directory, and the lower bits say where a probe in it begins.
type table struct {
	dir   []*segment
	depth uint8
	count int
}

func newTable() table { return table{dir: []*segment{{}}} }

// of returns the segment of a tag. A lookup reads its entries from the tag on,
// modulo segmentLen, up to an empty one.
func (t *table) of(tag uint32) *segment { return t.dir[tag>>(32-t.depth)] }

// insert adds an entry that the table does not have yet, and reports whether another entry has the same tag. A lookup
// finds that one first.
func (t *table) insert(tag, index uint32) (shared bool) {
	s := t.of(tag)
	for s.used >= segmentMax {
		t.split(s, tag)
		s = t.of(tag)
	}
	t.count++
	return s.put(uint64(tag)<<32 | uint64(index))
}

func (s *segment) put(entry uint64) (shared bool) {
	for i := uint32(entry >> 32); ; i++ {
		e := &s.entries[i%segmentLen]
		if *e == 0 {
			*e = entry
			s.used++
			return shared
		}
		shared = shared || *e>>32 == entry>>32
	}
}

// split divides a segment in two by the next bit of the tags.
func (t *table) split(s *segment, tag uint32) {
	if s.depth == t.depth {
		t.double()
	}
	old := s.entries
	half := &segment{depth: s.depth + 1}
	*s = segment{depth: s.depth + 1}
	for _, e := range old {
		switch {
		case e == 0:
		case e>>(64-s.depth)&1 == 1:
			half.put(e)
		default:
			s.put(e)
		}
	}
	run := uint32(1) << (t.depth - s.depth)
	first := (tag>>(32-s.depth) | 1) * run
	for i := range run {
		t.dir[first+i] = half
	}
}

func (t *table) double() {
	if t.depth == maxDepth {
		panic("state: a table is full")
	}
	dir := make([]*segment, 2*len(t.dir))
	for i, s := range t.dir {
		dir[2*i], dir[2*i+1] = s, s
	}
	t.dir = dir
	t.depth++
}

// remove removes an entry that the table has, and closes the gap.
func (t *table) remove(tag, index uint32) {
	s := t.of(tag)
	entry := uint64(tag)<<32 | uint64(index)
	hole := tag % segmentLen
	for s.entries[hole] != entry {
		if s.entries[hole] == 0 {
			panic("state: a table lacks an entry")
		}
		hole = (hole + 1) % segmentLen
	}
	for i := hole; ; {
		i = (i + 1) % segmentLen
		e := s.entries[i]
		if e == 0 {
			break
		}
		if home := uint32(e >> 32); (i-home)%segmentLen >= (i-hole)%segmentLen {
			s.entries[hole] = e
			hole = i
		}
	}
	s.entries[hole] = 0
	s.used--
	t.count--
}
