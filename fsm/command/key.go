package command

// Key identifies a submission that has no session. The zero value is no key. Package fsm/session makes keys.
type Key struct {
	Caller uint64   // hash of the caller's identity; never 0
	ID     [16]byte // hash of the identity and the idempotency key; zeros if the caller gave none
}

// Stated reports whether there is a key.
func (k *Key) Stated() bool { return k.Caller != 0 }

// AppendKeys appends the keys of submissions. The body of a TypeKeyedEntry is these bytes, followed by the body of a
// TypeClaimedEntry.
//
//	count uv | per submission: stated bool | caller u64, id 16 (if stated)
func AppendKeys(dst []byte, subs []Submission) []byte {
	w := Writer{Buf: dst}
	w.Uvarint(uint64(len(subs)))
	for i := range subs {
		k := &subs[i].Key
		if w.Bool(k.Stated()); k.Stated() {
			w.U64(k.Caller)
			w.Fixed(k.ID[:])
		}
	}
	return w.Buf
}

// CutKeys appends the keys of a TypeKeyedEntry body to dst, and returns the rest of the body.
func CutKeys(dst []Key, body []byte) (keys []Key, rest []byte, err error) {
	r := NewReader(body)
	for range r.Count(len(body), 1) {
		var k Key
		if r.Bool() {
			k.Caller = r.U64()
			if r.Fixed(k.ID[:]); !k.Stated() {
				r.Fail(ErrValue)
			}
		}
		dst = append(dst, k)
	}
	rest = r.take(r.Remaining())
	return dst, rest, done(r, TypeKeyedEntry)
}
