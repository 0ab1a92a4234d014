package cursor

import (
	"errors"
	"fmt"
	"slices"
)

// DetailedRollbacks is how many of the newest rollbacks keep their RemovedHashes and Evidence.
const DetailedRollbacks = 64

// RollbackRecord describes a rollback. Its numbers are kept for ever, because they explain every REVERTED answer.
type RollbackRecord struct {
	Number        uint64 // from 1
	To, From      uint64 // newest batch after the rollback and before it
	AppliedTo     uint64 // newest accepted sequence number after the rollback
	AppliedFrom   uint64 // and before it
	RemovedHashes []Hash // header hashes of batches To+1 to From
	Reason        string
	Evidence      []byte
	Index         uint64
	TimeMs        int64
}

// Rollbacks returns every rollback of this history.
func (c *Cursor) Rollbacks() []RollbackRecord { return slices.Clone(c.rollbacks) }

// RollbackCount returns the number of the newest rollback; 0 if there was none.
func (c *Cursor) RollbackCount() uint64 { return uint64(len(c.rollbacks)) }

// TrimRollbacks removes the hashes and the evidence of all but the newest rollbacks. Each may take megabytes, which
// every snapshot and digest would cover. If L1 shows a batch that so old a rollback removed, it counts as foreign.
func (c *Cursor) TrimRollbacks() {
	c.unshare()
	for i := range len(c.rollbacks) - DetailedRollbacks {
		c.rollbacks[i].RemovedHashes, c.rollbacks[i].Evidence = nil, nil
	}
}

// Owns reports whether a header belongs to this history although another one was sealed under its number. This is so if an
// anchor in flight carries the batch, or a rollback removed it.
func (c *Cursor) Owns(header Hash) bool {
	return slices.ContainsFunc(c.anchors, func(a *Anchor) bool { return slices.Contains(a.HeaderHashes, header) }) ||
		slices.ContainsFunc(c.rollbacks, func(r RollbackRecord) bool { return slices.Contains(r.RemovedHashes, header) })
}

var errTooManyRollbacks = errors.New("the history has its most rollbacks")

// CanRollBackTo refuses a rollback to a batch below the finalized head or above the sealed one, and any after a million.
func (c *Cursor) CanRollBackTo(n uint64) error {
	switch {
	case n < c.heads.Finalized:
		return c.refuse("rollback", n, fmt.Errorf("finalized is %d: %w", c.heads.Finalized, ErrFinalized))
	case n > c.heads.Sealed:
		return c.refuse("rollback", n, ErrUnknownBatch)
	case len(c.rollbacks) >= maxRollbacks: // a snapshot cannot hold more
		return c.refuse("rollback", n, errTooManyRollbacks)
	}
	return nil
}

// RollbackTo takes every head back to at most batch n, and removes the records above it. applied is the newest accepted
// sequence number at the end of batch n. Anchors that carry a removed batch become stale: their nonces stay open until
// other content, or the old one, has landed there. Call CanRollBackTo first.
func (c *Cursor) RollbackTo(n, applied uint64, reason string, evidence []byte, at Context) (RollbackRecord, error) {
	if err := c.CanRollBackTo(n); err != nil {
		return RollbackRecord{}, err
	}
	c.unshare()
	rec := RollbackRecord{
		Number: uint64(len(c.rollbacks)) + 1, To: n, From: c.heads.Sealed, AppliedTo: applied, AppliedFrom: c.heads.Applied,
		Reason: reason, Evidence: slices.Clone(evidence), Index: at.Index, TimeMs: at.TimeMs,
	}
	for _, b := range c.batches {
		if b.Number > n {
			rec.RemovedHashes = append(rec.RemovedHashes, b.HeaderHash)
		}
	}
	c.rollbacks = append(c.rollbacks, rec)
	if c.reverts.stored && c.HaltedInDoubt() {
		c.reverts.doubted = rec.Number
	}
	// A reorg's rollback decides nothing: the same reorg may bring the reverted batches back to L1.
	if plan, planned := c.Reconciling(); planned {
		c.reverts.remove(max(n, plan.To))
	}
	for i, a := range c.anchors {
		if a.Last > n {
			c.makeStale(i, n)
		}
	}
	c.batches = slices.DeleteFunc(c.batches, func(b *Batch) bool { return b.Number > n })
	c.dropRanges(n)
	h := &c.heads
	h.Applied, h.Sealed, h.Executed, h.Published = applied, n, min(h.Executed, n), min(h.Published, n)
	h.Committed, h.Proven = min(h.Committed, n), min(h.Proven, n)
	c.rollBackCore(n, at)
	c.advance()
	c.addAudit(at, AuditRollback, n, "",
		fmt.Sprintf("from batch %d, sequence %d to %d: %s", rec.From, rec.AppliedFrom, applied, reason))
	return rec, nil
}

// makeStale marks an anchor whose content a rollback to batch n removed. Batches of the anchor that stay lose its
// inclusion if they are not committed. The reconciler decides about the content that L1 has.
func (c *Cursor) makeStale(i int, n uint64) {
	c.editAnchor(i, func(a *Anchor) {
		a.Stale = true
		a.Attempts = slices.Clone(a.Attempts)
		for k := range a.Attempts {
			a.Attempts[k].Stale = a.Attempts[k].Stale || !a.Attempts[k].Cancel
		}
	})
	a := c.anchors[i]
	for k := a.First; k <= min(a.Last, n); k++ {
		if k <= c.heads.Committed || c.record(k) == nil {
			continue
		}
		c.editBatch(k, func(b *Batch) { *b.inclusion(a.Kind) = nil })
	}
}

// RevertedAcked states that the sequencer has read everything that this
// rollback and the earlier ones removed. It is then released.
type RevertedAcked struct{ Rollback uint64 }

func (e *RevertedAcked) fields(c *codec) { c.uint(&e.Rollback) }

// apply notes that the content of the first rollbacks is no longer needed.
func (e RevertedAcked) apply(c *Cursor, _ Context) error {
	switch {
	case e.Rollback == 0 || e.Rollback > uint64(len(c.rollbacks)):
		return fmt.Errorf("rollback %d of %d: %w", e.Rollback, len(c.rollbacks), ErrUnknownRollback)
	case e.Rollback <= c.revertedAck:
		return errRepeat
	}
	c.revertedAck = e.Rollback
	return nil
}

// RevertedAcknowledged returns the newest rollback that the sequencer has acknowledged, with all before it; 0 if
// there is none.
func (c *Cursor) RevertedAcknowledged() uint64 { return c.revertedAck }
