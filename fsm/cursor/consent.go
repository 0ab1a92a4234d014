package cursor

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// Ending a halt can release a batch to L1, so an operator's resume ends only the causes that it names. The leader
// checks this before it proposes the resume. Replicas apply whatever the log says.

// errOnlyARecoveryEnds refuses to end HaltRecoveredWithoutL1. The cursor of such a cluster counts every batch of the
// archive as finalized, and only the halt keeps [Cursor.ValidHeads] from reporting that.
var errOnlyARecoveryEnds = errors.New("no resume ends the halt recovered_without_l1, because L1 may lack this " +
	"state's batches; when L1 answers, stop the replicas, and recover again: `" + recoverAll + "`")

// HaltsToEnd returns the halts of one scope that end if an operator names these causes. It refuses if the resume would
// also end a cause that is not named, as it does where several causes share one record.
func (c *Cursor) HaltsToEnd(scope command.Scope, named []HaltKind) ([]HaltRecord, error) {
	if c.contract.Frozen {
		return nil, ErrFrozen
	}
	ending := c.endedWith(scope, named, false)
	kinds := kindsOf(ending)
	if slices.Contains(kinds, HaltRecoveredWithoutL1) {
		return nil, errOnlyARecoveryEnds
	}
	if slices.ContainsFunc(kinds, func(k HaltKind) bool { return !slices.Contains(named, k) }) {
		return nil, fmt.Errorf("these halts were stored below minimum version %d, and can only end together; "+
			"check each in `holdfast status`, then name them all: `%s`", TypedHalts, resumeCommand(scope, kinds))
	}
	return c.withExits(ending), nil
}

// endedWith returns the halts of the scopes that have one of the causes. With wholeScope it also returns the other
// halts of each scope that has such a halt.
func (c *Cursor) endedWith(scopes command.Scope, causes []HaltKind, wholeScope bool) []HaltRecord {
	lacksCause := func(h HaltRecord) bool {
		return !slices.ContainsFunc(h.kinds(), func(k HaltKind) bool { return slices.Contains(causes, k) })
	}
	halts, affected := c.listedHalts(), command.Scope(0)
	for _, h := range halts {
		if !lacksCause(h) {
			affected |= h.Scope & scopes
		}
	}
	return slices.DeleteFunc(halts, func(h HaltRecord) bool {
		return h.Scope&affected == 0 || !wholeScope && lacksCause(h)
	})
}

// kinds returns the record's cause, and the causes that share the record.
func (h HaltRecord) kinds() []HaltKind {
	kinds := []HaltKind{h.Kind}
	for _, reason := range strings.Split(h.Reason, alsoMark)[1:] {
		// No release joined HaltOther to an operator's record, so such words are the operator's own.
		if k := readOldHalt(reason, "").Kind; k != HaltOther || h.Kind != HaltOperator {
			kinds = append(kinds, k)
		}
	}
	return kinds
}

// kindsOf returns the causes of the halts, each once, after the causes in first.
func kindsOf(halts []HaltRecord, first ...HaltKind) []HaltKind {
	kinds := first
	for _, h := range halts {
		for _, k := range h.kinds() {
			if !slices.Contains(kinds, k) {
				kinds = append(kinds, k)
			}
		}
	}
	return kinds
}

// resumeCommand returns the command line that ends the causes.
func resumeCommand(scopes command.Scope, causes []HaltKind) string {
	names := make([]string, len(causes))
	for i, k := range causes {
		names[i] = k.String()
	}
	return resumeScope + scopeName(scopes) + " --cause " + strings.Join(names, ",") + withReason
}

// OperatorHalt returns the halt that an operator asks for. Its reason begins with the words by which old halts are
// recognized, and cannot pass for a record that other causes share.
func OperatorHalt(scope command.Scope, reason string, timeMs int64) Halting {
	reason = strings.ReplaceAll(reason, alsoMark, ", also ")
	return Halting{Scope: scope, Kind: HaltOperator, Reason: "operator: " + reason, TimeMs: timeMs}
}
