package cursor

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// Halts are a set, keyed by scope and kind, so one never hides another. Below the minimum version TypedHalts a scope
// has one halt, which is stored as text (oldhalts.go).

// TypedHalts is the minimum version from which halts are a set, and the log has [Halting] and [Resuming].
const TypedHalts uint32 = 4

// Scopes of a halt.
const (
	ScopeIntake    = command.ScopeIntake
	ScopeAnchoring = command.ScopeAnchoring

	bothScopes = ScopeIntake | ScopeAnchoring
)

// HaltRecord is a halt that has not ended.
type HaltRecord struct {
	Scope  command.Scope // one scope
	Cause  HaltCause
	Reason string
	Exit   string // how to end it, if its author has stored that; package sync/remedy knows the present ways
	Index  uint64
	TimeMs int64
	Kind   HaltKind
	HaltDetails
}

// haltSet is the cursor's record of halts.
type haltSet struct {
	halts      []HaltRecord // sorted by scope, then the oldest first
	typed      bool         // there are halts, and they are stored with their kinds
	waivedMark int64        // MarkMs of the newest HaltOlderCopy of intake that was ended; 0 below TypedHalts
}

// Halts returns the halts that have not ended, sorted by scope, then the oldest first.
func (c *Cursor) Halts() []HaltRecord {
	return slices.Clone(c.halts)
}

// HaltsEndSingly reports whether a resume can end one cause of a scope alone, which it cannot with old halts.
func (c *Cursor) HaltsEndSingly() bool { return c.typed }

// Halted reports whether one of the scopes is halted.
func (c *Cursor) Halted(scope command.Scope) bool {
	return slices.ContainsFunc(c.halts, func(h HaltRecord) bool { return h.Scope&scope != 0 })
}

// HaltedFor returns the scopes that have a halt of the kind.
func (c *Cursor) HaltedFor(kind HaltKind) (scopes command.Scope) {
	for _, h := range c.halts {
		if h.Kind == kind {
			scopes |= h.Scope
		}
	}
	return scopes
}

// ResumedDespite reports whether an operator has resumed intake although the high-water mark of that time was ahead.
func (c *Cursor) ResumedDespite(markMs int64) bool {
	if markMs == 0 || c.HaltedFor(HaltOlderCopy)&ScopeIntake != 0 {
		return false
	}
	return c.waivedMark == markMs || c.auditNamesMark(markMs)
}

// Halting halts scopes for one cause. A scope that has a halt of this kind keeps it, unless the event has news.
type Halting struct {
	Scope command.Scope
	Kind  HaltKind
	HaltDetails
	Reason string
	TimeMs int64
}

// OperatorHalt returns the halt that an operator asks for. Its reason begins with the words by which old halts are
// recognized, and cannot pass for a record that other causes share.
func OperatorHalt(scope command.Scope, reason string, timeMs int64) Halting {
	reason = strings.ReplaceAll(reason, alsoMark, ", also ")
	return Halting{Scope: scope, Kind: HaltOperator, Reason: "operator: " + reason, TimeMs: timeMs}
}

func (e *Halting) fields(c *codec) {
	enum(c, &e.Scope, bothScopes)
	enum(c, &e.Kind, lastHaltKind)
	c.haltDetails(&e.HaltDetails)
	c.text(&e.Reason)
	c.ms(&e.TimeMs)
}

func (e Halting) since() uint32 {
	if e.Kind == HaltRolledBack {
		return ClosingRollbacks
	}
	return always
}

func (e Halting) apply(c *Cursor, at Context) error {
	if e.Kind == 0 || e.Kind > lastHaltKind || e.Obstacle >= obstacleEnd {
		return ErrMalformed
	}
	c.addHalt(e, "", at)
	return nil
}

func (e Halting) record(scope command.Scope, exit string, at Context) HaltRecord {
	return HaltRecord{
		Scope: scope, Cause: e.Kind.EndedBy(), Kind: e.Kind, HaltDetails: e.HaltDetails,
		Reason: Clip(e.Reason, MaxText), Exit: Clip(exit, MaxText), Index: at.Index, TimeMs: at.TimeMs,
	}
}

// outdates reports whether e replaces h, which has the same kind.
func (c *Cursor) outdates(e Halting, h HaltRecord) bool {
	if e.Kind.row().disputes { // the halt names the first disputed batch that is still part of the history
		return e.Kind != HaltCoreDispute && e.Batch != 0 && (e.Batch < h.Batch || c.removedSince(h))
	}
	return e.HaltDetails != h.HaltDetails && (e.Obstacle != 0 || e.Kind == HaltSuperseded || e.Kind == HaltOlderCopy)
}

// HaltsToPropose returns the events that record a halt, in order; none if the cursor has it. While its condition holds,
// a safeguard proposes them. A halt replaces an outdated record of its kind. So the other causes that an earlier release
// put into that record first get records of their own.
func (c *Cursor) HaltsToPropose(e Halting) []Halting {
	if e.Scope = c.Lacks(e); e.Scope == 0 {
		return nil
	}
	return append(c.SharedCauses(e), e)
}

