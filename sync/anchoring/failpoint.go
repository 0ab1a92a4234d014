package anchoring

// A step is a place where a process may die. A new leader must be able to go on
// from the cursor and the chain alone. Tests end the operation at each step.

import "sync/atomic"

// Step names a place in the life of an anchor.
type Step string

// Steps of the transaction manager and of the follower, in their order.
const (
	// StepChosen: a nonce is chosen, nothing is signed.
	StepChosen Step = "chosen"
	// StepSigned: a transaction is signed, nothing is recorded.
	StepSigned Step = "signed"
	// StepRecorded: the cursor holds the transaction, leadership is not confirmed.
	StepRecorded Step = "recorded"
	// StepFenced: leadership is confirmed, nothing is sent.
	StepFenced Step = "fenced"
	// StepSent: the transaction was sent, whether or not an endpoint answered.
	StepSent Step = "sent"
	// StepReorged: the cursor went back to the common block, and no further.
	StepReorged Step = "reorged"
	// StepObserved: the follow point is recorded, but no evidence about anchors.
	StepObserved Step = "observed"
	// StepQueued: some deposits are recorded; others may follow.
	StepQueued Step = "queued"
	// StepFound: evidence about an anchor is found and not recorded.
	StepFound Step = "found"
)

// Failpoint is called at each step; an error ends the operation there, as a crash
// would. Only tests set one.
type Failpoint func(Step) error

func (f Failpoint) at(s Step) error {
	if f == nil {
		return nil
	}
	return f(s)
}

// Counters count this process's sends and findings on L1 since it started. A follower
// and the transaction managers of one contract share them.
type Counters struct {
	Sent         atomic.Uint64 // transactions handed to an endpoint, repetitions included
	Replaced     atomic.Uint64 // replacements with the same content and higher fees
	Cancelled    atomic.Uint64 // cancellations and fillers
	Included     atomic.Uint64 // anchors found in a block
	Reverted     atomic.Uint64 // anchors found with status 0
	ForeignNonce atomic.Uint64 // uses of an anchoring account's nonces by transactions without an intent
}
