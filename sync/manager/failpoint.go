package manager

// What must hold here: between two named places a duty does at most one thing that outlasts this process.

import (
	"context"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/anchoring"
)

// Failpoint is called at every place where a duty may die, with the duties' context and the place's name; an error ends
// the step there, as a crash would. Tests alone set one: no configuration reaches it.
//
// Each command that a duty proposes has two places. At name + [Unrecorded] the fact has happened and is not recorded. At
// name + [Recorded] it is recorded, and nothing further has happened. The name is that of the command (cut, seal,
// credit, epoch, halt, ...) or of the cursor's event (published, executed, intent, included, ...). An anchor has three
// more places, for the transaction manager's steps chosen, fenced and sent ([anchoring.Step]), with the anchor's kind
// (commit, verify) before them.
type Failpoint func(ctx context.Context, place string) error

// Ends of a place's name.
const (
	Unrecorded = "/unrecorded"
	Recorded   = "/recorded"
)

func (f Failpoint) at(ctx context.Context, place string) error {
	if f == nil {
		return nil
	}
	return f(ctx, place)
}

// anchorSteps calls the failpoint at those steps of anchors of one kind that have no command beside them.
func (r *replica) anchorSteps(kind cursor.Kind) anchoring.Failpoint {
	if r.parts.Failpoint == nil {
		return nil
	}
	return func(s anchoring.Step) error {
		ctx := r.leading.Load()
		switch s {
		case anchoring.StepChosen, anchoring.StepFenced, anchoring.StepSent:
			if ctx != nil {
				return r.parts.Failpoint(*ctx, kind.String()+"/"+string(s))
			}
		default: // the command beside it has its own places
		}
		return nil
	}
}
