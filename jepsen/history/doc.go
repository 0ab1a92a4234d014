// Package history records the submissions of client sessions and their receipts, and checks that they add up to one history.
//
//	s := &history.Session{ID: 7}
//	s.Submit(transition)
//	s.Answer(receipt)
//	all, err := history.Accepted([]*history.Session{s})
//	exchange, ledger, err := history.Replay(all)
//
// The package's example runs this. The caller records every session of the cluster, and calls [Accepted] only after each
// submission has its receipt.
//
// [Replay] checks that each accepted receipt has a number of its own (invariant 8), that no number is missing (invariant 6),
// and that a model which executes the transitions in that order trades as the receipts say (package models).
// [Anchored] reads the history from L1 and the archive instead, and [MatchPayloads] compares the receipts with that.
package history
