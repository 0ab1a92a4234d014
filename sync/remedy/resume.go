package remedy

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// Ending a halt can release a batch to L1, so an operator's resume ends only the causes that it names. The leader
// checks this before it proposes the resume. Replicas apply whatever the log says.

// errOnlyARecoveryEnds refuses to end HaltRecoveredWithoutL1. The cursor of such a cluster counts every batch of the
// archive as finalized, and only the halt keeps [cursor.Cursor.ValidHeads] from reporting that.
var errOnlyARecoveryEnds = errors.New("no resume ends the halt recovered_without_l1, because L1 may lack this " +
	"state's batches; when L1 answers, stop the replicas, and recover again: `" + recoverAll + "`")

// HaltsToEnd returns the halts of one scope that end if an operator names these causes. It refuses if the resume would
// also end a cause that is not named, as it does where several causes share one record.
func HaltsToEnd(c *cursor.Cursor, scope command.Scope, named []cursor.HaltKind) ([]cursor.HaltRecord, error) {
	if c.Contract().Frozen {
		return nil, cursor.ErrFrozen
	}
	named = append(slices.Clip(named), cursor.HaltRolledBack) // the rollback was the remedy of the other causes
	ending := endedWith(c, scope, named, false)
	kinds := kindsOf(ending)
	if slices.Contains(kinds, cursor.HaltRecoveredWithoutL1) {
		return nil, errOnlyARecoveryEnds
	}
	revert, _ := c.OpenRevert()
	if to, orphaned := c.Orphaned(revert); orphaned && scope == cursor.ScopeAnchoring &&
		slices.Contains(kinds, cursor.HaltL1Differs) {
		return nil, fmt.Errorf("a reorg has rolled back reverted batches from batch %d on, and they could return to L1; "+
			"follow the remedy in `holdfast status` instead", to+1)
	}
	if slices.ContainsFunc(kinds, func(k cursor.HaltKind) bool { return !slices.Contains(named, k) }) {
		return nil, fmt.Errorf("these halts were stored below minimum version %d, and can only end together; "+
			"check each in `holdfast status`, then name them all: `%s`", cursor.TypedHalts, resumeCommand(scope, kinds))
	}
	return ending, nil
}

// endedWith returns the halts of the scopes that have one of the causes. With wholeScope it also returns the other
// halts of each scope that has such a halt.
func endedWith(c *cursor.Cursor, scopes command.Scope, causes []cursor.HaltKind, wholeScope bool) []cursor.HaltRecord {
	lacksCause := func(h cursor.HaltRecord) bool {
		return !slices.ContainsFunc(h.Kinds(), func(k cursor.HaltKind) bool { return slices.Contains(causes, k) })
	}
	halts, affected := c.Causes(), command.Scope(0)
	for _, h := range halts {
		if !lacksCause(h) {
			affected |= h.Scope & scopes
		}
	}
	return slices.DeleteFunc(halts, func(h cursor.HaltRecord) bool {
		return h.Scope&affected == 0 || !wholeScope && lacksCause(h)
	})
}

// kindsOf returns the causes of the halts, each once, after the causes in first.
func kindsOf(halts []cursor.HaltRecord, first ...cursor.HaltKind) []cursor.HaltKind {
	kinds := first
	for _, h := range halts {
		for _, k := range h.Kinds() {
			if !slices.Contains(kinds, k) {
				kinds = append(kinds, k)
			}
		}
	}
	return kinds
}

// resumeCommand returns the command line that ends the causes.
func resumeCommand(scopes command.Scope, causes []cursor.HaltKind) string {
	names := make([]string, len(causes))
	for i, k := range causes {
		names[i] = k.String()
	}
	return resumeScope + scopeFlag(scopes) + " --cause " + strings.Join(names, ",") + withReason
}

func scopeFlag(scopes command.Scope) string {
	return map[command.Scope]string{
		cursor.ScopeIntake: "intake", cursor.ScopeAnchoring: "anchoring", cursor.ScopeIntake | cursor.ScopeAnchoring: "all",
	}[scopes]
}
