package cursor

import (
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// Scopes of a halt.
const (
	ScopeIntake    = command.ScopeIntake
	ScopeAnchoring = command.ScopeAnchoring
)

// HaltRecord is a halt that has not ended.
type HaltRecord struct {
	Scope        command.Scope // one scope
	Cause        HaltCause
	Reason, Exit string // why it was made, and how to end it
	Index        uint64
	TimeMs       int64
}

// HaltCause decides who may end a halt.
type HaltCause uint8

// Causes of a halt.
const (
	NeedsOperator HaltCause = iota // only an operator ends the halt
	L1Differs                      // L1 has other batches; a reconciliation ends the halt
)

// Logs and snapshots have no field for the cause, and replicas of every release must compute the same digest of them. So a
// stored reason begins with a mark. Mark writes it, causeOf reads it, and all other code uses [HaltRecord.Cause].
const differsMark = "reconciliation: "

// Mark returns the reason that a command must carry for this cause.
func (c HaltCause) Mark(reason string) string {
	if c == L1Differs {
		return differsMark + reason
	}
	return reason
}

func causeOf(reason string) HaltCause {
	if strings.HasPrefix(reason, differsMark) || strings.HasPrefix(reason, LocalL1.String()+" ") { // a verdict's reason begins with its pair
		return L1Differs
	}
	return NeedsOperator
}

// Halts returns the halts that have not ended, sorted by scope.
func (c *Cursor) Halts() []HaltRecord { return slices.Clone(c.halts) }

// Halted reports whether one of the scopes is halted.
func (c *Cursor) Halted(scope command.Scope) bool {
	return slices.ContainsFunc(c.halts, func(h HaltRecord) bool { return h.Scope&scope != 0 })
}

// Halt halts those of the scopes that Unhalted returns for the reason.
func (c *Cursor) Halt(scope command.Scope, reason, exit string, at Context) {
	c.unshare()
	c.halt(scope, reason, exit, at)
}

// Unhalted returns the scopes that a halt for the given reason would halt. A halt that a reconciliation may end gives way
// to one that it must not end. Every other halt stays as it is.
func (c *Cursor) Unhalted(scope command.Scope, reason string) command.Scope {
	for _, h := range c.halts {
		if h.Cause == NeedsOperator || causeOf(reason) == L1Differs {
			scope &^= h.Scope
		}
	}
	return scope
}

func (c *Cursor) halt(scope command.Scope, reason, exit string, at Context) {
	scope = c.Unhalted(scope, reason)
	c.halts = slices.DeleteFunc(c.halts, func(h HaltRecord) bool { return h.Scope&scope != 0 })
	for _, s := range []command.Scope{ScopeIntake, ScopeAnchoring} {
		if scope&s == 0 {
			continue
		}
		c.halts = append(c.halts, HaltRecord{
			Scope: s, Cause: causeOf(reason), Reason: Clip(reason, MaxText), Exit: Clip(exit, MaxText), Index: at.Index, TimeMs: at.TimeMs,
		})
		slices.SortFunc(c.halts, func(a, b HaltRecord) int { return int(a.Scope) - int(b.Scope) })
		c.addAudit(at, AuditHalt, 0, scopeName(s), reason)
	}
}

// Resume ends the halts of the scopes, and with the halt of anchoring a dispute with a required core. It
// refuses while the contract is frozen.
func (c *Cursor) Resume(scope command.Scope, reason string, at Context) error {
	if c.contract.Frozen {
		return c.refuse("resume", 0, ErrFrozen)
	}
	dispute, _ := c.Dispute()
	disputed := c.HaltsOn(dispute)
	if disputed && causeOf(reason) == L1Differs { // the reconciliation decided to resume before the dispute began
		scope &^= ScopeAnchoring
	}
	if !c.Halted(scope) {
		return c.refuse("resume", 0, ErrNothingHalted)
	}
	c.unshare()
	for _, h := range slices.Clone(c.halts) {
		if h.Scope&scope != 0 {
			c.addAudit(at, AuditResume, 0, scopeName(h.Scope), reason)
		}
	}
	c.halts = slices.DeleteFunc(c.halts, func(h HaltRecord) bool { return h.Scope&scope != 0 })
	if disputed && scope&ScopeAnchoring != 0 {
		c.recordAgreement(at)
		c.settleCore(at)
	}
	return nil
}

// Exit tells operators how to end a halt that the verdict makes.
func (v Verdict) Exit() string {
	switch {
	case v.Pair == LocalL1 && v.Finding == Reverted:
		return "`holdfast reconcile --re-anchor --reason WHY`, or `holdfast reconcile --to BATCH --reason WHY`"
	case v.Pair == LocalL1:
		return "`holdfast reconcile --dry-run` says what can be done: `holdfast reconcile`, `holdfast reconcile --accept-foreign --reason WHY`, or a revert by the contract's guardian"
	case v.Pair == LocalCore:
		return "find the cause with `holdfast core diff`; if the order flow was wrong, roll it back with " +
			"`holdfast reconcile --to BATCH --reason WHY`; then `holdfast resume --scope anchoring --reason WHY`"
	}
	return haltExit
}

// haltExit tells operators how to end a halt of anchoring.
const haltExit = "find and remove the cause, then `holdfast resume --scope anchoring --reason WHY`"

func scopeName(s command.Scope) string {
	if s == ScopeIntake {
		return "intake"
	}
	return "anchoring"
}
