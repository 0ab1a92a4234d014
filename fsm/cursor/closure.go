package cursor

import (
	"errors"
	"fmt"
	"slices"
)

// A closed cluster sends no unverified batch to L1, and takes only cancels and market updates, until an operator opens
// it. A recovery closes it, and so does an operator's rollback.

// ClosingRollbacks is the minimum version from which there is a [HaltRolledBack].
const ClosingRollbacks uint32 = 6

// Closed returns the halt with which every recovered cluster begins. No source can show that it has the lost cluster's
// last halt, or its last cancel, so only an operator opens the cluster (invariant 17).
func Closed() Halting {
	return Halting{Scope: bothScopes, Kind: HaltRecovered, Reason: "the cluster has been recovered, and begins closed"}
}

// ClosedByRollback returns the halt that follows an operator's rollback. Below [ClosingRollbacks] it is an operator's
// halt, which every release knows.
func ClosedByRollback(to uint64, minVersion uint32) Halting {
	reason := fmt.Sprintf("the cluster has been rolled back to batch %d, and stays closed", to)
	if minVersion < ClosingRollbacks {
		return OperatorHalt(bothScopes, reason, 0)
	}
	return Halting{Scope: bothScopes, Kind: HaltRolledBack, Reason: reason}
}

// ProtectionsLost returns the halt that follows any rollback whose cancels are unknown from a batch on. The state
// machine makes it, so its text never changes.
func ProtectionsLost(first uint64) Halting {
	return Halting{Scope: bothScopes, Kind: HaltRolledBack, Reason: fmt.Sprintf(
		"a rollback has removed more than the replicas keep, so the orders that were cancelled from batch %d on are back",
		first)}
}

// OnlyClosed reports whether intake is halted for no other cause than that the cluster is closed.
func (c *Cursor) OnlyClosed() bool {
	other := func(h HaltRecord) bool { return h.Scope == ScopeIntake && (!h.Kind.row().closes || h.NamesOthers()) }
	return c.Halted(ScopeIntake) && !slices.ContainsFunc(c.halts, other)
}

// ErrRemovalNotFinal says that a batch which a rollback removed may become part of the history again.
var ErrRemovalNotFinal = errors.New("a removed batch can still return to L1")

// CheckRemovalIsFinal returns ErrRemovalNotFinal, with its cause, unless L1 has finalized everything that keeps the
// removed batches out: the guardian's reverts, and the transactions that took the nonces of their commits.
func (c *Cursor) CheckRemovalIsFinal() error {
	_, planned := c.Reconciling()
	if _, reverted := c.OpenRevert(); reverted || planned || c.HaltedFor(HaltL1Differs) != 0 {
		return fmt.Errorf("%w: the cluster and L1 are not reconciled", ErrRemovalNotFinal)
	}
	for _, a := range c.Anchors(Commit) {
		if slices.ContainsFunc(a.Attempts, func(t Attempt) bool { return t.Stale }) {
			return fmt.Errorf("%w: its commit has nonce %d of %#x, which no final block has used",
				ErrRemovalNotFinal, a.Nonce, a.Account)
		}
	}
	for _, r := range c.reverts.resent {
		if final := c.follow.Finalized.Number; r.Block > final {
			return fmt.Errorf("%w: the guardian's revert is final with block %d, and L1 has finalized block %d",
				ErrRemovalNotFinal, r.Block, final)
		}
	}
	return nil
}
