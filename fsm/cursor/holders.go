package cursor

import (
	"math"
	"slices"
)

// The present holder's name does not say enough about a statement. Anybody may use a name, and a holder that has handed
// over states its checksums for the last batch that it wrote only afterwards. So the cursor remembers the recent holders
// with their identities and their batches. It also records every difference, whether its core counts or not.

// Holders is the minimum version from which the cursor keeps that record.
const Holders uint32 = 4

const maxEndCauses = 64

// holderRecord is zero below the minimum version Holders.
type holderRecord struct {
	tenures    []tenure    // the newest MaxCores, the oldest first; replaced, never written
	ends       []LeaseEnds // replaced, never written
	difference Difference  // the newest
}

// tenure is a run of leases of one holder.
type tenure struct {
	core, owner string
	first, last uint64 // the batches that were open; last is math.MaxUint64 while the lease is held
}

// LeaseEnds counts the leases that have ended for one cause.
type LeaseEnds struct {
	Cause string
	Count uint64
}

// Difference is an attestation or a claim that differed from the machine's result.
type Difference struct {
	Core   string
	Batch  uint64
	Detail string
	TimeMs int64
}

// AttestedBy is [Attested] in a log entry that also has the Caller.
type AttestedBy Attested

func (e *AttestedBy) fields(c *codec) {
	(*Attested)(e).fields(c)
	c.text(&e.Caller)
}

func (e AttestedBy) apply(c *Cursor, at Context) error { return Attested(e).apply(c, at) }

// BeginTenure notes that a core has taken the lease while a batch was open. owner is the identity that called Lead.
func (c *Cursor) BeginTenure(core, owner string, batch uint64, at Context) {
	if at.MinVersion < Holders {
		return
	}
	c.unshare()
	// The newest statement under the holder's name counts from now on, so it must not be somebody else's.
	c.core.statements = slices.DeleteFunc(slices.Clone(c.core.statements), func(a Attestation) bool {
		return a.Core == core && !sameCaller(a.caller, owner)
	})
	t, all := tenure{core: core, owner: owner, first: batch, last: math.MaxUint64}, c.holders.tenures
	if n := len(all) - 1; n >= 0 && all[n].core == core && all[n].owner == owner {
		t.first, all = min(all[n].first, batch), all[:n]
	}
	c.holders.tenures = append(slices.Clone(all[max(0, len(all)-MaxCores+1):]), t)
}

// EndTenure notes that the lease has ended, and the newest batch that has a transition.
func (c *Cursor) EndTenure(cause string, batch uint64, at Context) {
	if at.MinVersion < Holders {
		return
	}
	c.unshare()
	h := &c.holders
	h.limitTenures(batch)
	h.ends = slices.Clone(h.ends)
	if i := slices.IndexFunc(h.ends, func(e LeaseEnds) bool { return e.Cause == cause }); i >= 0 {
		h.ends[i].Count++
	} else {
		h.ends = append(h.ends, LeaseEnds{Cause: cause, Count: 1})
	}
}

// limitTenures takes the batches above n out of all tenures.
func (h *holderRecord) limitTenures(n uint64) {
	h.tenures = slices.Clone(h.tenures)
	for i := range h.tenures {
		h.tenures[i].last = min(h.tenures[i].last, n)
	}
}

// sameCaller reports whether a statement may be the owner's. Without TLS a statement has no caller.
func sameCaller(caller, owner string) bool { return caller == "" || caller == owner }

// borrowsName reports whether a statement has the name of a holder, but comes from another identity than the one that
// led under that name last. After an operator has released the lease, names belong to nobody.
func (c *Cursor) borrowsName(e *Attested) bool {
	for _, t := range slices.Backward(c.holders.tenures) {
		if t.core == e.Core {
			return c.core.holder != "" && !sameCaller(e.Caller, t.owner)
		}
	}
	return false
}

// Counts reports whether a statement comes from the core that moves the attested head.
func (c *Cursor) Counts(e *Attested) bool { return e.Core == c.CountingCore() && !c.borrowsName(e) }

// Contests reports whether a statement differs, and comes from the counting core or from one that held the lease while
// the batch was open.
func (c *Cursor) Contests(e *Attested) bool {
	wrote := func(t tenure) bool {
		return t.core == e.Core && sameCaller(e.Caller, t.owner) && t.first <= e.Batch && e.Batch <= t.last
	}
	return e.Difference() != "" && (c.Counts(e) || slices.ContainsFunc(c.holders.tenures, wrote))
}

// NoteDifference records a difference, in the audit trail too, unless it repeats the newest one.
func (c *Cursor) NoteDifference(core string, batch uint64, detail string, at Context) {
	detail = Clip(detail, MaxText)
	if at.MinVersion < Holders || c.holders.difference.Detail == detail {
		return
	}
	c.unshare()
	c.holders.difference = Difference{Core: core, Batch: batch, Detail: detail, TimeMs: at.TimeMs}
	c.addAudit(at, AuditVerdict, batch, LocalCore.String()+" differs", detail)
}

// LastDifference returns the newest difference of any core.
func (c *Cursor) LastDifference() (d Difference, found bool) {
	return c.holders.difference, c.holders.difference != Difference{}
}

// LeaseEnds returns how many leases have ended since the minimum version is Holders, for each cause that has occurred.
func (c *Cursor) LeaseEnds() []LeaseEnds { return slices.Clone(c.holders.ends) }

func (c *Cursor) noHolders() bool {
	h := &c.holders
	return len(h.tenures) == 0 && len(h.ends) == 0 && h.difference == Difference{} &&
		!slices.ContainsFunc(c.core.statements, func(a Attestation) bool { return a.caller != "" })
}

// holderRecord walks the record, and the callers of the statements that coreRecord has walked.
func (c *codec) holderRecord(x *Cursor) {
	h := &x.holders
	list(c, &h.tenures, MaxCores, 4, func(c *codec, t *tenure) {
		c.text(&t.core)
		c.text(&t.owner)
		c.uint(&t.first)
		c.uint(&t.last)
	})
	list(c, &h.ends, maxEndCauses, 2, func(c *codec, e *LeaseEnds) {
		c.text(&e.Cause)
		c.uint(&e.Count)
	})
	c.text(&h.difference.Core)
	c.uint(&h.difference.Batch)
	c.text(&h.difference.Detail)
	c.ms(&h.difference.TimeMs)
	for i := range x.core.statements {
		c.text(&x.core.statements[i].caller)
	}
}
