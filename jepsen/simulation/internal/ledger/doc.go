// Package ledger keeps the promises of a simulated run, and checks them against what really happened. It records each
// request and answer, each fault and command that allows a loss, and each block of L1.
//
//	l := ledger.New(false, func(err error) { t.Error(err) })
//	c := l.NewCluster()
//	r := l.Sent(order)
//	c.Applied(7, ledger.State{Unsealed: []command.Transition{order}})
//	c.Answered(r, receipt)
//	c.Applied(8, ledger.State{}) // fails, because nothing permits that loss
//
// The ledger takes data from the product, such as payloads, but no judgement: it reads no cursor, rollback record or
// plan. All histories that any cluster has had form one tree of transitions (tree.go). The truth is the path that L1
// has finalized, and the state at any point is what jepsen/engine computes from the path to it.
//
// # The rules
//
//  1. What anybody is told is final is so at that moment. What is said to be committed or proven has been so in a
//     block, which a reorg may have removed since (chain.go).
//  2. A transition leaves a cluster's history only under a permit (permits.go, recovery.go). Only the code that injects
//     a fault or types a command issues one, and each has a floor.
//  3. Each transition comes from L1's queue or from a request. A request takes effect at most once in a history, and
//     never if it was refused (requests.go).
//  4. Receipts, rejections, reads and streams are the model's (receipts.go, reads.go, streams.go).
//  5. L1 pays the model's withdrawals, within the limit (limit.go), and nothing that an operator has removed.
//  6. A report of a loss is compared with the computed loss, in both directions. A halt needs a cause that was
//     injected, and an operator's halt takes effect (halts.go). Neither a report nor a halt excuses anything.
//  7. A withdrawal that was unverified at a recovery, a dispute, a rollback or a revert is sent for verification
//     only after the operator has consented to a payout that had it (consent.go).
//  8. An order that was cancelled before a rollback does not trade again. Other removed transitions come back only by
//     an operator's replay, at most once, and the cluster says truly which have (rollbacks.go).
//
// # Adding a permit
//
// A permit needs an injected fault and a sentence of the manual. Add its method to permits.go, call it where the fault
// is injected, and add its row to the simulation's README.
//
// All methods may be called concurrently. The caller passes an entry to [Cluster.Applied] before any answer that
// depends on it, and a batch to [Ledger.Sealed] before anything that names it.
package ledger
