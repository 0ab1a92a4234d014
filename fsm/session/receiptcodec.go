package session

import (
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

func writeReceipt(w *command.Writer, r *storedReceipt) {
	status := uint8(r.Status)
	if r.TimeMs != 0 {
		status |= hasDetails
	}
	if r.fingerprint != 0 {
		w.U8(status | hasFingerprint)
		w.U64(r.fingerprint)
	} else {
		w.U8(status)
	}
	w.U16(uint16(r.Code))
	for _, v := range []uint64{
		r.Order, r.Receipt.Receipt.Sequence, r.Remaining, r.Filled, r.QuoteFilled, r.Index,
		r.Batch, uint64(len(r.Fills)),
	} {
		w.Uvarint(v)
	}
	for i := range r.Fills {
		f := &r.Fills[i]
		for _, v := range []uint64{
			f.Maker, f.Taker, f.MakerAccount, f.TakerAccount, uint64(f.Market), f.Price, f.Size, f.Quote, f.MakerFee,
			f.TakerFee,
		} {
			w.Uvarint(v)
		}
		w.U8(uint8(f.TakerSide))
	}
	if status&hasDetails != 0 {
		writeDetails(w, &r.Receipt)
	}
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

func writeDetails(w *command.Writer, r *Receipt) {
	w.I64(r.TimeMs)
	w.Uvarint(r.Dropped)
	w.U8(uint8(r.DropCause))
	w.Uvarint(uint64(r.RemainingOrders))
	for i := range r.Fills {
		f := &r.Fills[i]
		for _, v := range []uint64{f.MakerClientID, f.TakerClientID, f.MakerRemaining} {
			w.Uvarint(v)
		}
	}
	w.Uvarint(uint64(len(r.Reductions)))
	for i := range r.Reductions {
		x := &r.Reductions[i]
		for _, v := range []uint64{x.Order, x.Account, x.ClientID, x.Price, x.Size, x.Remaining, uint64(x.Market)} {
			w.Uvarint(v)
		}
		w.U8(uint8(x.Side))
		w.U8(uint8(x.Cause))
	}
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
