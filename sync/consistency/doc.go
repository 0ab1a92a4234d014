// Package consistency compares the layers as one replica sees them, and gives one [cursor.Verdict] for each pair of layers:
// the worst finding, at the first batch that shows it.
//
//	checker := consistency.New(consistency.Config{Local: local}) // a node also sets L1, DA and Replicas
//	worst := checker.Check(ctx).Worst()
//	worst.Finding.Stops() // true if two layers contradict each other
//
// A [Checker] reads the replica's sealed batches and cursor, the statements of the zkVM and the trading core in the
// cursor, the contract on L1, the DA providers and the roots that the other replicas reported. [Watch] runs it at every
// interval and soon after events. An [Auditor] compares the leader's record of L1 with this replica's own
// endpoints.
//
// # Duties of the caller
//
//   - Call Check from one goroutine, and Audit from one. Keep the Checker: it remembers which payloads it has fetched, and
//     when heads moved.
//   - Set [Config].Barrier together with L1.
//   - Bound the waiting by the context. A layer that cannot be read makes its verdict unknown, and does not fail the check.
//   - Record the verdicts and halt on them: this package changes nothing (sync/manager does both).
//
// # Findings
//
//   - consistent: both layers state the same for every batch that both have;
//   - lagging: one layer is behind by more than [Tolerance] allows; lag within it is consistent;
//   - stalled: one layer is behind, however little, and its head has not moved for [Tolerance].Blocks L1 blocks;
//   - missing: no DA provider gives the payload; wrong bytes are absent bytes;
//   - divergent: two layers state different roots, header hashes or checksums for the same batch. There is no tolerance
//     for it;
//   - foreign: the contract holds a batch that this cluster never sealed;
//   - reverted: the contract no longer holds a batch that was committed at depth;
//   - unknown: a layer could not be read. It says nothing about the batches. A chain that moves while it is read, or
//     that the follower has yet to follow through a reorganization, counts as one that could not be read.
//
// Each finding but consistent has a [cursor.Cause]. If the cause is fatal, waiting does not remove the finding.
//
// # Why not compare everything at each check
//
// Every replica checks at every interval, so a check must be cheap.
//
// Payloads are read back once: from any place where they were published, and from the place that L1 names. Of the
// finalized batches one is read for every sixteen checks, in an order that replicas begin at different places
// (splitmix64). If its payload is missing, the checker asks for it again until it is back.
//
// A header binds its parent's hash, locally and in the contract. So the newest batch that both have decides for all
// below it, and one call to L1 checks the whole window. Only when it differs is the first differing batch searched, by
// bisection over locally kept headers.
package consistency
