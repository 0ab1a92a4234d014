package cursor

import "slices"

// QuarantineRecord names a replica that was found to be wrong.
type QuarantineRecord struct {
	Node     string
	Batch    uint64
	Evidence []byte
	Index    uint64
	TimeMs   int64
}

// Quarantines returns the quarantined replicas in the order of their records.
func (c *Cursor) Quarantines() []QuarantineRecord { return slices.Clone(c.quarantines) }

// Quarantined reports whether a replica is quarantined.
func (c *Cursor) Quarantined(node string) bool {
	return slices.ContainsFunc(c.quarantines, func(q QuarantineRecord) bool { return q.Node == node })
}

// Quarantine records that a replica was found to be wrong at a batch.
func (c *Cursor) Quarantine(node string, batch uint64, evidence []byte, at Context) error {
	switch {
	case node == "" || len(evidence) > MaxEvidence || len(c.quarantines) >= maxReports:
		return c.refuse("quarantine", batch, ErrMalformed)
	case c.Quarantined(node):
		return nil
	}
	c.unshare()
	c.quarantines = append(c.quarantines, QuarantineRecord{
		Node: node, Batch: batch, Evidence: slices.Clone(evidence), Index: at.Index, TimeMs: at.TimeMs,
	})
	c.addAudit(at, AuditQuarantine, batch, node, "")
	return nil
}
