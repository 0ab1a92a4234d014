package cursor

import (
	"cmp"
	"slices"
)

// Causes returns the halts as operators see them. Unlike in [Cursor.Halts], a dispute with the required core is listed
// even if it shares the record of an old halt.
func (c *Cursor) Causes() []HaltRecord {
	halts := slices.Clone(c.halts)
	if dispute, _ := c.Dispute(); c.HaltsOn(dispute) && c.HaltedFor(HaltCoreDispute) == 0 {
		halts = append(halts, c.AsHalt(LocalCore))
	}
	return halts
}

// AsHalt describes the last verdict of a pair as a halt, which need not exist.
func (c *Cursor) AsHalt(pair Pair) HaltRecord {
	v, _ := c.LastVerdict(pair)
	since := Context{Index: v.Index, TimeMs: v.TimeMs}
	return v.Halting().record(ScopeAnchoring, "", since)
}

// Disputes reports whether a halt says that its batch may be wrong, and that batch is still part of the history.
func (c *Cursor) Disputes(h HaltRecord) bool {
	return h.Kind.row().disputes && h.Batch != 0 && (!c.removedSince(h) || c.disputedAgain(h))
}

// DisputedFrom returns the first batch that a halt is about now, and whether a rollback has removed all that it disputed.
func (c *Cursor) DisputedFrom(h HaltRecord) (first uint64, removed bool) {
	if c.disputedAgain(h) {
		return min(h.Batch, c.core.differs), false
	}
	return h.Batch, h.Kind.row().disputes && c.removedSince(h)
}

// disputedAgain reports whether the core disputes a batch after a rollback removed the halt's. Below TypedHalts, the
// halt and the verdict still name the removed one.
func (c *Cursor) disputedAgain(h HaltRecord) bool {
	return h.Kind == HaltCoreDispute && c.core.differs != 0 && c.removedSince(h)
}

// Divergences returns the contradictions between this history and every layer but L1, sorted by batch. Each has the
// form of a halt, so that it has remedies. One that halts nothing has no scope. A replica in the minority is
// no divergence, because the majority is right.
func (c *Cursor) Divergences() []HaltRecord {
	all := slices.DeleteFunc(c.Causes(), func(h HaltRecord) bool { return !c.Disputes(h) })
	for _, v := range c.verdicts {
		h := c.AsHalt(v.Pair)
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

// Precedes reports whether the halt began before a point in the log. Time decides first, because a recovery may begin a
// log whose indices are lower.
func (h HaltRecord) Precedes(timeMs int64, index uint64) bool {
	return cmp.Or(cmp.Compare(h.TimeMs, timeMs), cmp.Compare(h.Index, index)) < 0
}

// removedSince reports whether a rollback has removed the halt's batch. Another batch may have its number by now.
func (c *Cursor) removedSince(h HaltRecord) bool {
	return slices.ContainsFunc(c.rollbacks, func(r RollbackRecord) bool {
		return r.To < h.Batch && h.Precedes(r.TimeMs, r.Index)
	})
}
