// Package effects says what a transition did, in the terms of support and finance: the changes of orders, the fills,
// the postings to accounts, and the deposit or the withdrawal.
//
//	var e effects.Effects
//	err := rules.ReplayEach(store, payload, func(i int, r *state.Receipt) {
//		e.Compute(&payload[i], r, store)
//		e.Postings // what each account gained and lost
//	})
//
// The postings of any run of transitions add up to the difference of its two states, for every account and asset. They
// move totals: locking funds for an order is no posting.
//
// The package is pure.
//
// # Adding a kind of transition
//
// Give it a case in [Effects.Compute]. TestEffectsExplainEveryPeriod in package state then checks it against the
// state, as soon as that package's flow draws the kind.
package effects