// Lacks returns those of the halt's scopes in which it would change something.
func (c *Cursor) Lacks(e Halting) command.Scope {
	for _, h := range c.halts {
		if h.Kind == e.Kind && !c.outdates(e, h) {
			e.Scope &^= h.Scope
		}
	}
	return e.Scope
}

// HaltFor records a halt that the state machine itself decides on. oldExit is stored with it below TypedHalts, where
// replicas of every release must store the same text.
func (c *Cursor) HaltFor(e Halting, oldExit string, at Context) {
	c.unshare()
	if at.MinVersion < TypedHalts {
		c.addOldHalt(e.Scope, e.Reason, oldExit, at)
	} else {
		c.addHalt(e, "", at)
	}
}

func (c *Cursor) addHalt(e Halting, exit string, at Context) {
	scopes := c.Lacks(e)
	c.removeHalts(func(h HaltRecord) bool { return h.Kind == e.Kind && h.Scope&scopes != 0 })
	for _, s := range []command.Scope{ScopeIntake, ScopeAnchoring} {
		if scopes&s != 0 {
			c.insertHalt(e.record(s, exit, at))
			c.typed = true
			c.addAudit(at, AuditHalt, e.Batch, scopeName(s), e.Reason)
		}
	}
}

func (s *haltSet) insertHalt(h HaltRecord) {
	s.halts = append(s.halts, h)
	slices.SortStableFunc(s.halts, func(a, b HaltRecord) int { return cmp.Compare(a.Scope, b.Scope) })
}

func (s *haltSet) removeHalts(which func(HaltRecord) bool) {
	s.halts = slices.DeleteFunc(s.halts, which)
	s.typed = s.typed && len(s.halts) > 0
}

// Resuming ends the halts of some kinds. Its proposer lists the kinds that it has seen, so a halt that begins meanwhile
// stays.
type Resuming struct {
	Scope  command.Scope
	Kinds  []HaltKind
	Reason string
	TimeMs int64
}

func (e *Resuming) fields(c *codec) {
	enum(c, &e.Scope, bothScopes)
	c.haltKinds(&e.Kinds)
	c.text(&e.Reason)
	c.ms(&e.TimeMs)
}

func (c *codec) haltKinds(kinds *[]HaltKind) {
	list(c, kinds, int(lastHaltKind), 1, func(c *codec, k *HaltKind) { enum(c, k, lastHaltKind) })
}

func (e Resuming) apply(c *Cursor, at Context) error {
	if c.reverts.stored && e.Scope&ScopeAnchoring != 0 && slices.ContainsFunc(c.halts, func(h HaltRecord) bool {
		return h.raisesDoubt() && slices.Contains(e.Kinds, h.Kind)
	}) {
		return ErrNoConsent
	}
	return e.end(c, at)
}

// end ends the halts, and with the halt for a dispute with a required core, that dispute.
func (e Resuming) end(c *Cursor, at Context) error {
	ends := func(h HaltRecord) bool { return h.Scope&e.Scope != 0 && slices.Contains(e.Kinds, h.Kind) }
	if c.contract.Frozen {
		return ErrFrozen
	}
	if !slices.ContainsFunc(c.halts, ends) {
		return ErrNothingHalted
	}
	for _, h := range c.halts {
		switch {
		case !ends(h):
		case at.MinVersion < TypedHalts:
			c.addAudit(at, AuditResume, 0, scopeName(h.Scope), e.Reason)
		default:
			c.addAudit(at, AuditResume, h.Batch, scopeName(h.Scope), e.Reason)
			if h.Kind == HaltOlderCopy && h.Scope == ScopeIntake {
				c.waivedMark = h.MarkMs
			}
		}
	}
	c.removeHalts(ends)
	if dispute, _ := c.Dispute(); c.HaltsOn(dispute) && e.Scope&ScopeAnchoring != 0 {
		if slices.Contains(e.Kinds, HaltCoreDispute) {
			c.recordAgreement(at)
		}
		c.settleCore(at) // a dispute that shared an old halt's record gets its own
	}
	return nil
}

// Halting returns the halt of anchoring that follows from a verdict, if [Cursor.HaltsOn] says that one does.
func (v Verdict) Halting() Halting {
	return Halting{
		Scope: ScopeAnchoring, Kind: cmp.Or(v.Pair.row().halt, HaltOther), Batch: v.Batch,
		Reason: v.Pair.String() + " " + v.Finding.String() + ": " + v.Detail,
	}
}

// typedHalts walks what the minimum version TypedHalts added. Halts are either all here, or all in the old list.
func (c *codec) typedHalts(s *haltSet) {
	var halts []HaltRecord
	if s.typed {
		halts = s.halts
	}
	list(c, &halts, 2*int(lastHaltKind), 12, func(c *codec, h *HaltRecord) {
		c.haltRecord(h)
		enum(c, &h.Kind, lastHaltKind)
		c.haltDetails(&h.HaltDetails)
		if c.r != nil {
			h.Cause = h.Kind.EndedBy()
		}
	})
	c.ms(&s.waivedMark)
	if c.r != nil && len(halts) > 0 {
		if len(s.halts) > 0 {
			c.r.Fail(command.ErrValue)
		}
		s.halts, s.typed = halts, true
	}
}

func scopeName(s command.Scope) string {
	return nameFrom([]string{"", "intake", "anchoring", "all"}, uint8(s))
}
