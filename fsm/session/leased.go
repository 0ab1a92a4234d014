package session

import (
	"errors"
	"slices"
)

// The session of a sequencer's lease answers only to the reference that OpenLeased returned. It has no nonce, so no
// Open finds it, and it cannot be resumed or named by its plain id. While the lease is held, the session neither
// expires nor closes. Afterwards it executes nothing new, but its retries get their first receipts. So FENCED always
// means that the submission has never run, and never will.

// ErrLeased refuses to resume the session of a lease, and to close it, except by its holder after the lease's end.
var ErrLeased = errors.New("session: it belongs to a lease")

// MaxLeased is how many sessions of leases the table keeps, in addition to Limits.MaxSessions if need be.
const MaxLeased = 16

// leasing says whether a session belongs to a lease. Its values never change their meaning.
type leasing uint8

const (
	notLeased leasing = iota
	leaseHeld
	leaseEnded
	leasings
)

// OpenLeased opens the session of a new lease, even in a full table, and returns its reference. The lease before has
// ended. If the table has MaxLeased such sessions already, the oldest one expires.
func (t *Table) OpenLeased(owner string, nowMs int64) uint64 {
	kept := 0
	for i, r := range slices.Backward(t.sessions) {
		if r.lease == notLeased {
			continue
		}
		if kept++; kept == MaxLeased {
			t.remove(i)
			break
		}
	}
	return t.reference(t.add(&record{owner: owner, lastMs: nowMs, lease: leaseHeld}))
}

// EndLease fences the session of a lease for good. From now on it may expire.
func (t *Table) EndLease(reference uint64, nowMs int64) {
	id, _ := t.split(reference)
	if i, ok := t.find(id); ok {
		r := t.edit(i)
		r.lease, r.lastMs = leaseEnded, nowMs
	}
}

// Leased reports whether a session belongs to a lease, held or ended.
func (t *Table) Leased(id uint64) bool {
	i, ok := t.find(id)
	return ok && t.sessions[i].lease != notLeased
}
