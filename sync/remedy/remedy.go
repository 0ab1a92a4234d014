// Package remedy says how an operator ends each halt, as command lines.
//
//	for _, h := range remedy.Causes(cur) {
//		fmt.Println(h.Reason, h.Exit) // the same as remedy.Advice(remedy.Of(cur, h))
//	}
//
// The cursor holds only facts. Remedies are derived from them whenever they are shown, so they are never out of date,
// and a release can improve them without a new minimum version. Their tests drive a cursor through each halt, and so
// are in fsm/cursor.
package remedy

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// Remedy is one way to end a halt. No command follows a recovery, because the recovered cluster can have other
// halts, and shows its own remedies.
type Remedy struct {
	Text     string   // when to choose it, what to do first, and what it costs; it may be empty
	Commands []string // whole command lines, to be run in this order
	Recovers bool     // the last of them is a recovery, which replaces the cluster
}

// Advice returns remedies as one line, with each command between backquotes.
func Advice(remedies []Remedy) string {
	var choices []string
	for _, r := range remedies {
		text := r.Text
		if len(r.Commands) > 0 {
			text = strings.TrimPrefix(text+": `"+strings.Join(r.Commands, "`, then `")+"`", ": ")
		}
		choices = append(choices, text)
	}
	return strings.Join(choices, "; or ")
}

// Exit returns the remedies of a halt as one line.
func Exit(c *cursor.Cursor, h cursor.HaltRecord) string { return Advice(Of(c, h)) }

// Causes returns [cursor.Cursor.Causes], each with its present [Exit].
func Causes(c *cursor.Cursor) []cursor.HaltRecord {
	halts := c.Causes()
	for i, h := range halts {
		halts[i].Exit = Exit(c, h)
	}
	return halts
}

// Of returns the ways to end a halt, the safe choice first. There is at least one.
func Of(c *cursor.Cursor, h cursor.HaltRecord) []Remedy {
	remedies, others := ownRemedies(c, h), c.SharedReasons(h)
	resumes := func(line string) bool { return strings.HasPrefix(line, resumeScope) }
	for i, r := range remedies {
		if len(others) > 0 && slices.ContainsFunc(r.Commands, resumes) {
			remedies[i].Text = strings.TrimSpace(fmt.Sprintf("%s (the resume also ends the halts %q)", r.Text, others))
		}
	}
	return remedies
}

// ownRemedies is [Of] without the warning about halts that share a record.
func ownRemedies(c *cursor.Cursor, h cursor.HaltRecord) []Remedy {
	f := facts{c: c, HaltRecord: h}
	if c.Contract().Frozen {
		return f.frozen()
	}
	// That halt counts also if it only shares the record, because a resume would end it too.
	if slices.Contains(h.Kinds(), cursor.HaltRecoveredWithoutL1) {
		return f.recoveredWithoutL1()
	}
	if scopes := h.Scope | c.HaltedFor(h.Kind); scopes != 0 {
		if h.Kind == cursor.HaltOperator { // an operator halts each scope for a reason of its own
			scopes = h.Scope
		}
		ending := endedWith(c, scopes, []cursor.HaltKind{h.Kind}, !c.HaltsEndSingly())
		f.resume = resumeCommand(scopes, kindsOf(ending, h.Kind))
		f.reopen = resumeCommand(cursor.ScopeIntake|cursor.ScopeAnchoring, kindsOf(ending, h.Kind))
	}
	if dispute, _ := c.Dispute(); c.HaltsOn(dispute) && c.HaltedFor(cursor.HaltCoreDispute) == 0 &&
		h.Scope == cursor.ScopeAnchoring && h.Kind != cursor.HaltCoreDispute {
		// The dispute shares this halt's record, so a resume would accept the disputed batch.
		return ownRemedies(c, c.AsHalt(cursor.LocalCore))
	}
	var removed bool
	if f.Batch, removed = c.DisputedFrom(h); removed {
		return []Remedy{choice(fmt.Sprintf("batch %d has been rolled back", h.Batch), f.resume)}
	}
	return avoidStoppedPlan(c, f.byKind())
}

// avoidStoppedPlan offers a recovery where remedies would repeat the newest plan, if that could not be carried out.
func avoidStoppedPlan(c *cursor.Cursor, remedies []Remedy) []Remedy {
	last, _ := c.Reconciliation()
	if last.Outcome != cursor.Stopped {
		return remedies
	}
	const recovers = "stop the cluster and recover it, which keeps only what L1 holds"
	for i, r := range remedies {
		at := slices.Index(r.Commands, rollBackTo(last.Plan.To))
		if at >= 0 && last.Plan.Action == cursor.ActionRollBack {
			text := strings.TrimPrefix(r.Text+"; a rollback has failed, so "+recovers, "; ")
			remedies[i] = recovery(text, append(r.Commands[:at:at], recoverL1)...)
		}
		adopts := slices.Equal(r.Commands, []string{acceptForeign}) || slices.Equal(r.Commands, []string{dryRun, reconcile})
		if adopts && last.Plan.Action == cursor.ActionAdopt { // L1 may hold other batches by now
			return append(remedies, recovery("if the adoption fails again, "+recovers, recoverL1))
		}
	}
	return remedies
}

// facts is what the remedies of one halt are derived from.
type facts struct {
	cursor.HaltRecord
	c      *cursor.Cursor
	resume string // the command that ends this halt, and those that share its record; empty if nothing is halted
	reopen string // the same after a rollback, which closes both scopes
}

// Parts of commands. A replica cannot know where the operator keeps files, so the paths are those of the runbooks.
// Nor can it know how the guardian signs, so the guardian adds those flags.
const (
	resumeScope   = "holdfast cluster resume --scope "
	withReason    = " --reason WHY"
	withConfig    = " --config cluster/node1/holdfast.yaml"
	reconcile     = "holdfast recover reconcile"
	dryRun        = reconcile + " --dry-run"
	acceptForeign = reconcile + " --accept-foreign" + withReason
	reAnchor      = reconcile + " --re-anchor" + withReason
	recoverL1     = "holdfast recover l1 --dir recovered --force" + withConfig // it is meant to drop what L1 lacks
	recoverAll    = "holdfast recover" + withConfig
	exportBook    = "holdfast market book export --help"
	newContract   = "export the book, and begin a new contract with it"
)

// choice returns a remedy, and leaves empty commands out.
func choice(text string, commands ...string) Remedy {
	return Remedy{Text: text, Commands: slices.DeleteFunc(commands, func(line string) bool { return line == "" })}
}

// recovery returns a remedy whose last command recovers the cluster.
func recovery(text string, commands ...string) Remedy {
	return Remedy{Text: text, Commands: commands, Recovers: true}
}

func revertFrom(n uint64) string {
	return fmt.Sprintf("holdfast contract revert --from %d", n)
}

func rollBackTo(n uint64) string { return fmt.Sprintf("%s --batch %d", reconcile, n) + withReason }
