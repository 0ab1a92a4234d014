package cursor

import (
	"crypto/sha256"
	"fmt"
	"slices"
)

// A doubt is a reason for which L1 must not verify the unverified batches until an operator has seen what they pay: a
// recovery, a dispute, a rollback or a revert. The first three are halts of anchoring.

// raisesDoubt reports whether the halt of anchoring of this kind ends only by [Released].
func (k HaltKind) raisesDoubt() bool { return k.row().closes || k.row().disputes }

// HaltedInDoubt reports whether anchoring has such a halt.
func (c *Cursor) HaltedInDoubt() bool { return slices.ContainsFunc(c.halts, HaltRecord.raisesDoubt) }

// RemovedInDoubt reports whether a rollback may have removed doubtful batches, which no later payout has shown.
func (c *Cursor) RemovedInDoubt(r RollbackRecord) bool { return r.Number <= c.reverts.doubted }

func (h HaltRecord) raisesDoubt() bool {
	return h.Scope == ScopeAnchoring && slices.ContainsFunc(h.Kinds(), HaltKind.raisesDoubt)
}

// EndsDoubt reports whether an operator who ends these halts ends a doubt, and whether that includes the open revert.
func (c *Cursor) EndsDoubt(ending []HaltRecord) (doubt, revert bool) {
	_, open := c.OpenRevert()
	revert = open && slices.ContainsFunc(ending, func(h HaltRecord) bool {
		return h.Scope == ScopeAnchoring && slices.Contains(h.Kinds(), HaltL1Differs)
	})
	return revert || slices.ContainsFunc(ending, HaltRecord.raisesDoubt), revert
}

// Doubts returns a digest of the doubts and of the history that they are about. While it stays the same, no doubt has
// begun or ended, and transitions have only been appended.
func (c *Cursor) Doubts() Hash {
	enc, rollbacks := encoder(c.epoch.Lineage[:]), uint64(len(c.rollbacks))
	enc.uint(&rollbacks)
	revert, _ := c.OpenRevert()
	enc.uint(&revert.First)
	enc.uint(&revert.Index)
	for _, h := range c.halts {
		if h.raisesDoubt() {
			enum(enc, &h.Kind, lastHaltKind)
			enc.uint(&h.Index)
			enc.uint(&h.Batch)
		}
	}
	return sha256.Sum256(enc.w.Buf)
}

// Released is an operator's consent that the batches up to Batch go to L1. It names what the operator has seen, and is
// refused if that has changed. Propose what [Cursor.Release] returns.
type Released struct {
	Doubts     Hash
	Batch      uint64
	HeaderHash Hash
	Kinds      []HaltKind // the halts of anchoring that end
	Reverted   bool       // the reverted batches up to Batch are kept
	Reason     string
	TimeMs     int64
}

// Release returns the events that record a consent at the cursor's minimum version, in order.
func (c *Cursor) Release(e Released) (events []Event) {
	if c.reverts.stored {
		return []Event{e}
	}
	if r, open := c.OpenRevert(); e.Reverted && open && r.First <= e.Batch {
		events = append(events, c.acceptOldReverts())
	}
	if len(e.Kinds) > 0 {
		events = append(events, e.resuming())
	}
	return events
}

func (e Released) resuming() Resuming {
	return Resuming{Scope: ScopeAnchoring, Kinds: e.Kinds, Reason: e.Reason, TimeMs: e.TimeMs}
}

func (e *Released) fields(c *codec) {
	c.hash(&e.Doubts)
	c.uint(&e.Batch)
	c.hash(&e.HeaderHash)
	c.haltKinds(&e.Kinds)
	c.flag(&e.Reverted)
	c.text(&e.Reason)
	c.ms(&e.TimeMs)
}

func (e Released) apply(c *Cursor, at Context) error {
	if b, _ := c.Batch(e.Batch); e.Doubts != c.Doubts() || b.HeaderHash != e.HeaderHash || e.Batch > c.heads.Sealed {
		return ErrOutdatedConsent
	}
	if len(e.Kinds) > 0 {
		if err := e.resuming().end(c, at); err != nil {
			return err
		}
	}
	if e.Reverted && e.Batch == c.heads.Sealed {
		c.reverts.open = Revert{} // also if a reorg has rolled its last batches back
	} else if e.Reverted {
		c.reverts.keep(e.Batch)
	}
	subject := fmt.Sprintf("up to batch %d, header %x", e.Batch, e.HeaderHash)
	OperatorAction{Who: "operator", Method: "l1.Released", Subject: subject}.audit(c, at)
	return nil
}
