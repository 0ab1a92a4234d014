package rangecoder

// Invariant of this file: every value of 64 bits can be coded in every context, whatever was coded before.

import "math/bits"

// stream is a coder with the tables that its models share.
type stream struct {
	coder
	tables *tables
	meter  *meter // measures the columns for Costs; else nil
}

// A group has the slots of a binary tree over up to four bits, in one cache line. Slot 0 is not used.
type group [1 << groupBits]slot

const groupBits = 4

// model predicts the values of one column in up to two contexts at a time. Contexts share a table of groups by their hash. If two
// contexts collide, their predictions get worse, but the coding stays correct.
type model struct {
	groups []group
	shift  uint8
	mixers [1 + maxChunks]mixer // for the length, then for each chunk of the bits behind the leading one
	tails  []tail               // allocated at the first long value
}

// Of the bits behind the leading one, the first maxChunks chunks are predicted. The rest of a long value is its tail. It is
// predicted to be the last one that followed the same bits, and coded as random if it is not.
const maxChunks = 4

type tail struct {
	value uint64 // the whole value that ended with this tail
	again uint8  // how often it was repeated, up to 3
}

// newModel returns a model with 2^tableBits groups.
func newModel(tableBits int) *model {
	m := &model{groups: make([]group, 1<<tableBits), shift: uint8(64 - tableBits)}
	for i := range m.mixers {
		m.mixers[i] = newMixer()
	}
	return m
}

// spread is Fibonacci hashing: 2^64 divided by the golden ratio.
const spread = 0x9E3779B97F4A7C15

func combine(a, b uint64) uint64 { return (a^b*spread)*spread ^ a>>29 }

func (m *model) group(context uint64) *group { return &m.groups[context*spread>>m.shift] }

// noContext is passed as the second context of values that have only one.
const noContext = 0

// bits codes the lowest n bits of v, at most groupBits, behind a leading one.
func (s *stream) bits(v uint64, n int, m *model, mixer int, a, b uint64) uint64 {
	if b == noContext {
		return s.plain(v, n, m.group(a))
	}
	return s.chunk(v, n, &m.mixers[mixer], m.group(a), m.group(b))
}

func under(context, what uint64) uint64 {
	if context == noContext {
		return noContext
	}
	return combine(context, what)
}

// A length below shortLength is coded in the first group. For longer ones that group codes shortLength, and two chunks code the
// excess.
const shortLength = 15

// length codes how many bits v has.
func (s *stream) length(v uint64, m *model, a, b uint64) int {
	length := bits.Len64(v)
	got := int(s.bits(uint64(min(length, shortLength)), groupBits, m, 0, a, b)) - 1<<groupBits
	if got < shortLength {
		return got
	}
	a, b = combine(a, 1), under(b, 1)
	high := s.bits(uint64(length-shortLength)>>groupBits, 2, m, 0, a, b)
	a, b = combine(a, high), under(b, high)
	low := s.bits(uint64(length-shortLength), groupBits, m, 0, a, b)
	got += int(high-1<<2)<<groupBits + int(low-1<<groupBits)
	if got > 64 {
		s.over++ // no encoder writes this: the input is malformed
		return 64
	}
	return got
}

// number codes v as the length of its binary form, then the bits behind the leading one, each chunk in the context of all bits
// before it. So a value that came before in one of the contexts is cheap, and so are its neighbours.
func (s *stream) number(v uint64, m *model, a, b uint64) uint64 {
	got := s.length(v, m, a, b)
	if got == 0 {
		return 0
	}
	prefix := uint64(1)
	left := got - 1
	for at := 1; left > 0 && at <= maxChunks; at++ {
		n := min(left, groupBits)
		left -= n
		before := prefix<<7 | uint64(got)
		next := s.bits(v>>left, n, m, at, combine(a, before), under(b, before))
		prefix = prefix<<n | next&(1<<n-1)
	}
	if left == 0 {
		return prefix
	}
	return s.tail(v, prefix, left, m)
}

// fresh codes a value that is not expected to come again: the bits behind its first chunk are coded as random.
func (s *stream) fresh(v uint64, m *model, a uint64) uint64 {
	got := s.length(v, m, a, noContext)
	if got == 0 {
		return 0
	}
	left := got - 1
	n := min(left, groupBits)
	left -= n
	first := s.bits(v>>left, n, m, 1, combine(a, uint64(got)), noContext)
	return s.random(v, first, left)
}

// random codes the lowest left bits of a value, each as likely set as not. prefix has the value's higher bits.
func (s *stream) random(v, prefix uint64, left int) uint64 {
	for left > 0 {
		n := min(left, 8)
		left -= n
		prefix = prefix<<n | uint64(s.even(uint32(v>>left)&(1<<n-1), n))
	}
	return prefix
}

// tail codes the lowest left bits of a value. prefix has the value's higher bits.
func (s *stream) tail(v, prefix uint64, left int, m *model) uint64 {
	if m.tails == nil {
		m.tails = make([]tail, len(m.groups))
	}
	last := &m.tails[combine(prefix, uint64(left))>>m.shift]
	if last.value>>left == prefix {
		context := combine(tailContext, uint64(last.again))
		if s.symbol(boolBit(v == last.value), 1, m, context, combine(context, prefix)) != 0 {
			last.again = min(last.again+1, 3)
			return last.value
		}
	}
	v = s.random(v, prefix, left)
	*last = tail{value: v}
	return v
}

const tailContext = 1 << 40 // differs from all contexts of columns

// maxSymbolBits bounds a symbol.
const maxSymbolBits = 8

// symbol codes v < 2^n, n at most maxSymbolBits, by its bits, without a length.
func (s *stream) symbol(v uint64, n int, m *model, a, b uint64) uint64 {
	if n <= groupBits {
		return s.bits(v, n, m, 0, a, b) - 1<<n
	}
	high := s.bits(v>>groupBits, n-groupBits, m, 0, a, b)
	a, b = combine(a, high), under(b, high)
	low := s.bits(v, groupBits, m, 1, a, b)
	return (high-1<<(n-groupBits))<<groupBits | (low - 1<<groupBits)
}
