package command

// Claim is what a transition did in a trading core. Every submission of a lease in checked mode has one. The zero value
// is no claim.
type Claim struct {
	Orders, Funds uint64 // the core's checksums after the transition (reference/formats.md)
	Covers        Coverage
	Accepted      bool   // false if the core's rules rejected the transition
	Code          uint16 // with Declined: the rejection, a state.Code
}

// Coverage says which checksums a claim states. Its values never change their meaning.
type Coverage uint8

// The coverages.
const (
	NoClaim Coverage = iota
	OrdersOnly
	OrdersAndFunds
	// Declined states no checksums: the holder has rejected the transition before its core saw it. Replicas accept it
	// from minimum version 4 on.
	Declined
	coverages
)

// Stated reports whether there is a claim.
func (c *Claim) Stated() bool { return c.Covers != NoClaim }

// AppendClaims appends the claims of submissions. The body of a TypeClaimedEntry is these bytes, followed by the entry
// as fsm/batch encodes it. Checksums do not compress, so they need no columns.
//
//	count uv | per submission: covers u8 | accepted bool, orders u64 (if covers is 1 or 2) | funds u64 (if 2) |
//	code u16 (if 3)
func AppendClaims(dst []byte, subs []Submission) []byte {
	w := Writer{Buf: dst}
	w.Uvarint(uint64(len(subs)))
	for i := range subs {
		c := &subs[i].Claim
		w.U8(uint8(c.Covers))
		if c.Covers == Declined {
			w.U16(c.Code)
		} else if c.Stated() {
			w.Bool(c.Accepted)
			w.U64(c.Orders)
		}
		if c.Covers == OrdersAndFunds {
			w.U64(c.Funds)
		}
	}
	return w.Buf
}

// CutClaims appends the claims of a TypeClaimedEntry body to dst, and returns the rest of the body.
func CutClaims(dst []Claim, body []byte) (claims []Claim, entry []byte, err error) {
	r := NewReader(body)
	for range r.Count(len(body), 1) {
		c := Claim{Covers: Coverage(r.U8())}
		if c.Covers >= coverages {
			r.Fail(ErrValue)
		}
		if c.Covers == Declined {
			c.Code = r.U16()
		} else if c.Stated() {
			c.Accepted, c.Orders = r.Bool(), r.U64()
		}
		if c.Covers == OrdersAndFunds {
			c.Funds = r.U64()
		}
		dst = append(dst, c)
	}
	entry = r.take(r.Remaining())
	return dst, entry, done(r, TypeClaimedEntry)
}
