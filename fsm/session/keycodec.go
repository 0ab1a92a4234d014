package session

import (
	"crypto/sha256"
	"math"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// keysMark begins the record after which all records are keys. It is no session's id.
const keysMark = math.MaxUint64

// capturedKeys is a keyTable at one moment.
type capturedKeys struct {
	session, last uint64
	queues        [][]*keptKey // of each caller
}

func (t *keyTable) capture() capturedKeys {
	out := capturedKeys{session: t.session, last: t.last}
	for _, c := range t.callers {
		out.queues = append(out.queues, slices.Clone(c.queue))
	}
	return out
}

// write calls fn with each record. A table that has never seen a key has none.
func (c *capturedKeys) write(fn func([]byte) error) error {
	if c.session == 0 {
		return nil
	}
	w := &command.Writer{}
	w.Uvarint(keysMark)
	w.Uvarint(c.session)
	w.Uvarint(c.last)
	err := fn(w.Buf)
	for _, queue := range c.queues {
		for _, k := range queue {
			if k != nil && err == nil {
				err = fn(k.encode(w))
			}
		}
	}
	return err
}

// encode returns the record's bytes, in the memory of w.
func (k *keyRecord) encode(w *command.Writer) []byte {
	w.Buf = w.Buf[:0]
	w.U64(k.key.Caller)
	w.Fixed(k.key.ID[:])
	w.Uvarint(k.sequence)
	w.I64(k.lastMs)
	w.Fixed(k.receipt)
	return w.Buf
}

// hashKey returns a key's part of the table's sum.
func (t *Table) hashKey(k *keptKey) [32]byte { return sha256.Sum256(k.encode(&t.memory.scratch)) }

// readKeysHead reads the record that begins with keysMark, behind that mark.
func (t *Table) readKeysHead(r *command.Reader) {
	session, last := r.Uvarint(), r.Uvarint()
	if _, open := t.find(session); open || session == 0 || session >= t.next {
		r.Fail(command.ErrValue)
	}
	t.beginKeys(session, last)
}

// readKey reads the record of a key, whose bytes are b.
func (t *Table) readKey(r *command.Reader, b []byte) {
	k := &keptKey{}
	k.key.Caller = r.U64()
	r.Fixed(k.key.ID[:])
	k.sequence, k.lastMs = r.Uvarint(), r.I64()
	k.receipt = append(k.receipt, b[len(b)-r.Remaining():]...)
	receipt := readReceipt(r)
	k.weight = receipt.weight()
	ordered := true
	if n := len(t.keys.callers); n > 0 {
		before := t.keys.callers[n-1]
		ordered = before.caller < k.key.Caller ||
			before.caller == k.key.Caller && before.queue[before.count-1].lastMs <= k.lastMs
	}
	unique := t.keys.byID[k.key.ID] == nil && t.keys.bySequence[k.sequence] == nil
	if !ordered || !unique || !k.key.Stated() || k.key.ID == [16]byte{} || k.sequence == 0 || k.sequence > t.keys.last ||
		receipt.fingerprint == 0 {
		r.Fail(command.ErrValue)
	}
	if r.Err() == nil {
		t.keepKey(k)
	}
}
