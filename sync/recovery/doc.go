// Package recovery brings back the state of a batch that L1 anchors: from L1, the DA
// providers and the archive, or from the disk of a surviving node. It also reads and
// proves a span of time, without touching the cluster.
//
// # What must hold
//
//   - [Plan.Run] writes a recovered state only if each batch's payload gave its header,
//     each header names its parent, and the newest header hash is the one that the
//     contract holds. Without an L1 the recovered cluster begins halted.
//   - A recovery overwrites no state: the target directory must hold no node's state
//     (storage.Seed).
//   - A cluster that was recovered from outside Raft goes on under a lineage of its
//     own. It accepts nothing until the guardian has handed the contract to that lineage
//     (takeOver). The take-over names the cluster's newest batch. If the recovery makes the
//     take-over itself, it waits until that is final before it writes the state.
//   - The report names damaged sources. They are left as they are, and the next source is
//     tried.
//   - The report states the loss. An old node's directory, given as evidence, shows it
//     exactly. If the newest signed [Mark] is further ahead, that shows it. Without
//     either, the loss is unknown.
//
// # Sources
//
// A [Plan] names the sources before anything is done. The replay begins at the newest
// checkpoint that is at or below the target and whose header hash is L1's, else at the
// state of batch 0. Then it needs the payload of every batch up to the target, from any
// provider that returns it intact. If a checkpoint turns out to be damaged, the report
// says so, and the next older one is tried. Only a checkpoint's newest sealed version is
// used, because L1 anchors its root. Nothing proves the open batch and the sessions.
//
// [Plan.Check] reads all of this without executing it, for a dry run. If a payload is missing, the check and the run name the
// ways back that remain.
//
// The state at batch 0 is the empty one, or a book that the contract was created with: its root is the contract's, and
// its content a checkpoint of batch 0 in the archive, which retention never takes away.
//
// # Interruption
//
// A recovery keeps its progress in a work directory beside its target: the state after
// some batch (state), and the new lineage (lineage). A second run goes on from there. It
// keeps that lineage if the contract was handed to it. The directory is removed at the
// end. A span of time is written there too, and gets its own name when it is whole and
// proved.
//
// A run ends with [ErrMoved] if L1 changed meanwhile: an anchor of the lost cluster
// landed, the guardian reverted batches, or another recovery took the contract over.
//
// # Checkpoints
//
// A checkpoint is a Raft snapshot in the archive: chunks named by their SHA-256,
// cut where the content says so (after Muthitacharoen et al., LBFS, 2001, with the
// gear hash of Xia et al.), and a manifest in JSON, written last:
//
//	checkpoints/<lineage>-<batch, 16 hex digits>-<index, 16 hex digits>.json
//	chunks/<first byte>/<SHA-256>
//	marks/<lineage>/<term, 16 hex digits>
//	pins/<name of a checkpoint>
//
// So an interrupted transfer goes on where it was, and a checkpoint writes only the chunks
// that the archive lacks. It reads those that are there, and writes damaged ones again.
//
// Any number of processes may make and read checkpoints of an archive at the same time, for
// example a node and a command beside it. None of them can prune meanwhile (da.Archive.Hold).
// An object store has no such lock. There a checkpoint that is made during pruning may lack a
// chunk in the end. Then the writer or the pruner, whichever finishes last, removes it, and the
// next checkpoint replaces it. A reader of a checkpoint that is pruned finds a chunk missing.
// Clusters may share a bucket, because names are unique there. Pruning keeps the same number of
// checkpoints for each lineage.
//
// # Retention of payloads
//
// Only [PrunePayloads] removes payloads: those of final batches before two intact checkpoints. It pins these checkpoints, so that
// [Checkpoints.Prune] keeps them even if all newer ones are ahead of L1. It also leaves a [PruneMark], by which the replicas
// tell a pruned payload from a lost one.
//
// # Concurrency
//
// A Plan is for one goroutine; Checkpoints may be used concurrently. If a context ends
// a function, a second run can go on from what the first one left.
package recovery
