package fsm

import (
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// logAuditAfter logs the audit entries whose numbers are above n. Every halt, divergence and resume has an entry,
// whoever caused it. A replica that replays its log at a start logs them again, under the same numbers.
func (r *replica) logAuditAfter(n uint64) {
	for _, e := range r.cursor.AuditAfter(n) {
		log := r.config.Logger.With("audit", e.Number, "batch", e.Batch)
		switch e.Kind {
		case cursor.AuditHalt:
			h := r.haltOf(e)
			log.Error("halted", "intake", h.Scope == cursor.ScopeIntake, "anchoring", h.Scope == cursor.ScopeAnchoring,
				"cause", h.Kind.String(), "reason", e.Detail, "exit", r.config.Remedy(r.cursor, h))
		case cursor.AuditResume:
			log.Warn("resumed", "scope", e.Subject, "reason", e.Detail)
		case cursor.AuditVerdict:
			pair, finding, _ := strings.Cut(e.Subject, " ")
			log.Warn("layers disagree", "pair", pair, "finding", finding, "detail", e.Detail)
		default:
			log.Info("audit entry", "kind", e.Kind.String(), "subject", e.Subject, "detail", e.Detail)
		}
	}
}

// haltOf returns the halt that an audit entry of the present command announces.
func (r *replica) haltOf(e cursor.AuditEntry) cursor.HaltRecord {
	for _, h := range r.cursor.Halts() {
		if h.Index == e.Index && (h.Scope == cursor.ScopeIntake) == (e.Subject == "intake") {
			return h
		}
	}
	return cursor.HaltRecord{}
}
