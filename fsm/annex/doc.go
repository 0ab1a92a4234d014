// Package annex encodes what a batch's payload lacks: the time of each transition, the client ids of orders that
// cannot rest, and the submissions that were rejected.
//
//	var w annex.Writer
//	w.Accepted(0, timeMs, clientID)         // the batch's first transition
//	w.Rejected(1, timeMs, code, &submitted) // after one transition
//
//	var r annex.Reader
//	detail, err := r.At(w.Encode(), 0, nil)
//
// An annex is in no root, and L1 does not bind it. Replicas compute it from the log, keep it in their snapshots, and
// the leader writes it to the archive. A batch has a whole annex or none.
//
// The package is pure.
//
// # Layout
//
// An annex is a list of notes in the order of the log. "uv" is an unsigned LEB128 varint, and "zz" a uv of
// (d<<1)^(d>>63) for a difference d modulo 2^64. A note begins with uv(skipped<<2 | kind), where skipped is how many
// transitions of the payload lie between it and the previous note. The kinds are:
//
//	0 time       uv(milliseconds since the previous time, or since 0); holds for all that follows
//	1 client id  zz(id - previous client id); of the next transition
//	2 rejection  code uv | kind, side, type, time in force u8 | present u8 | the fields whose bits are set, each uv:
//	             account, client id (zz as above), order, market, price, size, asset, amount
//	3 omitted    uv(number of rejections beyond [MaxRejectionBytes]); only as the last note
//
// # Why not in the payload
//
// L1 charges for each byte of a payload, and the released zkVM programs accept no other. A rejection changes no state,
// so a proof has nothing to say about it.
package annex
