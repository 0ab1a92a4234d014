// Package reconcile decides how to remove a divergence from L1, and does nothing itself.
//
//	in := reconcile.Input{Cursor: c, Kind: batch.PayloadTransitions, Strategy: consistency.L1Wins, L1: l1}
//	reconcile.Decide(in).Verb // Stop: L1 holds a foreign batch
//	in.Order = &reconcile.Order{Who: "operator", AcceptForeign: true}
//	reconcile.Decide(in).Plan // roll back, and adopt that batch
//
// A [Decision] is one of four: do nothing, wait, stop until an operator decides, or act on a plan (cursor.Plan).
// deploy/manual/repair/reconciliation.md has the table of all cases. [Keys] lists where two versions of the state
// differ, in words. All functions are pure, and may be called concurrently.
//
// # Duties of the caller
//
//   - Read the contract at a block at depth, and fetch the batches that this history lacks.
//   - Before acting on a plan that adopts batches, execute them on a scratch state, and decide again with the results
//     ([Held].Refused).
//   - Record the plan before its first step. The manager's reconcile duty does all this, and carries the plan out.
//
// # Limits
//
//   - A batch that this cluster never sealed is foreign. Without an operator it is adopted only if L1 verified it with a
//     verifier that checks proofs and an allow-listed account submitted it. Otherwise intake and anchoring stop, and the
//     exits are the contract's guardian or an operator's command that accepts it.
//   - A batch that an operator rolled back is foreign too, until L1 has verified it. Any other batch that this cluster
//     sealed is its own: L1 holds it, so it is adopted again.
//   - A duty never sends or proves a batch that the guardian reverted, even if a reorg undoes the revert. An operator
//     chooses: keep it as it is, or roll back to a batch.
//   - A batch whose content does not give the anchored root when it is executed is never adopted, whatever an operator orders.
//   - No decision rests on blocks that are not at depth, and none reaches below the finalized head.
//
// L1 is the source of truth in the strategy l1_wins alone; halt and alert_only name the same exits and leave the choice to
// an operator, whose order is carried out under every strategy.
package reconcile
