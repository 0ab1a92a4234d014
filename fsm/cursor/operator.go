package cursor

import (
	"fmt"
	"slices"
	"strings"
)

// An operator's call is in the audit trail before it is carried out. Its outcome follows as an entry of its own.

// Bounds of an OperatorAction's fields, in bytes.
const (
	MaxWho     = 256
	MaxMethod  = 128
	MaxSubject = 512
)

// OperatorAction states that a caller asked for a method that changes the cluster. The method may still fail. The
// cursor cuts fields that are too long, so that no caller can fill the trail.
type OperatorAction struct {
	Who     string // identity of the caller, as the replica that received the call knew it
	Method  string // service and method
	Subject string // the fields of the request
}

func (e *OperatorAction) fields(c *codec) {
	c.text(&e.Who)
	c.text(&e.Method)
	c.text(&e.Subject)
}

func (e OperatorAction) apply(c *Cursor, at Context) error {
	late := c.reverts.stored && (e.Method == revertSeenMethod || e.Method == revertAcceptedMethod)
	if e.Who == "" || e.Method == "" || late { // it was proposed before the minimum version rose, and would do nothing
		return ErrMalformed
	}
	e.audit(c, at)
	return nil
}

func (e OperatorAction) audit(c *Cursor, at Context) {
	detail := Clip(e.Method, MaxMethod)
	if e.Subject != "" {
		detail += " " + Clip(e.Subject, MaxSubject)
	}
	c.addAudit(at, AuditOperator, 0, Clip(e.Who, MaxWho), detail)
}

// Concluded states how the call of an OperatorAction ended. A call has one outcome. It has none if its own entry is no longer
// kept.
type Concluded struct {
	Index   uint64 // of the OperatorAction in the log
	Outcome string // cut to MaxSubject
}

func (e *Concluded) fields(c *codec) {
	c.uint(&e.Index)
	c.text(&e.Outcome)
}

func (e Concluded) apply(c *Cursor, at Context) error {
	if e.Outcome == "" {
		return ErrMalformed
	}
	i := slices.IndexFunc(c.audit, func(a AuditEntry) bool { return a.Kind == AuditOperator && a.Index == e.Index })
	if i < 0 {
		return errRepeat
	}
	call := c.audit[i]
	method, _, _ := strings.Cut(call.Detail, " ")
	of := fmt.Sprintf("entry %d, %s: ", call.Number, method)
	if slices.ContainsFunc(c.audit[i:], func(a AuditEntry) bool { return a.Kind == AuditOutcome && strings.HasPrefix(a.Detail, of) }) {
		return errRepeat
	}
	c.addAudit(at, AuditOutcome, 0, call.Subject, of+Clip(e.Outcome, MaxSubject))
	return nil
}

// Ordered states that an operator ordered a retry of a pending anchor, or with Cancel a transaction that only
// consumes its nonce. The record itself changes no anchor; the transaction after it does.
type Ordered struct {
	Kind    Kind
	Account Account
	Nonce   uint64
	Cancel  bool
	Reason  string
}

func (e *Ordered) fields(c *codec) {
	c.anchorKey(&e.Kind, &e.Account, &e.Nonce)
	c.flag(&e.Cancel)
	c.text(&e.Reason)
}

func (e Ordered) apply(c *Cursor, at Context) error {
	i, ok := c.anchorIndex(e.Kind, e.Account, e.Nonce)
	if !ok {
		return ErrUnknownAnchor
	}
	if c.anchors[i].Status != StatusPending {
		return ErrStatus
	}
	what := "retry"
	if e.Cancel {
		what = "cancel"
	}
	c.addAudit(at, AuditOrder, c.anchors[i].First, e.Kind.String(), fmt.Sprintf("%s nonce %d: %s", what, e.Nonce, e.Reason))
	return nil
}
