package anchoring

import (
	"errors"
	"fmt"
)

// Errors of the follower and the transaction manager.
var (
	// ErrDeepReorg: no block of the observed ring is canonical, and no finalized
	// block is known that the follow point could go back to.
	ErrDeepReorg = errors.New("L1: reorganization deeper than the observed ring")
	// ErrFinalityReorg: the chain contradicts a block that was finalized.
	ErrFinalityReorg = errors.New("L1: reorganization below the finalized block")
	// ErrPipelineFull: no further anchor may be sent before one of those in flight lands.
	ErrPipelineFull = errors.New("L1: pipeline full")
	// ErrTooLarge: nodes refuse a transaction with so many batches, or with so much data.
	ErrTooLarge = errors.New("L1: transaction too large")
	// ErrFenced: leadership was not confirmed right before a send.
	ErrFenced = errors.New("L1: leadership not confirmed, nothing was sent")
)

// AnotherChainError says that the endpoints serve another chain than the follower followed: the chain was reset, another
// network answers, or the contract is gone.
type AnotherChainError struct {
	Head, Followed uint64 // newest block of the endpoints' chain (0 if unknown), and of the followed one
	What           string // the sign of another chain, as the end of a sentence
	Err            error  // the evidence, if it is an error
}

func (e *AnotherChainError) Error() string {
	return fmt.Sprintf("L1 is another chain: it is at block %d, was followed to %d, and %s", e.Head, e.Followed, e.What)
}

func (e *AnotherChainError) Unwrap() error { return e.Err }

// ForeignNonceError is a nonce of our account that was consumed by a transaction that
// the cursor does not know.
type ForeignNonceError struct {
	Account   [20]byte
	Nonce     uint64 // lowest nonce in question
	Confirmed uint64 // the chain's next nonce
}

func (e *ForeignNonceError) Error() string {
	return fmt.Sprintf("L1 account %x: nonce %d was used by a transaction without an intent (chain's next nonce: %d)", e.Account, e.Nonce, e.Confirmed)
}

// has says whether err has an error of type E in its chain.
func has[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}
