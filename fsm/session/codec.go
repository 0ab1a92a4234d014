package session

import (
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// A Loader accepts exactly the records that a Capture returns, and its table
// has the same digest.

const (
	encodingVersion = 1
	maxOwner        = command.MaxNode
	maxReceipts     = 1 << 24
	maxReverted     = 1 << 24
)

// ErrRecord is wrapped by every refusal of a record.
var ErrRecord = errors.New("session: malformed record")

// Capture is the state of a table at one moment.
type Capture struct {
	next     uint64
	sessions []*record
	reverted []revertedRanges
	used     []usedGroup
	keys     capturedKeys
}

// Capture captures the table. Only the writer may call it; any goroutine may
// read the result.
func (t *Table) Capture() *Capture {
	t.Digest() // afterwards no captured record is dirty, so the table does not write it any more
	t.generation++
	t.shared = true
	return &Capture{
		next: t.next, sessions: t.sessions, reverted: append([]revertedRanges(nil), t.reverted...), used: slices.Clone(t.used.groups),
		keys: t.keys.capture(),
	}
}

// Records calls fn with every record in order: first the table's own, then one
// for each session, then those of used client ids and of keys. The bytes are
// valid during the call.
func (c *Capture) Records(fn func([]byte) error) error {
	w := &command.Writer{}
	w.U8(encodingVersion)
	w.Uvarint(c.next)
	w.Uvarint(uint64(len(c.sessions)))
	writeReverted(w, c.reverted)
	if err := fn(w.Buf); err != nil {
		return err
	}
	for _, r := range c.sessions {
		w.Buf = w.Buf[:0]
		r.writeHead(w)
		w.Uvarint(uint64(r.receipts.len()))
		for i := range r.receipts.len() {
			w.Fixed(r.receipts.encoding(i))
		}
		r.writeOptions(w)
		if err := fn(w.Buf); err != nil {
			return err
		}
	}
	for _, g := range c.used {
		for ids := range slices.Chunk(g.ids, usedChunk) {
			w.Buf = w.Buf[:0]
			writeUsed(w, g.untilMs, ids)
			if err := fn(w.Buf); err != nil {
				return err
			}
		}
	}
	return c.keys.write(fn)
}

func writeReverted(w *command.Writer, reverted []revertedRanges) {
	w.Uvarint(uint64(len(reverted)))
	for _, s := range reverted {
		w.Uvarint(s.session)
		w.Uvarint(uint64(len(s.ranges)))
		for _, r := range s.ranges {
			w.Uvarint(r.From)
			w.Uvarint(r.To)
		}
	}
}

func (r *record) writeHead(w *command.Writer) {
	w.Uvarint(r.id)
	w.Fixed(r.nonce[:])
	w.String(r.owner, maxOwner)
	w.Uvarint(r.next)
	w.Uvarint(r.low)
	w.I64(r.lastMs)
}

// writeOptions writes the last fields of a session's record, up to the last one
// that is not 0.
func (r *record) writeOptions(w *command.Writer) {
	var stops uint64
	if r.stops {
		stops = 1
	}
	options := []uint64{r.resumed, uint64(r.refuseMs), uint64(r.lease), stops, r.stoppedBy}
	for len(options) > 0 && options[len(options)-1] == 0 {
		options = options[:len(options)-1]
	}
	for _, v := range options {
		w.Uvarint(v)
	}
}

func (r *record) readOptions(in *command.Reader) {
	var refuseMs, lease, stops uint64
	for _, p := range []*uint64{&r.resumed, &refuseMs, &lease, &stops, &r.stoppedBy} {
		if in.Remaining() == 0 {
			break
		}
		if *p = in.Uvarint(); *p == 0 && in.Remaining() == 0 {
			in.Fail(command.ErrValue)
		}
	}
	if refuseMs > MaxRefuseMs || lease >= uint64(leasings) || stops > 1 || stops == 0 && r.stoppedBy != 0 {
		in.Fail(command.ErrValue)
	}
	r.refuseMs, r.lease, r.stops = int64(refuseMs), leasing(lease), stops == 1
}

// Loader builds a table from the records of a capture.
type Loader struct {
	table *Table
	want  uint64 // number of sessions in the table's own record
	begun bool
}

// NewLoader returns a loader for a table with these limits.
func NewLoader(limits Limits) *Loader { return &Loader{table: New(limits)} }

// Add takes the next record.
func (l *Loader) Add(b []byte) error {
	r := command.NewReader(b)
	if !l.begun {
		l.begun = true
		l.readTable(r)
	} else if l.table.keys.session != 0 {
		l.table.readKey(r, b)
	} else if id := r.Uvarint(); id == 0 {
		l.table.readUsed(r)
	} else if id == keysMark {
		l.table.readKeysHead(r)
	} else {
		l.readSession(id, r)
	}
	if err := r.Done(); err != nil {
		return fmt.Errorf("%w: %w", ErrRecord, err)
	}
	return nil
}

// Finish returns the table once every announced session has been added.
func (l *Loader) Finish() (*Table, error) {
	if !l.begun || uint64(len(l.table.sessions)) != l.want {
		return nil, fmt.Errorf("%w: %d sessions of %d", ErrRecord, len(l.table.sessions), l.want)
	}
	return l.table, nil
}

func (l *Loader) readTable(r *command.Reader) {
	if r.U8() != encodingVersion {
		r.Fail(command.ErrValue)
	}
	l.table.next = r.Uvarint()
	l.want = r.Uvarint()
	n := r.Count(maxReverted, 4)
	for range n {
		s := revertedRanges{session: r.Uvarint()}
		for range r.Count(maxReverted, 2) {
			x := Range{From: r.Uvarint(), To: r.Uvarint()}
			if k := len(s.ranges); x.From == 0 || x.From > x.To || k > 0 && x.From <= s.ranges[k-1].To+1 {
				r.Fail(command.ErrValue)
			}
			s.ranges = append(s.ranges, x)
		}
		if k := len(l.table.reverted); len(s.ranges) == 0 || k > 0 && s.session <= l.table.reverted[k-1].session {
			r.Fail(command.ErrValue)
		}
		l.table.reverted = append(l.table.reverted, s)
	}
	if r.Err() == nil && l.table.next == 0 {
		r.Fail(command.ErrValue)
	}
}

func (l *Loader) readSession(id uint64, r *command.Reader) {
	t := l.table
	s := &record{id: id}
	r.Fixed(s.nonce[:])
	s.owner = r.String(maxOwner)
	s.next, s.low, s.lastMs = r.Uvarint(), r.Uvarint(), r.I64()
	n := r.Count(maxReceipts, 11)
	ordered := len(t.sessions) == 0 || t.sessions[len(t.sessions)-1].id < s.id
	if r.Err() == nil && (!ordered || s.id >= t.next || len(t.used.groups) > 0 || s.low >= s.next || uint64(n) != s.next-1-s.low) {
		r.Fail(command.ErrValue)
	}
	if r.Err() != nil {
		return
	}
	for range n {
		x := readReceipt(r)
		t.keepReceipt(s, &x)
	}
	s.readOptions(r)
	if s.lease == notLeased {
		if _, taken := t.byNonce[s.nonce]; taken {
			r.Fail(command.ErrValue)
		}
		t.byNonce[s.nonce] = s.id
	}
	t.sessions = append(t.sessions, s)
	t.markDirty(s)
}
