// Package recovery is the recovery manager: it brings back the state of a lost cluster. Every recovery is a [Request] to [NewPlan]: a goal, and the
// sources that it may use. [PlanNewest] asks for every source, [PlanL1] for L1 and the DA providers, and [PlanDA] for
// the archive alone. The package also proves and exports a span of history without touching the cluster ([PlanSpan]).
//
//	config := recovery.Config{Set: providers, Genesis: genesis, Directory: dir, Cluster: voters}
//	plan, err := recovery.PlanDA(ctx, config, root) // with an L1: PlanNewest
//	report, err := plan.Run(ctx)                    // dir is a node's data directory now
//
// The package's example runs this.
//
// # Duties of the caller
//
//   - Name a directory that holds no node's state: a recovery overwrites none (storage.Seed, invariant 9). Afterwards give
//     each voter a copy of it. Or name none, and have each voter call [Joiner.Join] before it opens its own.
//   - Give the guardian's signer ([Config].TakeOver), or have the guardian hand the contract over later. The recovered cluster
//     has a lineage of its own, and accepts nothing until the contract belongs to that lineage. Without an L1 it begins halted.
//   - After an interruption or [ErrMoved], plan and run again. ErrMoved says that L1 changed meanwhile: an anchor of the lost
//     cluster landed, the guardian reverted batches, or another recovery took the contract over.
//   - Name the voters that still run ([Config].Running). The other guards need nothing from the caller (guards.go).
//   - For a dry run, call [Plan.Check] and [Plan.DryRun]. They read all sources, and execute nothing.
//   - Use a Plan from one goroutine.
//
// # How a recovery runs
//
// A run keeps its progress in a work directory, which it locks, and may be interrupted in any step:
//
//  1. The plan lists the header hashes from the nearest start to the target (anchors.go), and the states at which
//     the replay may begin (start.go), in the order of package replay. Only a checkpoint's newest sealed version is used,
//     because L1 anchors its root; nothing proves its open batch and its sessions. The state at batch 0 is empty, or a book
//     that the contract was created with. A book is a checkpoint of batch 0, and retention never removes it.
//  2. The run loads the first intact start. The report names damaged sources, which are left as they are.
//  3. The replay fetches each later payload from any provider that has it intact, and executes it (replay.go). The result must
//     give the batch's header, each header must name its parent, and the last hash must be the contract's. If a payload is
//     missing, the error names the recoveries that remain. The replay saves its state at intervals (workdir.go), and a second
//     run resumes from there.
//  4. The run draws a new lineage, and saves it. With the guardian's signer it hands the contract to that lineage, naming the
//     newest batch, and waits until that is final (takeover.go). A second run keeps the lineage if it has the contract.
//  5. The run writes the data directory or the offer (offer.go), and removes the work directory (run.go).
//
// The report gives a lower bound of the loss (loss.go), by an old node's directory or by the newest signed [archive.Mark],
// whichever is further ahead. Without either, the loss is unknown. It is the loss of the last cluster that ran, whose
// lineage need not be the contract's (holders.go). The report also names every state that has more than the result.
//
// An export saves its states in the work directory too, but writes its tables in place.
//
// # Decisions
//
// L1 proves the book, but no batch holds halts, settings, the lease or activations. Every recovery takes these from the
// newest source that has them (decisions_sources.go), such as the record that the leader signs when they change.
// Package decide says which halts the new lineage begins with, and fates.go has a row for each field of the replicated
// state. To keep a new field, give it a row, and carry it in fsm.Decisions or cursor.Cursor.Decisions and Inherit.
//
// # Beyond L1
//
// [PlanNewest] does not stop at L1's newest batch. It continues through the archived batches that L1 lacks, or keeps a
// whole state if nothing is newer (newest.go). That may be a data directory, a checkpoint, or a backup, which
// [archive.MakeBackup] copies from the archive into another store. L1 proves the batches that it holds. For the later ones the
// recovery trusts its sources. While a recovered cluster is closed, a longer history of its predecessor replaces
// its own.
//
// # Published checkpoints
//
// [PackFinalized] packs the state of a finalized batch for L1, together with the header and the indices of each batch
// that has unclaimed withdrawals. [replay.Published] finds and checks such checkpoints, and says what a rebuild
// from L1 alone needs. They have no decisions, sessions or symbols, because no root covers those.
//
// # Retention of payloads
//
// Only [PrunePayloads] removes payloads: those of final batches before two intact checkpoints, unless they hold withdrawals. It
// pins these checkpoints, so that [archive.Checkpoints.Prune] keeps them even if all newer ones are ahead of L1. It also leaves a
// [archive.PruneMark], by which the replicas tell a pruned payload from a lost one.
//
// # Why not restore a checkpoint and continue
//
// A checkpoint may be behind L1, or hold batches that L1 never got. And a replica of the old cluster may return: under the same
// lineage it could still anchor.
package recovery
