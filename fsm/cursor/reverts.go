package cursor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// A guardian's revert is open until an operator accepts it, or its batches are rolled back or verified. A halt
// cannot carry that fact, because other halts replace or hide it, and L1 cannot, because a reorg erases the event.
// So the audit trail does. Every release stores these entries, and their texts never change.
const (
	revertSeenMethod, revertSeenFormat         = "l1.Reverted", "from batch %d to %d"
	revertAcceptedMethod, revertAcceptedFormat = "l1.RevertsAccepted", "up to entry %d"
)

// NoteRevert returns the event that opens a revert of this history's batches from first to last.
func NoteRevert(first, last uint64) OperatorAction {
	subject := fmt.Sprintf(revertSeenFormat, first, last)
	return OperatorAction{Who: "guardian", Method: revertSeenMethod, Subject: subject}
}

// AcceptReverts returns the event that closes the reverts which are open in this cursor, and no later ones.
func (c *Cursor) AcceptReverts() OperatorAction {
	subject := fmt.Sprintf(revertAcceptedFormat, c.auditCount)
	return OperatorAction{Who: "operator", Method: revertAcceptedMethod, Subject: subject}
}

// OpenRevert returns the first batch of the open reverts; 0 if there is none. Nothing may be anchored meanwhile.
func (c *Cursor) OpenRevert() (first uint64) {
	var accepted uint64
	for _, e := range slices.Backward(c.audit) {
		if e.Number <= accepted || e.Kind == AuditGenesis { // a recovery holds reverted batches back itself
			break
		}
		if e.Kind != AuditOperator {
			continue
		}
		switch method, subject, _ := strings.Cut(e.Detail, " "); method {
		case revertAcceptedMethod:
			accepted = max(accepted, numberAfter(subject, "entry "))
		case revertSeenMethod:
			n, last := max(numberAfter(subject, "batch "), c.Heads().Proven+1), numberAfter(subject, " to ")
			noted := HaltRecord{Index: e.Index, TimeMs: e.TimeMs, Batch: n}
			if n <= min(last, c.Heads().Sealed) && !c.removedSince(noted) {
				first = min(cmp.Or(first, n), n)
			}
		}
	}
	return first
}
