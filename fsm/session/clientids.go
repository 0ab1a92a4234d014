package session

import (
	"cmp"
	"crypto/sha256"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// The order book frees a client id when its order is filled or cancelled. A session may ask the table to refuse used ids
// for longer. Then an order that its client sends again after a timeout is not executed twice, whichever session the
// client sends it in. At the table's bounds, orders of these sessions must wait, or are rejected if the session is
// shared. Only a shared session with a short period makes the table forget ids early: that is the sidecar's default,
// which must not stop a busy trader.

const (
	// MaxRefuseMs is the longest time for which a session can ask the table to keep its client ids.
	MaxRefuseMs = 24 * 60 * 60 * 1000
	// RecentIDsMs is the longest period of a session for which the table forgets its oldest ids when it is full.
	RecentIDsMs = 5 * 60 * 1000
	// MaxUsed is how many used ids the table keeps.
	MaxUsed = 1 << 20
	// MaxUsedOfAccount is how many of them may belong to one account.
	MaxUsedOfAccount = 1 << 16

	usedStepMs = 1000    // ids become free at whole seconds, so up to a second late
	usedChunk  = 1 << 16 // ids in one record of a snapshot
)

// ClientIDQuota rejects an order whose client id the table has no space for. No zkVM program knows this code, so its
// number leaves those that follow the codes of package state free.
const ClientIDQuota state.Code = 64

// whenFull says what becomes of an order whose client id the table has no space for.
type whenFull uint8

const (
	waitForSpace whenFull = iota
	rejectBeyondQuota
	forgetOldest
)

type clientID struct{ account, id uint64 }

type usedID struct {
	clientID
	order uint64 // the accepted sequence number of the order
}

// usedGroup holds the ids that become free at the same time.
type usedGroup struct {
	untilMs int64
	ids     []usedID // in the order of the log; append only, because captures share it
	digest  [32]byte // its part of the table's sum; zeros until it is computed
	fresh   bool     // digest covers all ids
}

type usedIDs struct {
	groups   []usedGroup         // by time
	orders   map[clientID]uint64 // for lookups only, like accounts
	accounts map[uint64]int      // how many ids of each account are kept
}

// RefuseUsed makes a session refuse used client ids, and keep those of its own orders for refuseMs.
func (t *Table) RefuseUsed(reference uint64, refuseMs int64) {
	id, _ := t.split(reference)
	if i, ok := t.find(id); ok {
		t.edit(i).refuseMs = refuseMs
	}
}

// RefusesRecentIDs reports whether a session refuses used client ids, and for at most RecentIDsMs.
func (t *Table) RefusesRecentIDs(id uint64) bool {
	i, ok := t.find(id)
	return ok && t.sessions[i].refuseMs > 0 && t.sessions[i].refuseMs <= RecentIDsMs
}

// checkID fills in the answer for an order whose client id was used. It returns false if there is no room for another id.
func (t *Table) checkID(place *command.Transition, nowMs int64, full whenFull, answer *Receipt) bool {
	if place.Kind != command.Place || place.ClientID == 0 {
		return true
	}
	t.freeIDs(nowMs)
	if first, used := t.used.orders[clientID{place.Account, place.ClientID}]; used {
		answer.Code, answer.Order = state.DuplicateClientID, first
		return true
	}
	if full == forgetOldest {
		t.freeOldestIDs(nowMs)
		return true
	}
	total, own := len(t.used.orders), t.used.accounts[place.Account]
	fits := func(q IDQuota) bool { return total < q.Total && own < q.OfAccount }
	quotas := IDQuotas()
	if full == waitForSpace {
		return fits(quotas[0])
	}
	if !slices.ContainsFunc(quotas[:], fits) {
		answer.Code = ClientIDQuota
	}
	return true
}

// IDQuota has space for another used id while both counts are below its bounds.
type IDQuota struct{ Total, OfAccount int }

// IDQuotas returns the quotas of a shared session, of which one must have space. Sixteen busy accounts can fill the
// first. Each further one keeps space for the accounts that have fewer ids, so the busiest are always rejected first.
func IDQuotas() (quotas [5]IDQuota) {
	for i := range quotas {
		quotas[i] = IDQuota{Total: MaxUsed + i*MaxUsed/4, OfAccount: MaxUsedOfAccount >> (2 * i)}
	}
	return quotas
}

// UsedID is the client id of an accepted order, and the log time at which it becomes free.
type UsedID struct {
	Account, ClientID, Order uint64
	UntilMs                  int64
}

// UsedIDs returns at most limit of the ids that follow another, by UntilMs and then by Order.
func (t *Table) UsedIDs(after UsedID, limit int) (ids []UsedID, more bool) {
	for _, g := range t.used.groups {
		if g.untilMs < after.UntilMs {
			continue
		}
		for _, x := range g.ids {
			if g.untilMs == after.UntilMs && x.order <= after.Order {
				continue
			}
			if len(ids) == limit {
				return ids, true
			}
			ids = append(ids, UsedID{Account: x.account, ClientID: x.id, Order: x.order, UntilMs: g.untilMs})
		}
	}
	return ids, false
}

// useID keeps the client id of an accepted order of r.
func (t *Table) useID(r *record, of *command.Transition, accepted *state.Receipt) {
	if r.refuseMs == 0 || of.Kind != command.Place || of.ClientID == 0 || accepted.Code != state.Accepted {
		return
	}
	t.keepUntil(usedID{clientID{of.Account, of.ClientID}, accepted.Sequence}, r.lastMs+r.refuseMs)
}

// LongestRefusal returns the longest time for which a session keeps its client ids; 0 if none does.
func (t *Table) LongestRefusal() (ms int64) {
	for _, r := range t.sessions {
		ms = max(ms, r.refuseMs)
	}
	return ms
}

// UseAgain keeps the client id of an order that has come back after a rollback, if there is space for it.
func (t *Table) UseAgain(of *command.Transition, order uint64, untilMs int64) {
	id := clientID{of.Account, of.ClientID}
	if _, used := t.used.orders[id]; of.Kind == command.Place && id.id != 0 && !used && len(t.used.orders) < MaxUsed {
		t.keepUntil(usedID{id, order}, untilMs)
	}
}

func (t *Table) keepUntil(x usedID, untilMs int64) {
	untilMs = (untilMs + usedStepMs - 1) / usedStepMs * usedStepMs
	i, ok := slices.BinarySearchFunc(t.used.groups, untilMs, func(g usedGroup, ms int64) int { return cmp.Compare(g.untilMs, ms) })
	if !ok {
		t.used.groups = slices.Insert(t.used.groups, i, usedGroup{untilMs: untilMs})
	}
	t.keepID(&t.used.groups[i], x)
}

func (t *Table) keepID(g *usedGroup, x usedID) {
	if t.used.orders == nil {
		t.used.orders, t.used.accounts = map[clientID]uint64{}, map[uint64]int{}
	}
	g.ids, g.fresh = append(g.ids, x), false
	t.used.orders[x.clientID] = x.order
	t.used.accounts[x.account]++
}

func (t *Table) forgetID(x usedID) {
	delete(t.used.orders, x.clientID)
	if t.used.accounts[x.account]--; t.used.accounts[x.account] == 0 {
		delete(t.used.accounts, x.account)
	}
}

// freeIDs forgets the ids whose time is over.
func (t *Table) freeIDs(nowMs int64) {
	n := 0
	for n < len(t.used.groups) && t.used.groups[n].untilMs <= nowMs {
		for _, x := range t.used.groups[n].ids {
			t.forgetID(x)
		}
		t.sum.sub(t.used.groups[n].digest)
		n++
	}
	t.used.groups = slices.Delete(t.used.groups, 0, n)
}

// freeOldestIDs makes space for another id. It spares the ids that an earlier lease was promised for longer, which
// IDQuotas has bounded.
func (t *Table) freeOldestIDs(nowMs int64) {
	for len(t.used.orders) >= MaxUsed && t.used.groups[0].untilMs < nowMs+RecentIDsMs {
		t.freeIDs(t.used.groups[0].untilMs)
	}
}

// ReleaseIDs frees the client ids of orders that a rollback removed: those whose accepted sequence number is above last.
func (t *Table) ReleaseIDs(last uint64) {
	kept := make([]usedGroup, 0, len(t.used.groups))
	for _, g := range t.used.groups {
		n := len(g.ids)
		for ; n > 0 && g.ids[n-1].order > last; n-- { // in the order of the log, so the removed ones are at the end
			t.forgetID(g.ids[n-1])
		}
		switch {
		case n == 0:
			t.sum.sub(g.digest)
			continue
		case n < len(g.ids):
			g.ids, g.fresh = g.ids[:n:n], false // a capture may read the rest
		}
		kept = append(kept, g)
	}
	t.used.groups = kept
}

// refreshIDs brings the groups' parts of the table's sum up to date.
func (t *Table) refreshIDs() {
	for i := range t.used.groups {
		if g := &t.used.groups[i]; !g.fresh {
			w := &command.Writer{}
			writeUsed(w, g.untilMs, g.ids)
			t.sum.sub(g.digest)
			g.digest, g.fresh = sha256.Sum256(w.Buf), true
			t.sum.add(g.digest)
		}
	}
}

// writeUsed writes a record of used ids. It begins with 0, which is no session's id.
func writeUsed(w *command.Writer, untilMs int64, ids []usedID) {
	w.Uvarint(0)
	w.I64(untilMs)
	w.Uvarint(uint64(len(ids)))
	for _, x := range ids {
		w.Uvarint(x.account)
		w.Uvarint(x.id)
		w.Uvarint(x.order)
	}
}

// readUsed reads a record of used ids behind its 0. A group of more than usedChunk ids has several records.
func (t *Table) readUsed(r *command.Reader) {
	untilMs, n := r.I64(), r.Count(usedChunk, 3)
	last := len(t.used.groups) - 1
	more := last >= 0 && t.used.groups[last].untilMs == untilMs && len(t.used.groups[last].ids)%usedChunk == 0
	if n == 0 || untilMs%usedStepMs != 0 || !more && last >= 0 && t.used.groups[last].untilMs >= untilMs {
		r.Fail(command.ErrValue)
		return
	}
	if !more {
		t.used.groups = append(t.used.groups, usedGroup{untilMs: untilMs})
		last++
	}
	g := &t.used.groups[last]
	for range n {
		x := usedID{clientID{r.Uvarint(), r.Uvarint()}, r.Uvarint()}
		k := len(g.ids)
		if _, twice := t.used.orders[x.clientID]; twice || x.id == 0 || x.order == 0 || k > 0 && x.order <= g.ids[k-1].order {
			r.Fail(command.ErrValue)
			return
		}
		t.keepID(g, x)
	}
}
