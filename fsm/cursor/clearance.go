package cursor

import "math"

// clearance is one kind of evidence that a batch needs before it may go to L1.
type clearance struct {
	upTo    uint64 // the newest batch that has it
	lacking error
}

// clearances lists all that an anchor of a kind needs (invariants 4, 15 and 16).
func (c *Cursor) clearances(kind Kind) []clearance {
	released, attested := c.heads.Sealed, uint64(math.MaxUint64)
	if c.Halted(ScopeAnchoring) || c.reverts.open.First != 0 {
		released = 0
	}
	if c.CoreRequired() {
		attested = c.heads.Attested
	}
	stage := clearance{c.heads.Published, ErrNotPublished}
	if kind == Verify {
		stage = clearance{c.heads.Committed, ErrNotCommitted}
	}
	return []clearance{
		{c.heads.Sealed, ErrUnknownBatch},
		{released, ErrAnchoringHalted},
		{c.heads.Executed, ErrNotExecuted},
		{attested, ErrNotAttested},
		stage,
	}
}

// Cleared returns the newest batch that may be committed or verified now. It is the one answer for everything that
// sends to L1, and the cursor refuses an [Intent] that lacks a clearance. Two rules are the leader's alone, because
// stored logs must replay as they ran: the wait for a core that is not required, and reverts below [Consents].
func (c *Cursor) Cleared(kind Kind) uint64 {
	if c.AnchoringStopped() {
		return 0
	}
	last := c.Anchorable()
	for _, x := range c.clearances(kind) {
		last = min(last, x.upTo)
	}
	return last
}

// AnchoringStopped reports whether a halt or an open revert keeps every batch from L1.
func (c *Cursor) AnchoringStopped() bool {
	_, reverted := c.OpenRevert()
	return reverted || c.Halted(ScopeAnchoring)
}
