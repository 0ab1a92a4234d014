package annex

import (
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

const (
	// MaxRejectionBytes is the size of an annex from which further rejections are only counted. Rejections alone do not
	// seal a batch, so nothing else bounds them.
	MaxRejectionBytes = 4 << 20
	// MaxBytes is above the size of any annex: the notes of a batch's accepted transitions take less than 8 MiB.
	MaxBytes = 16 << 20
)

// ErrMalformed is wrapped by every error about an annex's bytes.
var ErrMalformed = errors.New("annex: malformed")

// The kinds of notes.
const (
	noteTime = iota
	noteClientID
	noteRejection
	noteOmitted

	kindBits = 2
)

// Detail is what an annex knows of an accepted transition. A value that is unknown is 0.
type Detail struct {
	TimeMs   int64
	ClientID uint64 // only if the payload omits it
}

// Restore gives the fills of a replayed transition the client id that they had in its first receipt.
func (d Detail) Restore(r *state.Receipt) {
	for i := 0; i < len(r.Fills) && d.ClientID != 0; i++ {
		r.Fills[i].TakerClientID = d.ClientID
	}
}

// Rejection is a submission that was executed without effect.
type Rejection struct {
	TimeMs int64
	After  int // how many of the batch's transitions came before it
	Code   state.Code
	// Transition is as it was submitted, with the fields that the package comment lists.
	Transition command.Transition
}

// context has the values that the next note is relative to.
type context struct {
	position int
	timeMs   int64
	clientID uint64
	omitted  uint64
}

// Writer builds the annex of one batch. The zero value is ready. Positions and times must not decrease.
type Writer struct {
	notes command.Writer // append only: a frozen copy shares its prefix
	last  context
}

// Resume returns a writer that continues an encoded annex.
func Resume(encoded []byte) (Writer, error) {
	var r Reader
	if _, err := r.At(encoded, maxPosition, nil); err != nil {
		return Writer{}, err
	}
	return Writer{notes: command.Writer{Buf: slices.Clone(encoded[:r.beforeOmitted])}, last: r.last}, nil
}

// Len returns the size of the notes so far, in bytes.
func (w *Writer) Len() int { return len(w.notes.Buf) }

// Frozen returns a copy that later notes do not change.
func (w *Writer) Frozen() Writer {
	return Writer{notes: command.Writer{Buf: slices.Clip(w.notes.Buf)}, last: w.last}
}

// Notes returns the annex so far without the count of omitted rejections. It is a prefix of every later encoding, and
// the caller must not change it.
func (w *Writer) Notes() []byte { return slices.Clip(w.notes.Buf) }

// Encode returns the annex; nil if it has no notes.
func (w *Writer) Encode() []byte {
	whole := command.Writer{Buf: slices.Clone(w.notes.Buf)}
	if w.last.omitted > 0 {
		whole.Uvarint(noteOmitted)
		whole.Uvarint(w.last.omitted)
	}
	return whole.Buf
}

// Accepted notes the transitions from a position in the payload on. clientID is that of the first one if the payload
// omits it, and otherwise 0.
func (w *Writer) Accepted(position int, timeMs int64, clientID uint64) {
	w.noteTime(position, timeMs)
	if clientID != 0 {
		w.begin(position, noteClientID)
		w.writeClientID(clientID)
	}
}

// Rejected notes a submission that was rejected after so many transitions.
func (w *Writer) Rejected(position int, timeMs int64, code state.Code, t *command.Transition) {
	if w.Len() >= MaxRejectionBytes {
		w.last.omitted++
		return
	}
	w.noteTime(position, timeMs)
	w.begin(position, noteRejection)
	w.notes.Uvarint(uint64(code))
	w.notes.Fixed([]byte{byte(t.Kind), byte(t.Side), byte(t.Type), byte(t.TIF)})
	fields := [...]uint64{t.Account, t.ClientID, t.Order, uint64(t.Market), t.Price, t.Size, uint64(t.Asset), t.Amount}
	present := uint8(0)
	for i, v := range fields {
		if v != 0 {
			present |= 1 << i
		}
	}
	w.notes.U8(present)
	for i, v := range fields {
		if v != 0 && i == clientIDField {
			w.writeClientID(v)
		} else if v != 0 {
			w.notes.Uvarint(v)
		}
	}
}

// clientIDField is the place of the client id among the fields of a rejection.
const clientIDField = 1

func (w *Writer) noteTime(position int, timeMs int64) {
	if timeMs != w.last.timeMs || w.Len() == 0 {
		w.begin(position, noteTime)
		w.notes.Uvarint(uint64(timeMs - w.last.timeMs))
		w.last.timeMs = timeMs
	}
}

func (w *Writer) begin(position int, kind uint64) {
	w.notes.Uvarint(uint64(position-w.last.position)<<kindBits | kind)
	w.last.position = position
}

func (w *Writer) writeClientID(id uint64) {
	d := int64(id - w.last.clientID)
	w.notes.Uvarint(uint64(d<<1) ^ uint64(d>>63))
	w.last.clientID = id
}

// maxPosition is above the number of transitions in any payload.
const maxPosition = 1 << 30

// Reader reads one batch's annex from its beginning. The zero value is ready.
type Reader struct {
	offset        int // of the next note
	beforeOmitted int // the end of the last note that is no count of omitted rejections
	last          context
}

// At returns the detail of the transition at a position, which must be above that of the previous call. On its way it
// passes the rejections before that transition to rejected, which may be nil and must not keep its argument. The
// position after a batch's last transition gives the remaining ones.
//
// encoded may have grown since the previous call, as that of an open batch does. If it is empty, nothing is known.
func (r *Reader) At(encoded []byte, position int, rejected func(*Rejection)) (d Detail, _ error) {
	for r.offset < len(encoded) {
		in := command.NewReader(encoded[r.offset:])
		head := in.Uvarint()
		if head>>kindBits > uint64(maxPosition-r.last.position) {
			in.Fail(command.ErrValue)
		}
		at := r.last.position + int(head>>kindBits)
		if in.Err() == nil && at > position {
			break
		}
		r.last.position = at
		kind := head % (1 << kindBits)
		switch kind {
		case noteTime:
			r.last.timeMs += int64(in.Uvarint())
		case noteClientID:
			if id := r.readClientID(in); at == position {
				d.ClientID = id
			}
		case noteRejection:
			r.readRejection(in, rejected)
		case noteOmitted:
			r.last.omitted = in.Uvarint()
		}
		if in.Err() != nil {
			return Detail{}, fmt.Errorf("%w: the note at byte %d: %w", ErrMalformed, r.offset, in.Err())
		}
		if r.offset = len(encoded) - in.Remaining(); kind != noteOmitted {
			r.beforeOmitted = r.offset
		}
	}
	if len(encoded) > 0 {
		d.TimeMs = r.last.timeMs
	}
	return d, nil
}

// Omitted returns how many rejections the annex only counts, once At has passed the batch's last transition.
func (r *Reader) Omitted() uint64 { return r.last.omitted }

func (r *Reader) readClientID(in *command.Reader) uint64 {
	z := in.Uvarint()
	r.last.clientID += z>>1 ^ -(z & 1)
	return r.last.clientID
}

func (r *Reader) readRejection(in *command.Reader, rejected func(*Rejection)) {
	x := Rejection{TimeMs: r.last.timeMs, After: r.last.position, Code: state.Code(in.Uvarint())}
	t := &x.Transition
	t.Kind, t.Side = command.Kind(in.U8()), command.Side(in.U8())
	t.Type, t.TIF = command.OrderType(in.U8()), command.TIF(in.U8())
	var fields [8]uint64
	for present, i := in.U8(), 0; i < len(fields); i++ {
		switch {
		case present&(1<<i) == 0:
		case i == clientIDField:
			fields[i] = r.readClientID(in)
		default:
			fields[i] = in.Uvarint()
		}
	}
	t.Account, t.ClientID, t.Order, t.Market = fields[0], fields[1], fields[2], uint32(fields[3])
	t.Price, t.Size, t.Asset, t.Amount = fields[4], fields[5], uint32(fields[6]), fields[7]
	if rejected != nil && in.Err() == nil {
		rejected(&x)
	}
}
