package command

// Claim is what a transition did in a trading core. Every submission of a lease in checked mode has one. The zero value
// is no claim.
type Claim struct {
	Orders, Funds uint64 // the core's checksums after the transition (fsm/FORMATS.md)
	Covers        Coverage
	Accepted      bool // false if the transition changed nothing in the core
}

// Coverage says which checksums a claim states. Its values never change their meaning.
type Coverage uint8

// The coverages.
const (
	NoClaim Coverage = iota
	OrdersOnly
	OrdersAndFunds
	coverages
)

// Stated reports whether there is a claim.
func (c *Claim) Stated() bool { return c.Covers != NoClaim }

// AppendClaims appends the claims of submissions. The body of a TypeClaimedEntry is these bytes, followed by the entry
// as fsm/batch encodes it. Checksums do not compress, so they need no columns.
//
//	count uv | per submission: covers u8 | accepted bool, orders u64 (unless covers is 0) | funds u64 (if covers is 2)
func AppendClaims(dst []byte, subs []Submission) []byte {
	w := Writer{Buf: dst}
	w.Uvarint(uint64(len(subs)))
	for i := range subs {
		c := &subs[i].Claim
		w.U8(uint8(c.Covers))
		if c.Stated() {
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
		if c.Stated() {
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
