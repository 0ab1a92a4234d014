// Package undone says whom a rollback affects, and what a replay of the removed transitions would change for them.
//
//	var s undone.Summary
//	err := removedBatch.Each(func(x *fsm.Removed) error { s.Add(x, markets); return nil })
//	s.Changes() // of every balance
//
//	review, err := undone.ReviewReplay(machine, exceptions)
//	review.Differences // the results that would differ
//
// Both are computed from receipts by package effects, so makers and the fee account are in them. The rules of a replay
// are the state machine's (fsm/redo_step.go); this package only compares its results with the old ones.
package undone
