package session

import (
	"cmp"
	"slices"
)

// A client that acknowledges nothing leaves its receipts to the cluster until its session expires. All sessions together
// keep a bounded number of receipts, fills and reductions. From half of the bound on, idle sessions expire early, those
// that hold the most first. At the bound, a session gets no more than smallWindow unacknowledged receipts. Many
// sessions can still add up, so at hardLimitFactor times the bound each gets one.

const (
	smallWindow     = 1 << 10
	hardLimitFactor = 3
	// RestMs is how long a session is idle before it may expire early: its program may be about to resume it.
	RestMs = 60_000
)

// weight returns the receipt's share of Limits.MaxHeld.
func (s *storedReceipt) weight() int { return 1 + len(s.Fills) + len(s.Reductions) }

// Held returns how many receipts, fills and reductions all sessions keep.
func (t *Table) Held() int { return t.held }

// addHeld adds n to the weight that a session holds.
func (t *Table) addHeld(r *record, n int) {
	r.held += n
	t.held += n
}

// full reports whether a session may have no further receipt.
func (t *Table) full(r *record) bool {
	window := uint64(t.limits.MaxInFlight)
	if t.limits.MaxHeld > 0 && t.held >= t.limits.MaxHeld {
		window = min(window, smallWindow)
		if t.held >= hardLimitFactor*t.limits.MaxHeld {
			window = 1
		}
	}
	return r.next-r.low > window
}

// expireIdle expires idle sessions until the others have half of the bound.
func (t *Table) expireIdle(nowMs int64) {
	excess := t.held - t.limits.MaxHeld/2
	if t.limits.MaxHeld == 0 || excess <= 0 {
		return
	}
	var idle []*record
	for _, r := range t.sessions {
		if r.held > 0 && nowMs-r.lastMs > RestMs && r.lease != leaseHeld {
			idle = append(idle, r)
		}
	}
	slices.SortFunc(idle, func(a, b *record) int { return cmp.Or(cmp.Compare(b.held, a.held), cmp.Compare(a.id, b.id)) })
	gone := map[uint64]bool{}
	for _, r := range idle {
		if excess <= 0 {
			break
		}
		gone[r.id] = true
		excess -= r.held
	}
	if len(gone) > 0 {
		t.removeAll(func(r *record) bool { return gone[r.id] })
	}
}
