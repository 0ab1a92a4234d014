// Package manager is the multi-layer state manager: the leader's duties, which bring every layer as far as it can come, and
// the checker, which every replica runs.
//
//	m, err := manager.New(config, manager.Parts{Machine: machine, Cluster: node, Executor: executor, DA: providers, Logger: logger})
//	node.ServeExecutions(m.Executions.Execute) // other replicas may ask this one to execute a batch
//	node.RunDuties(m.Duties, time.Minute)      // whenever this node leads
//	go m.Watch(ctx)                            // compares the layers, leader or not
//	heads, err := m.Synchronize(ctx, manager.HeadExecuted, progress)
//
// The package's example runs this on one replica without an L1.
//
// The Manager wires parts that have state of their own: [Checker], [Executions], [Anchorer], [Prover], [Census] and [Keeper].
//
// # Duties of the caller
//
//   - Give [Manager.Duties] a context that ends with the leadership, and begin no other leadership before it has returned.
//   - Give every replica the same L1 contract and the same accounts: a new leader finishes the old one's transactions.
//   - Configure no L1 to run without one. Then only seal, publish, execute, report, checkpoint, decisions, backup,
//     trail, records and verdict run,
//     and batches stay executed and published.
//
// # The duties
//
// Each duty is a loop of small steps that may be repeated. A step reads the replicated cursor, does one thing outside, and records
// the fact as one cursor event with its evidence:
//
//	seal        the open batch is full or old enough -> Cut, Seal
//	publish     sealed -> archive, the annex first -> Published
//	upload      archived -> the alt-DA server if that is the primary, many batches at a time -> Published
//	execute     sealed -> a replica runs the guest, several batches at a time -> Executed. If the result differs or the guest
//	            refuses, another replica is asked once more. If the difference stays, anchoring halts until an operator resumes it
//	report      the replicas' roots of a batch -> ReplicaRoot (publish and anchor wait for a majority)
//	follow      L1 blocks, reorganizations, inclusions -> L1Observed, L1Reorg, Deposited, Included, Failed, AtDepth
//	credit      deposits that stand deep enough on L1 -> Credit, which names them by position; the cursor has the amounts
//	anchor      claims the epoch, settles the intents in flight, then Intent -> send, for commits and verifications
//	census      asks every DA provider for the newest committed batches in turn, and archives lost batches again
//	mark        every second: how far this history has come -> the archive, signed by the submitter
//	notice      when the archive does not say so yet: this lineage has the contract, signed -> the archive
//	refill      walks the finalized batches, and archives the missing ones again from the provider that L1 names
//	catalog     the L1 transactions of finalized batches, with their fees -> the archive
//	decisions   when they change: halts, settings, lease and versions, signed -> the archive
//	backup      reads the time of the last backup from the archive
//	checkpoint  when one is due: a snapshot -> the archive; checkpoints beyond the retention go
//	trail       complete blocks of the audit trail -> the archive -> AuditHeld, after which the cursor may drop them
//	records     the smallest member's memory -> RecordLimit, the default of state.max_records
//	reconcile   a divergence from L1 -> Planned; then halt, Rollback, Adopt, Held, TakenBack, resume, each -> Stepped
//	verdict     verdicts that changed, and the other replicas' audits -> Verdict. A verdict that forbids anchoring halts it, and
//	            the halt names its exit
//
// A commit carries as many batches as are ready, up to a maximum number and the capacity of its blobs or call data. It waits for
// cheaper blobs up to a limit of lag (sync/layer1/cost). Before it counts as committed, the payloads that L1 names are fetched from
// the primary and decoded. The duty then records Published once more, with L1's reference.
//
// The anchor duty also executes an operator's commands about an anchor ([Anchorer.RetryAnchor], [Anchorer.CancelAnchor]), between two steps,
// after they are in the audit trail.
//
// # Where a leader may die
//
// The cursor holds everything that the next leader needs. A leader that dies before the event is recorded has done something
// outside that the next leader does again, harmlessly: it archives the same object, or executes the same batch. A leader that
// dies between an intent and its send leaves a signed transaction, which the next leader sends at the same nonce. A leader that
// dies after the send leaves a transaction that the next leader finds by its hash.
//
// Duties commit each step through one function, which has a named place before and behind it ([Failpoint]). A test
// ends the leadership at every one of them.
//
// # Executions
//
// Any replica executes ([Executions.Execute]). The leader asks the others in turn by the batch's number, and itself last. It ends an
// execution when it no longer reaches the replica, or at a time limit, and asks the next replica. If none was fast enough, it
// begins again with twice the limit. A replica whose result differed for an unfinalized batch is asked last.
//
// A statement names the header that was executed, so it never counts for a batch that took the number after a rollback. A
// statement that differs names fields and keys, and leaves an evidence file on the replica that made it (sync/zkvm/evidence).
//
// # Proofs
//
// Where finality needs proofs ([Config].Proofs), one proof covers a range of batches. The range duty closes ranges by a
// [RangePolicy], and halves one whose proof fails twice. Without a policy each batch is a range of one.
//
// External provers lease committed ranges without a proof, the oldest first (package queue; [Prover.AssignProof]). The leader
// verifies a proof against the journal that it makes of the headers, as the contract does, and only then records it.
// Replicas trust the record, so the next leader needs no prover for it. It verifies once more each proof that it sends to
// L1, after it has compared the contract's schedule of programs with its configuration. The next proof replaces a
// recorded one that is invalid.
//
// Leases live in the leader's memory and end with it. A proof whose proposal is unknown may be submitted again: a range has one
// proof, whichever of several comes first.
//
// A prover needs the batch's input, which is made of versions that are released long before a proof comes. So every replica keeps
// the input in a file while the batch waits (package inputs), and gives it to any prover. The replica that executes a batch keeps
// its input before it states the result. At the limit of these files batches are executed and committed all the same. Their
// inputs are made again on a scratch state when proofs have freed space, as they are after a recovery, and their ranges are
// handed out then. Payloads that are state diffs cannot be executed again, so with those execution waits at the limit.
//
// # On every replica
//
// [Manager.Watch] compares the layers, leader or not. A replica that does not lead also audits the leader's record of L1 by its own
// endpoints. The result travels with its status to the leader (cluster.Audit), and is a metric of its own.
//
// # Errors
//
// Package internal/duty runs the loops. It logs a step that fails once per change of its error, keeps the error for
// [Manager.Status], and retries with backoff. Steps that ask L1 wait for the poll interval. No duty gives up: only the end of
// leadership, or a machine that has poisoned itself, ends it. When a step has not returned for an hour, the leader hands over
// (cluster.Node.Yield).
//
// Samples of a CPU profile carry the duty that they were taken in as the label "duty", and the checker's as "verify":
// go tool pprof -tagfocus duty=verify.
//
// # Why not let each replica anchor
//
// Replicas could anchor by turns, without a leader. But each would have to know the others' pending transactions, or pay for
// duplicates that the contract refuses. One leader with a replicated record keeps one live commit for each batch.
//
// # Trust
//
// The leader trusts a statement that agrees. The other replicas detect a wrong root, but not a replica that states a result
// without executing. A batch is anchored only when the zkVM layer stated the same root, a provider gave the payload back, and a
// majority of the replicas reported the same root. The cursor refuses an intent without the first two. Only the duty waits for
// the majority (newestAgreed): the cursor accepts a batch without reports, and refuses one only if at least half of its reports
// differ. The cursor's package comment says why.
package manager
