package session

import (
	"cmp"
	"encoding/binary"
	"math"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// maxListed bounds the fills of a receipt that is read, and its reductions.
const maxListed = 1 << 24

// These bits of a receipt's status byte announce its optional parts.
const (
	hasFingerprint = 0x80
	hasDetails     = 0x40
)

// appendReceipt runs for every submission. It uses no command.Writer, so that the slice stays in registers.
func appendReceipt(b []byte, r *storedReceipt) []byte {
	status := uint8(r.Status)
	if r.TimeMs != 0 {
		status |= hasDetails
	}
	if r.fingerprint != 0 {
		b = binary.BigEndian.AppendUint64(append(b, status|hasFingerprint), r.fingerprint)
	} else {
		b = append(b, status)
	}
	b = binary.BigEndian.AppendUint16(b, uint16(r.Code))
	b = appendUvarints(b, r.Order, r.Receipt.Receipt.Sequence, r.Remaining, r.Filled, r.QuoteFilled, r.Index, r.Batch,
		uint64(len(r.Fills)))
	for i := range r.Fills {
		f := &r.Fills[i]
		b = appendUvarints(b, f.Maker, f.Taker, f.MakerAccount, f.TakerAccount, uint64(f.Market), f.Price, f.Size,
			f.Quote, f.MakerFee, f.TakerFee)
		b = append(b, uint8(f.TakerSide))
	}
	if status&hasDetails != 0 {
		b = appendDetails(b, &r.Receipt)
	}
	return b
}

func appendUvarints(b []byte, values ...uint64) []byte {
	for _, v := range values {
		b = binary.AppendUvarint(b, v)
	}
	return b
}

func readReceipt(r *command.Reader) (x storedReceipt) {
	status := r.U8()
	x.Status = Status(status &^ (hasFingerprint | hasDetails))
	if status&hasFingerprint != 0 {
		if x.fingerprint = r.U64(); x.fingerprint == 0 || x.Status != Executed {
			r.Fail(command.ErrValue)
		}
	}
	if r.Err() == nil && x.Status != Executed && x.Status != Reverted {
		r.Fail(command.ErrValue)
	}
	x.Code = state.Code(r.U16())
	for _, p := range []*uint64{
		&x.Order, &x.Receipt.Receipt.Sequence, &x.Remaining, &x.Filled, &x.QuoteFilled, &x.Index, &x.Batch,
	} {
		*p = r.Uvarint()
	}
	if n := r.Count(maxListed, 11); n > 0 {
		x.Fills = make([]state.Fill, n)
	}
	for i := range x.Fills {
		f := &x.Fills[i]
		f.Maker, f.Taker, f.MakerAccount, f.TakerAccount = r.Uvarint(), r.Uvarint(), r.Uvarint(), r.Uvarint()
		f.Market, f.Price, f.Size, f.Quote = readUint32(r), r.Uvarint(), r.Uvarint(), r.Uvarint()
		f.MakerFee, f.TakerFee, f.TakerSide = r.Uvarint(), r.Uvarint(), readSide(r)
	}
	if status&hasDetails != 0 {
		readDetails(r, &x.Receipt)
	}
	return x
}

func appendDetails(b []byte, r *Receipt) []byte {
	b = binary.BigEndian.AppendUint64(b, uint64(r.TimeMs))
	b = append(binary.AppendUvarint(b, r.Dropped), uint8(r.DropCause))
	b = binary.AppendUvarint(b, uint64(r.RemainingOrders))
	for i := range r.Fills {
		f := &r.Fills[i]
		b = appendUvarints(b, f.MakerClientID, f.TakerClientID, f.MakerRemaining)
	}
	b = binary.AppendUvarint(b, uint64(len(r.Reductions)))
	for i := range r.Reductions {
		x := &r.Reductions[i]
		b = appendUvarints(b, x.Order, x.Account, x.ClientID, x.Price, x.Size, x.Remaining, uint64(x.Market))
		b = append(b, uint8(x.Side), uint8(x.Cause))
	}
	return b
}

func readDetails(in *command.Reader, r *Receipt) {
	r.TimeMs, r.Dropped, r.DropCause, r.RemainingOrders = in.I64(), in.Uvarint(), state.Cause(in.U8()), readUint32(in)
	if r.TimeMs == 0 {
		in.Fail(command.ErrValue)
	}
	for i := range r.Fills {
		f := &r.Fills[i]
		f.MakerClientID, f.TakerClientID, f.MakerRemaining = in.Uvarint(), in.Uvarint(), in.Uvarint()
	}
	if n := in.Count(maxListed, 9); n > 0 {
		r.Reductions = make([]state.Reduction, n)
	}
	for i := range r.Reductions {
		x := &r.Reductions[i]
		for _, p := range []*uint64{&x.Order, &x.Account, &x.ClientID, &x.Price, &x.Size, &x.Remaining} {
			*p = in.Uvarint()
		}
		x.Market, x.Side, x.Cause = readUint32(in), readSide(in), state.Cause(in.U8())
	}
}

func readUint32(r *command.Reader) uint32 {
	v := r.Uvarint()
	if v > math.MaxUint32 {
		r.Fail(command.ErrValue)
	}
	return uint32(v)
}

func readSide(r *command.Reader) command.Side {
	side := command.Side(r.U8())
	if side > command.Ask {
		r.Fail(command.ErrValue)
	}
	return side
}

// unknownTime stands for the time 0, because the codec takes that for a receipt without details.
const unknownTime = -1

// AppendAccepted appends the receipt of an accepted transition, with its time or 0.
func AppendAccepted(dst []byte, r *state.Receipt, timeMs int64) []byte {
	whole := Receipt{Status: Executed, TimeMs: cmp.Or(timeMs, unknownTime), Receipt: *r}
	return appendReceipt(dst, &storedReceipt{Receipt: whole})
}

// ReadAccepted reads what AppendAccepted has written.
func ReadAccepted(in *command.Reader) (r state.Receipt, timeMs int64) {
	x := readReceipt(in)
	return x.Receipt.Receipt, max(x.TimeMs, 0)
}
