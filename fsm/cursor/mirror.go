package cursor

import (
	"fmt"
	"slices"
)

// The cursor of a mirror (fsm.Mirror) is fed by L1 and not by a log. It has only batches that L1 holds, so the sealed
// head is also the executed, the published and the committed one. It sends no anchors, so nothing halts it. Such a
// cursor is never stored or compared with another one.

// Mirrored is what a mirror has read of L1, apart from the batches.
type Mirrored struct {
	ChainID   uint64
	Address   [20]byte // of the contract
	Contract  Contract
	Lineage   [16]byte // the one that has the contract
	Follow    Follow
	Verified  uint64 // newest batch that the contract has verified, at Follow.Latest
	Finalized uint64 // the same at Follow.Finalized
}

// NewMirror returns the cursor of a mirror that begins with these consecutive batches.
func NewMirror(batches []Batch, applied uint64) *Cursor {
	c := &Cursor{heads: Heads{Applied: applied}}
	for i := range batches {
		c.batches = append(c.batches, withHash(&batches[i]))
		c.heads.Sealed = batches[i].Number
	}
	return c
}

// MirrorCommit records how the newest sealed batch came to L1.
func (c *Cursor) MirrorCommit(ref Ref, in Inclusion) {
	c.unshare()
	c.editBatch(c.heads.Sealed, func(b *Batch) { b.Refs, b.Commit = []Ref{ref}, &in })
}

// Mirror moves the heads to where L1 has them, as far as the sealed batches reach.
func (c *Cursor) Mirror(m Mirrored, at Context) {
	c.unshare()
	h := &c.heads
	if before := c.epoch.Lineage; before != m.Lineage && before != ([16]byte{}) {
		detail := fmt.Sprintf("the contract was taken over from lineage %x", before)
		c.addAudit(at, AuditGenesis, h.Sealed, fmt.Sprintf("%x", m.Lineage), detail)
	}
	c.epoch.Lineage, c.follow, c.contract = m.Lineage, m.Follow, m.Contract
	h.Executed, h.Published, h.Committed = h.Sealed, h.Sealed, h.Sealed
	h.Proven = min(m.Verified, h.Sealed)
	h.Finalized = min(max(m.Finalized, h.Finalized), h.Proven)
	if i, ok := c.batchIndex(h.Finalized); ok {
		c.batches = slices.Delete(c.batches, 0, i)
	}
	c.check()
}

// MirrorQueue replaces the record of the L1 queue by consecutive entries, which must not be changed afterwards.
func (c *Cursor) MirrorQueue(entries []Deposit) {
	c.depositQueue = depositQueue{inbox: make([]*Deposit, len(entries))}
	for i := range entries {
		c.inboxFrom, c.inbox[i] = entries[0].Index, &entries[i]
	}
}

// MirrorRollback is [Cursor.RollbackTo] for a mirror. Call [Cursor.Mirror] afterwards.
func (c *Cursor) MirrorRollback(n, applied uint64, reason string, at Context) (RollbackRecord, error) {
	c.heads.Proven = c.heads.Finalized // the records have no verifications from which the head could be derived
	return c.RollbackTo(n, applied, reason, nil, at)
}

// MirrorVerdict stores a verdict without the halt that it would cause in a cluster.
func (c *Cursor) MirrorVerdict(v Verdict, at Context) {
	v.Detail = Clip(v.Detail, MaxText)
	if last, _ := c.LastVerdict(v.Pair); last.Verdict != v {
		c.unshare()
		c.storeVerdict(v, at)
	}
}
