package wire

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// In checked mode every submission has a claim, so claims are encoded and decoded by hand too (request.go).

// Tags of the fields: number << 3 | wire type (0 varint, 1 fixed64, 2 bytes).
const (
	tagClaim     = 3<<3 | 2 // Submission
	tagChecksums = 1<<3 | 2 // Claim
	tagAccepted  = 2 << 3
	tagRejection = 3 << 3
	tagOrders    = 1<<3 | 1 // Checksums
	tagFunds     = 2<<3 | 1
)

func (c *checker) claim(m *pb.Claim) command.Claim {
	if m == nil {
		return command.Claim{}
	}
	if m.GetRejection() != 0 {
		return c.declined(m)
	}
	sums := m.GetChecksums()
	if sums == nil {
		c.fail("claim.checksums", "must be given")
		return command.Claim{}
	}
	return ClaimOf(m.GetAccepted(), sums)
}

func (c *checker) declined(m *pb.Claim) command.Claim {
	code := state.Code(m.GetRejection() & math.MaxUint16)
	if uint32(code) != m.GetRejection() || !slices.Contains(declinable, code) {
		c.fail("claim.rejection", "is %d; must be one of %d", m.GetRejection(), declinable)
	}
	if m.GetAccepted() || m.GetChecksums() != nil {
		c.fail("claim.rejection", "must not be given with accepted or checksums")
	}
	return command.Claim{Covers: command.Declined, Code: uint16(code)}
}

// declinable are the rejections that a holder decides without its core.
var declinable = []state.Code{
	state.Malformed, state.DuplicateClientID, state.InvalidAddress, state.StateFull, state.WithdrawalLimit,
	session.ClientIDQuota,
}

// claimProto returns nil for no claim.
func claimProto(c command.Claim) *pb.Claim {
	if !c.Stated() {
		return nil
	}
	if c.Covers == command.Declined {
		return &pb.Claim{Rejection: uint32(c.Code)}
	}
	m := &pb.Claim{Accepted: c.Accepted, Checksums: &pb.Checksums{Orders: c.Orders}}
	if c.Covers == command.OrdersAndFunds {
		m.Checksums.Funds = new(c.Funds)
	}
	return m
}

// ScanClaim decodes a Claim with checksums, as Protobuf's libraries encode it. If it returns false, the generated code
// must decide.
func ScanClaim(b []byte, into *command.Claim) bool {
	s := NewScan(b)
	if !s.Is(tagChecksums) {
		return false
	}
	sums := NewScan(s.Bytes())
	into.Covers = command.OrdersOnly
	if sums.Is(tagOrders) {
		into.Orders = sums.fixed64()
	}
	if sums.Is(tagFunds) {
		into.Covers, into.Funds = command.OrdersAndFunds, sums.fixed64()
	}
	into.Accepted = s.Is(tagAccepted) && s.Uvarint() != 0
	return s.Done() && sums.Done()
}

// appendClaim appends a submission's field claim, if it has one.
func appendClaim(dst []byte, c *command.Claim) []byte {
	if !c.Stated() {
		return dst
	}
	dst, claim := Open(dst, tagClaim)
	if c.Covers == command.Declined {
		return Close(AppendUvarint(dst, tagRejection, uint64(c.Code)), claim)
	}
	dst, sums := Open(dst, tagChecksums)
	if c.Orders != 0 {
		dst = binary.LittleEndian.AppendUint64(append(dst, tagOrders), c.Orders)
	}
	if c.Covers == command.OrdersAndFunds {
		dst = binary.LittleEndian.AppendUint64(append(dst, tagFunds), c.Funds)
	}
	if dst = Close(dst, sums); c.Accepted {
		dst = AppendUvarint(dst, tagAccepted, 1)
	}
	return Close(dst, claim)
}

// ClaimOf returns the claim of a core that has accepted or rejected a transition, and then has these checksums.
func ClaimOf(accepted bool, after *pb.Checksums) command.Claim {
	claim := command.Claim{Accepted: accepted, Covers: command.OrdersOnly}
	if claim.Orders = after.GetOrders(); after.Funds != nil {
		claim.Funds, claim.Covers = after.GetFunds(), command.OrdersAndFunds
	}
	return claim
}
