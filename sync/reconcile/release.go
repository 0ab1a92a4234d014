package reconcile

import "github.com/holdfast-rollup/holdfast/fsm/cursor"

// Release says what an operator's order would let go to L1.
type Release struct {
	// Asks says that the order releases doubtful batches, so the operator must see what they pay first.
	Asks bool
	// KeepsReverted says that the order decides about the open revert, and keeps some of its batches.
	KeepsReverted bool
	// ForAnotherHalt says that the order may be a remedy that was printed before the guardian reverted anything.
	ForAnotherHalt bool
}

// release returns what follows if a decision is carried out.
func (in *Input) release(d Decision) (r Release) {
	if in.Order == nil || d.Verb != Act && !d.L1Agrees {
		return r
	}
	c, rollsBack := in.Cursor, in.Order.To != nil
	r.ForAnotherHalt = rollsBack && (len(c.Divergences()) > 0 || c.HaltedInDoubt())
	revert, open := c.OpenRevert()
	shown := c.HaltedFor(cursor.HaltL1Differs)&cursor.ScopeAnchoring != 0 ||
		d.Finding == cursor.Reverted && d.First <= revert.First
	r.KeepsReverted = open && shown && !r.ForAnotherHalt && (!rollsBack || *in.Order.To >= revert.First)
	switch {
	case r.KeepsReverted, d.Plan.Action == cursor.ActionAdopt && in.Order.AcceptForeign:
		// No other command could show foreign batches: a resume may come before they are adopted.
		r.Asks = true
	case c.HaltedInDoubt(), rollsBack && in.MinVersion >= cursor.ClosingRollbacks: // the resume of that halt asks
	case rollsBack:
		// While anchoring runs, the kept batches go to L1 anyway, and a question would give the others time to follow.
		r.Asks = c.AnchoringStopped()
	default:
		r.Asks = d.Plan.Action == cursor.ActionReanchor
	}
	return r
}
