package cursor

import (
	"cmp"
	"slices"
)

// Causes returns the halts as operators see them. Unlike in [Cursor.Halts], every Exit has the present remedies, and a
// dispute with the required core is listed even if it shares the record of an old halt.
func (c *Cursor) Causes() []HaltRecord { return c.withExits(c.listedHalts()) }

// listedHalts is [Cursor.Causes] without the remedies.
func (c *Cursor) listedHalts() []HaltRecord {
	halts := slices.Clone(c.halts)
	if dispute, _ := c.Dispute(); c.HaltsOn(dispute) && c.HaltedFor(HaltCoreDispute) == 0 {
		halts = append(halts, c.asHalt(LocalCore))
	}
	return halts
}

// withExits sets each Exit to the present remedies.
func (c *Cursor) withExits(halts []HaltRecord) []HaltRecord {
	for i, h := range halts {
		halts[i].Exit = Advice(c.Remedies(h))
	}
	return halts
}

// asHalt describes the last verdict of a pair as a halt, which need not exist.
func (c *Cursor) asHalt(pair Pair) HaltRecord {
	v, _ := c.LastVerdict(pair)
	since := Context{Index: v.Index, TimeMs: v.TimeMs}
	return v.Halting().record(ScopeAnchoring, "", since)
}

// Disputes reports whether a halt says that its batch may be wrong, and that batch is still part of the history.
func (c *Cursor) Disputes(h HaltRecord) bool {
	return h.Kind.row().disputes && h.Batch != 0 && (!c.removedSince(h) || c.disputedAgain(h))
}

// disputedAgain reports whether the core disputes a batch after a rollback removed the halt's. Below TypedHalts, the
// halt and the verdict still name the removed one.
func (c *Cursor) disputedAgain(h HaltRecord) bool {
	return h.Kind == HaltCoreDispute && c.core.differs != 0 && c.removedSince(h)
}

// Divergences returns the contradictions between this history and every layer but L1, sorted by batch. Each has the
// form of a halt, so that [Cursor.Remedies] applies. One that halts nothing has no scope. A replica in the minority is
// no divergence, because the majority is right.
func (c *Cursor) Divergences() []HaltRecord {
	all := slices.DeleteFunc(c.Causes(), func(h HaltRecord) bool { return !c.Disputes(h) })
	for _, v := range c.verdicts {
		h := c.asHalt(v.Pair)
		listed := slices.ContainsFunc(all, func(other HaltRecord) bool { return other.Kind == h.Kind })
		lasts := v.Pair == LocalCore || !c.removedSince(h) // a dispute outlasts its batch until the resume
		if v.Finding == Divergent && h.Kind != HaltOther && v.Pair != LocalL1 && !listed && lasts {
			h.Scope = c.HaltedFor(h.Kind)
			all = append(all, h)
		}
	}
	slices.SortStableFunc(all, func(a, b HaltRecord) int { return cmp.Compare(a.Batch, b.Batch) })
	return all
}

// GuardianRevert returns the halt for batches that the guardian has reverted, with the first of them as its Batch. A
// halt that a recovery has kept does not count, because the recovery holds those batches back itself.
func (c *Cursor) GuardianRevert() (HaltRecord, bool) {
	for _, h := range slices.Backward(c.halts) { // anchoring is halted first
		if h.Batch = h.firstReverted(); h.Batch != 0 && !c.recoveredSince(h) {
			return h, true
		}
	}
	return HaltRecord{}, false
}

// precedes reports whether the halt began before a point in the log. Time decides first, because a recovery may begin a
// log whose indices are lower.
func (h HaltRecord) precedes(timeMs int64, index uint64) bool {
	return cmp.Or(cmp.Compare(h.TimeMs, timeMs), cmp.Compare(h.Index, index)) < 0
}

// removedSince reports whether a rollback has removed the halt's batch. Another batch may have its number by now.
func (c *Cursor) removedSince(h HaltRecord) bool {
	return slices.ContainsFunc(c.rollbacks, func(r RollbackRecord) bool {
		return r.To < h.Batch && h.precedes(r.TimeMs, r.Index)
	})
}

// recoveredSince reports whether the halt was inherited from an earlier lineage.
func (c *Cursor) recoveredSince(h HaltRecord) bool {
	return slices.ContainsFunc(c.audit, func(e AuditEntry) bool {
		return e.Kind == AuditGenesis && h.precedes(e.TimeMs, e.Index+1) // a recovery has the index of the last entry
	})
}
