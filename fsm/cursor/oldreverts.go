package cursor

import (
	"fmt"
	"slices"
	"strings"
)

// Below the minimum version Consents, a revert is stored as sentences of the audit trail and of a halt, and expires
// with them. This file alone reads those sentences. What it reads becomes part of the state when the minimum version
// rises, so neither its texts nor its rules may ever change.
const (
	revertSeenMethod     = "l1.Reverted"
	revertAcceptedMethod = "l1.RevertsAccepted"
)

func (e RevertSeen) sentence() OperatorAction {
	subject := fmt.Sprintf("from batch %d to %d", e.First, e.Last)
	return OperatorAction{Who: "guardian", Method: revertSeenMethod, Subject: subject}
}

// acceptOldReverts returns the event that closes the reverts which are open in this cursor, and no later ones.
func (c *Cursor) acceptOldReverts() OperatorAction {
	subject := fmt.Sprintf("up to entry %d", c.auditCount)
	return OperatorAction{Who: "operator", Method: revertAcceptedMethod, Subject: subject}
}

// readOldReverts returns what the audit trail and the halts of anchoring say.
func (c *Cursor) readOldReverts() (r revertRecord) {
	var seen []AuditEntry // and not accepted
	for _, e := range c.audit {
		method, subject, _ := strings.Cut(e.Detail, " ")
		switch {
		case e.Kind == AuditGenesis: // a recovery holds reverted batches back itself
			r, seen = revertRecord{recoveredIndex: e.Index, recoveredMs: e.TimeMs}, nil
		case e.Kind == AuditTakenBack:
			block := numberAfter(e.Detail, "as of L1 block ")
			r.resend(Revert{First: e.Batch + 1, Last: c.heads.Sealed, Block: block, Index: e.Index, TimeMs: e.TimeMs}, 0)
		case e.Kind == AuditOperator && method == revertSeenMethod:
			seen = append(seen, e)
		case e.Kind == AuditOperator && method == revertAcceptedMethod:
			seen = slices.DeleteFunc(seen, func(s AuditEntry) bool { return s.Number <= numberAfter(subject, "entry ") })
		}
	}
	for _, h := range c.halts {
		if first := h.firstReverted(); first != 0 && h.Scope == ScopeAnchoring && !r.inherited(h) {
			r.add(Revert{First: first, Last: max(first, c.heads.Sealed), Index: h.Index, TimeMs: h.TimeMs})
		}
	}
	for _, e := range seen {
		x := Revert{
			First: numberAfter(e.Detail, "batch "), Last: numberAfter(e.Detail, " to "), Index: e.Index, TimeMs: e.TimeMs,
		}
		if x.First = c.FirstKept(x); x.First != 0 &&
			!c.removedSince(HaltRecord{Index: e.Index, TimeMs: e.TimeMs, Batch: x.First}) {
			r.add(x)
		}
	}
	return r
}

// firstReverted returns the first batch of the guardian's revert that the halt is for; 0 if it is for none.
func (h HaltRecord) firstReverted() uint64 {
	switch {
	case h.Kind != HaltL1Differs:
		return 0
	case strings.HasPrefix(h.Reason, "local_l1 reverted: batch "):
		return numberAfter(h.Reason, "L1 now holds ") + 1
	case h.Obstacle == ObstacleReverted, strings.HasSuffix(h.Reason, " had landed on L1 and are taken back"):
		return h.Batch
	}
	return numberAfter(h.Reason, "after the guardian's revert from batch ")
}
