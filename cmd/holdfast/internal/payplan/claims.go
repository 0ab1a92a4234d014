// Package payplan decides which money a sweep, a claim or an exit moves.
//
//	steps, err := sweep.Plan(balances, withdrawals)
//
// A payment cannot be undone, so these decisions are pure functions of facts that their callers gather, from L1 and
// from a server that may lie.
package payplan

import (
	"errors"
	"fmt"
)

// ErrOtherState says that the server's state is not the one that the contract has verified.
var ErrOtherState = errors.New("the server's state is not the one that L1 has verified")

// Standing says whether the contract pays a withdrawal.
type Standing uint8

// Standings.
const (
	Claimable Standing = iota
	Waiting            // for its batch to be verified
	Void               // the contract froze first, so the amount is still in the balance
)

// StandingOf returns the standing of a withdrawal in a batch. A server forgets only the numbers of finalized batches,
// so batch 0 counts as verified.
func StandingOf(batch, lastVerified uint64, frozen bool) Standing {
	switch {
	case batch <= lastVerified:
		return Claimable
	case frozen:
		return Void
	}
	return Waiting
}

// CheckOwner refuses money that a server lists for the owner, although its proof names another holder. That could be
// whoever pays the gas: the contract would let that signer pay their own money to the owner.
func CheckOwner(what string, holder, owner [20]byte) error {
	if holder != owner {
		return fmt.Errorf("%w: it lists %s for 0x%x, but that belongs to 0x%x", ErrOtherState, what, owner, holder)
	}
	return nil
}

// Recipient returns the address that gets an owner's money, and whether the signer may choose it.
// A zero to stands for the owner.
func Recipient(owner, signer, to [20]byte) (_ [20]byte, allowed bool) {
	if to == [20]byte{} || to == owner {
		return owner, true
	}
	return to, signer == owner
}
