package session

import (
	"crypto/sha256"
	"encoding/binary"
	"math/bits"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// The digest depends on the content alone, not on the order of writes, on
// captures, or on earlier calls.

// sum is a 256-bit number, least significant word first.
type sum [4]uint64

func words(h [32]byte) (w sum) {
	for i := range w {
		w[i] = binary.BigEndian.Uint64(h[24-8*i:])
	}
	return w
}

func (s *sum) add(h [32]byte) {
	var carry uint64
	for i, w := range words(h) {
		s[i], carry = bits.Add64(s[i], w, carry)
	}
}

func (s *sum) sub(h [32]byte) {
	var borrow uint64
	for i, w := range words(h) {
		s[i], borrow = bits.Sub64(s[i], w, borrow)
	}
}

// Digest returns the digest of the whole table.
func (t *Table) Digest() [32]byte {
	for _, id := range t.dirty {
		i, ok := t.find(id)
		if !ok {
			continue
		}
		r := t.sessions[i]
		t.sum.sub(r.digest)
		r.refresh(&t.memory.scratch)
		t.sum.add(r.digest)
	}
	t.dirty = t.dirty[:0]
	t.refreshIDs()
	if !t.revertedFresh {
		w := &command.Writer{}
		writeReverted(w, t.reverted)
		t.revertedDigest, t.revertedFresh = sha256.Sum256(w.Buf), true
	}
	w := &command.Writer{}
	w.Uvarint(t.next)
	w.Uvarint(uint64(len(t.sessions)))
	w.Fixed(t.revertedDigest[:])
	for _, word := range t.sum {
		w.U64(word)
	}
	if t.keys.session != 0 {
		w.Uvarint(t.keys.session)
		w.Uvarint(t.keys.last)
	}
	return sha256.Sum256(w.Buf)
}

// refresh computes the record's part of the digest. Only the writer has a dirty
// record, unless it was captured in the meantime. Then the cached hashes are
// the same for both, and the capture does not read them.
func (r *record) refresh(w *command.Writer) {
	w.Buf = w.Buf[:0]
	r.writeHead(w)
	for i := range r.receipts.len() {
		s := &r.receipts.slots.items[i]
		if !s.hashed {
			s.hash, s.hashed = sha256.Sum256(r.receipts.encoding(i)), true
		}
		w.Fixed(s.hash[:])
	}
	r.writeOptions(w)
	r.digest, r.dirty = sha256.Sum256(w.Buf), false
}
