package cursor

import (
	"slices"
)

// The order of the heads is never broken, and no head moves back without a record of it. Every change takes full effect or
// none. Records behind pointers are immutable: a change stores a new record, so clones may share them.

// Bounds of the cursor's content.
const (
	MaxRing     = 256     // recent L1 blocks
	MaxAudit    = 512     // audit entries in memory; the digest covers all that were ever made
	MaxText     = 4 << 10 // bytes of any text
	MaxDetail   = 2 << 10 // bytes of the zkVM layer's text about a difference
	MaxEvidence = 1 << 20
	MaxRawTx    = 256 << 10
	MaxRange    = 1 << 10 // batches in one anchor, and so in one range
)

// MaxHeldAudit takes the place of MaxAudit while the archive lacks the entries ([AuditHeld]).
const MaxHeldAudit = 1 << 14

// Bounds of lists inside records.
const (
	maxMismatches = 8
	maxRefs       = 16
	maxAttempts   = 64
	maxReports    = 32
)

// Hash is a 32-byte digest.
type Hash = [32]byte

// Heads has the newest batch that each layer has reached. Applied alone is a sequence number.
type Heads struct {
	Applied   uint64 // newest accepted transition's sequence number
	Sealed    uint64
	Executed  uint64 // the zkVM computed the same root
	Published uint64 // readable from at least one DA provider
	Committed uint64 // its commit transaction is on L1 at depth
	Proven    uint64 // its verification is on L1 at depth
	Finalized uint64 // both are in finalized L1 blocks
	Attested  uint64 // the trading core stated the same checksums; 0 without a core
}

// Context is the position of an event in the replicated log.
type Context struct {
	Index  uint64 // Raft index
	TimeMs int64  // log time, which never moves back

	MinVersion uint32 // the cluster's minimum version
}

// Cursor is the replicated record. See the package comment for its rules. Each embedded part knows only its own data. The
// rules between parts are in the events, and in the methods of Cursor.
type Cursor struct {
	batchList
	rangeList
	anchorSet
	observedChain
	depositQueue
	auditTrail
	haltSet

	heads          Heads
	epoch          Epoch
	verdicts       []VerdictRecord // sorted by pair
	quarantines    []QuarantineRecord
	rollbacks      []RollbackRecord
	revertedAck    uint64 // the sequencer has acknowledged the rollbacks up to this one
	illegal        uint64
	reconciliation *Reconciliation // the newest one; replaced, never written
	settings       []Configured    // sorted by setting; replaced, never written
	core           coreRecord
	holders        holderRecord
	reverts        revertRecord
	outflows       []outflow // sorted by asset
	contract       Contract
	payloadLimit   PayloadLimit
	recordLimit    RecordLimit
	symbols        []Named // assets, then markets, by id

	shared bool // a clone shares the slices above: copy them before a write
}

// New returns the cursor of an empty history.
func New() *Cursor { return &Cursor{} }

// Heads returns the newest batch that each layer has reached.
func (c *Cursor) Heads() Heads { return c.heads }

// Illegal returns how many events the cursor has refused.
func (c *Cursor) Illegal() uint64 { return c.illegal }

// SetApplied records the sequence number of the newest accepted transition. Only [Cursor.RollbackTo] moves it back.
func (c *Cursor) SetApplied(sequence uint64) {
	if sequence < c.heads.Applied {
		panic(&InvariantError{Rule: "applied moves back without a rollback", Heads: c.heads})
	}
	c.heads.Applied = sequence
}

// Seal adds the record of the next batch. It uses only the fields up to InboxTo.
func (c *Cursor) Seal(b Batch) {
	if b.Number != c.heads.Sealed+1 {
		panic(&InvariantError{Rule: "batch numbers have no gaps", Heads: c.heads})
	}
	c.unshare()
	c.batches = append(c.batches, withHash(&Batch{
		Number: b.Number, HeaderHash: b.HeaderHash, Root: b.Root,
		FirstSequence: b.FirstSequence, LastSequence: b.LastSequence, SealedMs: b.SealedMs,
		InboxTo: b.InboxTo,
	}))
	c.heads.Sealed = b.Number
	c.check()
}

// Clone returns an independent copy. Only the writer may call it; see the package comment.
func (c *Cursor) Clone() *Cursor {
	c.shared = true
	clone := *c
	return &clone
}

// unshare copies the slices that a clone shares, before the first write after a Clone.
func (c *Cursor) unshare() {
	if !c.shared {
		return
	}
	c.batches = slices.Clone(c.batches)
	c.ranges = slices.Clone(c.ranges)
	c.anchors = slices.Clone(c.anchors)
	c.nonces = slices.Clone(c.nonces)
	c.ring = slices.Clone(c.ring)
	c.verdicts = slices.Clone(c.verdicts)
	c.halts = slices.Clone(c.halts)
	c.quarantines = slices.Clone(c.quarantines)
	c.rollbacks = slices.Clone(c.rollbacks)
	c.audit = slices.Clone(c.audit)
	c.inbox = slices.Clone(c.inbox)
	c.outflows = slices.Clone(c.outflows)
	c.symbols = slices.Clone(c.symbols)
	c.shared = false
}

// advance moves every head as far as the evidence allows, and removes the records that finality makes superfluous.
func (c *Cursor) advance() {
	h := &c.heads
	for b := c.record(h.Executed + 1); b != nil && b.Execution != nil; b = c.record(h.Executed + 1) {
		h.Executed++
	}
	for b := c.record(h.Published + 1); b != nil && len(b.Refs) > 0; b = c.record(h.Published + 1) {
		h.Published++
	}
	for b := c.record(h.Committed + 1); b != nil && b.Commit != nil && b.Commit.AtDepth; b = c.record(h.Committed + 1) {
		h.Committed++
	}
	for b := c.record(h.Proven + 1); b != nil && h.Proven < h.Committed && b.Verify != nil && b.Verify.AtDepth; b = c.record(h.Proven + 1) {
		h.Proven++
	}
	final := c.follow.Finalized.Number
	for b := c.record(h.Finalized + 1); b != nil && h.Finalized < h.Proven &&
		b.Commit.Block.Number <= final && b.Verify.Block.Number <= final; b = c.record(h.Finalized + 1) {
		h.Finalized++
	}
	c.pruneInbox()
	c.pruneRanges()
	if i, ok := c.batchIndex(h.Finalized); ok && i > 0 {
		c.batches = slices.Delete(c.batches, 0, i)
	}
	c.anchors = slices.DeleteFunc(c.anchors, func(a *Anchor) bool {
		consumed := a.Status == StatusAtDepth || a.Status == StatusFailed || a.landed() && !a.live()
		if a.lost() && !a.Stale && a.Last > h.Finalized {
			return false // it may have landed after all, and no other record would say so
		}
		return consumed && a.Block.Number <= final
	})
	c.check()
}

// check asserts invariant 2.
func (c *Cursor) check() {
	h := c.heads
	switch {
	case h.Sealed < h.Executed || h.Executed < h.Committed || h.Committed < h.Proven || h.Proven < h.Finalized:
		panic(&InvariantError{Rule: "sealed >= executed >= committed >= proven >= finalized", Heads: h})
	case h.Sealed < h.Published || h.Published < h.Committed:
		panic(&InvariantError{Rule: "sealed >= published >= committed", Heads: h})
	case h.Sealed < h.Attested:
		panic(&InvariantError{Rule: "sealed >= attested", Heads: h})
	}
}

func (c *Cursor) refuse(event string, batch uint64, reason error) error {
	c.illegal++
	return &IllegalError{Event: event, Batch: batch, Reason: reason}
}
