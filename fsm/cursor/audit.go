package cursor

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
)

// auditTrail keeps the actions of operators and reconciliations visible. Its digest also covers entries that are no longer kept.
type auditTrail struct {
	audit       []AuditEntry // the newest last, see trimAudit for how many
	auditHeld   uint64       // the first entry that the archive lacks; 0 until a leader has said so
	auditCount  uint64
	auditDigest Hash // SHA-256 chain over every entry that was ever made
}

// AuditKind is the kind of an audit entry. Its values never change their meaning.
type AuditKind uint8

// Kinds of audit entries.
const (
	AuditGenesis AuditKind = 1 + iota
	AuditEpoch
	AuditRollback
	AuditReorg
	AuditHalt
	AuditResume
	AuditQuarantine
	AuditVerdict
	AuditActivation
	AuditAnchorFailed
	AuditOrder    // an operator had an anchor retried or cancelled
	AuditOperator // a caller asked for a method that changes the cluster
	AuditAdoption // a batch that another history sealed became part of the state
	AuditReconciliation
	AuditTakenBack // L1 no longer has batches that it had
	AuditOutcome   // how the call of an AuditOperator entry ended
	AuditLease     // the sequencer's lease was taken or has ended, or its dead man's switch ran
)

// AuditEntry is one line of the audit trail.
type AuditEntry struct {
	Number  uint64 // from 1, without gaps
	Index   uint64
	TimeMs  int64
	Kind    AuditKind
	Batch   uint64 // the batch that it concerns, 0 if none
	Subject string // node, scope or layers
	Detail  string
}

// Audit returns the newest audit entries, oldest first, the number of all entries that were ever made, and the running
// digest over them.
func (t *auditTrail) Audit() (entries []AuditEntry, count uint64, digest Hash) {
	return slices.Clone(t.audit), t.auditCount, t.auditDigest
}

// AuditAfter returns the kept entries whose numbers are above n, oldest first.
func (t *auditTrail) AuditAfter(n uint64) []AuditEntry {
	newer := min(t.auditCount-min(n, t.auditCount), uint64(len(t.audit)))
	return slices.Clone(t.audit[len(t.audit)-int(newer):])
}

func (t *auditTrail) addAudit(at Context, kind AuditKind, batch uint64, subject, detail string) {
	t.auditCount++
	e := AuditEntry{
		Number: t.auditCount, Index: at.Index, TimeMs: at.TimeMs, Kind: kind, Batch: batch,
		Subject: Clip(subject, MaxText), Detail: Clip(detail, MaxText),
	}
	enc := encoder(t.auditDigest[:])
	enc.auditEntry(&e)
	t.auditDigest = sha256.Sum256(enc.w.Buf)
	t.audit = append(t.audit, e)
	t.trimAudit()
}

// trimAudit keeps the newest MaxAudit entries, and up to MaxHeldAudit while the archive lacks them.
func (t *auditTrail) trimAudit() {
	keep := uint64(MaxAudit)
	if t.auditHeld != 0 {
		keep = min(max(keep, t.auditCount+1-t.auditHeld), MaxHeldAudit)
	}
	t.audit = t.audit[max(0, len(t.audit)-int(keep)):] // moving the others down would cost a megabyte for each entry
}

// AuditHeld states that the archive lacks the audit entries from number From on, so that the cursor must keep them.
type AuditHeld struct{ From uint64 }

// AuditHeld returns the number in the newest [AuditHeld] event; 0 if there was none.
func (t *auditTrail) AuditHeld() uint64 { return t.auditHeld }

// AuditCount returns the number of the newest audit entry.
func (t *auditTrail) AuditCount() uint64 { return t.auditCount }

func (e *AuditHeld) fields(c *codec) { c.uint(&e.From) }

func (e AuditHeld) apply(c *Cursor, _ Context) error {
	switch {
	case e.From == 0 || e.From > c.auditCount+1:
		return ErrMalformed
	case e.From <= c.auditHeld:
		return errRepeat
	}
	c.auditHeld = e.From
	c.trimAudit()
	return nil
}

// Activation notes a replicated activation in the audit trail.
func (c *Cursor) Activation(batch uint64, detail string, at Context) {
	c.unshare()
	c.addAudit(at, AuditActivation, batch, "", detail)
}

// Adoption notes in the audit trail that a batch of another history became part of the state.
func (c *Cursor) Adoption(batch uint64, headerHash Hash, reason string, at Context) {
	c.unshare()
	c.addAudit(at, AuditAdoption, batch, fmt.Sprintf("%x", headerHash), reason)
}

// Lease notes in the audit trail what happened to the sequencer's lease.
func (c *Cursor) Lease(holder, detail string, at Context) {
	c.unshare()
	c.addAudit(at, AuditLease, 0, holder, detail)
}

// Clip returns the longest beginning of s that has at most limit bytes and ends with a whole character.
func Clip(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	return strings.ToValidUTF8(s[:limit], "")
}
