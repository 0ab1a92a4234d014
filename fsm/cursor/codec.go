package cursor

import (
	"crypto/sha256"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// The encoder and the decoder share one walk over the fields, so they cannot disagree. Exactly one of w and r is set.

const cursorVersion = 4

// Bounds of decoded lists. The decoder allocates no memory for more.
const (
	maxBatches   = 1 << 20
	maxAnchors   = 1 << 16
	maxRollbacks = 1 << 20
)

type codec struct {
	w    *command.Writer
	r    *command.Reader
	sums bool // for Digest: writes the hashes of records in place of the records
}

func encoder(dst []byte) *codec {
	return &codec{w: &command.Writer{Buf: append([]byte(nil), dst...)}}
}

// Append appends the cursor's canonical encoding.
func (c *Cursor) Append(dst []byte) []byte {
	w := &codec{w: &command.Writer{Buf: dst}}
	w.w.U8(cursorVersion)
	copied := *c
	w.cursor(&copied)
	return w.w.Buf
}

// Digest returns the SHA-256 of the canonical encoding, with each record of a batch or an anchor replaced by its own
// SHA-256. Apply waits for it at each seal, so it must not encode every record that is not final again.
func (c *Cursor) Digest() Hash {
	w := &codec{w: &command.Writer{Buf: make([]byte, 0, 32*(len(c.batches)+len(c.anchors))+16<<10)}, sums: true}
	copied := *c
	w.cursor(&copied)
	return sha256.Sum256(w.w.Buf)
}

// Decode is the inverse of [Cursor.Append]. It copies the bytes that it keeps, and refuses a cursor that breaks an
// invariant.
func Decode(b []byte) (*Cursor, error) {
	r := &codec{r: command.NewReader(b)}
	if v := r.r.U8(); v != cursorVersion {
		return nil, fmt.Errorf("decode cursor: version %d: %w", v, command.ErrValue)
	}
	c := New()
	r.cursor(c)
	if err := r.r.Done(); err != nil {
		return nil, fmt.Errorf("decode cursor: %w", err)
	}
	if err := c.wellFormed(); err != nil {
		return nil, fmt.Errorf("decode cursor: %w", err)
	}
	return c, nil
}

func (c *codec) u8(p *uint8) {
	if c.w != nil {
		c.w.U8(*p)
	} else {
		*p = c.r.U8()
	}
}

func (c *codec) uint(p *uint64) {
	if c.w != nil {
		c.w.Uvarint(*p)
	} else {
		*p = c.r.Uvarint()
	}
}

func (c *codec) u32(p *uint32) {
	if c.w != nil {
		c.w.U32(*p)
	} else {
		*p = c.r.U32()
	}
}

func (c *codec) ms(p *int64) {
	if c.w != nil {
		c.w.I64(*p)
	} else {
		*p = c.r.I64()
	}
}

func (c *codec) flag(p *bool) {
	if c.w != nil {
		c.w.Bool(*p)
	} else {
		*p = c.r.Bool()
	}
}

func (c *codec) fixed(p []byte) {
	if c.w != nil {
		c.w.Fixed(p)
	} else {
		c.r.Fixed(p)
	}
}

func (c *codec) hash(p *Hash) { c.fixed(p[:]) }

func (c *codec) text(p *string) {
	if c.w != nil {
		c.w.String(*p, MaxText)
	} else {
		*p = c.r.String(MaxText)
	}
}

func (c *codec) bytes(p *[]byte, limit int) {
	if c.w != nil {
		c.w.Bytes(*p, limit)
	} else if b := c.r.Bytes(limit); len(b) > 0 {
		*p = append([]byte(nil), b...)
	}
}

// list walks a slice whose items take at least itemBytes each.
func list[T any](c *codec, p *[]T, limit, itemBytes int, item func(*codec, *T)) {
	if c.w != nil {
		if len(*p) > limit {
			panic(&InvariantError{Rule: fmt.Sprintf("a list of %d exceeds its limit of %d", len(*p), limit)})
		}
		c.w.Uvarint(uint64(len(*p)))
		for i := range *p {
			item(c, &(*p)[i])
		}
		return
	}
	n := c.r.Count(limit, itemBytes)
	if n == 0 {
		return
	}
	*p = make([]T, n)
	for i := range *p {
		item(c, &(*p)[i])
	}
}

// optional walks a pointer: a flag, then the value.
func optional[T any](c *codec, p **T, item func(*codec, *T)) {
	there := *p != nil
	c.flag(&there)
	if !there {
		return
	}
	if *p == nil {
		*p = new(T)
	}
	item(c, *p)
}

// pointers walks a slice of records.
func pointers[T any](c *codec, p *[]*T, limit, itemBytes int, item func(*codec, *T)) {
	list(c, p, limit, itemBytes, func(c *codec, p **T) {
		if c.r != nil {
			*p = new(T)
		}
		item(c, *p)
	})
}

// record is a record that is immutable once it is stored, so its hash is computed once.
type record[T any] interface {
	*T
	fields(c *codec)
	hash() *Hash
}

func (b *Batch) hash() *Hash  { return &b.sum }
func (a *Anchor) hash() *Hash { return &a.sum }

// withHash computes the hash of a complete record. After that the record is not written again.
func withHash[T any, R record[T]](r R) R {
	c := encoder(nil)
	r.fields(c)
	*r.hash() = sha256.Sum256(c.w.Buf)
	return r
}

// records walks a slice of stored records.
func records[T any, R record[T]](c *codec, p *[]R, limit, itemBytes int) {
	list(c, p, limit, itemBytes, func(c *codec, p *R) {
		switch {
		case c.sums:
			c.hash((*p).hash())
		case c.r != nil:
			*p = new(T)
			(*p).fields(c)
			if c.r.Err() == nil {
				withHash(*p)
			}
		default:
			(*p).fields(c)
		}
	})
}

// enum walks a byte that must be between 1 and top.
func enum[T ~uint8](c *codec, p *T, top T) {
	if c.w != nil { // the encoder does not write to *p, because other goroutines may read it
		c.w.U8(uint8(*p))
		return
	}
	*p = T(c.r.U8())
	if c.r.Err() == nil && (*p == 0 || *p > top) {
		c.r.Fail(command.ErrValue)
	}
}
