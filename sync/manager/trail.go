package manager

import (
	"context"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/archive"
)

// trail is the duty of one leadership that copies the audit trail to the archive.
type trail struct {
	*replica
	next uint64 // the first entry that this leadership has not archived; 0 before its first block
}

// step archives the oldest complete block that the archive lacks. It first tells the cursor to keep the entries from
// there on, so that none is lost while the archive is away.
func (t *trail) step(ctx context.Context) (bool, error) {
	cur, status := t.parts.Machine.Cursor(), t.parts.Machine.Status()
	first := max(t.next, cur.AuditHeld(), 1)
	if first > cur.AuditHeld() && cur.AuditCount() >= archive.AuditBlock {
		return true, t.record(ctx, cursor.AuditHeld{From: first})
	}
	if blockEnd(first) > cur.AuditCount() {
		return false, nil
	}
	entries, _, _ := cur.Audit()
	oldest := entries[0].Number
	first = max(first, oldest)
	last := blockEnd(first)
	if err := archive.WriteAudit(ctx, t.parts.DA.Archive(), status.Lineage, entries[first-oldest:last-oldest+1]); err != nil {
		return false, fmt.Errorf("archive the audit trail from entry %d: %w", first, err)
	}
	t.next = last + 1
	return true, nil
}

// blockEnd returns the number of the last entry in the block of entry n.
func blockEnd(n uint64) uint64 {
	return (n + archive.AuditBlock - 1) / archive.AuditBlock * archive.AuditBlock
}
