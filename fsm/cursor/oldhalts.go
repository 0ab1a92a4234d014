package cursor

import (
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// Below the minimum version TypedHalts, the log and snapshots have only a halt's reason and exit, and replicas of every
// release must compute the same digest of them. This file alone reads those sentences. What it reads becomes part of
// the state when the minimum version rises, so neither its texts nor its rules may ever change.

// differsMark begins the reason of a halt that a reconciliation may end.
const differsMark = "reconciliation: "

// Mark returns the reason that a command must carry for this cause.
func (c HaltCause) Mark(reason string) string {
	if c == L1Differs {
		return differsMark + reason
	}
	return reason
}

// oldReasons gives the kind of a halt by its reason. The first row that matches counts.
var oldReasons = []struct {
	begins, has string
	kind        HaltKind
	batchAfter  string // the words before the number of the batch
}{
	{"operator: ", "", HaltOperator, ""},
	{differsMark + "L1 is another chain", "", HaltAnotherChain, ""},
	{differsMark + "superseded: ", "", HaltSuperseded, ""},
	{differsMark, "", HaltL1Differs, "batches "},
	{"local_l1 ", "", HaltL1Differs, ""},
	{"local_core ", "", HaltCoreDispute, "other checksums for batch "},
	{"replicas state different roots", "", HaltDisputedRoots, "for batch "},
	{"batch ", ": the zkVM on ", HaltExecution, "batch "},
	{"an L1 reorganization ", " took back deposits ", HaltOrphanedDeposits, ""},
	{"the replicas run on older copies of their data", "", HaltOlderCopy, ""},
	{"the contract is frozen", "", HaltFrozen, ""},
	{"L1 no longer shows the contract as frozen", "", HaltThawed, ""},
	{withoutL1Reason, "", HaltRecoveredWithoutL1, ""},
	{heldBackReason, "", HaltHeldBack, "from batch "},
	{notRolledBackReason, "", HaltHeldBack, "from batch "},
	{unknownDecisionsReason, "", HaltRecovered, ""},
	{"", "L1: reorganization ", HaltFinalityReorg, ""},
	{"", "L1 contract holds ", HaltFinalityReorg, ""},
}

// oldObstacles gives the obstacle of a HaltL1Differs by its reason. The first row that matches counts.
var oldObstacles = []struct {
	has      string
	obstacle Obstacle
}{
	{"it is never adopted", ObstacleRefused},
	{" cannot be read: ", ObstacleUnreadable},
	{"nobody vouches for ", ObstacleUnvouched},
	{"hold net diffs", ObstacleNetDiffs},
	{" stopped: ", ObstacleConsent},
	{" is finalized", ObstacleFinalized},
	{"the lineage before this one", ObstacleOlderLineage},
	{"handed on to a later lineage", ObstacleReplaced},
}

// readOldHalt returns the halt that a reason and an exit stand for, without its scope.
func readOldHalt(reason, exit string) Halting {
	e := Halting{Kind: HaltOther, Reason: reason}
	for _, row := range oldReasons {
		if strings.HasPrefix(reason, row.begins) && strings.Contains(reason, row.has) {
			e.Kind, e.Batch = row.kind, numberAfter(reason, row.batchAfter)
			break
		}
	}
	if e.Kind == HaltOlderCopy {
		first, _, _ := strings.Cut(reason, alsoMark)
		e.MarkMs = parseUTC(first[strings.LastIndexByte(first, ' ')+1:])
	}
	if e.Kind.EndedBy() != L1Differs {
		return e
	}
	if n := numberAfter(exit, "contract revert --from "); n != 0 {
		e.Batch = n
	} else if n = numberAfter(exit, "L1 has verified batch "); n != 0 {
		e.Batch, e.Verified = n, true
	} else {
		e.Verified = strings.HasPrefix(exit, "recover again from L1")
	}
	for _, row := range oldObstacles {
		if strings.HasPrefix(reason, differsMark) && strings.Contains(reason, row.has) {
			e.Obstacle = row.obstacle
			break
		}
	}
	return e
}

// numberAfter returns the decimal number that follows the first occurrence of some words; 0 if there is none.
func numberAfter(text, words string) uint64 {
	_, rest, _ := strings.Cut(text, words)
	n, err := strconv.ParseUint(strings.TrimSuffix(rest, strings.TrimLeft(rest, "0123456789")), 10, 64)
	if err != nil || words == "" {
		return 0
	}
	return n
}

// parseUTC returns the Unix milliseconds of a time like 2026-01-02T15:04:05.12Z, or 0.
// This package must not import time.
func parseUTC(text string) int64 {
	whole, fraction, _ := strings.Cut(strings.TrimSuffix(text, "Z"), ".")
	parts := strings.FieldsFunc(whole, func(r rune) bool { return strings.ContainsRune("-T:", r) })
	var n [7]int64 // year, month, day, hour, minute, second, millisecond
	if len(parts) != len(n)-1 {
		return 0
	}
	for i, part := range append(parts, (fraction + "000")[:3]) {
		var err error
		if n[i], err = strconv.ParseInt(part, 10, 32); err != nil {
			return 0
		}
	}
	months := n[0]*12 + n[1] - 3 // years begin in March here, so that a leap day is the last of its year
	year := months / 12
	const daysBefore1970 = 719469
	days := year*365 + year/4 - year/100 + year/400 + (months%12*153+2)/5 + n[2] - daysBefore1970
	return (((days*24+n[3])*60+n[4])*60+n[5])*1000 + n[6]
}

// auditNamesMark reports whether the audit trail has a halt of intake for the high-water mark of that time.
func (c *Cursor) auditNamesMark(markMs int64) bool {
	return slices.ContainsFunc(c.audit, func(e AuditEntry) bool {
		return e.Kind == AuditHalt && e.Subject == scopeName(ScopeIntake) && readOldHalt(e.Detail, "").MarkMs == markMs
	})
}

func causeOf(reason string) HaltCause { return readOldHalt(reason, "").Kind.EndedBy() }

// oldHalts walks the halts that are stored without their kinds.
func (c *codec) oldHalts(s *haltSet) {
	halts := &s.halts
	if s.typed {
		halts = new([]HaltRecord)
	}
	list(c, halts, 2, 12, func(c *codec, h *HaltRecord) {
		if c.haltRecord(h); c.r != nil {
			*h = h.reread()
		}
	})
}

// reread returns the record with the kind and the details that its texts give.
func (h HaltRecord) reread() HaltRecord {
	return readOldHalt(h.Reason, h.Exit).record(h.Scope, h.Exit, Context{Index: h.Index, TimeMs: h.TimeMs})
}

// Halt applies a [command.Halt]. Its kind is read from the reason.
func (c *Cursor) Halt(scope command.Scope, reason, exit string, at Context) {
	c.unshare()
	if at.MinVersion < TypedHalts {
		c.addOldHalt(scope, reason, exit, at)
		return
	}
	e := readOldHalt(reason, exit)
	e.Scope = scope
	c.addHalt(e, exit, at)
}

// unhalted returns the scopes that a halt for the given reason would halt below TypedHalts. A halt that a
// reconciliation may end gives way to one that it must not end. Every other halt stays as it is.
func (c *Cursor) unhalted(scope command.Scope, reason string) command.Scope {
	for _, h := range c.halts {
		if h.Cause == NeedsOperator || causeOf(reason) == L1Differs {
			scope &^= h.Scope
		}
	}
	return scope
}

func (c *Cursor) addOldHalt(scope command.Scope, reason, exit string, at Context) {
	scope = c.unhalted(scope, reason)
	c.removeHalts(func(h HaltRecord) bool { return h.Scope&scope != 0 })
	for _, s := range []command.Scope{ScopeIntake, ScopeAnchoring} {
		if scope&s != 0 {
			c.insertHalt(Halting{Reason: reason}.record(s, exit, at).reread())
			c.addAudit(at, AuditHalt, 0, scopeName(s), reason)
		}
	}
}

// alsoMark joins the reasons of halts that share a record.
const alsoMark = "; also "

// NamesOthers reports whether further halts share this record, so that ending it would end them too.
func (h HaltRecord) NamesOthers() bool { return strings.Contains(h.Reason, alsoMark) }

// Kinds returns the record's cause, and the causes that share the record.
func (h HaltRecord) Kinds() []HaltKind {
	kinds := []HaltKind{h.Kind}
	for _, reason := range strings.Split(h.Reason, alsoMark)[1:] {
		// No release joined HaltOther to an operator's record, so such words are the operator's own.
		if k := readOldHalt(reason, "").Kind; k != HaltOther || h.Kind != HaltOperator {
			kinds = append(kinds, k)
		}
	}
	return kinds
}

// SharedCauses returns the halts that exist only as parts of the records that e would replace.
func (c *Cursor) SharedCauses(e Halting) (causes []Halting) {
	for _, h := range c.halts {
		if h.Kind != e.Kind || h.Scope&e.Scope == 0 || !c.outdates(e, h) {
			continue
		}
		for _, reason := range strings.Split(h.Reason, alsoMark)[1:] {
			if other := readOldHalt(reason, ""); c.HaltedFor(other.Kind)&h.Scope == 0 {
				other.Scope = h.Scope
				causes = append(causes, other)
			}
		}
	}
	return causes
}

// SharedReasons returns the reasons of the other halts in the records that the resume of h ends.
func (c *Cursor) SharedReasons(h HaltRecord) (reasons []string) {
	for _, o := range c.halts {
		ends := o.Scope == h.Scope && !c.typed || o.Kind == h.Kind && (o.Scope == h.Scope || h.Kind != HaltOperator)
		if !ends || !o.NamesOthers() {
			continue
		}
		for reason := range strings.SplitSeq(o.Reason, alsoMark) {
			if readOldHalt(reason, "").Kind != h.Kind && !slices.Contains(reasons, reason) {
				reasons = append(reasons, reason)
			}
		}
	}
	return reasons
}

// nameInOldHalt adds a reason to that of a scope's one halt.
func (c *Cursor) nameInOldHalt(scope command.Scope, reason string) {
	for i, h := range c.halts {
		if h.Scope == scope && !strings.Contains(h.Reason, reason) {
			h.Reason = Clip(h.Reason, MaxText/2) + alsoMark + reason
			c.halts[i] = h.reread()
		}
	}
}

// Resume applies a [command.Resume]. It ends the halts of the scopes, and with those of anchoring a dispute with a
// required core. It refuses while the contract is frozen.
func (c *Cursor) Resume(scope command.Scope, reason string, at Context) error {
	e := Resuming{Scope: scope, Kinds: HaltKinds(), Reason: reason}
	switch dispute, _ := c.Dispute(); {
	case causeOf(reason) != L1Differs:
	case at.MinVersion >= TypedHalts: // a reconciliation proposed it just before the minimum version rose
		e.Kinds = slices.DeleteFunc(e.Kinds, func(k HaltKind) bool { return k.EndedBy() != L1Differs })
	case c.HaltsOn(dispute): // the reconciliation decided to resume before the dispute began
		e.Scope &^= ScopeAnchoring
	}
	c.unshare()
	if err := e.end(c, at); err != nil {
		return c.refuse("resume", 0, err)
	}
	return nil
}

// Exit returns the text that is stored with the verdict's halt below TypedHalts. Operators are shown other remedies.
func (v Verdict) Exit() string {
	switch {
	case v.Pair == LocalL1 && v.Finding == Reverted:
		return "`holdfast reconcile --re-anchor --reason WHY`, or `holdfast reconcile --to BATCH --reason WHY`"
	case v.Pair == LocalL1:
		return "`holdfast reconcile --dry-run` says what can be done: `holdfast reconcile`, " +
			"`holdfast reconcile --accept-foreign --reason WHY`, or a revert by the contract's guardian"
	case v.Pair == LocalCore:
		return "find the cause with `holdfast core diff`; if the order flow was wrong, roll it back with " +
			"`holdfast reconcile --to BATCH --reason WHY`; then `holdfast resume --scope anchoring --reason WHY`"
	}
	return haltExit
}

// Exits that are stored below TypedHalts.
const (
	haltExit   = "find and remove the cause, then `holdfast resume --scope anchoring --reason WHY`"
	frozenExit = "it cannot be ended: users take their money from the contract with `holdfast exit`"
	thawedExit = "find out whether a reorg removed the freeze or an endpoint lied, " +
		"then `holdfast resume --scope all --reason WHY`"
)
