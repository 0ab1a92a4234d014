package session

import (
	"errors"
	"fmt"
	"math/bits"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// A session has one owner at a time: the program that opened it, or the last one that resumed it. Submissions name the
// session by a reference, which also names the owner. Those of an earlier owner are refused. A plain id is a reference
// without an owner, and is accepted from every program.

// ErrFenced refuses a request of a session's earlier owner.
var ErrFenced = errors.New("session: another program has resumed it")

// A reference has the session's id in its low ownerShift bits, and the owner's number above them. Ids stay below 2^52,
// because they count from 1, or after a recovery from the time in units of 2^-10 ms.
const (
	ownerShift = 52
	maxOwners  = 1<<(64-ownerShift) - 1
)

// Reference names a session on behalf of an owner; owner 0 names none.
func Reference(id, owner uint64) uint64 { return id | owner<<ownerShift }

// Split returns the id and the owner in a reference.
func Split(reference uint64) (id, owner uint64) {
	return reference & (1<<ownerShift - 1), reference >> ownerShift
}

// split is Split if the table has owners. Otherwise every number is an id.
func (t *Table) split(reference uint64) (id, owner uint64) {
	if !t.limits.Owners {
		return reference, 0
	}
	return Split(reference)
}

// reference returns the reference of the session's present owner. Owner numbers are used again after 4,095 owners.
func (t *Table) reference(r *record) uint64 {
	if !t.limits.Owners {
		return r.id
	}
	return Reference(r.id, r.resumed%maxOwners+1)
}

// fences reports whether another program has resumed the session since this owner. The session of a lease refuses its
// plain id too.
func (t *Table) fences(r *record, owner uint64) bool {
	return (owner != 0 || r.lease != notLeased) && Reference(r.id, owner) != t.reference(r)
}

// owned finds an open session for the owner that a reference names.
func (t *Table) owned(reference uint64, nowMs int64) (int, error) {
	id, owner := t.split(reference)
	i, ok := t.live(id, nowMs)
	switch {
	case !ok:
		return 0, fmt.Errorf("session %d: %w", id, ErrUnknown)
	case t.fences(t.sessions[i], owner):
		return 0, fmt.Errorf("session %d: %w", id, ErrFenced)
	}
	return i, nil
}

// Opener returns the reference of a session's first owner, who opened it.
func Opener(id uint64) uint64 { return Reference(id, 1) }

// Superseded finds the session that was opened with a nonce and an owner's name, if it has been resumed since. Open
// would give the opener the reference of the present owner, and let it change the session.
func (t *Table) Superseded(nonce [16]byte, owner string, nowMs int64) (id uint64, found bool) {
	i, ok := t.live(t.byNonce[nonce], nowMs)
	if !ok || t.sessions[i].resumed == 0 || t.sessions[i].owner != owner {
		return 0, false
	}
	return t.sessions[i].id, true
}

// Own begins to give sessions owners, to record the transition of each receipt, and to bound the receipts of all sessions.
func (t *Table) Own(maxHeld int) { t.limits.Owners, t.limits.MaxHeld = true, maxHeld }

// Resume makes the caller the session's owner and returns its reference.
func (t *Table) Resume(id uint64, nowMs int64) (uint64, error) {
	i, ok := t.live(id, nowMs)
	if !ok {
		return 0, ErrUnknown
	}
	if t.sessions[i].lease != notLeased {
		return 0, ErrLeased
	}
	r := t.edit(i)
	r.resumed++
	r.lastMs = nowMs
	return t.reference(r), nil
}

// fingerprint distinguishes transitions from each other. It protects against mistakes, not against a client that searches
// for a collision with its own order. It is never 0.
func fingerprint(t *command.Transition) uint64 {
	narrow := uint64(t.Kind) | uint64(t.Side)<<8 | uint64(t.Type)<<16 | uint64(t.TIF)<<24 | uint64(t.STP)<<32 | uint64(t.Status)<<40 | uint64(t.Decimals)<<48
	h := uint64(0x9e3779b97f4a7c15)
	mix := func(v uint64) {
		high, low := bits.Mul64(h^v, 0xa0761d6478bd642f)
		h = high ^ low ^ v
	}
	mix(narrow)
	mix(uint64(t.Market) | uint64(t.Asset)<<32)
	mix(t.Account)
	mix(t.Order)
	mix(t.ClientID)
	mix(t.Price)
	mix(t.Size)
	if t.Kind != command.Place && t.Kind != command.Cancel && t.Kind != command.Amend {
		mix(uint64(t.Quote) | uint64(t.MakerFee)<<32 | uint64(t.TakerFee)<<48)
		for _, v := range []uint64{t.Amount, t.Tick, t.Lot, t.Inbox} {
			mix(v)
		}
		for i := 0; i < len(t.Address); i += 4 {
			mix(uint64(t.Address[i]) | uint64(t.Address[i+1])<<8 | uint64(t.Address[i+2])<<16 | uint64(t.Address[i+3])<<24)
		}
	}
	return max(h, 1)
}

// hasFingerprintOf reports whether a receipt belongs to a transition. Below minimum version 6, leaders logged the same
// request without command.AddSize, and an omitted pair of fees without command.KeepFees. Its retry must still get the
// first receipt. Only the answer depends on this, so replicas of both releases keep the same table.
func (s *storedReceipt) hasFingerprintOf(t *command.Transition) bool {
	if s.fingerprint == fingerprint(t) {
		return true
	}
	earlier := *t
	if t.Kind == command.Amend && s.Code != AmendAddsSize {
		earlier.Status &^= command.AddSize
	}
	if t.Kind == command.UpdateMarket {
		earlier.Status &^= command.KeepFees
	}
	return s.fingerprint == fingerprint(&earlier)
}

// matches reports whether a stored receipt can belong to a transition. Receipts from before sessions had owners have no
// fingerprint, so they are compared by their effect.
func (s *storedReceipt) matches(t *command.Transition) bool {
	if s.fingerprint != 0 {
		return s.hasFingerprintOf(t)
	}
	if s.Status != Executed || s.Code != state.Accepted {
		return true
	}
	if len(s.Fills) > 0 {
		f := &s.Fills[0]
		if f.TakerAccount != t.Account || t.Kind != command.Amend && (t.Kind != command.Place || f.Market != t.Market || f.TakerSide != t.Side) {
			return false
		}
	}
	switch t.Kind {
	case command.Place:
		rests := t.Type == command.Limit && t.TIF != command.IOC && t.TIF != command.FOK && t.STP == command.STPOff
		return s.Filled+s.Remaining == t.Size || !rests && s.Filled+s.Remaining < t.Size
	case command.Cancel:
		return t.Order == 0 || s.Order == t.Order
	default:
		return true
	}
}
