package command

import (
	"cmp"
	"slices"
)

// MaxExceptions is how many accounts a [Redo] can leave out, and how many ranges of sequences.
const MaxExceptions = 2048

// SequenceRange is a run of accepted sequences, both ends included.
type SequenceRange struct{ From, To uint64 }

// Exceptions name the removed transitions that a [Redo] leaves out. [NewExceptions] makes their canonical form.
//
//	count uv | accounts uv, ascending | count uv | (from uv, to uv), ascending and not adjacent
type Exceptions struct {
	Accounts  []uint64
	Sequences []SequenceRange
}

// NewExceptions sorts the accounts and the ranges, and joins those that repeat, overlap or adjoin. No range may end
// before it begins.
func NewExceptions(accounts []uint64, sequences []SequenceRange) Exceptions {
	e := Exceptions{Accounts: slices.Compact(slices.Sorted(slices.Values(accounts)))}
	byStart := func(a, b SequenceRange) int { return cmp.Compare(a.From, b.From) }
	for _, s := range slices.SortedFunc(slices.Values(sequences), byStart) {
		if last := len(e.Sequences) - 1; last >= 0 && e.Sequences[last].To >= max(s.From, 1)-1 {
			e.Sequences[last].To = max(e.Sequences[last].To, s.To)
		} else {
			e.Sequences = append(e.Sequences, s)
		}
	}
	return e
}

// Equal reports whether both name the same transitions in the same way.
func (e Exceptions) Equal(other Exceptions) bool {
	return slices.Equal(e.Accounts, other.Accounts) && slices.Equal(e.Sequences, other.Sequences)
}

// Range returns the place in Sequences of the range that has a sequence.
func (e Exceptions) Range(sequence uint64) (place int, found bool) {
	place, _ = slices.BinarySearchFunc(e.Sequences, sequence, func(s SequenceRange, n uint64) int {
		return cmp.Compare(s.To, n)
	})
	return place, place < len(e.Sequences) && e.Sequences[place].From <= sequence
}

// Cover reports whether a transition is left out, by its sequence or by an account that it names. An entry of the L1
// queue never is, because the queue has no gaps.
func (e Exceptions) Cover(sequence uint64, t *Transition) bool {
	_, covered := e.Range(sequence)
	for _, account := range t.Accounts() {
		_, named := slices.BinarySearch(e.Accounts, account)
		covered = covered || named
	}
	return covered && !t.Kind.FromInbox()
}

// Accounts returns the accounts that a transition names. A cancel or an amend of a payload must have its Account back.
func (t *Transition) Accounts() []uint64 {
	switch t.Kind {
	case Transfer:
		return []uint64{t.Account, t.Recipient()}
	case RegisterAsset, CreateMarket, UpdateMarket, EndImport, Return:
		return nil
	default:
		return []uint64{t.Account}
	}
}

// WriteExceptions appends the encoding.
func WriteExceptions(w *Writer, e Exceptions) {
	assertLimit(max(len(e.Accounts), len(e.Sequences)), MaxExceptions)
	w.Uvarint(uint64(len(e.Accounts)))
	for _, account := range e.Accounts {
		w.Uvarint(account)
	}
	w.Uvarint(uint64(len(e.Sequences)))
	for _, s := range e.Sequences {
		w.Uvarint(s.From)
		w.Uvarint(s.To)
	}
}

// ReadExceptions reads what WriteExceptions has written.
func ReadExceptions(r *Reader) (e Exceptions) {
	for range r.Count(MaxExceptions, 1) {
		e.Accounts = append(e.Accounts, r.Uvarint())
	}
	for range r.Count(MaxExceptions, 2) {
		e.Sequences = append(e.Sequences, SequenceRange{From: r.Uvarint(), To: r.Uvarint()})
	}
	backwards := slices.ContainsFunc(e.Sequences, func(s SequenceRange) bool { return s.To < s.From })
	if backwards || !e.Equal(NewExceptions(e.Accounts, e.Sequences)) {
		r.Fail(ErrValue)
	}
	return e
}

// Redo executes again what rollbacks have removed. An operator's command begins that, and the leader proposes the steps.
//
//	begins bool | if so: doubts 32, exceptions | time i64
type Redo struct {
	Begins bool
	Doubts [32]byte // the cursor's, when the operator was shown the withdrawals
	Except Exceptions
	TimeMs int64
}

// Append appends the encoding.
func (c Redo) Append(dst []byte) []byte {
	w := Writer{Buf: dst}
	if w.Bool(c.Begins); c.Begins {
		w.Fixed(c.Doubts[:])
		WriteExceptions(&w, c.Except)
	}
	w.I64(c.TimeMs)
	return w.Buf
}

// DecodeRedo decodes a TypeRedo body.
func DecodeRedo(body []byte) (Redo, error) {
	r := NewReader(body)
	c := Redo{Begins: r.Bool()}
	if c.Begins {
		r.Fixed(c.Doubts[:])
		c.Except = ReadExceptions(r)
	}
	c.TimeMs = r.I64()
	return c, done(r, TypeRedo)
}
